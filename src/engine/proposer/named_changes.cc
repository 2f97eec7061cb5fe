#include "proposer/named_changes.h"

#include <utility>

#include "base/check.h"
#include "causal/collection_head.h"
#include "merging/merge_siblings.h"

namespace kindred {
namespace {

// Further pages of a collection get no link in the history. A retry finds the write by its key.
constexpr size_t kLinkedPagesMax = 256;

// The two helpers decide which versions of the base stay as siblings of the new one (Item::kept).
// Siblings come from unguarded writes, such as those at W ONE. One that adds or removes elements of
// a small hash or set is called an *edit*. Commands see the newest version with the edits merged in
// by element, so a value that they write has *absorbed* those edits (merging/merge_siblings.h).

// Confirms a key: writes its newest version again, with a new dot and its original write time.
// Siblings that clients made stay. Of the guarded versions only the newest stays, as it supersedes
// the rest, which were never acknowledged. An edit also stays under its own dot (see KeepEdits).
void Confirm(const Record& base, Guarded::Item* item) {
  item->change = Change::Delete();
  const Version* newest = Newest(base);
  item->written = kNeverWritten;
  if (newest == nullptr) return;
  item->change = ChangeOf(*newest);
  item->renamed = newest->IsClients();
  item->written = newest->WrittenAt();
  bool is_overtaken = false;
  for (const Version& version : base.versions) {
    const bool stays = version.IsClients() || !std::exchange(is_overtaken, true);
    const bool is_original_edit = !version.guarded && AncestorOf(version) != 0;
    if (stays && (&version != newest || is_original_edit)) item->kept.push_back(version);
  }
}

// This write may reach only a minority and be superseded, and the edits that it has absorbed would
// be lost with it. So an edit stays as a sibling until a committed version has absorbed it.
void KeepEdits(const Record& base, bool is_committed, Guarded::Item* item) {
  const Version* const newest = Newest(base);
  for (const Version& edit : base.versions) {
    if (AncestorOf(edit) == 0) continue;  // it is no edit
    const bool is_safe = is_committed && !newest->IsClients() && HasAbsorbed(ViewOf(*newest), edit);
    if (!is_safe && HasAbsorbed({item->change.kind, kNever, item->change.bytes}, edit))
      item->kept.push_back(edit);
  }
}

}  // namespace

bool NameItem(const PrimaryDeps& deps, const BaseRecords& base, size_t i, uint64_t until,
              uint64_t now_ms, Guarded::Item* item) {
  if (!deps.clock.HearRecord(base[i], now_ms)) return false;
  item->key = base.entries()[i]->key();
  item->base = base[i].context;
  item->flushed = base.FlushedOf(i);
  item->dot = {deps.clock.actor(), deps.clock.NameGuarded(until, now_ms)};
  return item->dot.time != 0;
}

HistoryEntry::Link LinkOf(const Guarded::Item& item, const BaseRecords& base, size_t i,
                          const Rules& rules) {
  return {item.dot, Sabotaged(rules.inherit_completions) ? Dot() : base.HeadOf(i, rules)};
}

bool NameChanges(const PrimaryDeps& deps, const BaseRecords& base, std::vector<Change> changes,
                 absl::FunctionRef<bool(size_t key)> may_mark, bool alone, uint64_t until,
                 uint64_t now_ms, NamedChanges* named) {
  SLOW_CHECK(!Stripe::Mutex::IsNoneHeld());
  DotClock& clock = deps.clock;
  auto& [message, entries, patches, history] = *named;
  // If the replicas differ, the whole value is sent instead of a delta.
  const auto is_sent_as_delta = [&](size_t i) {
    return changes[i].what == Change::What::kDelta && !base.Differs(i);
  };
  // A long string that only gets a new dot is sent as an empty delta.
  const auto is_long_and_known = [&](size_t i) {
    return !alone && !base.Differs(i) && base[i].versions.size() == 1 &&
           StringBytesOf(base[i]) > deps.settings.fetched_string_bytes_max;
  };
  bool has_deltas = false;
  for (size_t i = 0; i < changes.size(); ++i) has_deltas = has_deltas || is_sent_as_delta(i);
  const auto is_changed = [&](size_t i) {
    return !changes.empty() && changes[i].what != Change::What::kNone;
  };
  for (size_t i = 0; i < base.size(); ++i)
    has_deltas = has_deltas || (!is_changed(i) && is_long_and_known(i) && !may_mark(i));
  const bool names_all = changes.empty() || (!alone && !Sabotaged(deps.settings.rules.mark_reads));
  // All dots come first: the grant may run out while the values of a large group are completed.
  message.items.reserve(base.size());
  for (size_t i = 0; i < base.size(); ++i) {
    if (!names_all && !is_changed(i)) continue;
    if (NameItem(deps, base, i, until, now_ms, &message.items.emplace_back())) continue;
    message.items.pop_back();
    for (const Guarded::Item& unused : message.items) clock.Settle(unused.dot.time, false, 0);
    return false;
  }
  if (has_deltas) patches.reserve(message.items.size());
  for (size_t i = 0; i < base.size(); ++i) {
    const bool changed = is_changed(i);
    if (!names_all && !changed) continue;
    Guarded::Item& item = message.items[entries.size()];
    if (!changed && (alone || base.Differs(i) || !may_mark(i))) Confirm(base[i], &item);
    item.guarded = !alone;
    if (has_deltas) patches.push_back(changed ? changes[i] : item.change);
    if (changed) item.change = std::move(changes[i]);
    const bool fits = item.change.Complete(Newest(base[i]));
    CHECK(fits);
    if (changed && !alone) KeepEdits(base[i], !base.Differs(i), &item);
    if (has_deltas && base.Differs(i)) patches.back() = item.change;
    if (!changed && !item.is_marker() && is_long_and_known(i))
      patches.back() = {Change::What::kDelta, Kind::kString, item.change.expires_ms, {}};
    if (!item.is_marker() && (i < kLinkedPagesMax || !IsPageKey(item.key)))
      history.links.push_back(LinkOf(item, base, i, deps.settings.rules));
    entries.push_back(base.entries()[i]);
  }
  return true;
}

}  // namespace kindred
