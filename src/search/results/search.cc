#include "results/search.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/check.h"
#include "results/search_kinds.h"
#include "schema/search_limits.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

std::unique_ptr<Search> ParseByCommand(Catalog::Definition index,
                                       std::span<const std::string_view> args, Round round) {
  const ArgumentReader in(args);
  const std::string_view command = args.size() < 2 ? "" : args[0];
  if (IsKeyword(command, "FT.SEARCH")) return ParseDocumentSearch(std::move(index), in, round);
  if (IsKeyword(command, "FT.AGGREGATE")) return ParseAggregation(std::move(index), in, round);
  if (IsKeyword(command, "FT.HYBRID")) return ParseHybridSearch(std::move(index), in, round);
  if (IsKeyword(command, "FT.CURSOR")) return ParseCursorRead(in);
  if (IsKeyword(command, "FT.TAGVALS")) return ParseTagValues(std::move(index), in);
  if (IsKeyword(command, "FT.INFO")) return ParseIndexInfo(std::move(index), in);
  Fail("ERR syntax error");
}

}  // namespace

absl::StatusOr<std::unique_ptr<Search>> Search::Parse(Catalog::Definition index,
                                                      std::span<const std::string_view> args,
                                                      Round round) try {
  size_t bytes = 0;
  for (const std::string_view argument : args) bytes += 1 + argument.size();
  CheckLimit(bytes, kRequestBytesMax, "bytes in a query");

  return ParseByCommand(std::move(index), args, round);
} catch (const CommandError& error) {
  return absl::InvalidArgumentError(error.text);
}

absl::StatusOr<std::string> Search::Answer(const IndexView& view) const try {
  std::string answer;
  ByteWriter out(&answer);
  WriteAnswer(view, out);
  CheckLimit(answer.size(), kAnswerBytesMax, "bytes of results from one node");
  return answer;
} catch (const CommandError& error) {
  return absl::AbortedError(error.text);
}

absl::StatusOr<Demand> Search::Merge(std::span<const std::string> answers) try {
  for (const std::string& answer : answers) {
    ByteReader in(answer);
    ReadAnswer(in);
    if (!in.AtEnd()) Fail("ERR a node has sent a malformed search result");
  }
  return Supply({});
} catch (const CommandError& error) {
  return absl::AbortedError(error.text);
}

absl::StatusOr<Demand> Search::Supply(std::vector<std::optional<Document>> fetched) try {
  CHECK(fetched.size() == demanded_.size());
  for (size_t i = 0; i < fetched.size(); ++i)
    documents_.emplace(std::move(demanded_[i]), std::move(fetched[i]));
  Demand demand;
  Review(demand);
  std::ranges::sort(demand.keys);
  demand.keys.erase(std::unique(demand.keys.begin(), demand.keys.end()), demand.keys.end());
  demanded_ = demand.keys;
  return demand;
} catch (const CommandError& error) {
  return absl::AbortedError(error.text);
}

void Search::Reply(Context& context, ReplyWriter& reply) try {
  WriteReply(context, reply);
} catch (const CommandError& error) {
  reply.Error(error.text);
}

}  // namespace kindred::search
