// What peers ask of this node about records: for them, as writes of them, and for leases.
#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "loop/key_prefetcher.h"
#include "loop/share_pass.h"
#include "message/frame_entries.h"
#include "node/node.h"
#include "replica/replica.h"
#include "replica/stored_entries.h"
#include "store/keys.h"

namespace kindred {
namespace {

OfKeys<std::string> KeysOf(const auto& message) {
  OfKeys<std::string> keys;
  for (const auto& item : message.items) keys.push_back(item.key);
  return keys;
}

// More than a full disk takes: it is no deletion, and does not make the own record smaller.
bool TakesRoom(const Replicate& copy, const Record& own) {
  return StoredBytesOf(copy.key, copy.record) != 0 &&
         StoredBytesOf(copy.key, Merge(own, copy.record)) >= StoredBytesOf(copy.key, own);
}

// A reader does without long strings, and a primary without large values of any type.
Answered WithholdLarge(const Ask& ask, Answered answered) {
  if (ask.string_bytes_max == 0) return answered;
  Tell& tell = answered.message.Get<Tell>();
  size_t bytes = 0;
  for (const Tell::Item& item : tell.items) {
    for (const Version& version : item.record.versions) {
      if (ask.primary.has_value() || version.kind == Kind::kString) bytes += version.payload.size();
    }
  }
  if (bytes <= ask.string_bytes_max) return answered;
  tell.withheld = static_cast<uint32_t>(tell.items.size());
  tell.items.clear();
  return answered;
}

}  // namespace

void Node::AnswerLink(LinkId link, Answered&& answered, const Turn& turn) {
  turn.out->answers.push_back({link, answered.after, std::move(answered.message)});
}

void Node::OnAskFrame(Peer from, LinkId link, const AskFrame& frame, const Turn& turn) {
  const std::vector<std::string_view> keys = AskedKeys(frame);
  if (!std::ranges::all_of(keys, IsRecordKey)) return;
  constexpr size_t kUsualRecordBytes = 160;
  std::string told;
  told.reserve(keys.size() * kUsualRecordBytes);
  const auto try_tell = [&](size_t i) {
    const uint32_t vnode = turn.view->VnodeOfRecordKey(keys[i]);
    Stripe& stripe = shared_.stripes().OfVnode(vnode);
    std::lock_guard lock(stripe.mutex());
    const CachedRecord* const entry = own_copy_.FindLeased(stripe, keys[i], vnode, turn);
    if (entry == nullptr || entry->sequence > shared_.store().durable() ||
        entry->record.MemoryBytes() > kFramedBytesMax)
      return false;
    AppendTell(i, entry->record, DbOf(keys[i]), stripe.flushed(DbOf(keys[i])), &told);
    return true;
  };
  for (size_t i = 0; i < keys.size(); ++i) {
    if (keys.size() > 1) PrefetchFrom(i, keys, std::identity(), shared_.stripes(), *turn.view);
    if (!try_tell(i)) OnAskMessage(from, link, AskOfEntry(frame, i, keys[i]), turn);
    if (told.size() >= kFullFrameBytes || (i + 1 == keys.size() && !told.empty()))
      AnswerLink(link, {TellFrame{frame.id, std::exchange(told, {})}}, turn);
  }
}

void Node::OnAskMessage(Peer from, LinkId link, const Ask& ask, const Turn& turn) {
  const auto keys = KeysOf(ask);
  const auto vnode = turn.view->CommonVnode(keys);
  if (!vnode.has_value()) return;
  if (ask.takes_leased && keys.size() == 1) {
    if (std::optional<Answered> leased = own_copy_.TellLeased(ask, *vnode, turn))
      return AnswerLink(link, WithholdLarge(ask, *std::move(leased)), turn);
  }
  Stripe& stripe = shared_.stripes().OfVnode(*vnode);
  std::lock_guard lock(stripe.mutex());
  const Rules& rules = shared_.settings().rules;
  const auto later = [&] {
    return [this, from, link, ask](const Turn& t) { OnAskMessage(from, link, ask, t); };
  };
  // A record that the asker has, too, is not sent.
  const auto takes_outline = [&](size_t i, const Record* outline) {
    const std::optional<uint64_t>& digest = ask.items[i].digest;
    return (digest.has_value() && (outline == nullptr || outline->Digest() == *digest)) ||
           Sabotaged(rules.load_to_tell);
  };
  const auto held = loader_.FindAllOrDefer(stripe, keys, later, takes_outline);
  if (!held.has_value()) return;
  Answered answered = OnAsk(stripe, held->entries(), ask, {.outlines = rules.outline_groups});
  Tell& tell = answered.message.Get<Tell>();
  tell.clock = shared_.clock().Peek(turn.now_ms);
  if (ask.hints) {
    const Hints::Told kept = shared_.hints().Of(keys.front());
    tell.items.front().record = Merge(tell.items.front().record, kept.record);
    answered.after = std::max(answered.after, kept.after);
  }
  const uint64_t holder = stripe.grants().Of(*vnode).holder;
  tell.not_granted = ask.primary.has_value() && holder != *ask.primary &&
                     !Sabotaged(rules.grants) && !Sabotaged(rules.granters_base);
  if (ask.step) tell.step = step_joiner_.Tell(from, *vnode, turn);
  AnswerLink(link, WithholdLarge(ask, std::move(answered)), turn);
}

// The answer takes our own link to the peer: together with what we ask of it.
void Node::OnLeaseAsk(Peer from, const LeaseAsk& ask, const Turn& turn) {
  std::vector<uint32_t> closed;
  // Who is no replica any more, though he does not know it, would not be told of what is written.
  // With more than three replicas nobody reads under a lease, and it would only hold up local
  // writes.
  const bool is_of_use = !turn.view->has_sites() || turn.view->replicas() <= 3;
  const bool may_read =
      ask.lease && is_of_use && turn.view->IsMember(from) && ask.epoch == turn.view->epoch();
  // While data moves some members may not know of the sites, and would not wait for a long lease.
  const uint64_t away_ms = turn.topology().is_moving() ? 0 : turn.view->round_trip_ms(from);
  const uint64_t lease_us =
      may_read ? shared_.leases().Give(from, turn.steady_us, &closed, away_ms) : 0;
  Lease lease = shared_.changes().LeaseFor(from, ask.known);
  lease.id = ask.id;
  lease.lease_us = lease_us;
  lease.closed.insert(lease.closed.end(), closed.begin(), closed.end());
  if (lease_us == 0) lease.closed.clear();
  lease.decided = shared_.clock().decided(shared_.store().durable());
  lease.flushed = shared_.flushes().flushed();
  while (!lease.flushed.empty() && lease.flushed.back() == 0) lease.flushed.pop_back();
  turn.out->sends.push_back({from, loop_, std::move(lease)});
}

void Node::OnLease(Peer from, Lease&& lease, const Turn& turn) {
  for (size_t db = 0; db < lease.flushed.size() && db < Stripe::kDatabases; ++db) {
    shared_.flushes().Learn(static_cast<uint8_t>(db), lease.flushed[db], turn);
  }
  if (const auto took_ms = held_leases_.OnLease(from, std::move(lease), turn)) {
    timings_.NoteLatency(from, *took_ms);
  }
}

// A write leaves its frame here if it has to stay behind a Prepare.
void Node::OnWrites(Peer from, LinkId link, std::span<Guarded> writes, bool is_framed,
                    const Turn& turn) {
  for (Guarded& write : writes) {
    const std::optional<uint32_t> vnode = frames_.Learn(write, turn);
    if (!vnode.has_value()) continue;
    if (WaitsForPrepare(link, *vnode, turn)) {
      delayed_writes_.push_back({from, link, *vnode, std::move(write)});
      retry_delayed_.Want();
      continue;
    }
    RunDelayedPrepares(link, *vnode, turn);
    frames_.Add(&write, *vnode, turn);
  }
  frames_.Apply(from, link, is_framed, turn);
}

void Node::OnGroupAskMessage(LinkId link, const GroupAsk& ask, const Turn& turn) {
  Stripe& stripe = shared_.stripes().OfVnode(turn.view->VnodeOfRecordKey(ask.key));
  std::lock_guard lock(stripe.mutex());
  AnswerLink(link, OnGroupAsk(stripe, ask), turn);
}

void Node::OnGroupsDecided(std::span<const GroupDecided> groups, const Turn& turn) {
  const auto key_of = [](const GroupDecided& each) -> std::string_view { return each.key; };
  const auto show = [this](Stripe& stripe, const GroupDecided& each) { ShowDecided(stripe, each); };
  SharePass(shared_.stripes()).VisitEach(groups, *turn.view, key_of, show);
}

void Node::ShowDecided(Stripe& stripe, const GroupDecided& decided) {
  const auto later = [&] {
    return [this, decided](const Turn& then) { OnGroupsDecided({&decided, 1}, then); };
  };
  // The group itself may still wait for its records.
  if (loader_.IsLoading(decided.key) && loader_.FindOrDefer(stripe, decided.key, later) == nullptr)
    return;
  stripe.DropConcluded(decided.concluded);
  const UndecidedGroup group = stripe.undecided().Find(decided.key, decided.dot);
  if (group == nullptr) return;
  const auto takes_outline = [&](size_t i, const Record* outline) {
    return ReplacesWhole(group->items[i], outline) ||
           Sabotaged(shared_.settings().rules.load_to_keep);
  };
  const auto held = group->items.size() == 1
                        ? loader_.FindAllOrDefer(stripe, {&decided.key, 1}, later, takes_outline)
                        : loader_.FindGroupInOrder(stripe, KeysOf(*group), later, takes_outline);
  if (!held.has_value()) return;
  absl::InlinedVector<bool, 8> were_settled;
  for (const CachedRecord* entry : held->entries()) were_settled.push_back(entry->settled);
  stripe.ShowGroup(held->entries(), *group);
  for (size_t i = 0; i < group->items.size(); ++i) {
    CachedRecord& entry = *held->entries()[i];
    const Guarded::Item& item = group->items[i];
    const Version* const newest = Newest(entry.record);
    entry.settled =
        item.is_marker() ? were_settled[i] : newest != nullptr && newest->dot == item.dot;
  }
}

// The ack waits for whoever reads the record as it was, and has not got the change from its writer.
void Node::OnReplicateMessage(Peer from, LinkId link, const Replicate& replicate,
                              const Turn& turn) {
  if (shared_.disk().failed()) return;
  if (!shared_.clock().HearRecord(replicate.record, turn.now_ms)) return;
  Stripe& stripe = shared_.stripes().OfVnode(turn.view->VnodeOfRecordKey(replicate.key));
  std::lock_guard lock(stripe.mutex());
  const auto later = [&] {
    return [this, from, link, replicate](const Turn& t) {
      Dispatch(from, link, Replicate(replicate), t);
    };
  };
  // Where the disk is full, the copy is weighed against the value.
  const auto takes_outline = [&](size_t, const Record* outline) {
    return (ReplacesWhole(replicate, outline) && !shared_.disk().full()) ||
           Sabotaged(shared_.settings().rules.load_to_keep);
  };
  CachedRecord* entry = loader_.FindOrDefer(stripe, replicate.key, later, takes_outline);
  if (entry == nullptr || shared_.cluster().IsDisplaced(replicate.key)) return;
  if (shared_.disk().full() && TakesRoom(replicate, entry->record)) return;
  const uint64_t before = entry->sequence;
  Answered answered = loader_.TakeCopy(stripe, *entry, replicate, turn);
  if (replicate.id == 0) return;
  uint64_t until_us = 0;
  if (entry->sequence != before) {
    const auto replicas = turn.view->ReplicasOf(turn.view->VnodeOfRecordKey(replicate.key));
    for (const LeaseHolder& reader : shared_.leases().ReadersOf(replicas, turn.steady_us)) {
      if (reader.peer != from) until_us = std::max(until_us, reader.until_us);
    }
  }
  AnswerLinkAt(until_us, link, std::move(answered), turn);
}

void Node::AnswerLinkAt(uint64_t at_us, LinkId link, Answered&& answered, const Turn& turn) {
  if (turn.steady_us >= at_us) return AnswerLink(link, std::move(answered), turn);
  waits_.UntilTick([this, at_us, link, answered = std::move(answered)](const Turn& then) mutable {
    AnswerLinkAt(at_us, link, std::move(answered), then);
  });
}

}  // namespace kindred
