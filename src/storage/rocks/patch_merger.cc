#include "rocks/patch_merger.h"

#include <utility>

#include "store/patch.h"

namespace kindred {
namespace {

class PatchMerger : public rocksdb::MergeOperator {
 public:
  const char* Name() const override { return "kindred.PatchMerger"; }

  bool FullMergeV2(const MergeOperationInput& in, MergeOperationOutput* out) const override {
    PatchedValue value(in.existing_value != nullptr ? in.existing_value->ToString() : "");
    for (const rocksdb::Slice& patch : in.operand_list) value.Apply(patch.ToStringView());
    out->new_value = std::move(value).Finish();
    return true;
  }
};

}  // namespace

std::shared_ptr<rocksdb::MergeOperator> NewPatchMerger() { return std::make_shared<PatchMerger>(); }

}  // namespace kindred
