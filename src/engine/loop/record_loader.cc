#include "loop/record_loader.h"

#include <mutex>

#include "store/header.h"

namespace kindred {

RecordLoader::RecordLoader(Stripes& stripes, DotClock& clock, LeaseKeeper& lease_keeper,
                           Outbox& out)
    : stripes_(stripes), clock_(clock), lease_keeper_(lease_keeper), out_(out) {}

CachedRecord* RecordLoader::FindUnlessLoading(Stripe& stripe, const std::string& key, size_t i,
                                              TakesOutline takes_outline) const {
  if (IsLoading(key)) return nullptr;
  return stripe.Find(key, [&](const Record* outline) { return takes_outline(i, outline); });
}

// Who needs the body and waits behind the load of a header has it loaded afterwards.
void RecordLoader::DeferUntilLoaded(Stripe& stripe, Outbox::Load load, Deferred again) {
  auto& [ticket, omits_body, waiting] = loading_[load.key];
  if (waiting.empty()) {
    ticket = stripe.loads().Begin(load.key);
    omits_body = load.omits_body = load.omits_body && stripe.WantsHeader(load.key);
    out_.loads.push_back(std::move(load));
  }
  waiting.push_back(std::move(again));
}

void RecordLoader::OnLoaded(const std::string& key, Found found, std::string_view value,
                            const Turn& turn) {
  auto loading = loading_.extract(key);
  if (loading.empty()) return;
  {
    Stripe& stripe = stripes_.OfVnode(turn.view->VnodeOfRecordKey(key));
    std::lock_guard lock(stripe.mutex());
    // Otherwise the waiters find what has taken its place, or have that loaded.
    const bool is_current = stripe.loads().End(key, loading.mapped().ticket);
    const bool is_header = loading.mapped().omits_body && IsOnlyHeader(value);
    if (is_current && is_header && !stripe.OnHeaderLoaded(key, value)) {
      for (Deferred& again : loading.mapped().waiting)
        DeferUntilLoaded(stripe, {key}, std::move(again));
      return;
    }
    // Requests that wait for a damaged record run into their deadlines: it must not pass for
    // missing.
    if (is_current && !is_header && !stripe.OnLoaded(key, found, value)) return;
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
