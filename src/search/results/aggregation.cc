// FT.AGGREGATE. A node's answer is that of the first stage's collector, or of a Ranking if the
// coordinator goes on to change the rows of that stage.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "base/bytes.h"
#include "results/aggregate_rows.h"
#include "results/ranking.h"
#include "results/result_writer.h"
#include "results/search.h"
#include "results/search_kinds.h"

namespace kindred::search {

namespace {

class Aggregation final : public Search {
 public:
  Aggregation(Catalog::Definition index, ArgumentReader in, Round round)
      : index_(std::move(index)), plan_(AggregatePlan::Parse(*index_, in, round)) {
    const Stage& first = plan_.stages[0];
    if (plan_.loads() || plan_.query.scoring.scorer == Scorer::kBm25StdNorm) {
      ranking_ = std::make_unique<Ranking>(
          *index_, Selection{plan_.query, plan_.sources, plan_.width, first, {}, plan_.loads()},
          round);
    } else {
      collector_ = first.NewCollector(plan_.width);
    }
  }

  uint64_t timeout_ms() const override { return plan_.timeout_ms; }
  bool opens_cursor() const override { return plan_.cursor.has_value(); }

 private:
  void WriteAnswer(const IndexView& view, ByteWriter& out) const override {
    if (ranking_ != nullptr) return ranking_->WriteAnswer(view, out);
    const std::unique_ptr<Collector> collector = plan_.stages[0].NewCollector(plan_.width);
    ForEachMatchingRow(
        *index_, plan_.query, view, plan_.sources, plan_.width,
        [&](Row& row, Deadline& deadline) { plan_.stages[0].Feed(row, *collector, deadline); });
    collector->Write(out);
  }

  void ReadAnswer(ByteReader& in) override {
    ranking_ != nullptr ? ranking_->ReadAnswer(in) : collector_->Merge(in);
  }

  void Review(Demand& demand) override {
    if (ranking_ != nullptr) ranking_->Review(documents(), demand);
  }

  AggregateRows TakeRows() {
    if (ranking_ != nullptr)
      return {*index_, plan_, ranking_->TakePage(), ranking_->total(), documents()};
    return {*index_, plan_, collector_->Take(), collector_->total(), documents()};
  }

  void WriteReply(Context& context, ReplyWriter& reply) override {
    const AggregateRows rows = TakeRows();
    if (plan_.cursor) {
      Cursor cursor = *plan_.cursor;
      cursor.total = rows.total();
      cursor.rows = rows.Encode();
      WriteCursorBatch(cursor.TakeBatch(context.cursor_id), reply);
      if (!cursor.is_done() && !reply.is_dropped()) context.cursor = std::move(cursor);
      return;
    }
    ResultWriter out(reply, rows.total(), rows.size(), 1);
    for (size_t i = 0; i < rows.size(); ++i) {
      out.BeginResult();
      rows.Write(i, out.Part("extra_attributes"));
      out.EndResult();
    }
    out.Finish();
  }

  const Catalog::Definition index_;
  const AggregatePlan plan_;
  // One of them is null.
  std::unique_ptr<Ranking> ranking_;
  std::unique_ptr<Collector> collector_;
};

}  // namespace

std::unique_ptr<Search> ParseAggregation(Catalog::Definition index, ArgumentReader in,
                                         Round round) {
  return std::make_unique<Aggregation>(std::move(index), in, round);
}

}  // namespace kindred::search
