#include "network/loop.h"

#include <pthread.h>

#include <utility>

#include "base/check.h"
#include "fmt/format.h"
#include "session/server.h"
#include "state/timeout_extension.h"
#include "store/commit_plug.h"
#include "system/wall_clock.h"

namespace kindred {
namespace {

// How often the Node looks at its deadlines, and how often it does when nothing is going on.
constexpr uint64_t kTickMs = 5;
constexpr uint64_t kIdleTickMs = 50;
// So long after the last request or message a deadline may still be due.
constexpr uint64_t kBusyMs = 1500;
// So many request timeouts may a disk stand still.
constexpr uint64_t kTimeoutsForDisk = 10;
// So long a turn goes on with what connections have left over from the last one.
constexpr uint64_t kWaitingNs = 2'000'000;
// After so long a turn starts no more pipelines, so that peers and other clients are answered.
constexpr uint64_t kTurnMsMax = 10;
// With more that are not yet durable, a node without clients of its own is under load too.
constexpr uint64_t kBacklogBatches = 64;

// If the ticks of an overloaded loop are late, so are those of the peers that share its work. To
// take their vnodes over would only add to it. So they get the time of a few large values, which is
// a second for each.
void ExtendIfStarved(TimeoutExtension& extension, uint64_t ticked_ms, uint64_t now_ms) {
  constexpr uint64_t kLateTickMs = 50;
  constexpr uint64_t kSecondsMax = 5;
  constexpr uint64_t kPausedMs = 1000;
  if (now_ms < ticked_ms + kLateTickMs || now_ms >= ticked_ms + kPausedMs) return;
  const uint64_t seconds = std::min(1 + (now_ms - ticked_ms) / kLateTickMs, kSecondsMax);
  extension.OnLargeMoved(seconds * TimeoutExtension::kLargeBytes, now_ms);
}

template <typename... Handlers>
struct Overloaded : Handlers... {
  using Handlers::operator()...;
};
template <typename... Handlers>
Overloaded(Handlers...) -> Overloaded<Handlers...>;

Loop& LoopOf(uv_handle_t* handle) { return *static_cast<Loop*>(handle->data); }

uv_loop_t* Init(uv_loop_t* loop) {
  CHECK(uv_loop_init(loop) == 0);
  return loop;
}

}  // namespace

Loop::Loop(const Deps& deps, uint32_t index, uint32_t loops, uint64_t seed)
    : deps_(deps),
      index_(index),
      loops_(loops),
      async_loads_(deps.new_async_loads()),
      inbox_(Init(&uv_), [this] { OnWake(); }),
      node_(deps.shared, index, seed),
      links_(*this, deps.handshake, index, loops, seed + 1),
      short_inputs_(read_buffer_, node_),
      view_version_(UINT64_MAX) {
  // Once before the loop sleeps, for what timers did, and once after it has read.
  uv_prepare_init(&uv_, &before_poll_);
  uv_check_init(&uv_, &after_poll_);
  uv_idle_init(&uv_, &next_turn_);
  uv_timer_init(&uv_, &tick_);
  before_poll_.data = after_poll_.data = next_turn_.data = tick_.data = this;
  uv_prepare_start(&before_poll_, [](uv_prepare_t* handle) {
    LoopOf(reinterpret_cast<uv_handle_t*>(handle)).EndTurn();
  });
  uv_check_start(&after_poll_, [](uv_check_t* handle) {
    LoopOf(reinterpret_cast<uv_handle_t*>(handle)).EndTurn();
  });
  CHECK(uv_poll_init(&uv_, &async_loaded_, async_loads_->descriptor()) == 0);
  async_loaded_.data = this;
  uv_poll_start(&async_loaded_, UV_READABLE, [](uv_poll_t* handle, int, int) {
    LoopOf(reinterpret_cast<uv_handle_t*>(handle)).TakeAsyncLoads();
  });
  SetTick(kTickMs);
}

Loop::~Loop() {
  Join();
  uv_loop_close(&uv_);
}

void Loop::Start(const std::vector<std::unique_ptr<Loop>>& all) {
  all_ = &all;
  thread_ = std::thread([this] { Run(); });
}

void Loop::Run() {
  pthread_setname_np(pthread_self(), fmt::format("loop-{}", index_).c_str());
  uv_run(&uv_, UV_RUN_DEFAULT);
}

void Loop::BeginDrain() {
  Call([this] {
    draining_ = true;
    NoteBusy();
    client_acceptors_.clear();
    for (const auto& [id, connection] : connections_) Touch(*connection);
  });
}

void Loop::OnLeft() {
  Call([this] {
    has_left_ = true;
    NoteBusy();
    for (const auto& [id, connection] : connections_) Touch(*connection);
  });
}

void Loop::BeginStop() {
  Call([this] { stopping_ = true; });
}

void Loop::Join() {
  if (thread_.joinable()) thread_.join();
}

uint64_t Loop::now_ms() {
  if (now_ms_ != 0) return now_ms_;
  now_ms_ = SteadyTimeMs();
  deps_.shared.timeout_extension().OnTurn(std::exchange(turn_ms_, now_ms_), now_ms_);
  return now_ms_;
}

// --- inputs

void Loop::OnArrival() {
  const uint64_t steady_us = SteadyClockUs();
  node_.SetSteady(steady_us);
  node_.SetArrival(SteadyTimeMsAt(steady_us));
}

void Loop::OnWake() {
  auto events = inbox_.Take();
  OnArrival();
  for (LoopEvent& event : events) OnEvent(std::move(event));
}

void Loop::OnEvent(LoopEvent event) {
  const bool is_page = std::holds_alternative<ScannedEvent>(event);
  std::visit(
      Overloaded{
          [this](SendsEvent& e) { RouteSends(e.sends); },
          [this](HandoverEvent& e) {
            for (Outbox::Handover& each : e.handovers) node_.OnHandover(std::move(each), now_ms());
          },
          [this](Outbox::Post& e) { node_.OnPost(e, now_ms()); },
          [this](LoadedEvent& e) { OnLoaded(e); },
          [this](ScannedEvent& e) { node_.OnScanned(e.ticket, std::move(e.page), now_ms()); },
          [this](ComputedEvent& e) { node_.OnComputed(e.request, now_ms()); },
          [this](ClientEvent& e) { AddClient(std::move(e)); },
          [this](PeerEvent& e) { links_.OnPeerEvent(std::move(e)); },
          [](CallEvent& e) { e.run(); },
      },
      event);
  // Pages of a scan come at all times, as the sweeper asks for them: no reason to hurry.
  if (is_page) {
    DrainOutbox();
  } else {
    OnInput();
  }
}

void Loop::OnInput() {
  NoteBusy();
  DrainOutbox();
}

void Loop::NoteBusy() {
  busy_until_ms_ = now_ms() + kBusyMs;
  if (tick_ms_ == kTickMs) return;
  busy_since_ms_ = now_ms();
  SetTick(kTickMs);
}

void Loop::OnClientBytes(Connection& connection, std::string_view bytes) {
  const bool kept = short_inputs_.Keep(connection, bytes);
  if (kept && !short_inputs_.full()) return;
  RunShortInputs();
  if (kept) return;
  OnArrival();
  if (SteadyTimeMs() > now_ms() + kTurnMsMax) connection.EndTurn();
  const CommitPlug plug;
  connection.Run(bytes);
  OnInput();
}

void Loop::RunShortInputs() {
  if (short_inputs_.empty()) return;
  OnArrival();
  const CommitPlug plug;
  short_inputs_.Run();
  OnInput();
}

void Loop::OnMessage(Peer from, LinkId link, Message&& message, bool routine) {
  OnArrival();
  node_.OnMessage(from, link, std::move(message), now_ms());
  if (!routine || node_.delays_prepares()) NoteBusy();
}

void Loop::OnLinkUp(Peer peer, const DialedLink::Target& target) {
  TellOfFirstLink(peer, true);
  node_.OnLinkUp(peer, now_ms());
  if (target.node_id.empty()) {
    if (seeds_ != nullptr) {
      seeds_->OnUp(target.host, target.port, peer);
      node_.seeker().SetList(seeds_->list());
    }
    node_.OnSeedUp(peer, now_ms());
  }
  OnInput();
}

void Loop::OnLinkDown(Peer peer) {
  TellOfFirstLink(peer, false);
  node_.OnLinkDown(peer, now_ms());
  OnInput();
}

void Loop::TellOfFirstLink(Peer peer, bool up) {
  for (uint32_t i = 1; index_ == 0 && i < loops_; ++i) {
    Loop& other = *(*all_)[i];
    other.Call([&other, peer, up] { other.links_.OnFirstLink(peer, up); });
  }
}

void Loop::SetTick(uint64_t period_ms) {
  tick_ms_ = period_ms;
  uv_timer_start(
      &tick_, [](uv_timer_t* timer) { LoopOf(reinterpret_cast<uv_handle_t*>(timer)).OnTick(); },
      period_ms, period_ms);
}

void Loop::OnTick() {
  OnArrival();
  TellPacer();
  if (!admission_.IsOpen() || deps_.store.last_sequence() > deps_.store.durable() + kBacklogBatches)
    ExtendIfStarved(deps_.shared.timeout_extension(), std::max(ticked_ms_, busy_since_ms_),
                    now_ms());
  deps_.shared.timeout_extension().OnLook(std::exchange(ticked_ms_, now_ms()), now_ms());
  node_.SetRequestTimeout(deps_.server.request_timeout_ms());
  node_.OnTick(now_ms());
  if (index_ == 0)
    server().tracking().OnTick(node_.view(), server().request_timeout_ms(), now_ms());
  DrainOutbox();
  if (deps_.shared.cluster().view_version() != view_version_) {
    view_version_ = deps_.shared.cluster().view_version();
    links_.FitMembers(*deps_.shared.cluster().view());
  }
  links_.OnTick(uv_now(&uv_));
  if (seeds_ != nullptr) TickSearch();
  DropOldArrivals();
  // The pool had no room for these; by now it may have.
  for (size_t left = for_workers_.size(); left > 0; --left) {
    std::function<void()> task = std::move(for_workers_.front());
    for_workers_.pop_front();
    RunOnWorker(std::move(task));
  }
  admission_.set_round_trip_ms(node_.view().longest_round_trip_ms());
  WatchDisk();
  if (!timers_.empty()) TickConnections();
  DropOrphanedRequests();
  if (now_ms() >= next_second_ms_) OnSecond();
  if (tick_ms_ == kTickMs && now_ms() > busy_until_ms_ && requests_.empty()) SetTick(kIdleTickMs);
}

// A command that is answered at once has waited for the loop, about as long as the tick has.
void Loop::TellPacer() {
  Admission::Waits waits = admission_.TakeWaits();
  if (node_.TakeHasClients()) {
    ++waits.count;
    waits.sum_ms += now_ms() - std::min(now_ms(), std::max(ticked_ms_, busy_since_ms_) + kTickMs);
  }
  deps_.shared.pacer().NoteWaits(waits.count, waits.sum_ms, now_ms());
}

// A reply that waits for a disk that fails is an error after the request timeout. One that does not
// fail is only slow, as it may well be with large writes, and is waited for longer.
void Loop::WatchDisk() {
  const uint64_t durable = deps_.store.durable();
  if (gate_.WaitsFor() == 0 || durable != disk_durable_) {
    disk_durable_ = durable;
    disk_moved_ms_ = uv_now(&uv_);
    return;
  }
  const uint64_t timeouts = deps_.shared.disk().failed() ? 1 : kTimeoutsForDisk;
  if (uv_now(&uv_) < disk_moved_ms_ + timeouts * deps_.server.request_timeout_ms()) return;
  disk_moved_ms_ = uv_now(&uv_);
  for (const auto& [id, connection] : connections_) connection->GiveUpOnDisk(durable);
}

void Loop::OnSecond() {
  next_second_ms_ = now_ms() + 1000;
  std::vector<uint64_t> overdue;
  for (const auto& [id, connection] : connections_) {
    if (connection->IsOverdue(now_ms())) overdue.push_back(id);
  }
  for (uint64_t id : overdue) RemoveClient(id);
  if (index_ == 0) node_.OnSecond(now_ms());
  DrainOutbox();
}

void Loop::SetTimer(Connection& connection, uint64_t at_ms) {
  if (at_ms == connection.timer_ms) return;
  timers_.erase({std::exchange(connection.timer_ms, at_ms), connection.id()});
  if (at_ms != Session::kNoTick) timers_.emplace(at_ms, connection.id());
}

// A connection's next timer is set at the end of the turn.
void Loop::TickConnections() {
  while (!timers_.empty() && timers_.begin()->first <= now_ms()) {
    Connection& connection = *connections_.at(timers_.begin()->second);
    SetTimer(connection, Session::kNoTick);
    connection.OnTick();
  }
  DrainOutbox();
}

// Once for all connections that have closed since the last tick: thousands may close together.
void Loop::DropOrphanedRequests() {
  if (!std::exchange(has_orphaned_requests_, false)) return;
  absl::erase_if(requests_,
                 [this](const auto& request) { return !connections_.contains(request.second); });
}

// --- the end of a turn

void Loop::EndTurn() {
  if (stopping_) return CloseAll();
  RunShortInputs();
  RunAdmitted();
  while (true) {
    const uint64_t durable = deps_.store.durable();
    if (node_.WantsEndTurn()) {
      node_.EndTurn(now_ms());
      DrainOutbox();
    }
    node_.FlushUses();
    ReleaseGated(durable);
    FlushConnections(durable);
    links_.Flush();
    if (!load_.empty()) BeginLoads();
    if (!touched_.empty() || !node_.outbox().empty() || node_.WantsEndTurn()) {
      DrainOutbox();
      continue;
    }
    inbox_.WaitFor(gate_.WaitsFor());
    // The disk may have got there between the first look and the wish to be woken.
    if (gate_.WaitsFor() == 0 || gate_.WaitsFor() > deps_.store.durable()) break;
  }
  if (draining_) NoteDrained();
  deps_.store.RenewReadBudget();
  now_ms_ = 0;
}

void Loop::ReleaseGated(uint64_t durable) {
  while (std::optional<Gated> gated = gate_.Take(durable)) {
    std::visit(Overloaded{
                   [this](Outbox::Answer& answer) { links_.Answer(answer.link, answer.message); },
                   [this](Outbox::Sync& sync) { node_.OnSynced(sync.round, now_ms()); },
                   [this](Outbox::Scan& scan) { Scan(std::move(scan)); },
                   [this](ConnectionAgain& again) { touched_.push_back(again.connection); },
               },
               *gated);
  }
}

void Loop::FlushConnections(uint64_t durable) {
  flushing_.swap(touched_);
  for (uint64_t id : flushing_) {
    const auto found = connections_.find(id);
    if (found == connections_.end()) continue;
    Connection& connection = *found->second;
    connection.touched = false;
    if (!connection.Flush(durable)) {
      RemoveClient(id);
      continue;
    }
    SetTimer(connection, connection.TickAtMs());
    const uint64_t waits_for = connection.WaitsFor();
    if (waits_for == 0 || waits_for == connection.gated_at) continue;
    connection.gated_at = waits_for;
    gate_.Add(waits_for, ConnectionAgain{id});
  }
  flushing_.clear();
}

void Loop::Touch(Connection& connection) {
  if (connection.touched) return;
  connection.touched = true;
  touched_.push_back(connection.id());
}

void Loop::TouchById(uint64_t connection) {
  const auto found = connections_.find(connection);
  if (found != connections_.end()) Touch(*found->second);
}

void Loop::RunNextTurn(Connection& connection) {
  if (std::exchange(connection.wants_turn, true)) return;
  waiting_.push_back(connection.id());
  uv_idle_start(&next_turn_, [](uv_idle_t* handle) {
    LoopOf(reinterpret_cast<uv_handle_t*>(handle)).RunWaiting();
  });
}

// One after the other, so long that whoever comes anew need not wait for thousands of them.
void Loop::RunWaiting() {
  const uint64_t until_ns = uv_hrtime() + kWaitingNs;
  do {
    const auto found = connections_.find(waiting_.front());
    waiting_.pop_front();
    if (found == connections_.end()) continue;
    found->second->wants_turn = false;
    found->second->OnTurn();
    OnInput();
    FlushConnections(deps_.store.durable());
  } while (!waiting_.empty() && uv_hrtime() < until_ns);
  if (waiting_.empty()) uv_idle_stop(&next_turn_);
}

// What is left runs at the end of a later turn: at the latest after the next tick.
void Loop::RunAdmitted() {
  if (admission_.IsOpen()) return;
  const uint64_t until_ms = SteadyTimeMs() + kTurnMsMax;
  admission_.Serve([&](uint64_t id) {
    const auto found = connections_.find(id);
    if (found == connections_.end()) return true;
    OnArrival();
    found->second->OnAdmitted();
    OnInput();
    return SteadyTimeMs() < until_ms;
  });
}

void Loop::Expect(uint64_t request, Connection& connection) {
  requests_.emplace(request, connection.id());
}

// --- the end

void Loop::NoteDrained() {
  const bool empty =
      connections_.empty() && gate_.WaitsFor() == 0 && requests_.empty() && node_.pending() == 0;
  drained_.store(empty, std::memory_order_release);
}

void Loop::CloseAll() {
  if (uv_is_closing(reinterpret_cast<uv_handle_t*>(&tick_))) return;
  connections_.clear();
  timers_.clear();
  client_acceptors_.clear();
  peer_acceptors_.clear();
  incoming_.clear();
  turned_away_.clear();
  links_.Close();
  inbox_.Close();
  uv_close(reinterpret_cast<uv_handle_t*>(&before_poll_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&after_poll_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&next_turn_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&tick_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&async_loaded_), nullptr);
  async_loads_ = nullptr;
}

}  // namespace kindred
