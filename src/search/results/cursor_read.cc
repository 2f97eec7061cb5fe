// FT.CURSOR at the node that the client has reached. The answer is a batch (results/cursors.h).
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "results/aggregate_rows.h"
#include "results/search.h"
#include "results/search_kinds.h"
#include "schema/search_limits.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

class CursorRead final : public Search {
 public:
  explicit CursorRead(ArgumentReader in) : command_(in) {}

  uint64_t timeout_ms() const override { return kDefaultTimeoutMs; }
  bool is_light() const override { return true; }
  std::optional<uint64_t> used_cursor() const override { return command_.id; }

 private:
  void WriteAnswer(const IndexView&, ByteWriter&) const override {
    Fail("ERR an index has no answer to FT.CURSOR");
  }
  void ReadAnswer(ByteReader& in) override { batch_ = in.Raw(in.remaining()); }
  void WriteReply(Context&, ReplyWriter& reply) override {
    command_.deletes ? reply.Simple("OK") : WriteCursorBatch(batch_, reply);
  }

  const CursorCommand command_;
  std::string batch_;
};

}  // namespace

std::unique_ptr<Search> ParseCursorRead(ArgumentReader in) {
  return std::make_unique<CursorRead>(in);
}

}  // namespace kindred::search
