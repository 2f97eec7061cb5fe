#include "routing/read_repair.h"

#include <algorithm>

#include "base/check.h"
#include "base/excused.h"

namespace kindred {

ReadRepair::ReadRepair(const ReadDeps& deps, const Commands& commands, const QuorumRead& read)
    : deps_(deps),
      key_(commands.keys.front()),
      vnode_(commands.vnode),
      stripe_(deps.stripes.OfVnode(vnode_)),
      read_(read) {
  CHECK(read.Enough());
}

bool ReadRepair::MaySpread(const Record& merged) const {
  return std::ranges::all_of(merged.versions, [this](const Version& v) {
    return kindred::MaySpread(v, deps_.settings.rules, deps_.clock, deps_.store);
  });
}

void ReadRepair::Spread(const Record& merged, const Turn& turn) {
  // Rule 6 of primary/primary.h.
  const auto is_decided = [this](const Version& version) {
    return !version.guarded || deps_.clock.IsDecided(version.dot, deps_.store.durable());
  };
  SLOW_CHECK(std::ranges::all_of(merged.versions, is_decided) ||
             Excused(deps_.settings.rules.spread_decided_only));
  const Replicate copy = CopyOf(merged, turn);
  for (Peer peer : read_.tally().Behind()) {
    if (peer != kSelf) {
      turn.out->sends.push_back({peer, deps_.stripes.LaneOfVnode(vnode_), copy});
      continue;
    }
    std::lock_guard lock(stripe_.mutex());
    CachedRecord* entry = stripe_.Find(key_);
    if (entry != nullptr) deps_.loader.TakeCopy(stripe_, *entry, copy, turn);
  }
}

// The replicas of a busy key may never agree, but this node receives the key's writes anyway.
bool ReadRepair::HasAllThatWasTold() const {
  std::lock_guard lock(stripe_.mutex());
  const CachedRecord* entry = stripe_.Find(key_);
  return entry != nullptr && read_.IsCoveredBy(entry->record, stripe_.UndecidedOf(*entry));
}

// If the replicas differ on a version that may be uncommitted, the primary must confirm it first.
bool ReadRepair::Fill(const Record& merged, const Turn& turn) {
  const ReadTally& tally = read_.tally();
  const bool is_all = tally.answers() + 1 == turn.view->ReplicasOf(vnode_).n();
  const bool may_spread = (tally.Agree() && (tally.IsQuorum() || is_all)) || MaySpread(merged);
  if (!may_spread) return false;
  std::lock_guard lock(stripe_.mutex());
  // If it has to be loaded the next try finds it.
  CachedRecord* entry = deps_.loader.FindOrDefer(stripe_, key_, [] { return [](const Turn&) {}; });
  if (entry == nullptr) return false;
  return deps_.loader.TakeCopy(stripe_, *entry, CopyOf(merged, turn), turn).message.Is<Ack>();
}

}  // namespace kindred
