#include "node/coordinator.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/check.h"
#include "command/run_command.h"
#include "node/error_reply.h"
#include "node/internal_commands.h"
#include "node/node.h"
#include "node/pending.h"
#include "resp/errors.h"
#include "resp/reply_parser.h"
#include "store/keys.h"

namespace kindred {
namespace {

// The database of a command's i-th key.
uint8_t DbOfKey(const GroupRequest::Command& command, size_t i, const Topology& topology) {
  const CommandRow& row = *command.row;
  if (row.db_of_key == nullptr) return command.db;
  std::string unused;
  ReplyWriter writer(&unused, 2);
  const bool passes = row.check == nullptr || row.check(command.args, writer);
  return passes ? StoredDbOfKey(row, command.args, i, command.db, topology.databases())
                : command.db;
}

}  // namespace

Coordinator::Coordinator(Node& node, Shared& shared, uint32_t loop)
    : node_(node), shared_(shared), loop_(loop) {}
Coordinator::~Coordinator() = default;

Submitted Coordinator::Submit(const Request& request, std::string* reply, const Turn& turn) {
  const KeyRange keys = KeysOf(*request.row, request.args);
  const size_t before = reply->size();
  Submitted at_once{.done = true};
  if (AnswerAtOnce(request, keys, reply, &at_once, turn)) return at_once;
  reply->resize(before);
  const CommandRow& row = *request.row;
  if (row.kind == RowKind::kScript) return SubmitScript(request, reply, turn);
  const bool as_one = row.kind == RowKind::kManyKeys;
  const bool many_slots = as_one && !InOneSlot(row, request.args, turn.view->topology());
  if (many_slots && request.cluster_face) {
    ReplyWriter(reply, request.protocol).Error(kCrossSlot);
    return at_once;
  }
  Pending& pending = NewPending(request.protocol, *request.consistency, request.deadline_ms);
  const uint64_t id = pending.id;
  pending.what_for = Pending::For::kClient;
  pending.writer = request.writer;
  // On a node that is alone MSET, DEL and their like run as one, too.
  const bool joined_as_one = row.join != Join::kOneKey && turn.view->is_alone() && keys.count > 1 &&
                             keys.count <= AllKeys::kMax && !request.consistency->context;
  if (row.join != Join::kOneKey && !joined_as_one) {
    SubmitSplit(request, keys, pending, turn);
  } else {
    const GroupRequest::Command command{&row, request.args, request.db};
    pending.commands = MakeCommands({&command, 1}, {}, false, request.protocol);
    pending.to_primary = as_one || row.kind == RowKind::kWrite;
    if (many_slots) pending.consistency.strict = true;  // what it reads it writes with a guard
    many_slots || joined_as_one ? BeginOptimistic(pending, turn) : Begin(id, turn);
  }
  return {false, 0, id};
}

Submitted Coordinator::SubmitGroup(const GroupRequest& request, const Turn& turn) {
  Pending& pending = NewPending(request.protocol, *request.consistency, request.deadline_ms);
  const uint64_t id = pending.id;
  pending.what_for = Pending::For::kClient;
  pending.writer = request.writer;
  pending.commands = MakeScriptCommands(request, turn);
  BeginCommands(id, turn);
  return {false, 0, id};
}

Coordinator::Pending& Coordinator::NewPending(int protocol, const Consistency& consistency,
                                              uint64_t deadline_ms) {
  const uint64_t id = (++last_id_ << 13) | loop_;  // without Primary::kRoundBit
  auto& slot = pending_[id];
  slot = std::make_unique<Pending>();
  slot->id = id;
  slot->protocol = protocol;
  slot->consistency = consistency;
  slot->deadline_ms = deadline_ms;
  return *slot;
}

Coordinator::Pending& Coordinator::NewPart(const Pending& whole, size_t index) {
  Pending& part = NewPending(whole.protocol, whole.consistency, whole.deadline_ms);
  part.what_for = Pending::For::kPart;
  part.parent = whole.id;
  part.index = index;
  part.writer = whole.writer;
  return part;
}

std::shared_ptr<const Commands> Coordinator::MakeCommands(
    std::span<const GroupRequest::Command> commands, std::span<const GroupRequest::Watch> watches,
    bool multi, int protocol, std::string decision) {
  auto made = std::make_shared<Commands>();
  made->decision = std::move(decision);
  made->multi = multi;
  made->protocol = protocol;
  made->located_by = node_.topology().colocation().digest();
  absl::flat_hash_map<std::string, size_t> places;  // once there are several keys
  std::string record_key;
  const auto place = [&]() -> size_t {
    if (made->keys.empty()) {
      made->keys.push_back(std::move(record_key));
      return 0;
    }
    if (made->keys.size() == 1 && made->keys.front() == record_key) return 0;
    if (places.empty()) places[made->keys.front()] = 0;
    const auto [found, is_new] = places.try_emplace(record_key, made->keys.size());
    if (is_new) made->keys.push_back(record_key);
    return found->second;
  };
  for (const GroupRequest::Command& command : commands) {
    Commands::Command& into = made->list.emplace_back();
    into.row = command.row;
    into.args = OwnedArgs(command.args);
    into.db = command.db;
    const KeyRange keys = KeysOf(*command.row, command.args);
    for (size_t i = 0; i < keys.count; ++i) {
      node_.Locate(command.args[keys.At(i)], DbOfKey(command, i, node_.topology()), &record_key,
                   &made->vnode);
      into.keys.push_back(place());
    }
  }
  for (const GroupRequest::Watch& watch : watches) {
    node_.Locate(watch.key, watch.db, &record_key, &made->vnode);
    made->watches.push_back({place(), watch.seen, watch.existed});
  }
  return made;
}

// A read of one replica, or of what a lease covers; a write where this node is the only one.
Coordinator::Covered Coordinator::CoveredBy(const CommandRow& row, const Consistency& consistency,
                                            const Turn& turn) const {
  const uint32_t replicas = turn.view->replicas();
  const bool single = turn.view->has_single_copies();
  const bool alone = row.kind == RowKind::kWrite
                         ? single && !consistency.context.has_value()
                         : (single || replicas > 1) && consistency.read.Of(replicas) == 1;
  if (alone) return Covered::kByOneCopy;
  return MayBeLeased(row, consistency, turn) ? Covered::kByLease : Covered::kNot;
}

bool Coordinator::AnswerAtOnce(const Request& request, KeyRange keys, std::string* reply,
                               Submitted* submitted, const Turn& turn) {
  const CommandRow& row = *request.row;
  const bool writes = row.kind == RowKind::kWrite;
  const bool several = !writes && (row.join == Join::kOneKey || row.join == Join::kArray);
  if (row.kind == RowKind::kManyKeys || row.kind == RowKind::kScript ||
      (keys.count != 1 && !several)) {
    return false;
  }
  const Covered covered = CoveredBy(row, *request.consistency, turn);
  if (covered == Covered::kNot) return false;
  if (row.join == Join::kArray && keys.count > 1 && turn.view->is_alone()) {
    return AllKeys::ReadAtOnce(*this, request, keys, reply, submitted, turn);
  }
  ReplyWriter writer(reply, request.protocol);
  KeyEvents misses;
  if (row.join == Join::kArray) writer.Array(keys.count);
  for (size_t i = 0; i < keys.count; ++i) {
    const std::string_view key = request.args[keys.At(i)];
    const std::string_view part[] = {request.args[0], key};
    const Args args = row.join == Join::kArray ? Args(part) : request.args;
    if (!AnswerOneAtOnce(request, args, key, covered, writer, submitted, &misses, turn)) {
      return false;
    }
  }
  shared_.TellEvents(misses, 0, loop_, turn.out);
  return true;
}

bool Coordinator::AnswerOneAtOnce(const Request& request, Args args, std::string_view key,
                                  Covered covered, ReplyWriter& writer, Submitted* submitted,
                                  KeyEvents* misses, const Turn& turn) {
  uint32_t vnode = 0;
  node_.Locate(key, request.db, &scratch_key_, &vnode);
  if (!turn.view->IsReplica(vnode) && !request.consistency->read.IsLocal()) return false;
  Shared::StripeAndPrimary& place = shared_.stripe(shared_.StripeOf(vnode));
  Call call = CallOf(request.db, &submitted->lookups, turn);
  std::lock_guard lock(place.stripe.mutex());
  if (node_.IsLoading(scratch_key_)) return false;
  const bool touches = (request.row->flags & kFlagNoTouch) == 0;
  if (!touches) TellUse(place.stripe, scratch_key_, &call);
  const auto use = touches ? std::nullopt : place.stripe.cache().UseOf(scratch_key_);
  const bool writes = request.row->kind == RowKind::kWrite;
  CachedRecord* entry = writes ? nullptr : place.stripe.Borrow(scratch_key_);
  // If it has to be loaded that begins now, or who goes on with the command would look in vain
  // again.
  if (entry == nullptr) {
    entry = node_.FindOrDefer(place.stripe, scratch_key_, [] { return [](const Turn&) {}; });
  }
  if (entry == nullptr) return false;
  if (use.has_value()) entry->use = *use;
  const bool is_covered = covered == Covered::kByLease ? IsCovered(*entry, vnode, turn)
                                                       : place.stripe.UndecidedOf(*entry).empty();
  if (!is_covered) return false;
  if (writes) {
    KeyEvents events;
    call.events = shared_.ListenTo(&events);
    const bool is_done =
        place.primary.TryAlone(*entry, *request.row, args, call, turn, writer, &submitted->after);
    if (is_done) shared_.TellEvents(events, request.writer, loop_, turn.out);
    return is_done;
  }
  submitted->after = std::max(submitted->after, entry->sequence);
  RunRead(*request.row, entry->record, args, call, writer, misses);
  return true;
}

Call Coordinator::CallOf(uint8_t db, Lookups* lookups, const Turn& turn) const {
  Call call;
  call.now_ms = turn.time_ms;
  call.db = db;
  call.value_bytes_max = shared_.settings().value_bytes_max;
  call.topology = &turn.view->topology();
  call.lookups = lookups;
  call.epoch_ms = shared_.set_back_ms();
  call.is_full = shared_.eviction().room() == Eviction::Room::kNone;
  return call;
}

// How the key is used through this node. REQUIRES: the stripe's lock.
void Coordinator::TellUse(Stripe& stripe, std::string_view record_key, Call* call) {
  const KeyUses& uses = stripe.uses();
  const uint32_t use = stripe.cache().UseOf(record_key).value_or(uses.First());
  if (uses.by() == KeyUses::By::kTime) call->idle_s = static_cast<int64_t>(uses.IdleMs(use) / 1000);
  if (uses.by() == KeyUses::By::kFrequency) {
    call->frequency = static_cast<int>(uses.FrequencyOf(use));
  }
}

void Coordinator::RunRead(const CommandRow& row, const Record& record, Args args, Call call,
                          ReplyWriter& writer, KeyEvents* misses) const {
  if (row.kind == RowKind::kRecordRead) return row.read_record(record, args, call, writer);
  const Version* newest = NewestLive(record, call.now_ms);
  const ValueView view = newest == nullptr ? ValueView() : ViewOf(*newest);
  call.events = shared_.ListenTo(misses);
  ReadKey(row, newest == nullptr ? nullptr : &view, args, call, writer);
}

void Coordinator::FinishPart(const Pending& part, Outcome outcome, uint64_t after,
                             std::string bytes, const Turn& turn) {
  const auto found = pending_.find(part.parent);
  if (found == pending_.end()) return;
  Pending& whole = *found->second;
  if (whole.optimistic != nullptr) {
    return OnOptimisticPart(whole, part, outcome, after, std::move(bytes), turn);
  }
  OnSplitPart(whole, part, outcome, after, std::move(bytes), turn);
}

void Coordinator::Begin(uint64_t id, const Turn& turn) {
  pending_[id]->to_primary ? Route(id, turn) : Read(id, turn);
}

void Coordinator::RunHere(uint64_t id, const Turn& turn) {
  const auto found = pending_.find(id);
  if (found == pending_.end()) return;
  Pending& pending = *found->second;
  // Keys that shared a slot when it began, and do not any more.
  if (pending.commands->keys.size() > 1 && !node_.CommonVnode(pending.commands->keys)) {
    return Finish(id, Outcome::kRefused, 0, ErrorReply(kClusterChanges, pending.protocol), turn);
  }
  pending.state = Pending::State::kLoading;
  Shared::StripeAndPrimary& place = shared_.stripe(shared_.StripeOf(pending.vnode()));
  std::lock_guard lock(place.stripe.mutex());
  const auto held = node_.FindAllOrDefer(place.stripe, pending.commands->keys, [&] {
    return [this, id](const Turn& t) { RunHere(id, t); };
  });
  if (!held.has_value()) return;
  pending.state = Pending::State::kHere;
  auto operation = std::make_shared<Operation>();
  operation->loop = loop_;
  operation->request = id;
  operation->commands = pending.commands;
  operation->need = pending.confirm ? 1 : pending.consistency.write.Of(turn.view->replicas());
  operation->confirm = pending.confirm;
  operation->strict = pending.consistency.strict;
  if (!pending.confirm) operation->context = pending.consistency.context;
  operation->deadline_ms = pending.deadline_ms;
  operation->once = pending.once;
  operation->writer = pending.writer;
  operation->entries = held->entries();
  place.primary.Run(std::move(operation), turn);
}

void Coordinator::Finish(uint64_t id, Outcome outcome, uint64_t after, std::string bytes,
                         const Turn& turn) {
  const auto found = pending_.find(id);
  if (found == pending_.end()) return;
  if (outcome == Outcome::kWants && found->second->what_for == Pending::For::kClient) {
    ScriptWants wants;
    const bool is_known = ScriptWants::Decode(bytes, &wants);
    CHECK(is_known);
    return RunWider(id, wants, turn);
  }
  if (found->second->when_durable && after > shared_.store().durable()) {
    return FinishWhenDurable(*found->second, outcome, after, std::move(bytes), turn);
  }
  const std::unique_ptr<Pending> pending = std::move(found->second);
  pending_.erase(found);
  switch (pending->what_for) {
    case Pending::For::kClient:
      turn.out->replies.push_back({id, after, std::move(bytes), pending->lookups});
      return;
    case Pending::For::kPart:
      return FinishPart(*pending, outcome, after, std::move(bytes), turn);
    case Pending::For::kPeer:
      turn.out->answers.push_back(
          {pending->link, after,
           Forwarded{pending->peer_request, outcome, std::move(bytes),
                     outcome == Outcome::kNotHere ? shared_.clock().last() : 0, pending->lookups}});
      return;
    case Pending::For::kMending:
      --mending_;
      if (outcome == Outcome::kDone) shared_.NoteHealed();
      node_.OnMended(pending->commands->keys.front(), pending->is_filled, turn);
      return;
    case Pending::For::kEvicting:
      return node_.OnEvicted(pending->commands->keys.front(),
                             outcome == Outcome::kDone && bytes.starts_with(":1"));
    case Pending::For::kDeciding:
      return OnDoubtEnded(pending->commands->keys.front(), outcome, bytes, turn);
    case Pending::For::kAgreeing:
      return OnAgreed(*pending, outcome, bytes, turn);
    case Pending::For::kNobody:
      return;
  }
}

void Coordinator::AgreeOn(const Topology& next, const Turn& turn) {
  const std::string bytes = next.Encode();
  const std::string_view args[] = {SucceedRow().name, "topology", bytes};
  const GroupRequest::Command succeed{&SucceedRow(), args, kOwnDatabase};
  Pending& pending = NewPending(2, {}, turn.now_ms + shared_.settings().request_timeout_ms);
  pending.what_for = Pending::For::kAgreeing;
  pending.commands = MakeCommands({&succeed, 1}, {}, false, 2);
  pending.to_primary = pending.when_durable = true;
  pending.confirm = next.epoch() == 0;
  Begin(pending.id, turn);
}

void Coordinator::OnAgreed(const Pending& asked, Outcome outcome, const std::string& bytes,
                           const Turn& turn) {
  ReplyNode reply;
  const auto used = ParseReply(bytes, &reply);
  const bool is_text = outcome == Outcome::kDone && used.ok() && used->has_value() &&
                       reply.type == ReplyNode::Type::kBulk;
  const auto stands = Topology::Decode(is_text ? reply.text : std::string_view());
  const auto known = stands.ok() ? std::optional(*stands) : std::nullopt;
  asked.confirm ? node_.OnToldAgreed(known, turn) : node_.OnAgreed(known, turn);
}

void Coordinator::Evict(const std::string& record_key, bool only_volatile, const Turn& turn) {
  const auto parts = SplitRecordKey(record_key);
  CHECK(parts.has_value());
  const std::string_view args[] = {EvictRow().name, parts->key, only_volatile ? "volatile" : "any"};
  const Consistency consistency;
  Request request;
  request.row = &EvictRow();
  request.args = args;
  request.db = parts->db;
  request.consistency = &consistency;
  std::string reply;
  Submitted at_once;
  if (AnswerAtOnce(request, KeysOf(*request.row, args), &reply, &at_once, turn)) {
    return node_.OnEvicted(record_key, reply.starts_with(":1"));
  }
  Pending& pending =
      NewPending(2, consistency, turn.now_ms + shared_.settings().request_timeout_ms);
  const GroupRequest::Command command{request.row, args, request.db};
  pending.what_for = Pending::For::kEvicting;
  pending.commands = MakeCommands({&command, 1}, {}, false, 2);
  pending.to_primary = true;
  Begin(pending.id, turn);
}

void Coordinator::Abandon(uint64_t id) {
  const auto found = pending_.find(id);
  if (found != pending_.end()) found->second->what_for = Pending::For::kNobody;
}

void Coordinator::FinishWhenDurable(Pending& pending, Outcome outcome, uint64_t after,
                                    std::string bytes, const Turn& turn) {
  pending.state = Pending::State::kSyncing;
  pending.synced_answer = std::make_unique<Forwarded>(Forwarded{0, outcome, std::move(bytes)});
  turn.out->syncs.push_back({pending.id, after});
}

void Coordinator::OnSynced(uint64_t id, const Turn& turn) {
  const auto found = pending_.find(id);
  if (found != pending_.end() && found->second->split != nullptr) return BeginSplit(id, turn);
  if (found == pending_.end() || found->second->synced_answer == nullptr) return;
  Forwarded& answer = *found->second->synced_answer;
  Finish(id, answer.outcome, 0, std::move(answer.reply), turn);
}

void Coordinator::Fail(Pending& pending, const Turn& turn) {
  const Level& level = pending.to_primary ? pending.consistency.write : pending.consistency.read;
  const int need = static_cast<int>(level.Of(turn.view->replicas()));
  const int got = pending.read.has_value() ? static_cast<int>(pending.read->tally().answers()) : 0;
  const bool second = pending.once.second && pending.what_for != Pending::For::kPeer;
  const bool is_out =
      pending.state == Pending::State::kForwarded || pending.state == Pending::State::kSyncing;
  const bool unknown = pending.to_primary && (is_out || second);
  if (unknown) RefuseReturnedBefore(pending, turn);
  const std::string error = !pending.to_primary ? NoQuorumRead(got, need)
                            : unknown           ? NoQuorumUnknown(0, need)
                                                : NoQuorumRefused(0, need);
  Finish(pending.id, unknown ? Outcome::kUnknown : Outcome::kRefused, 0,
         ErrorReply(error, pending.protocol), turn);
}

void Coordinator::OnTick(const Turn& turn) {
  std::vector<uint64_t> late, slow, silent, again, sloppy, outdated;
  const uint64_t over_ms = turn.now_ms - shared_.patience().MoreMs(turn.now_ms);
  for (auto& [id, pending] : pending_) {
    const bool reads = pending->state == Pending::State::kReading;
    const bool forwarded = pending->state == Pending::State::kForwarded;
    const bool stands_in = pending->state == Pending::State::kAwaitsReplicas ||
                           pending->state == Pending::State::kReadingHints;
    const bool ours =
        reads || forwarded || stands_in || pending->state == Pending::State::kLoading ||
        pending->state == Pending::State::kSyncing || pending->state == Pending::State::kReturned;
    if (ours && pending->deadline_ms <= over_ms) {
      late.push_back(id);
    } else if (pending->waits_for_keys) {
      again.push_back(id);
    } else if (stands_in) {
      sloppy.push_back(id);
    } else if (reads && pending->read->epoch() != turn.view->dealt_epoch()) {
      outdated.push_back(id);
    } else if (reads && pending->hedge_at_ms <= turn.now_ms) {
      slow.push_back(id);
    } else if (forwarded && !pending->once.second && HasFallenSilent(*pending, turn)) {
      silent.push_back(id);
    }
  }
  for (uint64_t id : silent) SendToNext(id, turn);
  for (uint64_t id : late) {  // one may take others with it
    const auto found = pending_.find(id);
    if (found != pending_.end()) Fail(*found->second, turn);
  }
  for (uint64_t id : slow) {
    const QuorumRead& read = *pending_[id]->read;
    const uint32_t expected = read.expected();
    AskMore(*pending_[id], 1, turn);
    // Who has just joined may not have known of it when he was asked. Answers to the first question
    // are worth nothing then, so it waits longer each time.
    const uint64_t again_ms = read.asked_ms() + AskAgainMs(pending_[id]->attempt);
    const bool is_to_ask_again =
        turn.view->topology().is_moving() && read.expected() == expected && turn.now_ms >= again_ms;
    if (is_to_ask_again) Read(id, turn);
  }
  for (uint64_t id : again) RunAlone(id, turn);
  for (uint64_t id : outdated) Read(id, turn);
  SendReturned(turn);
  for (uint64_t id : sloppy) {
    Pending& pending = *pending_[id];
    pending.state == Pending::State::kReadingHints ? EvaluateHints(pending, turn) : Read(id, turn);
  }
}

}  // namespace kindred
