#include "rocks/patch_merger.h"

#include "store/patch.h"

namespace kindred {
namespace {

class PatchMerger : public rocksdb::MergeOperator {
 public:
  const char* Name() const override { return "kindred.PatchMerger"; }

  bool FullMergeV2(const MergeOperationInput& in, MergeOperationOutput* out) const override {
    out->new_value = in.existing_value != nullptr ? in.existing_value->ToStringView() : "";
    for (const rocksdb::Slice& patch : in.operand_list)
      ApplyPatch(patch.ToStringView(), &out->new_value);
    return true;
  }
};

}  // namespace

std::shared_ptr<rocksdb::MergeOperator> NewPatchMerger() { return std::make_shared<PatchMerger>(); }

}  // namespace kindred
