#include "snapshot/cluster_snapshot.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "replica/stored_entries.h"
#include "replica/stored_group.h"
#include "replica/valid_entries.h"
#include "store/keys.h"
#include "topology/slot.h"

namespace kindred {
namespace {

constexpr uint32_t kGatheredEntries = 1000;  // in one page
constexpr uint32_t kPageVnodesMax = 32;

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
    Guarded group;
    if (column == Column::kMeta && key.starts_with(kUndecidedGroupPrefix) &&
        !DecodeGroup(value, &group))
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
bool MergeInto(const SnapshotTell& page, const SnapshotTell* merged_before, RecordsByKey* records) {
  for (size_t i = 0; i < page.items.size(); ++i) {
    const SnapshotTell::Item& item = page.items[i];
    if (merged_before != nullptr && i < merged_before->items.size() &&
        merged_before->items[i] == item)
      continue;
    std::optional<Record> record = DecodeStoredRecord(item.value);
    if (!record.has_value() || !IsRecordKey(item.key)) return false;
    Record& merged = records->try_emplace(records->end(), item.key)->second;
    merged = merged.empty() ? *std::move(record) : Merge(merged, *record);
  }
  return true;
}

}  // namespace

ClusterSnapshot::ClusterSnapshot(SnapshotRounds& rounds, const Rules& rules, uint64_t name,
                                 const Turn& turn)
    : rounds_(rounds),
      rules_(rules),
      name_(name),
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
  Gather(reads, &ClusterSnapshot::Recover, turn);
}

void ClusterSnapshot::Gather(const std::vector<SnapshotRead>& reads, Step next, const Turn& turn) {
  open_reads_ = reads.size() * nodes_.size();
  if (open_reads_ == 0) return (this->*next)(turn);
  for (Peer peer : nodes_) {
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
  for (uint32_t vnode = 0; rules_.snapshot_majority && vnode < topology().vnode_count(); ++vnode) {
    is_taken = is_taken && view_.ReplicasOf(vnode).IsMajority(nodes);
  }
  std::erase_if(inputs_, [this](const auto& each) { return !nodes_.contains(each.first); });
  if (is_taken) recovery_.emplace(inputs_, view_, rules_);
  inputs_.clear();
  std::exchange(on_taken_, nullptr)(is_taken, turn);
}

// --- reading it

std::set<Peer> ClusterSnapshot::SourcesOf(uint32_t vnode) const {
  const ReplicaSet& replicas = view_.ReplicasOf(vnode);
  std::set<Peer> sources;
  for (Peer peer : replicas) {
    if (replicas.Counts(peer) && nodes_.contains(peer)) sources.insert(peer);
  }
  return sources;
}

bool ClusterSnapshot::Suffice(const std::set<Peer>& sources, uint32_t vnode) const {
  return sources.size() >= (rules_.snapshot_majority ? view_.ReplicasOf(vnode).Majority() : 1);
}

void ClusterSnapshot::ReadPage(uint32_t entries_max, OnPage then, const Turn& turn) {
  uint32_t vnode = topology().VnodeOf(static_cast<uint16_t>(slot()));
  const std::set<Peer> sources = SourcesOf(vnode);
  if (!Suffice(sources, vnode)) return then(absl::DataLossError(""), turn);
  const uint32_t end = std::min(vnode + kPageVnodesMax, topology().vnode_count());
  while (vnode + 1 < end && SourcesOf(vnode + 1) == sources) ++vnode;
  const std::string until = StartOfSlot(topology().SlotsOf(vnode).second + 1u);
  auto on_pages = [self = shared_from_this(), until, then = std::move(then)](Answers&& answers,
                                                                             const Turn& later) {
    then(self->MergePages(answers, until, later), later);
  };
  rounds_.Ask(
      sources,
      SnapshotRead{0, name_, static_cast<uint8_t>(Column::kRecords), position_, until, entries_max},
      std::move(on_pages), turn);
}

// As far as the shortest page reaches.
absl::StatusOr<RecordsByKey> ClusterSnapshot::MergePages(const Answers& answers, std::string until,
                                                         const Turn& turn) {
  RecordsByKey records;
  std::set<Peer> sources;
  const SnapshotTell* last = nullptr;
  for (const auto& [peer, page] : answers) {
    const bool goes_on =
        page.next.empty() || (page.next > position_ && page.next.size() >= kRecordKeyPrefixBytes);
    if (!page.ok || !goes_on || !MergeInto(page, last, &records)) {
      Drop(peer, turn);
      continue;
    }
    sources.insert(peer);
    last = &page;
    if (!page.next.empty()) until = std::min(until, page.next);
  }
  if (!Suffice(sources, topology().VnodeOf(static_cast<uint16_t>(slot()))))
    return absl::UnavailableError("");
  records.erase(records.lower_bound(until), records.end());
  recovery_->ApplyTo(position_, until, &records);
  position_ = std::move(until);
  return records;
}

}  // namespace kindred
