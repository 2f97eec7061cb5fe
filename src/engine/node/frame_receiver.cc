#include "node/frame_receiver.h"

#include <algorithm>
#include <mutex>
#include <span>
#include <string>

#include "replica/replica.h"
#include "store/keys.h"

namespace kindred {

namespace {

constexpr size_t kBatchWritesMax = 64;  // a batch is searched for each further key

// `copies` holds them if there are several.
std::span<const std::string> KeysOfWrite(const Guarded& write, std::vector<std::string>* copies) {
  if (write.items.size() == 1) return {&write.items.front().key, 1};
  for (const Guarded::Item& item : write.items) copies->push_back(item.key);
  return *copies;
}

bool OnlyDeletes(const Guarded& write) {
  return std::ranges::all_of(write.items, [](const Guarded::Item& item) {
    return item.change.what == Change::What::kDelete || item.is_marker();
  });
}

// Where expiries are written (maintenance/sweeper.h) each replica counts them, as if it had buried
// them.
bool IsExpiry(const Guarded::Item& item, const Record& record, uint64_t now_ms) {
  if (item.change.what != Change::What::kDelete || DbOf(item.key) == kOwnDatabase) return false;
  const Version* newest = Newest(record);
  return newest != nullptr && newest->kind != Kind::kTombstone && newest->DeadAt(now_ms);
}

}  // namespace

std::optional<uint32_t> FrameReceiver::Learn(Guarded& write, const Turn& turn) {
  std::optional<uint32_t> vnode;
  for (const Guarded::Item& item : write.items) {
    const std::optional<uint32_t> its = turn.view->CommonVnode({&item.key, 1});
    if (!its.has_value() || vnode.value_or(*its) != *its) return {};
    vnode = its;
  }
  deps_.stripes.history().Add(std::exchange(write.history, {}), turn.now_ms);
  for (const Guarded::Item& item : write.items)
    deps_.flushes.Learn(DbOf(item.key), item.flushed, turn);
  return vnode;
}

void FrameReceiver::Add(Guarded* write, uint32_t vnode, const Turn& turn) {
  for (const Guarded::Item& item : write->items) {
    if (!deps_.clock.Hear(item.dot.time, turn.now_ms) || !deps_.clock.Hear(item.base, turn.now_ms))
      return;
  }
  if (deps_.disk.failed() || (deps_.disk.full() && !OnlyDeletes(*write))) return;
  entries_.push_back(
      {deps_.stripes.IndexOf(vnode), static_cast<uint32_t>(entries_.size()), vnode, write});
}

void FrameReceiver::Apply(Peer from, LinkId link, const Turn& turn) {
  from_ = from;
  link_ = link;
  std::ranges::sort(entries_, {},
                    [](const Entry& entry) { return std::pair(entry.stripe, entry.index); });
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    const uint32_t index = entry->stripe;
    Stripe& stripe = deps_.stripes[index];
    std::lock_guard lock(stripe.mutex());
    for (; entry != entries_.end() && entry->stripe == index; ++entry)
      GuardOne(stripe, *entry, turn);
    CommitBatch(turn);  // under the lock, or two versions of a key could reach the log out of order
  }
  for (auto& [acks, after] : acks_) {
    turn.out->answers.push_back({link, after,
                                 acks.ids.size() == 1
                                     ? Message(Ack{acks.ids.front(), acks.standing, acks.heard})
                                     : Message(std::move(acks))});
  }
  entries_.clear();
  acks_.clear();
}

std::optional<HeldRecords> FrameReceiver::FindOrDefer(Stripe& stripe, Guarded& write) {
  std::vector<std::string> copies;
  return deps_.loader.FindGroupInOrder(stripe, KeysOfWrite(write, &copies), [&] {
    if (!deps_.rules.ack_no_pending) Acknowledge({write.id}, 0);
    return [this, from = from_, link = link_, pending = std::move(write)](const Turn& then) {
      resubmit_(from, link, pending, then);
    };
  });
}

void FrameReceiver::GuardOne(Stripe& stripe, const Entry& entry, const Turn& turn) {
  Guarded& write = *entry.write;
  const std::optional<HeldRecords> held = FindOrDefer(stripe, write);
  const auto is_displaced = [this](const Guarded::Item& item) {
    return deps_.cluster.IsDisplaced(item.key);
  };
  if (!held.has_value() || std::ranges::any_of(write.items, is_displaced)) return;
  CachedRecord* const record = held->entries().front();
  if (!FitsBatch(write, record)) CommitBatch(turn);

  const Taken taken{write.id, entry.vnode, write.standing};
  const bool to_reader = write.to_reader,
             expires = IsExpiry(write.items.front(), record->record, turn.time_ms);
  const Rules& rules = deps_.rules;
  GuardResult result = Guard(stripe, held->entries(), entry.vnode, std::move(write),
                             deps_.clock.last(), {rules.grants, rules.guard, rules.outline_groups});
  using What = GuardResult::What;
  if (result.what == What::kRefused && rules.ack_only_taken)
    return turn.out->answers.push_back({link_, result.after, std::move(*result.refusal)});
  if (result.what == What::kKnown || result.what == What::kRefused)
    return Acknowledge({taken.id}, result.after);

  if (expires) deps_.counters.NoteExpired();
  if (to_reader)
    Acknowledge({.id = taken.id, .heard = true}, 0);  // while the ack waits for the disk
  if (result.what == What::kKept) {
    return Acknowledge(
        {taken.id,
         taken.writer.has_value() ? std::optional(deps_.changes.StandingFor(from_)) : std::nullopt},
        result.after);
  }
  ++record->pins;
  batch_.push_back({&stripe, record, std::move(result.next)});
  taken_.push_back(taken);
}

// The guard has to see the frame's earlier writes of the same keys.
bool FrameReceiver::FitsBatch(const Guarded& write, const CachedRecord* record) const {
  if (!deps_.rules.guard_in_order) return true;
  return !write.IsKeptAside() && batch_.size() < kBatchWritesMax &&
         std::ranges::count(batch_, record, &Stripe::Writing::entry) == 0;
}

void FrameReceiver::CommitBatch(const Turn& turn) {
  if (batch_.empty()) return;
  const uint64_t sequence = Stripe::WriteAll(batch_);
  const Standing own = deps_.changes.StandingFor(from_);
  for (size_t i = 0; i < batch_.size(); ++i) {
    CachedRecord& record = *batch_[i].entry;
    const auto& [id, vnode, writer] = taken_[i];
    // What shows is the same here and at the writer.
    if (writer.has_value())
      deps_.lease_keeper.ValidateAfterWrite(record, vnode, *turn.view, from_, *writer);
    Acknowledge({id, writer.has_value() ? std::optional(own) : std::nullopt}, sequence);
    --record.pins;
  }
  batch_.clear();
  taken_.clear();
}

void FrameReceiver::Acknowledge(const Ack& ack, uint64_t after) {
  auto group = std::ranges::find_if(acks_, [&ack](const AckGroup& each) {
    return each.acks.heard == ack.heard && each.acks.standing == ack.standing;
  });
  if (group == acks_.end()) {
    group = acks_.insert(group, {Acks{{}, ack.standing, ack.heard}});
    group->acks.ids.reserve(entries_.size());
  }
  group->acks.ids.push_back(ack.id);
  group->after = std::max(group->after, after);
}

}  // namespace kindred
