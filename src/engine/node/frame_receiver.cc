#include "node/frame_receiver.h"

#include <algorithm>
#include <mutex>
#include <span>
#include <string>
#include <utility>

#include "loop/key_prefetcher.h"
#include "loop/share_pass.h"
#include "message/frame_entries.h"
#include "primary/full_disk.h"
#include "replica/replica.h"
#include "replica/valid_messages.h"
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

// To a replica that has missed a key's writes, even an EXPIRE would bring the whole value.
bool HasBases(const Stripe& stripe, const CachedRecords& entries, const Guarded& write) {
  return std::ranges::equal(
      entries, write.items, [&](const CachedRecord* entry, const Guarded::Item& item) {
        return item.change.what == Change::What::kDelete || item.is_marker() ||
               stripe.Latest(*entry).context.CoversAll(item.base);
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

std::span<Guarded> FrameReceiver::Read(const WriteFrame& frame, const Turn& turn) {
  const std::span<Guarded> writes = ReadWrites(frame, &writes_);
  if (writes.empty() || !std::ranges::all_of(writes, IsValidWrite)) return {};
  // Their dots were named in this order.
  const uint64_t first = writes.front().items.front().dot.time,
                 last = writes.back().items.back().dot.time;
  deps_.stripes.history().AddAll(frame.history, first, last, turn.now_ms);
  return writes;
}

std::optional<uint32_t> FrameReceiver::Learn(const Guarded& write, const Turn& turn) {
  std::optional<uint32_t> vnode;
  for (const Guarded::Item& item : write.items) {
    const std::optional<uint32_t> its = turn.view->CommonVnode({&item.key, 1});
    if (!its.has_value() || vnode.value_or(*its) != *its) return {};
    vnode = its;
  }
  for (const Guarded::Item& item : write.items)
    deps_.flushes.Learn(DbOf(item.key), item.flushed, turn);
  return vnode;
}

void FrameReceiver::Add(Guarded* write, uint32_t vnode, const Turn& turn) {
  for (const Guarded::Item& item : write->items) {
    if (!deps_.clock.Hear(item.dot.time, turn.now_ms) || !deps_.clock.Hear(item.base, turn.now_ms))
      return;
  }
  if (deps_.disk.failed()) return;
  if (deps_.disk.full() && write->fits_full_disk == 0 && !OnlyDeletes(*write)) return;
  entries_.push_back(
      {deps_.stripes.IndexOf(vnode), static_cast<uint32_t>(entries_.size()), vnode, write});
}

void FrameReceiver::Apply(Peer from, LinkId link, bool is_framed, const Turn& turn) {
  if (entries_.empty()) return;
  from_ = from;
  link_ = link;
  after_ = 0;
  const Guarded& first = *entries_.front().write;
  const bool to_reader = first.to_reader;
  ack_ = {first.id,
          std::string(EntryIndex(first.id, entries_.back().write->id) + 1, AckFrame::kNotTaken)};
  if (first.standing.has_value()) ack_.standing = deps_.changes.StandingFor(from);
  const auto key_of = [](const Entry& entry) -> std::string_view {
    return entry.write->items.front().key;
  };
  const auto fetch = [this](uint32_t vnode) { deps_.stripes.OfVnode(vnode).FetchForWrite(vnode); };
  const auto guard = [&](Stripe& stripe, std::span<const Entry> entries) {
    for (const Entry& entry : entries) GuardOne(stripe, entry, turn);
    CommitBatch(turn);  // under the lock, or two versions of a key could reach the log out of order
  };
  if (std::ranges::all_of(entries_,
                          [](const Entry& each) { return each.write->decision.empty(); })) {
    VisitByStripe(entries_, deps_.stripes, *turn.view, key_of, fetch, guard);
  } else {
    SharePass pass(deps_.stripes, deps_.cluster, deps_.rules);
    const uint64_t logged = pass.Visit(entries_, *turn.view, key_of, fetch, guard);
    if (!Sabotaged(deps_.rules.sync_parts)) after_ = std::max(after_, logged);
  }
  entries_.clear();
  if (to_reader) {  // while the ack waits for the disk
    AckFrame heard{.id = ack_.id, .taken = ack_.taken, .heard = true};
    std::ranges::replace(heard.taken, AckFrame::kTakenBefore, AckFrame::kNotTaken);
    Answer(std::move(heard), 0, is_framed, turn);
  }
  Answer(std::move(ack_), after_, is_framed, turn);
}

void FrameReceiver::Answer(AckFrame ack, uint64_t after, bool is_framed, const Turn& turn) const {
  if (ack.refused.empty() && ack.taken.find_first_not_of(AckFrame::kNotTaken) == std::string::npos)
    return;
  if (is_framed) return turn.out->answers.push_back({link_, after, std::move(ack)});
  for (Message& each : Unframe(std::move(ack)))
    turn.out->answers.push_back({link_, after, std::move(each)});
}

std::optional<HeldRecords> FrameReceiver::FindOrDefer(Stripe& stripe, Guarded& write) {
  std::vector<std::string> copies;
  const auto later = [&] {
    if (Sabotaged(deps_.rules.ack_no_pending)) Acknowledge(write.id, AckFrame::kTakenBefore, 0);
    if (Sabotaged(deps_.rules.nack_no_pending)) ack_.refused.emplace_back().id = write.id;
    return [this, from = from_, link = link_, pending = std::move(write)](const Turn& then) {
      resubmit_(from, link, pending, then);
    };
  };
  const auto takes_outline = [&](size_t i, const Record* outline) {
    return ReplacesWhole(write.items[i], outline) || Sabotaged(deps_.rules.load_to_keep);
  };
  return deps_.loader.FindGroupInOrder(stripe, KeysOfWrite(write, &copies), later, takes_outline);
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
  if (std::exchange(write.fits_full_disk, 0) != 0 && deps_.disk.full() &&
      !HasBases(stripe, held->entries(), write))
    return;

  const uint64_t id = write.id, time = write.items.front().dot.time;
  const bool expires = IsExpiry(write.items.front(), record->record, turn.time_ms);
  const Rules& rules = deps_.rules;
  const bool is_held = !std::ranges::all_of(write.items, [this](const Guarded::Item& item) {
    return deps_.holds.Admit(from_, DbOf(item.key), item.dot.time);
  });
  GuardResult result =
      Guard(stripe, held->entries(), entry.vnode, std::move(write), deps_.clock.last(),
            {.grants = rules.grants,
             .guard = rules.guard,
             .outlines = rules.outline_groups,
             .is_held = is_held});
  using What = GuardResult::What;
  if (result.what == What::kRefused && !Sabotaged(rules.ack_only_taken))
    return Refuse(std::move(*result.refusal), result.after);
  if (result.what == What::kKnown || result.what == What::kRefused)
    return Acknowledge(id, AckFrame::kTakenBefore, result.after);

  if (expires) deps_.counters.NoteExpired();
  Acknowledge(id, AckFrame::kTaken, result.after);
  if (result.what == What::kPrepared) return;
  if (!Sabotaged(rules.settle_present)) deps_.generations.OnGuardedWrite(entry.vnode, time);
  ++record->pins;
  batch_.push_back({&stripe, record, std::move(result.next)});
  taken_.push_back(&entry);
}

// The guard has to see the frame's earlier writes of the same keys.
bool FrameReceiver::FitsBatch(const Guarded& write, const CachedRecord* record) const {
  if (Sabotaged(deps_.rules.guard_in_order)) return true;
  return !write.IsKeptAside() && batch_.size() < kBatchWritesMax &&
         std::ranges::count(batch_, record, &Stripe::Writing::entry) == 0;
}

void FrameReceiver::CommitBatch(const Turn& turn) {
  if (batch_.empty()) return;
  after_ = std::max(after_, Stripe::WriteAll(batch_));
  for (size_t i = 0; i < batch_.size(); ++i) {
    CachedRecord& record = *batch_[i].entry;
    const std::optional<Standing>& writer = taken_[i]->write->standing;
    // What shows is the same here and at the writer.
    if (writer.has_value())
      deps_.lease_keeper.ValidateAfterWrite(record, taken_[i]->vnode, *turn.view, from_, *writer);
    --record.pins;
  }
  batch_.clear();
  taken_.clear();
}

void FrameReceiver::Acknowledge(uint64_t id, char state, uint64_t after) {
  ack_.taken.at(EntryIndex(ack_.id, id)) = state;
  after_ = std::max(after_, after);
}

// The writer needs only the record's context, and a large value would delay the whole ack.
void FrameReceiver::Refuse(Nack nack, uint64_t after) {
  nack.record.versions.clear();
  ack_.refused.push_back(std::move(nack));
  after_ = std::max(after_, after);
}

}  // namespace kindred
