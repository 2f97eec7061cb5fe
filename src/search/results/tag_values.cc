// FT.TAGVALS: the tags of all documents, grouped. A node's answer is that of RowGroups.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "aggregate/row_groups.h"
#include "base/bytes.h"
#include "index/evaluator.h"
#include "results/search.h"
#include "results/search_kinds.h"
#include "schema/terms.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

class TagValues final : public Search {
 public:
  TagValues(Catalog::Definition index, size_t field) : index_(std::move(index)), field_(field) {}

  uint64_t timeout_ms() const override { return kDefaultTimeoutMs; }

 private:
  static RowGroups NewGroups() { return RowGroups({.columns = {0}, .reducers = {}}, 1); }

  void WriteAnswer(const IndexView& view, ByteWriter& out) const override {
    Query everything;
    everything.filter.kind = Condition::Kind::kAnd;
    Evaluator evaluator(*index_, everything, view);
    RowGroups tags = NewGroups();
    evaluator.ForEachMatch(/*reads_rows=*/true, [&] {
      for (const IndexRow::Term& term : evaluator.row().TermsOf(field_))
        tags.Add({Cell::Text(term.text)}, evaluator.deadline());
    });
    tags.Write(out);
  }

  void ReadAnswer(ByteReader& in) override { merged_.Merge(in); }

  void WriteReply(Context&, ReplyWriter& reply) override {
    reply.Set(merged_.total());
    for (const Row& row : merged_.Take()) reply.Bulk(TagOfTerm(row[0].text));
  }

  const Catalog::Definition index_;
  const size_t field_;
  RowGroups merged_ = NewGroups();
};

}  // namespace

std::unique_ptr<Search> ParseTagValues(Catalog::Definition index, ArgumentReader in) {
  if (in.rest().size() != 3) Fail("ERR wrong number of arguments for 'FT.TAGVALS' command");
  const std::optional<size_t> field = index->FindField(in.rest()[2]);
  if (!field) Fail("No such field");
  if (index->fields[*field].type != FieldType::kTag) Fail("Not a tag field");
  return std::make_unique<TagValues>(std::move(index), *field);
}

}  // namespace kindred::search
