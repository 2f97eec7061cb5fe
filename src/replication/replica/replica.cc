#include "replica/replica.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/excused.h"
#include "store/keys.h"

namespace kindred {
namespace {

// The groups kept here of which a write that was computed from `base` does not know.
std::vector<UndecidedGroup> UnknownGroups(const Stripe& stripe, const CachedRecord& entry,
                                          const Context& base, const std::vector<Dot>& concluded) {
  std::vector<UndecidedGroup> unknown;
  for (const UndecidedGroup& group : stripe.UndecidedOf(entry)) {
    const Dot& kept = stripe.undecided().WriteOf(group, entry.key()).dot;
    if (!base.Covers(kept) && !IsConcluded(*group, concluded)) unknown.push_back(group);
  }
  return unknown;
}

// Adds a group that writes this key to an answer, which has each group once.
void TellGroup(const Stripe& stripe, const UndecidedGroup& group, std::string_view key,
               const GuardRules& rules, std::vector<Guarded>* told) {
  auto its = std::ranges::find_if(
      *told, [&](const Guarded& each) { return NameOf(each) == NameOf(*group); });
  if (its == told->end()) {
    const bool outlines = !Sabotaged(rules.outlines) && IsLargeGroup(*group);
    its = told->insert(its,
                       outlines ? Guarded{0, {OutlineOf(group->items.front())}} : Guarded(*group));
  }
  if (IsOutline(*its) && key != group->items.front().key)
    its->items.push_back(OutlineOf(stripe.undecided().WriteOf(group, key)));
}

Answered Refuse(const Stripe& stripe, const CachedRecord& entry, uint64_t id, uint64_t clock) {
  Nack nack;
  nack.id = id;
  nack.clock = clock;
  nack.db = DbOf(entry.key());
  nack.flushed = stripe.flushed(nack.db);
  nack.record = entry.record;
  if (entry.is_outline) nack.record.versions.clear();
  return {std::move(nack), entry.sequence};
}

// Why one write of a message is refused, and with it all of them; nothing if it is not: then its
// change is no part any more.
std::optional<Answered> ReasonAgainst(const Stripe& stripe, const CachedRecord& entry,
                                      uint32_t vnode, const Guarded& guarded, Guarded::Item& item,
                                      uint64_t clock, const GuardRules& rules) {
  // What it was computed from is no longer so, if its writer has not heard of a flush.
  const bool flushed = rules.is_held || item.flushed < stripe.flushed(DbOf(entry.key()));
  const bool takes =
      !flushed && MayTake(stripe, entry, vnode, item.dot, item.base, rules, guarded.concluded);
  // A part was made for one value, which an expiry may have buried here already.
  const bool needs_base = item.change.what == Change::What::kDelta || item.is_marker();
  const bool has_base = !needs_base || entry.record.context == item.base;
  if (takes && has_base && item.change.Complete(Newest(entry.record))) return {};
  Answered refusal = Refuse(stripe, entry, guarded.id, clock);
  Nack& nack = refusal.message.Get<Nack>();
  nack.lacks_base = takes;
  nack.holder_is_another = !stripe.grants().Of(vnode).Allows(item.dot.actor, item.dot.time);
  for (const UndecidedGroup& group : UnknownGroups(stripe, entry, item.base, guarded.concluded))
    TellGroup(stripe, group, entry.key(), rules, &nack.undecided);
  if (!nack.undecided.empty()) refusal.after = std::max(refusal.after, stripe.groups_sequence());
  return refusal;
}

// The changes of a group as they came, if some are parts.
std::vector<Change> PatchesOf(const Guarded& guarded) {
  const auto is_delta = [](const auto& item) { return item.change.what == Change::What::kDelta; };
  if (!guarded.IsKeptAside() || std::ranges::none_of(guarded.items, is_delta)) return {};
  std::vector<Change> patches;
  for (const Guarded::Item& item : guarded.items) patches.push_back(item.change);
  return patches;
}

// The last batch that has brought one of these records.
uint64_t LastOf(std::span<CachedRecord* const> entries) {
  uint64_t last = 0;
  for (const CachedRecord* entry : entries) last = std::max(last, entry->sequence);
  return last;
}

}  // namespace

bool MayTake(const Stripe& stripe, const CachedRecord& entry, uint32_t vnode, const Dot& dot,
             const Context& base, const GuardRules& rules, const std::vector<Dot>& concluded) {
  if (dot.time <= stripe.flushed(DbOf(entry.key())) || dot.time < stripe.fence()) return false;
  const bool needs_grant = !rules.is_only_replica && !Sabotaged(rules.grants);
  if (needs_grant && !stripe.grants().Of(vnode).Allows(dot.actor, dot.time)) return false;
  return Sabotaged(rules.guard) || (KnowsNoMoreThan(entry.record, base) &&
                                    UnknownGroups(stripe, entry, base, concluded).empty());
}

GuardResult Guard(Stripe& stripe, std::span<CachedRecord* const> entries, uint32_t vnode,
                  Guarded&& guarded, uint64_t clock, const GuardRules& rules) {
  using What = GuardResult::What;
  stripe.watched().OnProposed(guarded);
  CHECK(!guarded.items.empty() && entries.size() == guarded.items.size());
  bool shown = true, known = true;
  for (size_t i = 0; i < entries.size(); ++i) {
    const Guarded::Item& item = guarded.items[i];
    const bool shows = entries[i]->record.context.Covers(item.dot);
    shown = shown && shows;
    known = known && (shows || stripe.undecided().Find(item.key, item.dot) != nullptr);
  }
  if (known) {
    return {What::kKnown, std::max(LastOf(entries), shown ? 0 : stripe.groups_sequence())};
  }
  const std::vector<Change> patches = PatchesOf(guarded);
  for (size_t i = 0; i < entries.size(); ++i) {
    auto refusal =
        ReasonAgainst(stripe, *entries[i], vnode, guarded, guarded.items[i], clock, rules);
    if (!refusal.has_value()) continue;
    return {What::kRefused,
            refusal->after,
            {},
            std::make_unique<Nack>(std::move(refusal->message.Get<Nack>()))};
  }
  // Rule 3 of primary/primary.h, for every key of what is taken.
  for (size_t i = 0; i < entries.size(); ++i) {
    const Guarded::Item& item = guarded.items[i];
    SLOW_CHECK(stripe.grants().Of(vnode).Allows(item.dot.actor, item.dot.time) ||
               Excused(rules.grants));
    SLOW_CHECK(item.base.CoversAll(entries[i]->record.context) || Excused(rules.guard));
  }
  if (guarded.IsKeptAside()) {
    stripe.Keep(entries, std::make_shared<const Guarded>(std::move(guarded)), patches);
    return {What::kPrepared, stripe.groups_sequence()};
  }
  return {What::kToWrite, 0, TakeApplied(entries.front()->record, guarded.items.front())};
}

bool ReplacesWhole(const Replicate& copy, const Record* record) {
  return record == nullptr || std::ranges::all_of(record->versions, [&](const Version& version) {
           return copy.record.context.Covers(version.dot) &&
                  std::ranges::count(copy.record.versions, version.dot, &Version::dot) == 0;
         });
}

Answered OnReplicate(Stripe& stripe, CachedRecord& entry, const Replicate& replicate,
                     uint64_t clock) {
  const uint64_t flushed = stripe.flushed(DbOf(entry.key()));
  const bool dead = std::any_of(replicate.record.versions.begin(), replicate.record.versions.end(),
                                [&](const Version& v) { return v.dot.time <= flushed; });
  if (dead || replicate.as_of < stripe.fence()) return Refuse(stripe, entry, replicate.id, clock);
  Record merged = Merge(entry.record, replicate.record);
  if (merged != entry.record) stripe.Write(entry, std::move(merged));
  return {Ack{replicate.id}, entry.sequence};
}

Answered OnAsk(const Stripe& stripe, std::span<CachedRecord* const> entries, const Ask& ask,
               const GuardRules& rules) {
  CHECK(entries.size() == ask.items.size());
  Tell tell;
  tell.id = ask.id;
  tell.fence = stripe.fence();
  for (size_t i = 0; i < entries.size(); ++i) {
    const CachedRecord& entry = *entries[i];
    Tell::Item& item = tell.items.emplace_back();
    item.same = ask.items[i].digest.has_value() && *ask.items[i].digest == entry.record.Digest();
    if (!item.same) item.record = entry.record;
    item.db = DbOf(entry.key());
    item.flushed = stripe.flushed(item.db);
    for (const UndecidedGroup& group : stripe.UndecidedOf(entry))
      TellGroup(stripe, group, entry.key(), rules, &tell.undecided);
  }
  const uint64_t kept = tell.undecided.empty() ? 0 : stripe.groups_sequence();
  return {std::move(tell), std::max(LastOf(entries), kept)};
}

Answered OnGroupAsk(const Stripe& stripe, const GroupAsk& ask) {
  GroupTell tell{ask.id};
  if (const UndecidedGroup group = stripe.undecided().Find(ask.key, ask.dot)) tell.group = *group;
  return {std::move(tell), stripe.groups_sequence()};
}

}  // namespace kindred
