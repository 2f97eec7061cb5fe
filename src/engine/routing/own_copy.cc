#include "routing/own_copy.h"

#include <algorithm>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "base/check.h"
#include "command/blocking.h"
#include "command/run_command.h"
#include "merging/merge_siblings.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "state/stripe_locks.h"
#include "store/keys.h"

namespace kindred {
namespace {

// A single node runs so many keys as one even if that is not asked for, since it costs nothing.
constexpr size_t kFreeKeysMax = 1000;
// A command that combines more keys takes the slow path, which finds repeated ones by hashing.
constexpr size_t kCombinedKeysMax = 64;

// A local write does not wait for leases.
bool HasLeases(const Settings& settings, const Turn& turn) {
  return settings.lease_ms != 0 && !turn.view->has_sites() && !turn.topology().is_moving();
}

bool HaveSameDots(const Record& a, const Record& b) {
  return std::ranges::equal(a.versions, b.versions, {}, &Version::dot, &Version::dot);
}

// REQUIRES: the stripe's lock, as long as it is used.
NodePages::Finder FinderIn(Stripe& stripe) {
  return [&stripe](const std::string& record_key, uint32_t) {
    SLOW_CHECK(stripe.mutex().IsHeld());
    const CachedRecord* entry = stripe.FindToRead(record_key);
    return NodePages::Lookup{entry == nullptr ? nullptr : &entry->record};
  };
}

// EXISTS, TYPE, TTL and their like.
bool NeedsOnlyHeader(const CommandRow& row) {
  return (row.flags & kFlagNoTouch) != 0 && row.kind == RowKind::kRead &&
         !row.name.starts_with("object|");
}

// SIBLINGS compares the replicas.
bool IsPlainRead(const CommandRow& row) {
  return row.kind == RowKind::kRead ||
         (row.kind == RowKind::kRecordRead && row.name == "memory|usage");
}

// SORT and GEORADIUS count as writes, though only their STORE is one.
bool MayReadTogether(const Request::Command& command) {
  const CommandRow& row = *command.row;
  if (row.kind != RowKind::kManyKeys) return IsPlainRead(row) || &row == &RecordRow();
  return (row.flags & kFlagReadonly) != 0 ||
         ((row.key_use & kKeyReadOnly) != 0 && KeysOf(row, command.args).count == 1);
}

CachedRecord* FindWithDetail(Stripe& stripe, std::string_view record_key, Detail detail) {
  return detail == Detail::kOutline ? stripe.FindOutline(record_key)
                                    : stripe.FindToRead(record_key);
}

// Its client has asked for a sloppy quorum, and a key has no majority.
bool NeedsFallbacks(const Request& request, KeyRange keys, const ClusterView& view,
                    const Settings& settings) {
  const Consistency& consistency = *request.consistency;
  const bool may_be_sloppy = request.row->kind == RowKind::kWrite
                                 ? consistency.MayWriteSloppily(view.replicas())
                                 : consistency.MayReadSloppily(view.replicas());
  if (!may_be_sloppy || settings.hint_bytes_max == 0) return false;
  const bool awaits_joiner = !Sabotaged(settings.rules.await_joiner);
  // The links of a node that has just joined come up in a moment, and primaries wait for them.
  const auto is_away = [&](Peer peer) {
    return !view.link_up(view.FirstHopTo(peer)) &&
           (view.gone(peer) || !view.topology().is_moving() || !awaits_joiner);
  };
  const auto is_well = [&](Peer peer) { return !is_away(peer) && !view.has_disk_trouble(peer); };
  if (std::ranges::all_of(view.members(), is_well)) return false;
  for (size_t i = 0; i < keys.count; ++i) {
    const uint16_t slot = view.topology().SlotOf(request.args[keys.At(i)]);
    const ReplicaSet& replicas = view.ReplicasOf(view.topology().VnodeOf(slot));
    if (view.members().size() <= replicas.size() && awaits_joiner) continue;
    PeerList serving;
    std::ranges::copy_if(replicas, std::back_inserter(serving), is_well);
    if (!replicas.IsMajority(serving)) return true;
  }
  return false;
}

}  // namespace

bool RunsAsOne(const Request& request, KeyRange keys, const ClusterView& view,
               const Settings& settings) {
  const Consistency& consistency = *request.consistency;
  if (keys.count < 2 || consistency.context.has_value()) return false;
  const bool writes = request.row->kind == RowKind::kWrite;
  const Level& level = writes ? consistency.write : consistency.read;
  if (level.IsLocalQuorum() && view.has_sites()) return false;
  if (view.is_alone()) return request.atomicity != Atomicity::kOff || keys.count <= kFreeKeysMax;
  if (request.atomicity == Atomicity::kOff || level.IsLocal() ||
      level.IsBelowMajority(view.replicas()))
    return false;
  if (request.atomicity == Atomicity::kAlways) return true;
  // A transaction reads only a majority.
  if (!writes && level.Of(view.replicas()) > view.replicas() / 2 + 1) return false;
  return !NeedsFallbacks(request, keys, view, settings);
}

OwnCopy::Covered OwnCopy::CoveredBy(const CommandRow& row, const Consistency& consistency,
                                    const Turn& turn) const {
  if (turn.view->has_left()) return Covered::kNot;
  const uint32_t replicas = turn.view->replicas();
  const bool single = turn.view->has_single_copies();
  const bool alone = row.kind == RowKind::kWrite
                         ? single && !consistency.context.has_value()
                         : (single || replicas > 1) && consistency.read.Of(replicas) == 1;
  if (alone) return Covered::kByOneCopy;
  return MayBeLeased(row, consistency, turn) ? Covered::kByLease : Covered::kNot;
}

bool OwnCopy::Answer(const Request& request, KeyRange keys, std::string* reply,
                     Submitted* submitted, const Turn& turn) {
  const CommandRow& row = *request.row;
  const bool writes = row.kind == RowKind::kWrite;
  const Request::Command command{&row, request.args, request.db};
  if (row.kind == RowKind::kManyKeys) {
    return MayReadTogether(command) &&
           (!request.cluster_face || InOneSlot(row, request.args, turn.topology())) &&
           ReadTogether(request, {&command, 1}, CoveredTogetherBy(turn), reply, submitted, turn);
  }
  if (row.kind == RowKind::kScript || (writes && keys.count != 1)) return false;
  const Covered covered = CoveredBy(row, *request.consistency, turn);
  if (covered == Covered::kNot) return false;
  const bool is_sum = keys.count > 1 && row.join == Join::kSum;
  // Key by key, another replica can answer for a copy that waits for a slow log.
  if (is_sum && covered == Covered::kByOneCopy && deps_.disk.log_is_slow(turn.now_ms)) return false;
  if (is_sum || RunsAsOne(request, keys, *turn.view, deps_.settings))
    return ReadTogether(request, {&command, 1}, covered, reply, submitted, turn);
  ReplyWriter writer(reply, request.protocol, request.reply_bytes_max);
  KeyEvents misses;
  if (row.join == Join::kArray) writer.Array(keys.count);
  for (size_t i = 0; i < keys.count && !writer.is_dropped(); ++i) {
    const std::string_view key = request.args[keys.At(i)];
    const std::string_view part[] = {request.args[0], key};
    const Args args = row.join == Join::kArray ? Args(part) : request.args;
    if (!AnswerKey(request, args, key, covered, writer, submitted, &misses, turn)) {
      return false;
    }
  }
  writer.Finish();
  deps_.events.TellEvents(misses, 0, turn.loop, turn.out);
  return true;
}

std::optional<JobResult> OwnCopy::AnswerCompound(const Request& compound, const Turn& turn) {
  std::string reply;
  Submitted at_once;
  if (!compound.watches.empty() || !std::ranges::all_of(compound.commands, MayReadTogether) ||
      !ReadTogether(compound, compound.commands, CoveredTogetherBy(turn), &reply, &at_once, turn))
    return {};
  return JobResult{Outcome::kDone, at_once.after, std::move(reply), at_once.lookups};
}

std::optional<JobResult> OwnCopy::AnswerPart(const Request& part, const Turn& turn) {
  const Covered covered = CoveredBy(*part.row, *part.consistency, turn);
  if (covered == Covered::kNot || deps_.disk.log_is_slow(turn.now_ms)) return {};
  std::string reply;
  ReplyWriter writer(&reply, part.protocol);
  Submitted at_once;
  KeyEvents misses;
  if (!AnswerKey(part, part.args, part.args[1], covered, writer, &at_once, &misses, turn)) {
    return {};
  }
  deps_.events.TellEvents(misses, 0, turn.loop, turn.out);
  return JobResult{Outcome::kDone, at_once.after, std::move(reply), at_once.lookups};
}

bool OwnCopy::AnswerKey(const Request& request, Args args, std::string_view key, Covered covered,
                        ReplyWriter& writer, Submitted* submitted, KeyEvents* misses,
                        const Turn& turn) {
  const uint32_t vnode = LocateKey(turn.topology(), key, request.db, &record_key_);
  if (!turn.view->IsReplica(vnode) && !request.consistency->read.IsLocal()) return false;
  Stripe& stripe = deps_.stripes.OfVnode(vnode);
  Call call = deps_.calls.Make(request.db, &submitted->lookups, turn);
  std::lock_guard lock(stripe.mutex());
  if (deps_.loader.IsLoading(record_key_)) return false;
  const bool writes = request.row->kind == RowKind::kWrite;
  using enum Stripe::Access;
  const Stripe::Access access = !writes                              ? kRead
                                : ReplacesUnseen(*request.row, args) ? kReplace
                                                                     : kWrite;
  CachedRecord* entry = NeedsOnlyHeader(*request.row) ? stripe.FindOutline(record_key_)
                                                      : stripe.FindUnlocking(record_key_, access);
  // If it has to be loaded that begins now, or who goes on with the command would look in vain
  // again.
  if (entry == nullptr) {
    deps_.loader.Load(stripe, record_key_, /*omits_body=*/access == kReplace);
    return false;
  }
  if (!IsEnough(covered, stripe, *entry, vnode, turn)) return false;
  RunChoices choices;
  std::optional<NodePages> pages;
  if (request.row->run != nullptr) {
    choices.seed = ++last_seed_ ^ turn.steady_us << 16;
    call.pages = &pages.emplace(deps_.calls.pages(), turn.topology(), turn.now_ms, choices,
                                FinderIn(stripe));
    // The longer way begins again, in the same turn.
    pages->set_fuel_max(deps_.settings.loop_fuel_max / 4);
  }
  if (writes) {
    KeyEvents events;
    call.events = deps_.events.ListenTo(&events);
    const bool is_done = deps_.primaries.OfVnode(vnode).TryAlone(*entry, *request.row, args, call,
                                                                 turn, writer, &submitted->after);
    if (is_done) deps_.events.TellEvents(events, request.writer, turn.loop, turn.out);
    return is_done;
  }
  submitted->after = std::max(submitted->after, entry->sequence);
  call.events = deps_.events.ListenTo(misses);
  RunRead(*request.row, entry->record, args, call, writer);
  return !pages.has_value() || pages->missed() == 0;
}

bool OwnCopy::IsEnough(Covered covered, const Stripe& stripe, CachedRecord& entry, uint32_t vnode,
                       const Turn& turn) const {
  if (NeedsMerge(entry.record)) return false;
  return covered == Covered::kByLease ? IsCovered(stripe, entry, vnode, turn)
                                      : stripe.UndecidedOf(entry).empty();
}

// What runs as a transaction reads a majority, whatever level its client has chosen.
OwnCopy::Covered OwnCopy::CoveredTogetherBy(const Turn& turn) const {
  if (turn.view->has_left() || turn.view->paused()) return Covered::kNot;
  if (turn.view->is_alone()) return Covered::kByOneCopy;
  return UsesLeases(turn) ? Covered::kByLease : Covered::kNot;
}

bool OwnCopy::ReadTogether(const Request& request, std::span<const Request::Command> commands,
                           Covered covered, std::string* reply, Submitted* submitted,
                           const Turn& turn) {
  if (covered == Covered::kNot) return false;
  const Topology& topology = turn.topology();
  StripeLocks::Indexes stripes;
  for (const Request::Command& command : commands) {
    const KeyRange keys = KeysOf(*command.row, command.args);
    if (stripes.size() + keys.count > kKeysOnLoopMax) return false;
    for (size_t i = 0; i < keys.count; ++i) {
      const uint32_t vnode = topology.VnodeOf(topology.SlotOf(command.args[keys.At(i)]));
      if (!turn.view->IsReplica(vnode)) return false;
      stripes.push_back(deps_.stripes.IndexOf(vnode));
    }
  }
  const StripeLocks locks(deps_.stripes, std::move(stripes));
  RunChoices choices{++last_seed_ ^ turn.steady_us << 16};
  // A page is in the slot of its key.
  NodePages pages(deps_.calls.pages(), topology, turn.now_ms, choices,
                  [this](const std::string& record_key, uint32_t vnode) {
                    return FinderIn(deps_.stripes.OfVnode(vnode))(record_key, vnode);
                  });
  pages.set_fuel_max(deps_.settings.loop_fuel_max / 4);
  KeyEvents misses;
  Call call = deps_.calls.Make(request.db, &submitted->lookups, turn);
  call.pages = &pages;
  call.events = deps_.events.ListenTo(&misses);
  call.may_block = !request.multi;
  if (request.multi) ReplyWriter(reply, request.protocol).Array(commands.size());
  size_t room = request.reply_bytes_max;
  for (const Request::Command& command : commands) {
    const size_t begin = reply->size();
    ReplyWriter writer(reply, command.protocol != 0 ? command.protocol : request.protocol, room);
    call.db = command.db;
    const bool is_read = command.row->kind == RowKind::kManyKeys
                             ? ReadManyKeys(command, covered, call, writer, submitted, turn)
                             : ReadEachKey(command, covered, call, writer, submitted, turn);
    if (!is_read || pages.missed() != 0) return false;
    room = writer.room();
    writer.Finish();
    // A client that is to wait reads behind the primary's writes in flight, which do not wake it.
    if (BlockRequest::OfReply(std::string_view(*reply).substr(begin)).has_value()) return false;
  }
  deps_.events.TellEvents(misses, 0, turn.loop, turn.out);
  return true;
}

bool OwnCopy::ReadEachKey(const Request::Command& command, Covered covered, const Call& call,
                          ReplyWriter& writer, Submitted* submitted, const Turn& turn) {
  const CommandRow& row = *command.row;
  if (row.check != nullptr && !row.check(command.args, writer)) return true;
  const KeyRange keys = KeysOf(row, command.args);
  if (row.join == Join::kArray) writer.Array(keys.count);
  int64_t found = 0;  // by EXISTS or TOUCH
  for (size_t i = 0; i < keys.count && !writer.is_dropped(); ++i) {
    const std::string_view part[] = {command.args[0], command.args[keys.At(i)]};
    const Record* const record = FindCovered(command, part[1], covered, submitted, turn);
    if (record == nullptr) return false;
    if (row.join != Join::kSum) {
      RunRead(row, *record, row.join == Join::kArray ? Args(part) : command.args, call, writer);
      continue;
    }
    std::string reply;
    ReplyWriter of_key(&reply, writer.protocol());
    RunRead(row, *record, part, call, of_key);
    found += reply == ":1\r\n" ? 1 : 0;
  }
  if (row.join == Join::kSum) writer.Integer(found);
  return true;
}

bool OwnCopy::ReadManyKeys(const Request::Command& command, Covered covered, const Call& call,
                           ReplyWriter& writer, Submitted* submitted, const Turn& turn) {
  struct Input {
    Input(std::string_view its_key, const Record& its_record, uint64_t now_ms)
        : key(its_key), record(its_record), draft(record, now_ms) {}
    std::string_view key;
    Record record;
    Draft draft;
  };
  const KeyRange keys = KeysOf(*command.row, command.args);
  if (keys.count > kCombinedKeysMax) return false;
  std::vector<Input> inputs;
  inputs.reserve(keys.count);  // They must not move.
  absl::InlinedVector<Draft*, 4> drafts;
  for (size_t i = 0; i < keys.count; ++i) {
    const std::string_view key = command.args[keys.At(i)];
    auto input = std::ranges::find(inputs, key, &Input::key);
    if (input == inputs.end()) {
      const Record* const record = FindCovered(command, key, covered, submitted, turn);
      if (record == nullptr) return false;
      input = inputs.emplace(input, key, *record, call.now_ms);
    }
    drafts.push_back(&input->draft);
  }
  RunCommand(*command.row, command.args, drafts, call, writer);
  return true;
}

const Record* OwnCopy::FindCovered(const Request::Command& command, std::string_view key,
                                   Covered covered, Submitted* submitted, const Turn& turn) {
  const uint32_t vnode = LocateKey(turn.topology(), key, command.db, &record_key_);
  if (deps_.loader.IsLoading(record_key_)) return nullptr;
  Stripe& stripe = deps_.stripes.OfVnode(vnode);
  CachedRecord* const entry = FindWithDetail(
      stripe, record_key_, NeedsOnlyHeader(*command.row) ? Detail::kOutline : Detail::kValue);
  if (entry == nullptr) return nullptr;
  if (!IsEnough(covered, stripe, *entry, vnode, turn) &&
      !Sabotaged(deps_.settings.rules.cover_each_key))
    return nullptr;
  submitted->after = std::max(submitted->after, entry->sequence);
  return &entry->record;
}

void OwnCopy::RunRead(const CommandRow& row, const Record& record, Args args, const Call& call,
                      ReplyWriter& writer) const {
  if (row.kind == RowKind::kRecordRead) return row.read_record(record, args, call, writer);
  if (row.run != nullptr || NeedsMerge(record)) {
    // A record that is borrowed lasts only until a page is looked up.
    const Record root = record;  // NOLINT(performance-unnecessary-copy-initialization)
    Draft draft(root, call.now_ms);
    if (!Sabotaged(deps_.settings.rules.merge_edits))
      MergeSiblings({args[KeysOf(row, args).first], call.db, &draft}, call);
    return RunOnKey(row, args, draft, call, false, writer);
  }
  const Version* newest = NewestLive(record, call.now_ms);
  const ValueView view = newest == nullptr ? ValueView() : ViewOf(*newest);
  ReadKey(row, newest == nullptr ? nullptr : &view, args, call, writer);
}

bool OwnCopy::MayBeLeased(const CommandRow& row, const Consistency& consistency,
                          const Turn& turn) const {
  const uint32_t replicas = turn.view->replicas();
  // A local write does not wait for leases.
  if (consistency.read.IsLocalQuorum() && turn.view->has_sites()) return false;
  return deps_.settings.lease_ms != 0 && IsPlainRead(row) && !consistency.read.IsLocal() &&
         consistency.read.Of(replicas) == replicas / 2 + 1;
}

bool OwnCopy::IsCovered(const Stripe& stripe, CachedRecord& entry, uint32_t vnode,
                        const Turn& turn) const {
  SLOW_CHECK(stripe.mutex().IsHeld());
  if (!deps_.held_leases.Cover(stripe, entry, vnode, turn)) {
    deps_.step_joiner.WantWhole(vnode, turn);
    return false;
  }
  const ReplicaSet& replicas = turn.view->ReplicasOf(vnode);
  return !LeavesToOthers(entry.sequence, replicas, replicas.Majority(), turn);
}

bool OwnCopy::LeavesToOthers(uint64_t sequence, const ReplicaSet& replicas, uint32_t need,
                             const Turn& turn) const {
  if (!deps_.disk.log_is_slow(turn.now_ms) || sequence <= deps_.store.durable()) return false;
  return turn.view->AliveOf(replicas).size() > need;
}

bool OwnCopy::IsLeased(const Stripe& stripe, CachedRecord& entry, uint32_t vnode,
                       const Turn& turn) const {
  SLOW_CHECK(stripe.mutex().IsHeld());
  return HasLeases(deps_.settings, turn) && IsEnough(Covered::kByLease, stripe, entry, vnode, turn);
}

const CachedRecord* OwnCopy::FindLeased(Stripe& stripe, std::string_view record_key, uint32_t vnode,
                                        const Turn& turn, Detail detail) {
  SLOW_CHECK(stripe.mutex().IsHeld());
  if (!HasLeases(deps_.settings, turn) || !turn.view->IsReplica(vnode) ||
      deps_.loader.IsLoading(record_key))
    return nullptr;
  CachedRecord* entry = FindWithDetail(stripe, record_key, detail);
  if (entry == nullptr || Sabotaged(deps_.settings.rules.tell_leased)) return entry;
  return IsLeased(stripe, *entry, vnode, turn) ? entry : nullptr;
}

std::optional<Answered> OwnCopy::TellLeased(const Ask& ask, uint32_t vnode, const Turn& turn) {
  const std::string& key = ask.items.front().key;
  Stripe& stripe = deps_.stripes.OfVnode(vnode);
  std::lock_guard lock(stripe.mutex());
  const CachedRecord* entry = FindLeased(stripe, key, vnode, turn);
  if (entry == nullptr) return {};
  Tell tell;
  tell.id = ask.id;
  tell.items.push_back({false, entry->record, DbOf(key), stripe.flushed(DbOf(key))});
  tell.is_leased = true;
  return Answered{std::move(tell), entry->sequence};
}

bool OwnCopy::IsLeasedAs(const std::string& record_key, const Record& seen, uint64_t seen_ms,
                         const Turn& turn) {
  const uint32_t vnode = turn.view->VnodeOfRecordKey(record_key);
  Stripe& stripe = deps_.stripes.OfVnode(vnode);
  std::lock_guard lock(stripe.mutex());
  const CachedRecord* entry = FindLeased(stripe, record_key, vnode, turn, Detail::kOutline);
  return entry != nullptr && entry->sequence <= deps_.store.durable() &&
         HaveSameDots(entry->record, seen) &&
         (NewestLive(seen, seen_ms) == nullptr || NewestLive(seen, turn.expiry_ms()) != nullptr);
}

// The primary's own watermark would tell the same a moment later.
void OwnCopy::NoteDecided(const std::string& record_key, const Record& record, const Turn& turn) {
  const uint32_t vnode = turn.view->VnodeOfRecordKey(record_key);
  if (!turn.view->IsReplica(vnode) || record.versions.empty()) return;
  Stripe& stripe = deps_.stripes.OfVnode(vnode);
  std::lock_guard lock(stripe.mutex());
  CachedRecord* const entry = stripe.Borrow(record_key);
  if (entry == nullptr) return;
  if (HaveSameDots(entry->record, record) || Sabotaged(deps_.settings.rules.settle_told))
    entry->settled = true;
}

// One other replica has to complete a majority.
bool OwnCopy::UsesLeases(const Turn& turn) const {
  return HasLeases(deps_.settings, turn) && turn.view->replicas() / 2 == 1 &&
         !turn.view->has_left();
}

bool OwnCopy::IsLeasedWhole(uint32_t vnode, const Turn& turn) const {
  return UsesLeases(turn) && turn.view->IsReplica(vnode) && !deps_.disk.failed() &&
         deps_.held_leases.CoverWhole(vnode, turn);
}

void OwnCopy::WantLeasedWhole(uint32_t vnode, const Turn& turn) {
  if (!UsesLeases(turn) || !turn.view->IsReplica(vnode) || IsLeasedWhole(vnode, turn)) return;
  std::lock_guard lock(deps_.stripes.OfVnode(vnode).mutex());
  deps_.step_joiner.WantWhole(vnode, turn);
}

std::optional<Record> OwnCopy::DecidedRecord(const std::string& record_key, const Turn& turn,
                                             Detail detail) {
  const uint32_t vnode = turn.view->VnodeOfRecordKey(record_key);
  if (!turn.view->IsReplica(vnode) || turn.view->HasToFill(vnode)) return {};
  Stripe& stripe = deps_.stripes.OfVnode(vnode);
  std::lock_guard lock(stripe.mutex());
  CachedRecord* entry = FindWithDetail(stripe, record_key, detail);
  if (entry == nullptr || entry->pins > 0) return {};
  std::optional<Record> record = WithDoneParts(stripe, *entry);
  if (!record.has_value() || Sabotaged(deps_.settings.rules.compute_from_decided)) return record;
  const auto& versions = record->versions;
  if (versions.empty()) return record;
  if (versions.size() > 1 || !versions.front().guarded) return {};
  const bool is_shown = entry->record.context.Covers(versions.front().dot);
  return !is_shown || deps_.held_leases.IsSettled(*entry, vnode) ? record : std::nullopt;
}

// The next transaction on a busy key begins before its replicas have heard from its primary.
std::optional<Record> OwnCopy::WithDoneParts(const Stripe& stripe,
                                             const CachedRecord& entry) const {
  SLOW_CHECK(stripe.mutex().IsHeld());
  const std::vector<UndecidedGroup> groups = stripe.UndecidedOf(entry);
  if (groups.empty()) return entry.record;
  const std::string& decision = groups.front()->decision;
  const bool is_done =
      groups.size() == 1 && !decision.empty() && deps_.decisions.Find(decision).value_or(false);
  return is_done ? std::optional(stripe.Latest(entry)) : std::nullopt;
}

std::optional<JobResult> OwnCopy::AnswerWithoutPages(const Request& read, const Record& record,
                                                     const Turn& turn) {
  if (NeedsMerge(record)) return {};
  JobResult result;
  Call call = deps_.calls.Make(read.db, &result.lookups, turn);
  RunChoices choices;
  std::optional<NodePages> pages;
  if (read.row->run != nullptr) {
    choices.seed = ++last_seed_ ^ turn.steady_us << 16;
    call.pages = &pages.emplace(deps_.calls.pages(), turn.topology(), turn.now_ms, choices,
                                [](const std::string&, uint32_t) { return NodePages::Lookup(); });
    pages->set_fuel_max(deps_.settings.loop_fuel_max / 4);
  }
  ReplyWriter writer(&result.reply, read.protocol, read.reply_bytes_max);
  KeyEvents misses;
  call.events = deps_.events.ListenTo(&misses);
  RunRead(*read.row, record, read.args, call, writer);
  if (pages.has_value() && pages->missed() != 0) return {};
  writer.Finish();
  deps_.events.TellEvents(misses, 0, turn.loop, turn.out);
  return result;
}

std::optional<JobResult> OwnCopy::AnswerWith(const Commands& read, const Record& record,
                                             uint64_t after, uint64_t seed, uint64_t fuel_max,
                                             std::vector<std::string>* missed, const Turn& turn) {
  const Commands::Command& command = read.list.front();
  JobResult result{.after = after};
  Stripe& stripe = deps_.stripes.OfVnode(read.vnode);
  Call call = deps_.calls.Make(command.db, &result.lookups, turn);
  ReplyWriter writer(&result.reply, read.protocol, read.reply_bytes_max);
  KeyEvents misses;
  RunChoices choices{seed};
  NodePages pages(deps_.calls.pages(), turn.topology(), turn.now_ms, choices, FinderIn(stripe));
  pages.set_fuel_max(fuel_max);
  call.pages = &pages;
  call.events = deps_.events.ListenTo(&misses);
  {
    std::unique_lock lock(stripe.mutex(), std::defer_lock);
    if (command.row->run != nullptr || NeedsMerge(record)) lock.lock();
    RunRead(*command.row, record, command.args.args(), call, writer);
  }
  if (pages.is_long()) return {};
  writer.Finish();
  *missed = std::move(pages.missed_keys());
  deps_.events.TellEvents(misses, 0, turn.loop, turn.out);
  return result;
}

}  // namespace kindred
