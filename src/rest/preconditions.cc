#include "rest/preconditions.h"

#include <algorithm>

#include "base/check.h"

namespace kindred {
namespace {

// A key's context also changes without a write: by a transaction that reads the key, and when old
// entries are collected. So contexts are not compared whole. The client's has to cover every
// version. It must not be ahead of the key's, as that of another key may be.
bool HasSeenAll(const Context& client, const Transaction::Watched& watched) {
  const auto is_seen = [&](const Dot& dot) {
    return client.Covers(dot) && client.TimeOf(dot.actor) <= watched.state.seen.TimeOf(dot.actor);
  };
  return !watched.dots.empty() && std::all_of(watched.dots.begin(), watched.dots.end(), is_seen);
}

HttpProblem PreconditionFailed(const char* why) { return {412, "precondition_failed", why}; }

}  // namespace

std::optional<HttpProblem> CheckPrecondition(const KeyOperation& write, const KeyState& state,
                                             const Transaction& transaction) {
  if (write.condition == KeyOperation::Condition::kAbsent) {
    if (state.Exists()) return PreconditionFailed("the key exists");
    return std::nullopt;
  }
  if (!state.Exists()) return PreconditionFailed("the key has no value");
  if (write.condition == KeyOperation::Condition::kExists) return std::nullopt;
  const auto watched =
      std::ranges::find(transaction.watches, write.key, &Transaction::Watched::key);
  CHECK(watched != transaction.watches.end());
  const auto matches = [&](const Context& client) { return HasSeenAll(client, *watched); };
  if (std::ranges::any_of(write.unchanged_since, matches)) return std::nullopt;
  return PreconditionFailed("the key has changed since this context was read");
}

}  // namespace kindred
