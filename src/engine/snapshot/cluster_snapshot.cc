#include "snapshot/cluster_snapshot.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "replica/record_header.h"
#include "replica/stored_entries.h"
#include "replica/stored_group.h"
#include "replica/valid_entries.h"
#include "store/header.h"
#include "store/keys.h"
#include "topology/slot.h"

namespace kindred {
namespace {

constexpr uint32_t kGatheredEntries = 1000;  // in one page
constexpr uint32_t kPageSlotsMax = 512;

std::string StartOfSlot(uint32_t slot) {
  return RecordKeyOf({static_cast<uint16_t>(slot), 0, 0, {}});
}

SnapshotRead ReadOfPrefix(uint64_t snapshot, Column column, std::string_view prefix) {
  std::string until(prefix);
  if (!until.empty()) ++until.back();
  return {0, snapshot, static_cast<uint8_t>(column), std::string(prefix), until, kGatheredEntries};
}

// False: it is not what a store holds.
bool AddToInput(SnapshotTell& page, Column column, RecoveryInput* input) {
  for (auto& [key, value] : page.items) {
    if (!IsValidEntry(column, key, value)) return false;
    if (column == Column::kMeta && key.starts_with(kUndecidedGroupPrefix) &&
        DecodeGroups(value).empty())
      return false;
    if (column == Column::kRecords) {
      input->records[key] = std::move(value);
    } else {
      (column == Column::kMeta ? input->meta : input->hints)
          .push_back({std::move(key), std::move(value)});
    }
  }
  return true;
}

// Likewise. What is the same in `merged_before`, as nearly all is, is not decoded again.
bool MergeInto(const SnapshotTell& page, const SnapshotTell* merged_before, SnapshotPage* into) {
  std::span<const SnapshotTell::Item> known;
  if (merged_before != nullptr) known = merged_before->items;
  for (const SnapshotTell::Item& item : page.items) {
    while (!known.empty() && known.front().key < item.key) known = known.subspan(1);
    if (!known.empty() && known.front() == item) continue;
    std::optional<Record> record;
    if (!IsOnlyHeader(item.value)) {
      record = DecodeStoredRecord(item.value);
    } else if (const std::optional<RecordHeader> header = RecordHeader::Decode(item.value)) {
      record = header->outline();
      into->outlined.insert(item.key);
    }
    if (!record.has_value() || !IsRecordKey(item.key)) return false;
    Record& merged = into->records.try_emplace(into->records.end(), item.key)->second;
    merged = merged.empty() ? *std::move(record) : Merge(merged, *record);
  }
  return true;
}

}  // namespace

ClusterSnapshot::ClusterSnapshot(SnapshotRounds& rounds, const Rules& rules, uint64_t name,
                                 const Turn& turn, bool is_partial)
    : rounds_(rounds),
      rules_(rules),
      name_(name),
      is_partial_(is_partial),
      view_(*turn.view),
      nodes_(view_.members().begin(), view_.members().end()),
      position_(StartOfSlot(0)) {}

uint32_t ClusterSnapshot::slot() const { return ByteReader(position_).U16(); }

void ClusterSnapshot::Keep(bool keeps, const Turn& turn) {
  rounds_.Tell(nodes_, {name_, keeps}, turn);
  if (!keeps) nodes_.clear();
}

void ClusterSnapshot::Drop(Peer peer, const Turn& turn) {
  if (nodes_.erase(peer) > 0) rounds_.Tell({peer}, {name_, false}, turn);
}

// --- taking it

void ClusterSnapshot::Take(OnTaken then, const Turn& turn) {
  on_taken_ = std::move(then);
  AskToFreeze(false, &ClusterSnapshot::Thaw, turn);
}

void ClusterSnapshot::Thaw(const Turn& turn) {
  AskToFreeze(true, &ClusterSnapshot::ReadInFlight, turn);
}

void ClusterSnapshot::AskToFreeze(bool thaws, Step next, const Turn& turn) {
  auto on_answers = [this, self = shared_from_this(), next](Answers&& answers, const Turn& then) {
    for (Peer peer : view_.members()) {
      if (!answers[peer].ok) Drop(peer, then);
    }
    (this->*next)(then);
  };
  rounds_.Ask(nodes_, SnapshotFreeze{0, name_, thaws, view_.epoch()}, std::move(on_answers), turn);
}

void ClusterSnapshot::ReadInFlight(const Turn& turn) {
  Gather({ReadOfPrefix(name_, Column::kMeta, kFlushedPrefix),
          ReadOfPrefix(name_, Column::kMeta, kUndecidedGroupPrefix),
          ReadOfPrefix(name_, Column::kHints, "")},
         &ClusterSnapshot::ReadTheirKeys, turn);
}

void ClusterSnapshot::ReadTheirKeys(const Turn& turn) {
  std::vector<SnapshotRead> reads;
  for (const std::string& key : Recovery::KeysToRead(inputs_)) {
    if (reads.empty() || reads.back().keys.size() == kGatheredEntries)
      reads.push_back(ReadOfPrefix(name_, Column::kRecords, ""));
    reads.back().keys.push_back(key);
  }
  Gather(reads, &ClusterSnapshot::ReadDigests, turn);
}

// A node that is alone does not keep its digests up to date.
void ClusterSnapshot::ReadDigests(const Turn& turn) {
  if (view_.is_alone() || nodes_.empty()) return Recover(turn);
  auto on_answers = [this, self = shared_from_this()](Answers&& answers, const Turn& then) {
    for (Peer peer : view_.members()) {
      const SnapshotTell& tell = answers[peer];
      StoredDigests digests;
      if (!tell.ok || tell.items.size() != 1 ||
          !StoredDigests::Decode(tell.items.front().value, &digests)) {
        Drop(peer, then);
        continue;
      }
      for (const DigestChange& known : digests.Known()) {
        if (known.slot < kSlots && view_.ReplicasOf(topology().VnodeOf(known.slot)).Counts(peer))
          digests_[peer][known.slot] = known.sum;
      }
    }
    Recover(then);
  };
  rounds_.Ask(nodes_, SnapshotRead{.snapshot = name_, .wants_digests = true}, std::move(on_answers),
              turn);
}

void ClusterSnapshot::Gather(const std::vector<SnapshotRead>& reads, Step next, const Turn& turn) {
  open_reads_ = reads.size() * nodes_.size();
  if (open_reads_ == 0) return (this->*next)(turn);
  // A node that cannot be asked is dropped at once.
  for (Peer peer : std::set(nodes_)) {
    for (const SnapshotRead& read : reads) GatherFrom(peer, read, next, turn);
  }
}

void ClusterSnapshot::GatherFrom(Peer peer, SnapshotRead read, Step next, const Turn& turn) {
  auto on_page = [this, self = shared_from_this(), peer, read, next](Answers&& answers,
                                                                     const Turn& then) mutable {
    SnapshotTell& page = answers[peer];
    const bool goes_back = !page.next.empty() && page.next <= read.from;
    if (!page.ok || goes_back ||
        !AddToInput(page, static_cast<Column>(read.column), &inputs_[peer])) {
      Drop(peer, then);
    } else if (!page.next.empty()) {
      read.from = page.next;
      read.keys.erase(read.keys.begin(), std::ranges::lower_bound(read.keys, page.next));
      return GatherFrom(peer, std::move(read), next, then);
    }
    if (--open_reads_ == 0) (this->*next)(then);
  };
  rounds_.Ask({peer}, std::move(read), std::move(on_page), turn);
}

void ClusterSnapshot::Recover(const Turn& turn) {
  const std::vector<Peer> nodes(nodes_.begin(), nodes_.end());
  bool is_taken = true;
  for (uint32_t vnode = 0; vnode < topology().vnode_count(); ++vnode) {
    const ReplicaSet& replicas = view_.ReplicasOf(vnode);
    const auto copies = static_cast<uint32_t>(
        std::ranges::count_if(nodes, [&](Peer peer) { return replicas.Counts(peer); }));
    uint32_t need = Sabotaged(rules_.snapshot_majority) ? 1 : replicas.Majority();
    if (replicas.has_torn() && copies > need) ++need;
    needs_.push_back(is_partial_ ? std::min(copies, need) : need);
    is_taken = is_taken &&
               (is_partial_ ? !nodes.empty()
                            : replicas.IsMajority(nodes) || Sabotaged(rules_.snapshot_majority));
  }
  std::erase_if(inputs_, [this](const auto& each) { return !nodes_.contains(each.first); });
  if (is_taken) recovery_.emplace(inputs_, view_, rules_);
  inputs_.clear();
  std::exchange(on_taken_, nullptr)(is_taken, turn);
}

// --- reading it

PeerList ClusterSnapshot::SourcesOf(uint32_t vnode) const {
  const ReplicaSet& replicas = view_.ReplicasOf(vnode);
  PeerList sources;
  const auto add = [&](Peer peer) {
    if (replicas.Counts(peer) && nodes_.contains(peer) && !sources.Has(peer))
      sources.push_back(peer);
  };
  add(kSelf);
  std::ranges::for_each(view_.AskedFor(vnode), add);
  const size_t need = needs_[vnode];
  PeerList answering;
  std::ranges::copy_if(sources, std::back_inserter(answering),
                       [this](Peer peer) { return !silent_.contains(peer); });
  if (answering.size() >= need) return answering;
  return sources.size() >= need ? sources : PeerList();
}

std::optional<uint64_t> ClusterSnapshot::DigestAt(Peer peer, uint16_t slot) const {
  const auto of_peer = digests_.find(peer);
  if (of_peer == digests_.end()) return {};
  const auto found = of_peer->second.find(slot);
  if (found == of_peer->second.end()) return {};
  return found->second;
}

PeerList ClusterSnapshot::DistinctOf(const PeerList& sources, uint16_t slot) const {
  PeerList distinct;
  for (Peer peer : sources) {
    const std::optional<uint64_t> digest = DigestAt(peer, slot);
    const auto has_same = [&](Peer other) {
      return digest.has_value() &&
             (DigestAt(other, slot) == digest || Sabotaged(rules_.snapshot_digests));
    };
    if (std::ranges::none_of(distinct, has_same)) distinct.push_back(peer);
  }
  return distinct;
}

std::vector<uint64_t> ClusterSnapshot::SlotDigests() const {
  std::vector<uint64_t> digests(kSlots);
  const uint64_t of_flushes = recovery_->DigestOfFlushes();
  for (uint32_t vnode = 0; !digests_.empty() && vnode < topology().vnode_count(); ++vnode) {
    const PeerList sources = SourcesOf(vnode);
    const auto [first, last] = topology().SlotsOf(vnode);
    for (uint16_t slot = first; slot <= last; ++slot) {
      const PeerList distinct = DistinctOf(sources, slot);
      const uint64_t digest =
          distinct.size() == 1 ? DigestAt(distinct.front(), slot).value_or(0) : 0;
      if (digest != 0 && (Sabotaged(rules_.snapshot_in_flight) ||
                          !recovery_->AddsTo(StartOfSlot(slot), StartOfSlot(slot + 1u))))
        digests[slot] = digest + of_flushes;
    }
  }
  return digests;
}

ClusterSnapshot::Shortfall ClusterSnapshot::shortfall() const {
  Shortfall shortfall;
  for (uint32_t vnode = 0; is_partial_ && vnode < topology().vnode_count(); ++vnode) {
    shortfall.below_majority += needs_[vnode] < view_.ReplicasOf(vnode).Majority() ? 1 : 0;
    shortfall.without_copy += needs_[vnode] == 0 ? 1 : 0;
  }
  return shortfall;
}

void ClusterSnapshot::SkipTo(uint16_t slot) { position_ = std::max(position_, StartOfSlot(slot)); }

// Under a load of writes, replicas differ in every few slots. A page for each run of them would
// take thousands of round trips. So all nodes are asked that are needed as far as the page is
// likely to reach. It ends where one of them is no source.
uint32_t ClusterSnapshot::PlanPage(uint32_t entries_max, uint32_t until_slot,
                                   PeerList* asked) const {
  const uint64_t likely_end = slot() + entries_max * (slots_read_ + 1) / (records_read_ + 1);
  const uint32_t limit = std::min(slot() + kPageSlotsMax, until_slot);
  auto end = static_cast<uint16_t>(slot());
  uint32_t vnode = topology().VnodeOf(end);
  PeerList sources = SourcesOf(vnode), common = sources;
  const auto is_source = [&](Peer peer) { return sources.Has(peer); };
  while (++end < limit) {
    if (topology().VnodeOf(end) != vnode) {
      sources = SourcesOf(++vnode);
      if (!std::ranges::all_of(*asked, is_source)) break;
      std::ranges::copy_if(std::exchange(common, {}), std::back_inserter(common), is_source);
    }
    for (Peer peer : DistinctOf(sources, end)) {
      if (asked->Has(peer)) continue;
      if (end > likely_end || !common.Has(peer)) return end;
      asked->push_back(peer);
    }
  }
  return end;
}

void ClusterSnapshot::ReadPage(uint32_t entries_max, uint32_t until_slot, bool omits_bodies,
                               OnPage then, const Turn& turn) {
  const auto first = static_cast<uint16_t>(slot());
  const uint32_t vnode = topology().VnodeOf(first);
  PeerList asked = DistinctOf(SourcesOf(vnode), first);
  if (needs_[vnode] == 0) {  // only hints are left of it
    const uint32_t behind = std::min(topology().SlotsOf(vnode).second + 1u, until_slot);
    Answers none;
    return then(FinishPage({}, none, StartOfSlot(behind), turn), turn);
  }
  if (asked.empty()) return then(absl::DataLossError(""), turn);
  const std::string until = StartOfSlot(PlanPage(entries_max, until_slot, &asked));
  auto on_pages = [self = shared_from_this(), asked, until, then = std::move(then)](
                      Answers&& answers, const Turn& later) {
    then(self->FinishPage(asked, answers, until, later), later);
  };
  const uint8_t column =
      omits_bodies ? SnapshotRead::kHeaders : static_cast<uint8_t>(Column::kRecords);
  rounds_.Ask({asked.begin(), asked.end()},
              SnapshotRead{0, name_, column, position_, until, entries_max}, std::move(on_pages),
              turn);
}

absl::StatusOr<SnapshotPage> ClusterSnapshot::FinishPage(const PeerList& asked, Answers& answers,
                                                         std::string until, const Turn& turn) {
  absl::StatusOr<SnapshotPage> page = MergePages(asked, answers, position_, &until, turn);
  if (!page.ok()) return page;
  slots_read_ += ByteReader(until).U16() - slot();
  records_read_ += page->records.size();
  position_ = std::move(until);
  return page;
}

// One round takes the keys of one vnode.
void ClusterSnapshot::ReadKeys(std::vector<std::string> keys, OnPage then, const Turn& turn) {
  const uint32_t vnode = view_.VnodeOfRecordKey(keys.front());
  std::erase_if(keys, [&](const std::string& key) { return view_.VnodeOfRecordKey(key) != vnode; });
  const PeerList sources = SourcesOf(vnode);
  PeerList asked;
  for (const std::string& key : keys) {
    for (Peer peer : DistinctOf(sources, ByteReader(key).U16())) {
      if (!asked.Has(peer)) asked.push_back(peer);
    }
  }
  if (asked.empty()) return then(absl::DataLossError(""), turn);
  auto on_pages = [self = shared_from_this(), asked, keys, then = std::move(then)](
                      Answers&& answers, const Turn& later) {
    std::string until = keys.back() + '\0';
    auto page = self->MergePages(asked, answers, keys.front(), &until, later);
    if (page.ok()) {
      std::erase_if(page->records, [&](const auto& each) {
        return !std::ranges::binary_search(keys, each.first);
      });
    }
    then(std::move(page), later);
  };
  SnapshotRead read = ReadOfPrefix(name_, Column::kRecords, "");
  read.keys = std::move(keys);
  rounds_.Ask({asked.begin(), asked.end()}, std::move(read), std::move(on_pages), turn);
}

// As far as the shortest page reaches. Without one of them the page is read again, from others.
absl::StatusOr<SnapshotPage> ClusterSnapshot::MergePages(const PeerList& asked, Answers& answers,
                                                         const std::string& from,
                                                         std::string* until, const Turn& turn) {
  SnapshotPage merged;
  const SnapshotTell* last = nullptr;
  bool is_whole = true;
  pace_ = rounds_.pacer().NoteActivity();
  for (Peer peer : asked) {
    if (!answers.contains(peer)) {
      silent_.insert(peer);
      is_whole = false;
      continue;
    }
    const SnapshotTell& page = answers[peer];
    const bool goes_on =
        page.next.empty() || (page.next > from && page.next.size() >= kRecordKeyPrefixBytes);
    if (!page.ok || !goes_on || !MergeInto(page, last, &merged)) {
      Drop(peer, turn);
      is_whole = false;
      continue;
    }
    last = &page;
    silent_.erase(peer);
    pace_ = std::min(pace_, page.pace != 0 ? page.pace : Pacer::kMildFloor);  // 0: not told
    if (!page.next.empty()) *until = std::min(*until, page.next);
  }
  if (!is_whole) return absl::UnavailableError("");
  merged.records.erase(merged.records.lower_bound(*until), merged.records.end());
  recovery_->ApplyTo(from, *until, &merged.records);
  return merged;
}

}  // namespace kindred
