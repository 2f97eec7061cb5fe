#include "rollback/rollback_guard.h"

#include <algorithm>
#include <utility>

#include "fmt/format.h"
#include "membership/gossip.h"
#include "request/awaited_members.h"
#include "topology/vacancy.h"

namespace kindred {
namespace {

// A refused node dials again and again. After so long without that it is just down.
constexpr uint64_t kOutdatedShownMs = 5000;

std::string PeerAddressOf(const NodeInfo& node) {
  const bool is_ipv6 = node.host.find(':') != std::string::npos;
  return fmt::format(fmt::runtime(is_ipv6 ? "[{}]:{}" : "{}:{}"), node.host, node.peer_port);
}

bool MayRefill(const ClusterView& view, size_t index) {
  const auto is_up = [&](Peer peer) { return view.alive(peer); };
  return view.replicas() >= 3 && !view.topology().is_recovering() &&
         AwaitedToReplace(view, view.PeerOfNode(index), is_up).empty();
}

uint64_t LiveTimelineOf(const Identity& identity, const Rules& rules) {
  const std::vector<Timeline>& earlier = identity.witness.own.list;
  return !Sabotaged(rules.new_timelines) || earlier.empty() ? identity.timeline : earlier.back().id;
}

}  // namespace

RollbackGuard::RollbackGuard(const Settings& settings, Store& store, ClusterState& cluster,
                             const Identity& identity)
    : settings_(settings),
      store_(store),
      cluster_(cluster),
      address_(PeerAddressOf(identity.self)),
      live_timeline_(LiveTimelineOf(identity, settings.rules)),
      state_(identity.witness),
      stored_position_(identity.witness.own.position) {}

// --- links

LinkHistory RollbackGuard::Tell(std::string_view node_id) {
  const auto view = cluster_.view();
  std::lock_guard lock(mutex_);
  LinkHistory history{.timelines = state_.own.list,
                      .position = state_.own.position,
                      .live_timeline = live_timeline_,
                      .amnesty = state_.amnesty,
                      .epoch = view->epoch(),
                      .address = address_,
                      .is_refused = !refused_by_.empty(),
                      .has_given_up = state_.given_up.contains(node_id),
                      .torn = view->sync_state(kSelf).torn};
  if (const auto index = view->topology().IndexOf(node_id)) {
    history.seen = state_.MarkOf(NumberOfNode(node_id));
    history.known_address = PeerAddressOf(view->topology().nodes()[*index]);
    history.may_refill = !history.has_given_up && MayRefill(*view, *index);
  } else if (HasVacancyOf(view->topology(), node_id)) {
    history.has_given_up = history.may_refill = true;
  }
  return history;
}

std::string RollbackGuard::Admit(std::string_view node_id, const LinkHistory& theirs) {
  if (theirs.torn != 0) cluster_.NoteTorn(node_id);  // before any of its answers can count
  const auto view = cluster_.view();
  std::lock_guard lock(mutex_);
  if (state_.given_up.contains(node_id) && !Sabotaged(settings_.rules.refuse_given_up))
    return fmt::format("node {} was given up in a forced recovery", node_id);
  if (HasVacancyOf(view->topology(), node_id) && !Sabotaged(settings_.rules.refuse_given_up))
    return fmt::format("node {} was given up, and has to be refilled", node_id);
  if (view->topology().IndexOf(node_id).has_value() || view->is_alone())
    TakeAmnestyLocked(theirs.amnesty);
  if (std::string why = JudgeLocked(node_id, theirs, *view); !why.empty()) return why;
  if (refused_by_.empty() && !theirs.is_refused) return {};
  return fmt::format("another member refuses node {}",
                     theirs.is_refused ? node_id : cluster_.self_id());
}

// The other's position may be older than its mark here, as it goes on while the link opens. Only
// the node itself can check a mark of its live timeline.
std::string RollbackGuard::JudgeLocked(std::string_view node_id, const LinkHistory& theirs,
                                       const ClusterView& view) {
  const std::optional<size_t> index = view.topology().IndexOf(node_id);
  const bool is_member = index.has_value();
  const bool checks = !Sabotaged(settings_.rules.refuse_rollbacks);
  const TimelineMark seen = state_.MarkOf(NumberOfNode(node_id));
  const bool are_they_behind = checks && is_member && seen.timeline != theirs.live_timeline &&
                               !Timelines{theirs.timelines, theirs.position}.Contains(seen);
  const bool is_behind =
      checks && theirs.amnesty >= state_.amnesty && !state_.own.Contains(theirs.seen);
  const bool is_given_up = theirs.has_given_up && !Sabotaged(settings_.rules.refuse_given_up);
  const bool is_vacated = is_given_up && theirs.may_refill && theirs.known_address.empty();

  const std::string id(node_id);
  // A clone says nothing about the member whose id it has.
  if (is_member && PeerAddressOf(view.topology().nodes()[*index]) == theirs.address) {
    outdated_ms_.erase(id);
    if (are_they_behind || theirs.is_refused) outdated_ms_[id] = now_ms_;
  }
  // An old disk does not know the members that have joined since.
  const bool heeds = is_member || theirs.epoch > view.epoch();
  if (heeds && (is_given_up || (is_behind && !are_they_behind))) {
    const auto why = is_vacated                         ? Refusal::Why::kVacated
                     : is_given_up                      ? Refusal::Why::kGivenUp
                     : theirs.known_address == address_ ? Refusal::Why::kOutdated
                                                        : Refusal::Why::kCopy;
    if (refused_by_.empty()) refusals_.fetch_add(1, std::memory_order_release);
    refused_by_[id] = {why, theirs.address, theirs.known_address, theirs.may_refill};
  } else {
    refused_by_.erase(id);
  }
  if (is_vacated) return fmt::format("node {} was given up", cluster_.self_id());
  if (is_given_up)
    return fmt::format("node {} was given up in a forced recovery", cluster_.self_id());
  if (!is_behind && !are_they_behind) return {};
  return fmt::format("the data directory of node {} is older than what that node has told before",
                     is_behind ? cluster_.self_id() : id);
}

// A node that is alone links with the previous release, whose cluster it may be about to join.
std::string RollbackGuard::AdmitVersion(uint8_t version) const {
  return cluster_.view()->is_alone() ? "" : cluster_.WhyTooOld(version);
}

bool RollbackGuard::Refuses(std::string_view node_id) const {
  const bool is_vacated = HasVacancyOf(cluster_.view()->topology(), node_id);
  std::lock_guard lock(mutex_);
  return !refused_by_.empty() || ((is_vacated || state_.given_up.contains(node_id)) &&
                                  !Sabotaged(settings_.rules.refuse_given_up));
}

void RollbackGuard::NoteTwin(std::string by) {
  std::lock_guard lock(mutex_);
  refused_by_.try_emplace("", Refusal{.why = Refusal::Why::kCopy, .by = std::move(by)});
}

std::optional<RollbackGuard::Refusal> RollbackGuard::refusal() const {
  std::lock_guard lock(mutex_);
  const auto gravest = std::ranges::max_element(refused_by_, {}, [](const auto& each) {
    return std::pair(each.second.why, each.second.may_refill);
  });
  return gravest == refused_by_.end() ? std::nullopt : std::optional(gravest->second);
}

std::vector<std::string> RollbackGuard::outdated() const {
  const auto view = cluster_.view();
  std::vector<std::string> ids;
  std::lock_guard lock(mutex_);
  for (const auto& [id, at_ms] : outdated_ms_) {
    const auto index = view->topology().IndexOf(id);
    const bool is_linked = index.has_value() && view->link_up(view->PeerOfNode(*index));
    if (index.has_value() && !is_linked && now_ms_ < at_ms + kOutdatedShownMs) ids.push_back(id);
  }
  return ids;
}

// --- marks

// A node without links does not advance. So a copy that is started again and again stays behind.
void RollbackGuard::OnTick(const Turn& turn) {
  const ClusterView& view = *turn.view;
  std::lock_guard lock(mutex_);
  now_ms_ = turn.now_ms;
  if (!is_on()) return;
  if (std::exchange(epoch_, view.epoch()) != view.epoch()) ForgetNonMembersLocked(view);
  // With tombstones, marks may come faster than they become durable.
  if (!untold_.has_value() && marked_sequence_ != 0 && told_ != OwnMarkLocked())
    untold_ = {OwnMarkLocked(), marked_sequence_};
  const bool is_news = untold_.has_value() && (store_.durable() >= untold_->after ||
                                               Sabotaged(settings_.rules.sync_marks));
  if (is_news) told_ = std::exchange(untold_, std::nullopt)->mark;
  const bool is_due = turn.now_ms >= next_mark_ms_;
  if (!is_due && !(is_news && tells_next_)) return;

  tells_next_ = false;
  bool is_linked = false;
  for (Peer peer : view.members()) {
    if (peer == kSelf || !view.link_up(peer)) continue;
    is_linked = true;
    turn.out->sends.push_back({peer, 0, MarkNews{told_, state_.amnesty}});
  }
  if (!is_due || !is_linked) return;
  next_mark_ms_ = turn.now_ms + settings_.mark_ms;
  if (store_.durable() < last_round_sequence_) return;
  Batch batch;
  AdvanceLocked(&batch);
  tells_next_ = !batch.empty();
  CommitLocked(std::move(batch));
  last_round_sequence_ = own_sequence_;
}

// The link has vetted the sender's history, so its mark may be on a new timeline.
void RollbackGuard::OnNews(Peer from, const MarkNews& news, const Turn& turn) {
  if (!turn.view->IsMember(from)) return;
  std::lock_guard lock(mutex_);
  TakeAmnestyLocked(news.amnesty);
  if (news.mark.node == turn.view->NumberOf(from)) SeeLocked(news.mark);
}

RollbackGuard::OwnMark RollbackGuard::MarkNow() {
  std::lock_guard lock(mutex_);
  Batch batch;
  AdvanceLocked(&batch);
  if (!batch.empty()) CommitLocked(std::move(batch));
  return {OwnMarkLocked(), marked_sequence_};
}

std::vector<TimelineMark> RollbackGuard::MarksOf(std::span<const Peer> peers,
                                                 const ClusterView& view) const {
  std::vector<TimelineMark> marks;
  std::lock_guard lock(mutex_);
  for (Peer peer : peers) {
    const TimelineMark mark = peer == kSelf ? told_ : state_.MarkOf(view.NumberOf(peer));
    if (mark.position != 0) marks.push_back(mark);
  }
  return marks;
}

bool RollbackGuard::Witness(std::span<const TimelineMark> marks) {
  if (marks.empty()) return true;
  const auto view = cluster_.view();
  std::lock_guard lock(mutex_);
  bool has_all = true;
  for (const TimelineMark& mark : marks) {
    if (view->PeerNumbered(mark.node).value_or(kSelf) == kSelf) continue;
    const TimelineMark known = state_.MarkOf(mark.node);
    if (known.position == 0 || known.timeline == mark.timeline) SeeLocked(mark);
    has_all = has_all && state_.MarkOf(mark.node).position >= mark.position;
  }
  CommitLocked({});
  return has_all;
}

void RollbackGuard::SeeLocked(const TimelineMark& mark) {
  if (mark.position <= state_.MarkOf(mark.node).position) return;
  state_.seen[mark.node] = mark;
  unstored_.insert(mark.node);
}

void RollbackGuard::ForgetNonMembersLocked(const ClusterView& view) {
  if (std::ranges::any_of(view.topology().nodes(), IsVacancy))
    refusals_.fetch_add(1, std::memory_order_release);
  std::erase_if(state_.seen, [&](const auto& each) REQUIRES(mutex_) {
    const bool is_gone = !view.PeerNumbered(each.first).has_value();
    if (is_gone) unstored_.insert(each.first);
    return is_gone;
  });
  std::erase_if(outdated_ms_,
                [&](const auto& each) { return !view.topology().IndexOf(each.first); });
}

TimelineMark RollbackGuard::OwnMarkLocked() const {
  return {NumberOfNode(cluster_.self_id()), live_timeline_, state_.own.position};
}

// --- the store

// The guard's own batches do not count, or idle nodes would keep each other writing.
void RollbackGuard::AdvanceLocked(Batch* batch) {
  has_written_ = has_written_ || store_.last_sequence() != own_sequence_;
  if (!std::exchange(has_written_, false)) return;
  state_.own.Advance(live_timeline_);
  state_.PutOwn(batch);
}

// A batch that changes `meta` is synced whatever appendfsync says, and with it all earlier ones.
void RollbackGuard::CommitLocked(Batch batch) {
  const bool advances = state_.own.position != stored_position_;
  for (uint64_t node : std::exchange(unstored_, {})) state_.PutSeen(node, &batch);
  if (batch.empty()) return;
  const uint64_t before = std::exchange(own_sequence_, store_.Commit(std::move(batch)));
  if (!advances) {
    has_written_ = has_written_ || own_sequence_ != before + 1;
    return;
  }
  stored_position_ = state_.own.position;
  marked_sequence_ = own_sequence_;
}

// --- what operators decide

void RollbackGuard::TakeAmnestyLocked(uint64_t amnesty) {
  if (amnesty <= state_.amnesty) return;
  state_.amnesty = amnesty;
  for (const auto& [node, mark] : std::exchange(state_.seen, {})) unstored_.insert(node);
  outdated_ms_.clear();
  std::erase_if(refused_by_,
                [](const auto& each) { return each.second.why == Refusal::Why::kOutdated; });
  Batch batch;
  state_.PutAmnesty(&batch);
  CommitLocked(std::move(batch));
}

uint64_t RollbackGuard::DeclareAmnesty(uint64_t now_ms) {
  std::lock_guard lock(mutex_);
  TakeAmnestyLocked(std::max(state_.amnesty + 1, now_ms));
  return own_sequence_;
}

uint64_t RollbackGuard::GiveUp(std::span<const std::string> node_ids) {
  std::lock_guard lock(mutex_);
  Batch batch;
  for (const std::string& id : node_ids) {
    state_.given_up.insert(id);
    WitnessState::PutGivenUp(id, &batch);
  }
  CommitLocked(std::move(batch));
  refusals_.fetch_add(1, std::memory_order_release);
  return own_sequence_;
}

bool RollbackGuard::has_given_up_any() const {
  std::lock_guard lock(mutex_);
  return !state_.given_up.empty();
}

}  // namespace kindred
