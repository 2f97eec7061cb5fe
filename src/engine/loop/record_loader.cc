#include "loop/record_loader.h"

#include <mutex>

namespace kindred {

RecordLoader::RecordLoader(Stripes& stripes, DotClock& clock, LeaseKeeper& lease_keeper,
                           Outbox& out)
    : stripes_(stripes), clock_(clock), lease_keeper_(lease_keeper), out_(out) {}

CachedRecord* RecordLoader::FindUnlessLoading(Stripe& stripe, const std::string& key) {
  return IsLoading(key) ? nullptr : stripe.Find(key);
}

void RecordLoader::DeferUntilLoaded(Stripe& stripe, std::string key, Deferred again) {
  auto& [ticket, waiting] = loading_[key];
  if (waiting.empty()) {
    ticket = stripe.loads().Begin(key);
    out_.loads.push_back({std::move(key)});
  }
  waiting.push_back(std::move(again));
}

void RecordLoader::OnLoaded(const std::string& key, Found found, std::string_view value,
                            const Turn& turn) {
  const auto loading = loading_.extract(key);
  if (loading.empty()) return;
  {
    Stripe& stripe = stripes_.OfVnode(turn.view->VnodeOfRecordKey(key));
    std::lock_guard lock(stripe.mutex());
    // Otherwise the waiters find what has taken its place, or have that loaded.
    const bool is_current = stripe.loads().End(key, loading.mapped().ticket);
    // Requests that wait for a damaged record run into their deadlines: it must not pass for
    // missing.
    if (is_current && !stripe.OnLoaded(key, found, value)) return;
  }
  for (const Deferred& again : loading.mapped().waiting) again(turn);
}

// Others vouch for what they have written, and do not know of this.
Answered RecordLoader::TakeCopy(Stripe& stripe, CachedRecord& entry, const Replicate& replicate,
                                const Turn& turn) {
  const uint64_t before = entry.sequence;
  Answered answered = OnReplicate(stripe, entry, replicate, clock_.last());
  if (entry.sequence != before)
    lease_keeper_.NoteChange(turn.view->VnodeOfRecordKey(replicate.key));
  return answered;
}

bool RecordLoader::IsLoading(std::string_view key) const {
  return !loading_.empty() && loading_.contains(key);
}

}  // namespace kindred
