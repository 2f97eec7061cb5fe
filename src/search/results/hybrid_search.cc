// FT.HYBRID. A node's answer is those of two Rankings, by text and by vector. They share the
// fetched documents, so both scores are of one version.
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "results/aggregate_rows.h"
#include "results/document_check.h"
#include "results/hybrid_arguments.h"
#include "results/search.h"
#include "results/search_kinds.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

class HybridSearch final : public Search {
 public:
  HybridSearch(Catalog::Definition index, ArgumentReader in, Round round)
      : index_(std::move(index)) {
    const HybridArguments arguments(in);
    QueryArguments common;
    common.options.dialect = 2;
    plan_ = AggregatePlan::ParseHybrid(*index_, in, arguments.score_names(), common);
    fusion_ = arguments.fusion();
    lists_.reserve(2);
    lists_.emplace_back(*index_, arguments.TextList(*index_, common.options), round);
    lists_.emplace_back(*index_, arguments.VectorList(*index_, common.options), round);
  }

  uint64_t timeout_ms() const override { return plan_.timeout_ms; }

 private:
  static constexpr size_t kCombinedColumn = 1 + HybridArguments::kCombined;

  void WriteAnswer(const IndexView& view, ByteWriter& out) const override {
    for (const Ranking& list : lists_) list.WriteAnswer(view, out);
  }
  void ReadAnswer(ByteReader& in) override {
    for (Ranking& list : lists_) list.ReadAnswer(in);
  }
  void Review(Demand& demand) override {
    for (Ranking& list : lists_) list.Review(documents(), demand);
  }

  double Similarity(double distance) const {
    const size_t field = lists_[HybridArguments::kVector].query().vectors[0].field;
    return index_->fields[field].vector.metric == Metric::kL2 ? 1 / (1 + distance)
                                                              : 1 - distance / 2;
  }

  // The key and the three scores, by key.
  std::map<std::string, Row> Fuse() {
    std::map<std::string, Row> fused;
    for (size_t list = 0; list < lists_.size(); ++list) {
      size_t rank = 0;
      for (const Row& found : lists_[list].TakePage()) {
        Row& row =
            fused.try_emplace(found[0].text, Row{found[0], {}, {}, Cell::Number(0)}).first->second;
        const double score =
            list == HybridArguments::kText ? found[1].number : Similarity(found[1].number);
        row[1 + list] = Cell::Number(score);
        row[kCombinedColumn].number += fusion_.Share(list, ++rank, score);
      }
    }
    return fused;
  }

  AggregateRows TakeRows() {
    Deadline deadline;
    DocumentCheck check(*index_, plan_.query, plan_.sources, deadline);
    TopRows sorted({{{kCombinedColumn, true}}}, plan_.width);
    for (auto& [key, scores] : Fuse()) {
      if (!check.StillMatches(key, documents().at(key))) continue;
      Row row = std::move(scores);
      row.resize(plan_.width);
      check.Fill(row, nullptr);
      for (const ColumnSource& source : plan_.sources) {
        if (source.kind == ColumnSource::Kind::kKey) row[source.column] = Cell::Text(key);
      }
      sorted.Add(row, deadline);
    }
    return {*index_, plan_, sorted.Take(), sorted.total(), documents()};
  }

  void WriteReply(Context& context, ReplyWriter& reply) override {
    const AggregateRows rows = TakeRows();
    reply.Map(4);
    reply.Simple("total_results");
    reply.Integer(rows.total());
    reply.Simple("results");
    reply.Array(rows.size());
    for (size_t i = 0; i < rows.size(); ++i) rows.Write(i, reply);
    reply.Simple("warnings");
    reply.Array(0);
    reply.Simple("execution_time");
    reply.Double(context.elapsed_ms);
  }

  const Catalog::Definition index_;
  AggregatePlan plan_;
  Fusion fusion_;
  std::vector<Ranking> lists_;  // by HybridArguments::Score
};

}  // namespace

std::unique_ptr<Search> ParseHybridSearch(Catalog::Definition index, ArgumentReader in,
                                          Round round) {
  return std::make_unique<HybridSearch>(std::move(index), in, round);
}

}  // namespace kindred::search
