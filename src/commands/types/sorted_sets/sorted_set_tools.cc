#include "sorted_sets/sorted_set_tools.h"

#include <cctype>
#include <cerrno>
#include <cmath>
#include <cstdlib>
#include <string>
#include <utility>

namespace kindred {
namespace {

// Nothing: the options leave the member alone.
std::optional<double> NewScore(const ZaddOptions& options, std::optional<double> old,
                               double given) {
  if (old.has_value() ? options.only_new : options.only_existing) return std::nullopt;
  if (!old.has_value()) return given;
  const double score = options.increments ? *old + given : given;
  if (std::isnan(score)) Fail("ERR resulting score is not a number (NaN)");
  if (options.only_greater && score <= *old) return std::nullopt;
  if (options.only_less && score >= *old) return std::nullopt;
  return score;
}

}  // namespace

double ScoreArgument(std::string_view text, std::string_view error) {
  if (text.empty() || std::isspace(static_cast<unsigned char>(text[0]))) Fail(error);
  const std::string terminated(text);
  char* end = nullptr;
  errno = 0;
  const double score = std::strtod(terminated.c_str(), &end);
  if (end != terminated.c_str() + terminated.size() || std::isnan(score)) Fail(error);
  if (errno == ERANGE && (std::isinf(score) || score == 0)) Fail(error);
  return score;
}

std::optional<SortedSet> FindSortedSet(CommandKey& key) {
  Collection* const collection = key.Find(Kind::kSortedSet);
  if (collection == nullptr) return std::nullopt;
  return SortedSet(*collection);
}

std::optional<SortedSet> ReadSortedSet(CommandKey& key) {
  key.CountLookup();
  return FindSortedSet(key);
}

void AddToSortedSet(CommandKey& key, const ZaddOptions& options, std::span<const ZaddPair> pairs,
                    ReplyWriter& reply) {
  if (options.only_existing && key.Find(Kind::kSortedSet) == nullptr)
    return options.increments ? reply.Nil() : reply.Integer(0);
  SortedSet set(key.FindOrCreate(Kind::kSortedSet));
  int64_t added = 0, changed = 0;
  std::optional<double> score;
  ForEachElement(pairs.size(), [&](size_t i) {
    set.Update(pairs[i].member, [&](std::optional<double> old) {
      score = NewScore(options, old, pairs[i].score);
      if (score.has_value() && !old.has_value()) ++added;
      if (score.has_value() && score != old) ++changed;
      return score;
    });
  });
  if (changed > 0) key.Notify('z', options.increments ? "zincr" : "zadd");
  if (!options.increments) return reply.Integer(options.counts_changed ? changed : added);
  score.has_value() ? reply.Double(*score) : reply.Nil();
}

void EraseFromSortedSet(CommandKey& key, SortedSet& set, RankRange ranks, std::string_view event) {
  if (ranks.size() == 0) return;
  key.Notify('z', event);
  // Deleting the key reads no page.
  ranks.size() == set.size() ? key.Delete() : set.Erase(ranks.from, ranks.to);
}

void StoreSortedSet(CommandKey& key, std::vector<ScoredMember> members, std::string_view event,
                    ReplyWriter& reply) {
  reply.Integer(static_cast<int64_t>(members.size()));
  if (members.empty()) {
    if (key.value() != nullptr) key.Delete();
    return;
  }
  SortedSet(key.Replace(Kind::kSortedSet)).Fill(std::move(members));
  key.Notify('z', event);
}

ScoredReply::Shape ScoredReply::ShapeOf(bool with_scores, const ReplyWriter& reply) {
  if (!with_scores) return Shape::kMembers;
  return reply.protocol() == 2 ? Shape::kFlat : Shape::kPairs;
}

ScoredReply::ScoredReply(uint64_t count, Shape shape, ReplyWriter& reply)
    : shape_(shape), reply_(reply) {
  reply_.Array(shape == Shape::kFlat ? 2 * count : count);
}

void ScoredReply::operator()(std::string_view member, double score) const {
  if (shape_ == Shape::kPairs) reply_.Array(2);
  reply_.Bulk(member);
  if (shape_ != Shape::kMembers) reply_.Double(score);
}

}  // namespace kindred
