#include "node/node.h"

#include <algorithm>
#include <utility>

#include "coordinator/coordinator.h"
#include "fmt/format.h"
#include "message/all_messages.h"
#include "replica/valid_messages.h"
#include "request/token_check.h"
#include "resp/reply_parser.h"
#include "scatter/search_service.h"
#include "state/stored_interests.h"
#include "store/keys.h"

namespace kindred {
namespace {

template <typename... Handlers>
struct Overloaded : Handlers... {
  using Handlers::operator()...;
};
template <typename... Handlers>
Overloaded(Handlers...) -> Overloaded<Handlers...>;

// In one go. Who waits for one that is left out is refused when his time is over.
constexpr size_t kConclusionsMax = 1000;

// By which keys expire. As long as a member that has just started has its own clock only, that is
// not to be ahead of all that was named.
uint64_t TimeMs(const DotClock& clock, uint64_t now_ms) {
  const uint64_t time_ms = clock.TimeMs(now_ms);
  return clock.knows_time() ? time_ms : std::min(time_ms, MsOfTime(clock.last()));
}

void AskForReports(Rounds& rounds, std::string question, std::optional<Peer> only,
                   uint64_t deadline_ms, Node::OnReports then, const Turn& turn) {
  Round<ReportTell> round{{OtherMembers(*turn.view), deadline_ms},
                          Asking(ReportAsk{0, std::move(question)})};
  if (only.has_value()) round.terms = {{*only}, deadline_ms, deadline_ms};
  round.then = [then = std::move(then)](Tally<ReportTell>&& tally, const Turn& later) {
    std::map<Peer, std::string> texts;
    for (auto& [peer, tell] : tally.answers) texts[peer] = std::move(tell.text);
    then(texts, later);
  };
  rounds.Begin(std::move(round), turn);
}

template <typename M, typename... Ms>
concept OneOf = (std::is_same_v<M, Ms> || ...);
template <typename M>
concept AnswerOfRound =
    OneOf<M, ScanTell, CountTell, Flushed, HoldTell, UseTell, ScriptNewsHeard, ReportTell,
          SnapshotTell, SearchTell, Frozen, Installed, CleanTell, GiveUpTell>;

}  // namespace

void Node::OnSecond(uint64_t now_ms) {
  const Turn turn = TurnAt(now_ms);
  shared_.stripes().history().ForgetOld(now_ms - shared_.timeout_extension().MoreMs(now_ms));
  far_counts_.OnSecond(turn);
  gossiper_.OnSecond(turn);
  members_.OnSecond(turn);
  remover_.OnSecond(turn);
  roster_changes_.OnSecond(turn);
  announcer_.Tell(turn.out);  // interests that have run out
  SettleHandovers(turn);
}

Turn Node::TurnAt(uint64_t now_ms) {
  const uint64_t arrived_ms = std::max(now_ms, arrived_ms_);
  return {.now_ms = now_ms,
          .arrived_ms = arrived_ms,
          .time_ms = TimeMs(shared_.clock(), arrived_ms),
          .steady_us = steady_us_,
          .view = &view(),
          .out = &outbox_,
          .loop = loop_,
          .timeout_ms = timeout_ms_,
          .is_expiry_suspended = shared_.roster().suspends_expiry(),
          .are_clients_paused = shared_.holds().IsPaused(now_ms) &&
                                !Sabotaged(shared_.settings().rules.pause_removals)};
}

Submitted Node::Submit(Request request, std::string* reply, uint64_t now_ms) {
  ReplyWriter writer(reply, request.protocol);
  if (request.row->check != nullptr && !request.row->check(request.args, writer)) {
    return {true, 0, 0};
  }
  if (const auto held = MayHold() ? Hold(request, reply, now_ms) : std::nullopt) return *held;
  const Turn turn = TurnAt(now_ms);
  request.deadline_ms += turn.view->extra_timeout_ms();
  request.db = turn.topology().databases().Stored(request.db);
  if (const std::string_view why = WhyNotItsToken(request, *turn.view);
      !why.empty() && !Sabotaged(shared_.settings().rules.check_token_key)) {
    writer.Error(why);
    return {true, 0, 0};
  }
  if (ScriptLibrary::Has(*request.row)) {
    return Settled(script_library_.Submit(request, reply, turn), reply, turn);
  }
  if (request.row->channel_use != 0) return SubmitPublish(request, reply, turn);
  if (request.row->name == "kindred|report") {
    return Settled(SubmitReport(request, turn), reply, turn);
  }
  if (request.row == &kSnapshotRow) return Settled(snapshots_.Submit(request, turn), reply, turn);
  if (Members::Runs(*request.row)) {
    return Settled(members_.SubmitChange(request, reply, turn), reply, turn);
  }
  has_clients_ = true;
  if ((request.row->acl & kAclSearch) != 0)
    return Settled({.id = search_->Submit(request, turn)}, reply, turn);
  const Submitted submitted = request.row->kind != RowKind::kKeyspace
                                  ? coordinator_->Submit(request, reply, turn)
                              : Flusher::Runs(*request.row) ? flusher_.Submit(request, turn)
                                                            : keyspace_.Submit(request, turn);
  return Settled(submitted, reply, turn);
}

Submitted Node::ChangeRoster(RosterChange change, std::string* reply, uint64_t now_ms) {
  const Turn turn = TurnAt(now_ms);
  change.deadline_ms += turn.view->extra_timeout_ms();
  return Settled({.id = roster_changes_.Submit(std::move(change), turn)}, reply, turn);
}

void Node::InsistOnRosterChange(RosterChange change, uint64_t now_ms) {
  const Turn turn = TurnAt(now_ms);
  roster_changes_.Insist(std::move(change), turn);
  SettleHandovers(turn);
}

// PUBLISH, SPUBLISH.
Submitted Node::SubmitPublish(const Request& request, std::string* reply, const Turn& turn) {
  const Publisher::What what{.shard = (request.row->channel_use & kChannelShard) != 0,
                             .channel = request.args[1],
                             .message = request.args[2],
                             .counts_all = !request.cluster_face,
                             .deadline_ms = request.deadline_ms};
  const auto alive = [&turn](Peer peer) { return turn.view->alive(peer); };
  const Publisher::Begun begun = publisher_.Begin(what, alive, turn.out);
  if (begun.request != 0) return {false, 0, begun.request};
  ReplyWriter(reply, request.protocol).Integer(static_cast<int64_t>(begun.clients));
  return {true, 0, 0};
}

void Node::AskMembers(std::string question, std::optional<Peer> only, uint64_t deadline_ms,
                      OnReports then, uint64_t now_ms) {
  AskForReports(rounds_, std::move(question), only, deadline_ms, std::move(then), TurnAt(now_ms));
}

Submitted Node::PauseClients(const ClientPause& pause, std::string* reply, uint64_t now_ms) {
  const Turn turn = TurnAt(now_ms);
  const uint64_t id = ids_.Next();
  BeginClientPause(holder_, pause, id, turn);
  FollowHolds(now_ms);
  return Settled({.id = id}, reply, turn);
}

Submitted Node::ReplyWhenDrained(std::set<Peer> members, std::string text, std::string* reply,
                                 uint64_t now_ms) {
  const Turn turn = TurnAt(now_ms);
  const uint64_t id = ids_.Next();
  const auto answer = [id, text = std::move(text)](const Turn& then) {
    then.out->replies.push_back({id, 0, text});
  };
  holder_.Drain(std::move(members), answer, turn);
  FollowHolds(now_ms);
  return Settled({.id = id}, reply, turn);
}

// KINDRED REPORT topic count. An answer that is no RESP reply is left out.
Submitted Node::SubmitReport(const Request& request, const Turn& turn) {
  const uint64_t id = ids_.Next();
  std::string question =
      fmt::format("report {} {} {}", request.protocol, request.args[2], request.args[3]);
  const auto answer = [id, protocol = request.protocol,
                       own = shared_.report(question, kSelf, turn.now_ms)](
                          std::map<Peer, std::string> answers, const Turn& then) {
    answers[kSelf] = own;
    std::erase_if(answers, [&then](const auto& each) {
      const auto length = ReplyLength(each.second);
      return !then.view->IsMember(each.first) || !length.ok() || *length != each.second.size();
    });
    std::string reply;
    ReplyWriter writer(&reply, protocol);
    writer.Map(answers.size());
    for (const auto& [peer, report] : answers) {
      writer.Bulk(then.topology().nodes()[then.view->NodeIndexOf(peer)].id);
      writer.Raw(report);
    }
    then.out->replies.push_back({id, 0, std::move(reply), {}});
  };
  AskForReports(rounds_, std::move(question), std::nullopt, request.deadline_ms, answer, turn);
  return {.id = id};
}

void Node::OnPublishMessage(Peer from, LinkId link, Publish&& publish, const Turn& turn) {
  const uint64_t id = publish.id;
  const bool is_repeat = EventDelivery::Owns(id) && shared_.events().delivery().IsRepeat(id);
  const Published published =
      is_repeat ? Published{id, 0} : publisher_.OnPublish(from, std::move(publish), turn.out);
  turn.out->answers.push_back({link, 0, published});
}

Submitted Node::SubmitCompound(Request request, std::string* reply, uint64_t now_ms) {
  request.row = nullptr;  // by which a held one is known
  if (const auto held = MayHold() ? Hold(request, reply, now_ms) : std::nullopt) return *held;
  const Turn turn = TurnAt(now_ms);
  request.deadline_ms += turn.view->extra_timeout_ms();
  const DatabaseMap& databases = turn.topology().databases();
  for (Request::Command& command : request.commands) command.db = databases.Stored(command.db);
  for (Request::Watch& watch : request.watches) {
    watch.db = databases.Stored(watch.db);
    // After a swap the client has seen nothing of the key that has this name.
    if (watch.seen_in.value_or(watch.db) != watch.db) watch.state = {{}, 0, watch.state.existed};
  }
  return Settled(coordinator_->SubmitCompound(request, turn), reply, turn);
}

bool Node::MayJoinSegment(const Request& request, uint64_t now_ms) {
  std::string unused;
  ReplyWriter writer(&unused, request.protocol);
  const CommandRow& row = *request.row;
  return row.kind != RowKind::kKeyspace &&
         (row.check == nullptr || row.check(request.args, writer)) &&
         coordinator_->MayJoinSegment(request, TurnAt(now_ms));
}

Submitted Node::Settled(const Submitted& submitted, std::string* reply, const Turn& turn) {
  if (submitted.done) return submitted;
  SettleHandovers(turn);
  // What could be answered within this turn is the last reply.
  if (outbox_.replies.empty() || outbox_.replies.back().request != submitted.id) return submitted;
  const Outbox::Reply& last = outbox_.replies.back();
  const Submitted settled{true, last.after, 0, last.lookups, last.failure};
  reply->append(last.bytes);
  outbox_.replies.pop_back();
  return settled;
}

void Node::Abandon(uint64_t id) {
  held_.Abandon(id);
  coordinator_->Abandon(id);
  keyspace_.Abandon(id);
  search_->Abandon(id);
  announcer_.Abandon(id);
  publisher_.Abandon(id);
}

// As in Redis, the commands that wait for a pause end with their connection.
void Node::OnDisconnect(uint64_t connection, bool is_killed) {
  snapshots_.OnDisconnect(connection);
  if (is_killed || shared_.holds().IsPaused(followed_ms_)) held_.DropConnection(connection);
}

size_t Node::client_requests() const { return coordinator_->client_requests() + held_.size(); }

Peer Node::RouteOf(std::string_view key) {
  const ClusterView& now = view();
  return router_.PrimaryOf(now.topology().VnodeOf(now.topology().SlotOf(key)), now);
}

void Node::OnMessage(Peer from, LinkId link, Message&& message, uint64_t now_ms) {
  if (!IsValidMessage(message)) return;
  // A report comes unasked, so it does not show that the peer gets what this node sends.
  if (link == 0 && !message.Is<LinkReport>()) {
    shared_.cluster().OnHeard(from, loop_, now_ms);
    timings_.NoteHeard(from, now_ms);
  }
  const Turn turn = TurnAt(now_ms);
  if (link != 0 && !early_.empty()) early_.OnLink(from, link);
  if (link != 0 && !fenced_.empty()) fenced_.OnLink(from, link);
  DispatchEarly(turn);
  Dispatch(from, link, std::move(message), turn);
  SettleHandovers(turn);
}

void Node::DispatchEarly(const Turn& turn) {
  if (early_.empty() && fenced_.empty()) return;
  for (EarlyMessages::Early& each : early_.Take(turn.view->epoch(), turn.now_ms))
    Dispatch(each.from, each.link, std::move(each.message), turn);
  for (EarlyMessages::Early& each : fenced_.Take(shared_.holds().changes(), turn.now_ms))
    Dispatch(each.from, each.link, std::move(each.message), turn);
}

// Another may have taken the place of a node that says this: then its word does not count any more.
template <typename M>
constexpr bool IsForMembers = requires(M m) {
  m.of_epoch;
}
|| requires(M m) { m.at_epoch; }
|| std::is_same_v<M, Ack> || std::is_same_v<M, AckFrame> || std::is_same_v<M, Tell> ||
    std::is_same_v<M, TellFrame> || std::is_same_v<M, StepTell> || std::is_same_v<M, Prepared> ||
    std::is_same_v<M, SnapshotFreeze> || std::is_same_v<M, SnapshotRead> ||
    std::is_same_v<M, GroupAsk> || std::is_same_v<M, GroupTell> || std::is_same_v<M, HistoryAsk> ||
    std::is_same_v<M, HistoryTell>;

// What names the epoch of another replica set than this node knows is not answered: whichever of
// the two nodes knows the older one hears of the newer. If it is the asker he begins anew, else his
// question waits here.
void Node::Dispatch(Peer from, LinkId link, Message&& message, const Turn& turn) {
  bool is_early = false;
  const bool is_of_epoch = Visit(
      [&]<typename M>(const M& m) {
        if constexpr (requires { m.of_epoch; }) is_early = m.of_epoch > turn.view->dealt_epoch();
        if constexpr (requires { m.at_epoch; }) is_early = m.at_epoch > turn.view->epoch();
        if constexpr (IsForMembers<M>) {
          if (!turn.view->IsMember(from)) return false;
        }
        if constexpr (requires { m.of_epoch; }) return m.of_epoch == turn.view->dealt_epoch();
        if constexpr (requires { m.at_epoch; }) return m.at_epoch == turn.view->epoch();
        return true;
      },
      message);
  if (is_early && link != 0) {
    const uint64_t until_ms = turn.now_ms + shared_.settings().request_timeout_ms;
    early_.Keep({from, link, until_ms, std::move(message)}, turn.view->epoch());
  }
  if (!is_of_epoch) return timings_.Probe(from, turn);
  if (!shared_.holds().empty() && Fence(from, link, message, turn)) return;
  Visit(Overloaded{
            [&](Ask& m) {
    OnAskMessage(from, link, m, turn); },
            [&](AskFrame& m) {
    OnAskFrame(from, link, m, turn); },
            [&](TellFrame& m) {
    read_frames_.OnTellFrame(from, m, turn); },
            [&](StepAsk& m) {
    step_joiner_.OnAsk(from, link, m, turn); },
            [&](StepTell& m) {
    step_joiner_.OnTell(from, m, turn); },
            [&](LeaseAsk& m) {
    OnLeaseAsk(from, m, turn); },
            [&](Lease& m) {
    OnLease(from, std::move(m), turn); },
            [&](Guarded& m) {
    shared_.stripes().history().Add(std::exchange(m.history, {}), turn.now_ms);
    OnWrites(from, link, {&m, 1}, /*is_framed=*/false, turn);
            },
            [&](ForwardFrame& m) {
    forwards_.OnForwardFrame(from, link, m, turn); },
            [&](WriteFrame& m) {
    OnWrites(from, link, frames_.Read(m, turn), /*is_framed=*/true, turn);
            },
            [&](AckFrame& m) {
    OnAckFrame(from, m, turn); },
            [&](ReplyFrame& m) {
    for (ByteReader in(m.entries); auto reply = ReadReply(in);)
      frame_router_.OnForwarded(*std::move(reply), {}, turn);
            },
            [&](Replicate& m) {
    OnReplicateMessage(from, link, m, turn); },
            [&](Prepare& m) {
    OnPrepareMessage(from, link, std::move(m), turn); },
            [&](GroupDecided& m) {
    OnGroupsDecided({&m, 1}, turn);
            },
            [&](VerdictFrame& m) {
    OnGroupsDecided(m.shares, turn); },
            [&](GroupAsk& m) {
    OnGroupAskMessage(link, m, turn); },
            [&](GroupTell& m) {
    WithPrimary(m.id, [&](Primary& primary) { primary.OnGroupTell(std::move(m), turn); });
            },
            [&](HistoryAsk& m) {
    AnswerLink(link, {shared_.stripes().history().OnAsk(m)}, turn); },
            [&](HistoryTell& m) {
    shared_.stripes().history().OnTell(m, turn.now_ms); },
            [&](Verdict& m) {
    concluder_.OnVerdict(m, turn); },
            [&](Tell& m) {
    for (const Tell::Item& item : m.items) shared_.flushes().Learn(item.db, item.flushed, turn);
    if ((m.id & kRoundBit) == 0) {
      if (rounds_.OnAnswer(from, m.id, message, turn)) return;
      return read_frames_.OnTell(from, std::move(m), turn);
    }
    WithPrimary(m.id, [&](Primary& primary) { primary.OnTell(from, std::move(m), turn); });
            },
            [&](Prepared& m) {
    WithPrimary(m.id, [&](Primary& primary) { primary.OnPrepared(from, m, turn); });
            },
            [&](Hint& m) {
    hint_keeper_.OnHint(link, m, turn); },
            [&](Ack& m) {
    OnAck(from, m, turn); },
            [&](Nack& m) {
    OnNack(from, m, turn); },
            [&](Forward& m) {
    forwards_.OnForward(from, link, m, std::nullopt, turn); },
            [&](Relayed<Forward>& m) {
    forwards_.OnForward(from, link, m.message, m.to, turn); },
            [&](Relayed<Verdict>& m) {
    const Peer to = turn.view->PeerNumbered(m.to).value_or(kSelf);
    if (to != kSelf) turn.out->sends.push_back({to, loop_, std::move(m.message)});
            },
            [&](LinkReport& m) {
    link_watcher_.OnReport(from, std::move(m), turn); },
            [&](Heartbeat& m) {
    if (loop_ == 0) shared_.contacts().OnHeartbeat(from, link, turn.now_ms);
    link_watcher_.OnHeartbeat(from, link, turn);
    if (turn.view->IsMember(from)) holder_.OnHeartbeat(link, turn);
    healer_.OnHeartbeat(from, m.sync_state, turn);
    members_.OnMessage(from, link, std::move(m), turn);
            },
            [&](DiskTrouble&) {
    shared_.cluster().OnDiskTrouble(from); },
            [&](ClusterVersion& m) {
    members_.OnClusterVersion(from, m); },
            [&](HeartbeatSeen& m) {
    link_watcher_.OnHeartbeatSeen(from, m, turn);
    healer_.OnHeartbeat(from, m.sync_state, turn);
    members_.OnMessage(from, link, std::move(m), turn);
            },
            [&](MarkNews& m) {
    shared_.guard().OnNews(from, m, turn); },
            [&](RemovalVote& m) {
    remover_.OnVote(from, m, turn); },
            [&](CatchingUp&) {
    healer_.OnCatchingUp(turn); },
            [&](Forwarded& m) {
    frame_router_.OnForwarded(std::move(m), {}, turn); },
            [&](ForwardFailed& m) {
    frame_router_.OnForwarded(std::move(m.answer), m.failure, turn);
            },
            [&](ScanAsk& m) {
    keyspace_.OnScanAsk(link, std::move(m), turn); },
            [&](CountAsk& m) {
    keyspace_.OnCountAsk(link, m, turn); },
            [&](DigestAsk& m) {
    healer_.OnDigestAsk(link, m, turn); },
            [&](DigestTell& m) {
    healer_.OnDigestTell(from, m, turn); },
            [&](RangeAsk& m) {
    healer_.OnRangeAsk(link, m, turn); },
            [&](RangeTell& m) {
    if (!search_->OnRangeTell(from, m, turn)) healer_.OnRangeTell(from, m, turn);
            },
            [&](SearchAsk& m) {
    search_->OnAsk(from, link, std::move(m), turn); },
            [&](StampAsk& m) {
    search_->OnAsk(link, m, turn); },
            [&](StampTell& m) {
    search_->OnTell(from, std::move(m), turn); },
            [&](IndexerNews& m) {
    search_->OnNews(from, m, turn); },
            [&](RangeRead& m) {
    if (link != 0) range_source_.OnRangeRead(link, m, turn);
            },
            [&](RangeFrame& m) {
    healer_.OnRangeFrame(from, std::move(m), turn); },
            [&](ScriptNews& m) {
    script_library_.OnNews(from, link, m, turn); },
            [&](ReportAsk& m) {
    if (!turn.view->IsMember(from)) return;
    turn.out->answers.push_back(
        {link, 0, ReportTell{m.id, shared_.report(m.question, from, turn.now_ms)}});
            },
            [&](SnapshotFreeze& m) {
    if (link != 0) snapshot_rounds_.OnAsk(link, m, turn);
            },
            [&](SnapshotRead& m) {
    if (link != 0) snapshot_rounds_.OnAsk(link, m, turn);
            },
            [&](SnapshotKeep& m) {
    shared_.snapshots().OnKeep(m, turn.now_ms); },
            [&](SettleAsk& m) {
    settler_.OnSettleAsk(link, m, turn); },
            [&](SettleTell& m) {
    settler_.OnSettleTell(from, m, turn); },
            [&](Settle& m) {
    settler_.OnSettle(m, turn); },
            [&](GarbageNews& m) {
    if (loop_ == 0) garbage_throttle_.OnNews(from, m, turn);
            },
            [&](HoldersAsk& m) {
    shared_.hint_holders().OnAsk(link, m, turn); },
            [&](HoldersTell& m) {
    shared_.hint_holders().OnTell(m); },
            [&](UseAsk& m) {
    uses_.OnUseAsk(link, m, turn); },
            [&](FoundAsk& m) {
    seeker_.OnMessage(from, link, m, turn); },
            [&](FoundTell& m) {
    seeker_.OnMessage(from, m, turn); },
            [&](GossipAsk& m) {
    gossiper_.OnMessage(from, link, m, turn); },
            [&](GossipTell& m) {
    gossiper_.OnMessage(from, m, turn); },
            [&](Flush& m) {
    if (link != 0) flusher_.OnFlush(link, m, turn);
            },
            [&](HoldAsk& m) {
    holder_.OnAsk(from, link, m, turn); },
            [&](Audience& m) {
    TakeAudience(shared_.channels(), shared_.cluster(), shared_.store(), from, m);
    if (m.anew) shared_.events().ForgetCopies(turn);
    if (m.IsNothing()) return;
    turn.out->answers.push_back({link, 0, AudienceSeen{m.id}});
            },
            [&](AudienceSeen& m) {
    announcer_.OnSeen(from, m, turn.out); },
            [&](Publish& m) {
    OnPublishMessage(from, link, std::move(m), turn); },
            [&](Published& m) {
    EventDelivery::Owns(m.id) ? shared_.events().delivery().OnPublished(from, m.id)
                              : publisher_.OnPublished(from, m, turn.out);
            },
            [&](KeysChanged& m) {
    turn.out->changed.push_back(std::move(m)); },
            [&]<AnswerOfRound M>(M& m) {
    rounds_.OnAnswer(from, m.id, message, turn); },
            []<size_t kType>(Retired<kType>&) {},
            [&]<typename M>(M& m) requires(!AnswerOfRound<M>) { members_.OnMessage(from, link, std::move(m), turn);
}
,
}  // namespace kindred
,
        message);
}

template <typename Act>
void Node::WithPrimary(uint64_t round, const Act& act) {
  const uint32_t index = StripeOfRound(round);
  if (index >= shared_.stripes().size()) return;
  std::lock_guard lock(shared_.stripes()[index].mutex());
  act(shared_.primaries()[index]);
}

void Node::OnAck(Peer from, const Ack& ack, const Turn& turn) {
  if ((ack.id & kRoundBit) == 0) return hint_keeper_.OnAck(ack.id, turn);
  if ((ack.id & kFrameBit) != 0)
    return OnAckFrame(from, {ack.id, {AckFrame::kTaken}, {}, ack.standing, ack.heard}, turn);
  WithPrimary(ack.id,
              [&](Primary& primary) { primary.OnUnguardedAnswer(from, ack.id, true, turn); });
}

void Node::OnNack(Peer from, const Nack& nack, const Turn& turn) {
  shared_.flushes().Learn(nack.db, nack.flushed, turn);
  if ((nack.id & kRoundBit) == 0) return hint_keeper_.OnNack(nack, turn);
  shared_.clock().Hear(nack.clock, turn.now_ms);
  shared_.clock().HearRecord(nack.record, turn.now_ms);
  if ((nack.id & kFrameBit) != 0) return shared_.primaries().OnNack(from, nack, turn);
  WithPrimary(nack.id,
              [&](Primary& primary) { primary.OnUnguardedAnswer(from, nack.id, false, turn); });
}

void Node::OnAckFrame(Peer from, const AckFrame& ack, const Turn& turn) {
  for (Nack nack : ack.refused) {
    OnNack(from, nack, turn);
    for (size_t i = 0; Sabotaged(shared_.settings().rules.refuse_alone) && i < ack.taken.size();
         ++i) {
      nack.id = EntryId(ack.id, i);
      OnNack(from, nack, turn);
    }
  }
  shared_.primaries().OnAck(from, ack, turn);
}

// Operations end as handovers, because another loop may have asked; ours are taken here. So are
// conclusions, whose records have to be found first, and what this node asks itself.
void Node::SettleHandovers(const Turn& turn) {
  size_t conclusions = 0;
  while (!outbox_.conclusions.empty() || !outbox_.doubts.empty() || !outbox_.missed.empty() ||
         HasOwnHandover() || rounds_.HasOwnMessages(outbox_)) {
    if (rounds_.HasOwnMessages(outbox_)) {
      const auto dispatch = [this](LinkId link, Message&& message, const Turn& then) {
        Dispatch(kSelf, link, std::move(message), then);
      };
      rounds_.DeliverOwnMessages(dispatch, turn);
    }
    for (size_t i = 0; i < outbox_.handovers.size(); ++i) {
      if (outbox_.handovers[i].loop != loop_) continue;
      Outbox::Handover handover = std::move(outbox_.handovers[i]);
      frame_router_.OnHandover(std::move(handover), turn);
    }
    std::erase_if(outbox_.handovers, [this](const Outbox::Handover& h) { return h.loop == loop_; });
    for (const Outbox::Conclusion& each : std::exchange(outbox_.conclusions, {})) {
      if (++conclusions <= kConclusionsMax) concluder_.Conclude(each.groups, turn);
    }
    for (const Outbox::Doubt& each : std::exchange(outbox_.doubts, {})) {
      concluder_.Decide(each.decision, turn);
    }
    for (const Outbox::Missed& each : std::exchange(outbox_.missed, {})) FindMissed(each, turn);
  }
}

void Node::FindMissed(const Outbox::Missed& missed, const Turn& turn) {
  if (missed.task != nullptr) {
    const auto found = std::make_shared<Outbox::Missed>(missed);
    return waits_.UntilComputed([found] { found->keys = std::exchange(found->task, nullptr)(); },
                                [this, found](const Turn& then) { FindMissed(*found, then); },
                                turn);
  }
  Stripe& stripe = shared_.stripes().OfVnode(missed.vnode);
  std::lock_guard lock(stripe.mutex());
  const auto held = loader_.FindAllOrDefer(stripe, missed.keys, [&] {
    return [this, missed](const Turn& then) { FindMissed(missed, then); };
  });
  if (held.has_value())
    shared_.primaries().OfVnode(missed.vnode).OnFound(missed.work, held->entries(), turn);
}

bool Node::HasOwnHandover() const {
  return std::ranges::any_of(outbox_.handovers,
                             [this](const Outbox::Handover& h) { return h.loop == loop_; });
}

void Node::OnHandover(Outbox::Handover handover, uint64_t now_ms) {
  const Turn turn = TurnAt(now_ms);
  frame_router_.OnHandover(std::move(handover), turn);
  SettleHandovers(turn);
}

void Node::OnPost(const Outbox::Post& post, uint64_t now_ms) {
  const Turn turn = TurnAt(now_ms);
  post.run(turn);
  SettleHandovers(turn);
}

// --- links, disk, time

void Node::OnLinkUp(Peer peer, uint64_t now_ms) {
  shared_.cluster().OnLinkUp(peer, loop_, now_ms);
  shared_.generations().WantToHear(peer);
  const Turn turn = TurnAt(now_ms);
  shared_.primaries().ForLoop(loop_, [](Stripe&, Primary& primary) { primary.OnLinkUp(); });
  members_.OnLinkUp(peer, turn);
  if (loop_ == 0 && turn.view->IsMember(peer)) seeker_.OnMemberUp(peer, turn);
  announcer_.OnLinkUp(peer, turn.out);
  healer_.OnLinkUp(peer);
  script_library_.OnLinkUp(peer, turn);
  SettleHandovers(turn);
}

void Node::OnLinkDown(Peer peer, uint64_t now_ms) {
  const bool is_loss = shared_.cluster().OnLinkDown(peer, loop_);  // or a failed attempt to dial
  shared_.primaries().SenderOf(loop_).Flush(
      TurnAt(now_ms));  // so that the peer is known to lack it
  shared_.changes().OnLinkDown(peer, loop_);
  shared_.generations().Forget(peer);
  held_leases_.OnLinkDown(peer);
  const Turn turn = TurnAt(now_ms);
  frame_router_.OnLinkDown(peer, turn);
  read_frames_.OnLinkDown(peer, turn);
  search_->OnLinkDown(peer, turn);
  members_.OnLinkDown(peer, turn);
  rounds_.OnTick(turn);
  seeker_.OnLinkDown(peer);
  announcer_.OnLinkDown(peer, turn.out);
  publisher_.OnLinkDown(peer, turn.out);
  // A peer behind a broken link may go on writing, and its invalidations are not relayed.
  if (is_loss || turn.view->IsRelayed(peer)) shared_.events().ForgetCopies(turn);
  healer_.OnLinkDown(peer);
  SettleHandovers(turn);
}

void Node::OnSeedUp(Peer peer, uint64_t now_ms) { seeker_.OnSeedUp(peer, TurnAt(now_ms)); }

void Node::OnSynced(uint64_t round, uint64_t now_ms) {
  const Turn turn = TurnAt(now_ms);
  if ((round & kRoundBit) == 0) {
    waits_.OnEnded(round, turn);
  } else if ((round & kFrameBit) != 0) {
    shared_.primaries().OnSynced(round, turn);
  } else {
    WithPrimary(round, [&](Primary& primary) { primary.OnSynced(round, turn); });
  }
  SettleHandovers(turn);
}

void Node::OnComputed(uint64_t request, uint64_t now_ms) {
  const Turn turn = TurnAt(now_ms);
  waits_.OnEnded(request, turn);
  SettleHandovers(turn);
}

void Node::OnLoaded(const std::string& key, Found found, std::string_view value, uint64_t now_ms) {
  const Turn turn = TurnAt(now_ms);
  loader_.OnLoaded(key, found, value, turn);
  SettleHandovers(turn);
}

void Node::OnScanned(uint64_t ticket, Page page, uint64_t now_ms) {
  const Turn turn = TurnAt(now_ms);
  waits_.OnScanned(ticket, std::move(page), turn);
  SettleHandovers(turn);
}

bool Node::WantsEndTurn() const {
  return coordinator_->WantsEndTurn() || frame_router_.WantsEndTurn() ||
         shared_.primaries().SenderOf(loop_).WantsFlush() || replies_.WantsFlush() ||
         held_leases_.WantsEndTurn() || read_frames_.WantsEndTurn() || WantsFollow();
}

void Node::EndTurn(uint64_t now_ms) {
  if (WantsFollow()) FollowHolds(now_ms);
  do {
    const Turn turn = TurnAt(now_ms);
    while (coordinator_->WantsEndTurn()) {  // one that ends at once lets the next have its keys
      coordinator_->EndTurn(turn);
      SettleHandovers(turn);
    }
    held_leases_.EndTurn(turn);
    FlushFrames(now_ms);
  } while (coordinator_->WantsEndTurn());
}

void Node::FlushFrames(uint64_t now_ms) {
  const Turn turn = TurnAt(now_ms);
  while (frame_router_.WantsEndTurn()) {
    frame_router_.EndTurn(turn);
    SettleHandovers(turn);
  }
  shared_.primaries().SenderOf(loop_).Flush(turn);
  replies_.Flush(turn);
  read_frames_.EndTurn(turn);
}

void Node::OnTick(uint64_t now_ms) {
  shared_.cluster().OnLivenessTick(loop_, now_ms);
  if (loop_ == 0) shared_.disk().WatchLog(now_ms);
  holder_.OnTick(TurnAt(now_ms));
  if (MayHold() || WantsFollow()) FollowHolds(now_ms);
  const Turn turn = TurnAt(now_ms);
  DispatchEarly(turn);
  if (databases_ != turn.topology().databases()) shared_.events().ForgetCopies(turn);
  databases_ = turn.topology().databases();
  coordinator_->OnTick(turn);
  forwards_.OnTick(turn);
  frame_router_.OnTick(turn);
  read_frames_.OnTick(turn);
  held_leases_.OnTick(turn);
  step_joiner_.OnTick(turn);
  waits_.OnTick(turn);
  concluder_.OnTick(turn);
  shared_.primaries().ForLoop(loop_, [&](Stripe& stripe, Primary& primary) {
    primary.OnTick(turn);
    stripe.TrimCache();
    settler_.Take(stripe, turn);
    shared_.events().TellTakenWrites(stripe.taken_writes().Take(), turn);
  });
  if (loop_ == 0) shared_.hint_holders().OnTick(turn);
  settler_.OnTick(turn);
  keyspace_.OnTick(turn);
  search_->OnTick(turn);
  rounds_.OnTick(turn);
  if (loop_ == 0) shared_.snapshots().OnTick(now_ms);
  snapshots_.OnTick(turn);
  roster_changes_.OnTick(turn);
  members_.OnTick(turn);
  if (loop_ == 0) shared_.guard().OnTick(turn);
  if (loop_ == 0) seeker_.OnTick(turn);
  if (loop_ == 0) link_watcher_.OnTick(turn);
  // With a clock that is ahead it would bury what is still alive, for all.
  if (loop_ == 0 && shared_.clock().knows_time()) sweeper_.OnTick(turn);
  if (loop_ == 0 && shared_.clock().knows_time()) reaper_.OnTick(turn);
  if (loop_ == 0) garbage_throttle_.OnTick(turn);
  uses_.Flush();
  evictor_.OnTick(turn);
  healer_.OnTick(turn);
  hint_keeper_.OnTick(turn);
  if (loop_ == 0) cleaner_.OnTick(turn);
  if (loop_ == 0) splitter_.OnTick(turn);
  const auto alive = [&turn](Peer peer) { return turn.view->alive(peer); };
  announcer_.OnTick(now_ms, alive, turn.out);
  publisher_.OnTick(now_ms, alive, turn.out);
  if (loop_ == 0) shared_.events().delivery().OnTick(now_ms, turn.view->members(), alive, turn.out);
  SettleHandovers(turn);
}

}  // namespace kindred
