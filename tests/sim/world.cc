#include "tests/sim/world.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "base/check.h"
#include "base/hash.h"
#include "command/table.h"
#include "families/families.h"
#include "message/frame_entries.h"
#include "message/message_codec.h"
#include "state/streams.h"
#include "tests/cluster/info_at.h"
#include "tests/fixtures/message_describe.h"
#include "topology/planner.h"

namespace kindred {
namespace {

constexpr uint64_t kStartMs = 1'700'000'000'000;
constexpr uint64_t kTickUs = 5000;
constexpr uint64_t kClockSetUs = 600'000;  // so often at least some wall clock is set
constexpr uint64_t kNoticedWithinUs = 20'000;
constexpr uint64_t kMoveUs = 300'000;      // on average, from one change of the cluster to the next
constexpr uint64_t kPatternsUs = 150'000;  // likewise, of which keys share a slot
constexpr uint64_t kRestartCutUs = 100'000;
constexpr uint64_t kStandDownUs = 100'000;
constexpr uint64_t kDrainMaxUs = 3'000'000;  // a server's
constexpr uint64_t kLookForLeftUs = 20'000;
constexpr uint64_t kOutageUs = 500'000;  // so long one lasts at most, as does the time between two
constexpr uint64_t kSlowDisk = 50;       // so many times as long, but at most
constexpr uint64_t kSlowSyncMaxUs = 300'000;

constexpr uint64_t kAntiEntropyMs = 600'000;  // a server's; no run lasts that long

Settings ServerSettings(const Rules& rules) {
  Settings settings;
  settings.stripes = 2;
  settings.lease_ms = 60;
  settings.anti_entropy_ms = kAntiEntropyMs;
  settings.settle_after_ms = 3000;
  settings.hint_bytes_max = 1 << 20;
  settings.rules = rules;
  return settings;
}

uint16_t PortOf(size_t index) { return static_cast<uint16_t>(7001 + index); }

template <typename T>
T OneOf(Random& random, std::vector<T> choices) {
  return choices[random.Below(choices.size())];
}

}  // namespace

World::World(uint64_t seed, const WorldOptions& options)
    : random_(seed),
      clocks_(Hash64("clocks", seed)),
      losses_(Hash64("losses", seed)),
      outages_(Hash64("outages", seed)),
      moves_(Hash64("moves", seed)),
      full_disks_(Hash64("full disks", seed)),
      patterns_(Hash64("patterns", seed)),
      pieces_(Hash64("pieces", seed)),
      shapes_(Hash64("shapes", seed)),
      failing_disks_(Hash64("failing disks", seed)),
      restarts_(Hash64("restarts", seed)),
      sites_(Hash64("sites", seed)),
      faults_(Hash64("faults", seed)),
      options_(options) {
  const size_t drawn = options.duels ? 3 : OneOf<size_t>(random_, {3, 3, 3, 3, 4, 5, 7});
  size_t size = options.stand_ins ? 5 : options.moves ? drawn + 1 : drawn;
  uint32_t replicas = options.replicas;
  if (options.shapes && !options.duels) {
    size = std::max<size_t>(size, 3 + shapes_.Below(7));
    replicas = std::min<uint32_t>(OneOf<uint32_t>(shapes_, {3, 4, 5}), size);
  }
  if (options.nodes != 0) {
    size = options.nodes;
    members_min_ = std::max(members_min_, size - size / 10 - 1);
  }
  if (options.sites) {
    DrawLayout();
    size = layout_.nodes;
    replicas = layout_.replicas;
    members_min_ = std::max(members_min_, size - 1);
  }
  loss_ = OneOf<double>(random_, {0, 0, 0.01, 0.05, 0.15});
  delay_max_us_ = OneOf<uint64_t>(random_, {500, 2000, 10000});
  sync_max_us_ = OneOf<uint64_t>(random_, {500, 4000, 20000});
  fault_every_us_ = OneOf<uint64_t>(random_, {0, 30'000, 80'000, 200'000});
  crash_weight_ = OneOf<double>(random_, {0, 1, 1, 3});
  cut_weight_ = OneOf<double>(random_, {0, 1, 2});
  pause_weight_ = OneOf<double>(random_, {0, 1});
  reset_weight_ = OneOf<double>(random_, {0, 1});
  doubt_weight_ = OneOf<double>(random_, {0, 1, 4});
  if (options.duels) {
    fault_every_us_ = OneOf<uint64_t>(random_, {8'000, 20'000, 40'000});
    loss_ = OneOf<double>(random_, {0, 0.02, 0.15});
    delay_max_us_ = OneOf<uint64_t>(random_, {500, 4000});
    sync_max_us_ = OneOf<uint64_t>(random_, {500, 4000});
    favour_ = OneOf<double>(random_, {0, 0.3, 0.6});
    crash_weight_ = OneOf<double>(random_, {0.3, 2, 6});
    cut_weight_ = 2;
    if (options.calm_duels) {
      fault_every_us_ = 40'000;
      crash_weight_ = 1;
    }
  }
  if (options.mild) {
    loss_ = 0;
    fault_every_us_ = 100'000 + fault_every_us_;
  }
  if (options.no_crashes) {
    crash_weight_ = 0;
    pause_weight_ = 1;
  }
  turn_max_us_ = OneOf<uint64_t>(random_, {1, 1000, 5000});
  if (seed % 4 == 3) slow_disk_ = seed / 4 % size;
  if (options.calm) {
    fault_every_us_ = 0;
    loss_ = 0;
    slow_disk_ = SIZE_MAX;
    // As long beside each other as in a server.
    delay_max_us_ = 500;
    sync_max_us_ = std::min<uint64_t>(sync_max_us_, 4000);
  }
  uint64_t skew_max = OneOf<uint64_t>(random_, {0, 5, 30, 400});
  // The cluster's time may be that of any clock that is right, and locks last about as long.
  if (options.clocks || options.as_server) skew_max = std::min<uint64_t>(skew_max, 50);
  cold_ = OneOf<double>(random_, {0, 0, 0.3});

  Settings settings;
  settings.stripes = 2;
  settings.cache_bytes = OneOf<size_t>(random_, {20'000, 200});  // most records are packed
  settings.request_timeout_ms = 300;
  settings.request_timeouts_max = 4;
  settings.decide_ms = 500;  // more than clocks differ
  settings.doubt_ms = 60;
  settings.heartbeat_ms = 50;
  settings.suspect_after_ms = 120;
  settings.grant_ms = OneOf<uint64_t>(random_, {20, 100, 1000});
  settings.grant_first_ms = OneOf<uint64_t>(random_, {4, 20, 100});
  settings.grant_tenure_ms = OneOf<uint64_t>(random_, {4, 20, 100});
  settings.rules = options.rules;
  settings.rules.first_alive_is_primary = !options.duels;
  if (options.calm || options.sites) {
    settings.grant_ms = 1000;
    settings.grant_first_ms = settings.grant_tenure_ms = 100;
  }
  grant_ms_ = settings.grant_ms;
  // Drawn apart, so that a seed's world is what it is without, but for them.
  Random leases(Hash64("leases", seed));
  if (options.leases) settings.lease_ms = lease_ms_ = OneOf<uint64_t>(leases, {10, 40, 100});
  if (options.collections) {
    Random pages(Hash64("pages", seed));
    settings.page_bytes = OneOf<size_t>(pages, {64, 64, 128, 256, 1024});
    settings.reap_every_ms = 200;
    settings.unstaged_pages_max = OneOf<size_t>(pages, {1, 8, 1000});
    if (options.long_commands) {
      settings.loop_fuel_max = OneOf<uint64_t>(pages, {30, 150, 1000});
      settings.pruned_pages_max = OneOf<size_t>(pages, {2, 5});
    }
  }
  settings.frame_entries_max = std::array<uint32_t, 3>{1, 3, 512}[seed % 3];
  settings.expiry_range_min = 1 + seed % 2;
  settings.streamed_keys_min = seed % 4 == 0 ? 32 : 1;
  if (options.healing) settings.anti_entropy_ms = 300;
  if (options.healing && seed % 2 == 0) settings.scrub_ms = 1000;
  if (options.settling) {
    settings.settle_after_ms = settings.request_timeout_ms + 10;
    settings.settle_rest_ms = OneOf<uint64_t>(leases, {0, 5, 100});
  }
  if (options.stand_ins) {
    settings.hint_bytes_max = options.few_hints ? 1000 : 1 << 20;
    settings.suspect_after_ms = 60;
    settings.anti_entropy_ms = 300;
  }
  if (options.known_misses && options.healing) settings.anti_entropy_ms = kAntiEntropyMs;
  if (options.as_server) {
    settings = ServerSettings(options.rules);
    lease_ms_ = settings.lease_ms;
    grant_ms_ = settings.grant_ms;
  }
  if (options.headers) settings.body_bytes_min = std::array<size_t, 4>{1, 3, 8, 20}[seed % 4];
  if (options.long_strings) settings.fetched_string_bytes_max = 1;
  if (options.loops) settings.loops = kLoops;
  if (options.marks) settings.mark_ms = options.as_server ? options.mark_ms : 20 + seed % 5 * 50;
  if (options.sites && lease_ms_ != 0) lease_ms_ = Leases::kFarMsMax;  // as a server waits
  if (options.versions) settings.unknown_peer_version = kOldestMessageVersion;
  if (!options.versions) settings.rules.tell_version = false;
  links_.resize(size * size);
  cut_.resize(size * size);
  paused_until_us_.resize(size);
  crashed_us_.resize(size);
  for (size_t i = 0; i < size; ++i) {
    skew_ms_.push_back(static_cast<int64_t>(random_.Below(skew_max + 1)));
    if (options.clocks && !options.as_server && i < WrongClocksMax())
      skew_ms_.back() = DrawWallClock();
    wall_ahead_ms_.push_back(skew_ms_.back());
    pace_.push_back(0.9 + 0.2 * leases.UniformDouble());
    TestNode::Outside outside;
    outside.replicas = replicas;
    if (options.nodes != 0) outside.vnodes = static_cast<uint32_t>(2 * size);
    if (options.as_server) outside.vnodes = options.server_vnodes;
    outside.request = [this, i](size_t to, uint32_t lane, Message message) {
      SendOn(i, to, false, LinkOf(i, to).number, lane, std::move(message));
    };
    outside.answer = [this, i](size_t to, uint32_t lane, uint64_t link, Message message) {
      SendOn(to, i, true, link, lane, std::move(message));
    };
    outside.steady_us = [this, i] { return SteadyUs(i); };
    if (options.clocks) {
      outside.wall_ms = [this, i] {
        return kStartMs + now_us_ / 1000 + static_cast<uint64_t>(wall_ahead_ms_[i]);
      };
    }
    outside.load = [this, i] {
      const uint64_t life = nodes_[i]->life();
      After(random_.Below(3000), [this, i, life] {
        if (nodes_[i]->up() && nodes_[i]->life() == life) nodes_[i]->RunLoads(NowMs(i));
      });
    };
    outside.turn = [this, i] {
      const uint64_t life = nodes_[i]->life();
      After(random_.Below(turn_max_us_), [this, i, life] {
        WhenRunning(i, [this, i, life] {
          if (nodes_[i]->life() == life) nodes_[i]->EndTurn(NowMs(i));
        });
      });
    };
    NodeInfo info = InfoAt(PortOf(i));
    if (options.sites) info.zone = std::string(1, static_cast<char>('a' + SiteOf(i)));
    nodes_.push_back(std::make_unique<TestNode>(i, info, settings, random_.Next(), outside));
    nodes_.back()->store().set_not_in_memory_chance(cold_);
  }
  BootCluster();
}

void World::BootCluster() {
  for (size_t i = 0; i < nodes_.size(); ++i) {
    nodes_[i]->Start(options_.clocks ? NowMs(i) : kStartMs);  // its time does not jump right after
    ids_.push_back(nodes_[i]->id());
  }
  Topology topology = nodes_[0]->node().view().topology();
  const size_t members = options_.moves ? members_min_ : nodes_.size() - (options_.joiner ? 1 : 0);
  for (size_t i = 1; i < members; ++i) {
    const Topology alone = nodes_[i]->node().view().topology();
    auto next = PlanJoin(topology, alone.nodes()[0]);
    CHECK(next.ok());
    topology = *next;
  }
  if (layout_.has_primary_zone) topology = *PlanPrimaryZone(topology, "a");
  for (size_t i = 0; i < nodes_.size(); ++i) {
    nodes_[i]->SetIds(ids_);
    if (i < members) nodes_[i]->Install(topology);
  }
  for (size_t i = 0; i < nodes_.size(); ++i) {
    for (size_t j = 0; j < nodes_.size(); ++j) {
      if (i != j) BringUp(i, j);
    }
    TickNode(i);
    SyncNode(i);
  }
  const uint64_t met_us = options_.clocks ? kMetUs : 0;
  if (fault_every_us_ != 0) After(met_us + random_.Below(fault_every_us_), [this] { DrawFault(); });
  if (options_.stand_ins) After(met_us + outages_.Below(kOutageUs), [this] { DrawOutage(); });
  if (options_.moves) {
    After(moves_.Below(kMoveUs), [this] { DrawMove(); });
    After(kLookForLeftUs, [this] { EndLeft(); });
    if (options_.cancels) DrawCancel();
  }
  if (options_.as_server) After(kLookForLeftUs, [this] { EndLeft(); });
  if (options_.full_disks) After(full_disks_.Below(kOutageUs), [this] { DrawFullDisk(); });
  if (options_.failing_disks) {
    After(failing_disks_.Below(kOutageUs), [this] { DrawFailingDisk(); });
  }
  if (options_.patterns) After(patterns_.Below(kPatternsUs), [this] { DrawPatterns(); });
  if (options_.restarts) After(met_us + kRestartCutUs, [this] { DrawRestart(); });
  if (options_.sites && !options_.calm) DrawSiteFault();
  if (!options_.clocks || options_.as_server) return;
  After(kMetUs + clocks_.Below(kClockSetUs), [this] { DrawClockFault(); });
}

int64_t World::DrawWallClock() {
  return OneOf<int64_t>(clocks_, {0, 0, 40'000, -40'000, kClockAheadMaxMs, -kClockAheadMaxMs});
}

// Fewer than half of the members, of which there may be just three.
size_t World::WrongClocksMax() const {
  return ((options_.moves ? members_min_ : paused_until_us_.size()) - 1) / 2;
}

// One of the first nodes'.
void World::DrawClockFault() {
  if (healed_) return;
  const size_t index = clocks_.Below(WrongClocksMax());
  SetWallClock(index, DrawWallClock());
  After(clocks_.Below(kClockSetUs), [this] { DrawClockFault(); });
}

void World::SetWallClock(size_t index, int64_t ahead_ms) {
  wall_ahead_ms_[index] = ahead_ms;
  Trace("clock " + std::to_string(index) + " " + std::to_string(ahead_ms));
}

uint64_t World::NowMs(size_t index) const {
  return kStartMs + now_us_ / 1000 + static_cast<uint64_t>(skew_ms_[index]);
}

// Each began some other time.
uint64_t World::SteadyUs(size_t index) const {
  return static_cast<uint64_t>(static_cast<double>(now_us_) * pace_[index]) +
         1'000'000 * (index + 1);
}

void World::After(uint64_t delay_us, std::function<void()> what) {
  if (free_actions_.empty()) {
    free_actions_.push_back(actions_.size());
    actions_.emplace_back();
  }
  actions_[free_actions_.back()] = std::move(what);
  events_.push({{now_us_ + delay_us, ++order_}, free_actions_.back()});
  free_actions_.pop_back();
}

void World::RunUntil(uint64_t time_us) {
  while (!events_.empty() && events_.top().when.first <= time_us) {
    const Event event = events_.top();
    events_.pop();
    now_us_ = event.when.first;
    free_actions_.push_back(event.action);
    std::exchange(actions_[event.action], nullptr)();
  }
  now_us_ = time_us;
}

void World::PassSecond() {
  for (size_t i = 0; i < nodes_.size(); ++i) {
    if (can_serve(i)) nodes_[i]->node().OnSecond(NowMs(i));
  }
}

void World::Trace(std::string_view what) {
  trace_hash_ = Hash64(what, trace_hash_ ^ now_us_);
  if (options_.trace) {
    std::printf("%9.3f  %.*s\n", static_cast<double>(now_us_) / 1000, static_cast<int>(what.size()),
                what.data());
  }
}

// --- network

bool World::Lost(size_t from, size_t to) {
  return LinkOf(from, to).fault.drops || cut_[from * nodes_.size() + to] ||
         (!healed_ && random_.Chance(loss_));
}

// `opener` opened the link; a request goes from it to `other`, an answer comes back.
void World::SendOn(size_t opener, size_t other, bool answer, uint64_t number, uint32_t lane,
                   Message&& message) {
  Link& link = LinkOf(opener, other);
  const bool has_pieces = std::ranges::any_of(
      link.last_of_stream_us, [this](const auto& each) { return each.second >= now_us_; });
  // As a server does while something leaves in pieces. A large entry is in no frame, either.
  const bool splits = options_.pieces && !answer && (has_pieces || pieces_.Chance(0.5));
  std::vector<Message> entries = splits || on_message ? Unframe(message) : std::vector<Message>();
  for (Message& entry : entries)
    splits ? SendOn(opener, other, answer, number, lane, std::move(entry)) : on_message(entry);
  if (splits && !entries.empty()) return;
  if (on_message && entries.empty()) on_message(message);
  const size_t from = answer ? other : opener, to = answer ? opener : other;
  if (!link.up || link.number != number) return;
  if (Lost(from, to)) {
    // Nobody acknowledges a Settle. Its loss is known only because TCP loses it with the link.
    if (known_misses() && message.Is<Settle>()) BreakLink(from, to, kNoticedWithinUs);
    return;
  }
  if (answer ? link.fault.drops_answers : link.fault.drops_requests) return;
  uint64_t& last = (answer ? link.last_answer_us : link.last_request_us)[lane];
  uint64_t at = now_us_ + 1 + random_.Below(delay_max_us_) + LinkOf(from, to).fault.delay_us;
  at += link.fault.round_trip_us / 2;
  if (random_.Chance(0.02) && !options_.as_server) at += random_.Below(30'000);
  if (SiteOf(from) != SiteOf(to)) at += layout_.round_trip_us / 2;
  if (message_us_ != 0) {
    const uint64_t cost_us = message_us_ * std::max<size_t>(Unframe(message).size(), 1);
    at = busy_until_us_[to] = std::max(at, busy_until_us_[to] + cost_us);
  }
  at = std::max(at, last);  // a link keeps its order
  last = at;
  if (options_.pieces) at = InPieces(link, from, answer, message, at);
  auto deliver = [this, opener, other, answer, number, lane,
                  message = std::move(message)]() mutable {
    Deliver(opener, other, answer, number, lane, std::move(message));
  };
  if (options_.links_repeat && random_.Chance(0.05)) {
    After(at - now_us_, deliver);
    at += random_.Below(100'000);
  }
  After(at - now_us_, std::move(deliver));
}

// When a message arrives that would at `at_us`, if it is large or waits behind one that is.
uint64_t World::InPieces(Link& link, size_t from, bool answer, const Message& message,
                         uint64_t at_us) {
  Shared& shared = nodes_[from]->shared();
  const Stream stream = answer ? kAnyOrder
                               : StreamOf(message, shared.commands(), shared.stripes(),
                                          shared.cluster().view()->topology());
  if (stream == kNeverPassed) return at_us;
  // That a command was not run takes few words.
  const auto* ran = message.GetIf<Forwarded>();
  const bool may_be_large =
      ran == nullptr ? !message.Is<ForwardFailed>() : ran->outcome == Outcome::kDone;
  if (may_be_large && !healed_ && pieces_.Chance(0.05)) at_us += pieces_.Below(80'000);
  if (stream == kAnyOrder || !options_.pieces_keep_order) return at_us;
  uint64_t& last_us = link.last_of_stream_us[stream];
  return last_us = std::max(last_us, at_us);
}

void World::Deliver(size_t opener, size_t other, bool answer, uint64_t number, uint32_t lane,
                    Message&& message) {
  if (LinkOf(opener, other).number != number) return;
  const size_t from = answer ? other : opener, to = answer ? opener : other;
  if (!can_serve(to)) {
    return WhenRunning(to, [=, this, message = std::move(message)]() mutable {
      Deliver(opener, other, answer, number, lane, std::move(message));
    });
  }
  if (options_.trace) {
    line_ = std::to_string(from) + (answer ? " => " : " -> ") + std::to_string(to) + "  " +
            Describe(message);
  } else {
    line_ = {static_cast<char>(from), static_cast<char>(to)};
    if (options_.hashes_messages) EncodeMessage(message, &line_);
  }
  Trace(line_);
  if (answer) {
    nodes_[to]->OnAnswerMessage(from, std::move(message), NowMs(to), lane);
  } else {
    nodes_[to]->OnRequestMessage(from, number, std::move(message), NowMs(to), lane);
  }
}

// A paused process does it when it goes on, a dead one never.
void World::WhenRunning(size_t index, std::function<void()> what) {
  if (!nodes_[index]->up()) return;
  if (paused_until_us_[index] <= now_us_) return what();
  const uint64_t life = nodes_[index]->life();
  After(paused_until_us_[index] - now_us_, [this, index, life, what = std::move(what)] {
    if (nodes_[index]->up() && nodes_[index]->life() == life) WhenRunning(index, what);
  });
}

// --- processes

void World::TickNode(size_t index) {
  if (can_serve(index)) nodes_[index]->OnTick(NowMs(index));
  if (can_serve(index) && options_.marks) EndRefusedLinks(index);
  if (can_serve(index) && (options_.cancels || options_.is_by_hand)) NoteTopology(index);
  After(kTickUs, [this, index] { TickNode(index); });
}

void World::SyncNode(size_t index) {
  if (can_serve(index) && !nodes_[index]->shared().disk().failed()) {
    if (nodes_[index]->store().durable() < nodes_[index]->store().last_sequence()) ++syncs_;
    nodes_[index]->Sync(NowMs(index));
  }
  const uint64_t delay_us = 1 + random_.Below(sync_max_us_);
  const bool slow = index == slow_disk_ && !healed_;
  After(slow ? std::min(kSlowDisk * delay_us, kSlowSyncMaxUs) : delay_us,
        [this, index] { SyncNode(index); });
}

void World::CrashNode(size_t index) {
  if (!nodes_[index]->up()) return;
  Trace("crash " + std::to_string(index));
  nodes_[index]->Crash();
  crashed_us_[index] = now_us_;
  if (on_crash) on_crash(index);
  for (size_t other = 0; other < nodes_.size(); ++other) {
    if (other == index) continue;
    Link& own = LinkOf(index, other);
    own.up = false;
    own.noticed = true;
    ++own.number;
    // A machine that loses its power tells nobody.
    BreakLink(other, index, options_.leases ? 200'000 : kNoticedWithinUs);
  }
}

void World::PauseNode(size_t index, uint64_t for_us) {
  Trace("pause " + std::to_string(index));
  paused_until_us_[index] = std::max(paused_until_us_[index], now_us_ + for_us);
  WhenRunning(index, [this, index, before_ms = NowMs(index)] {
    nodes_[index]->shared().timeout_extension().OnTurn(before_ms, NowMs(index));
  });
}

void World::StartNode(size_t index) {
  if (nodes_[index]->up()) return;
  const uint64_t leases_end_us = crashed_us_[index] + lease_ms_ * 1000;
  if (now_us_ < leases_end_us && !Sabotaged(options_.rules.leases_hold_starts)) {
    return After(leases_end_us - now_us_, [this, index] { StartNode(index); });
  }
  Trace("start " + std::to_string(index));
  paused_until_us_[index] = 0;
  if (options_.clocks) skew_ms_[index] = wall_ahead_ms_[index];
  nodes_[index]->Start(NowMs(index));
  if (nodes_[index]->id() != ids_[index]) {
    TakePlace(index);
  } else if (options_.lost_disks && nodes_[index]->node().view().members().size() == 1) {
    TryToJoin(index);  // it died before the cluster that it had joined was on its disk
  }
  for (size_t other = 0; other < nodes_.size(); ++other) {
    if (other == index) continue;
    After(random_.Below(10'000), [this, index, other] { BringUp(index, other); });
    After(random_.Below(options_.leases ? 200'000 : 10'000),
          [this, index, other] { BringUp(other, index); });
  }
}

void World::RestartInOrder(size_t index, uint64_t down_us) {
  TestNode& node = *nodes_[index];
  node.shared().cluster().SetStandsDown(true);
  RunUntil(now_us_ + kStandDownUs);
  while (node.pending() > 0) RunUntil(now_us_ + kTickUs);
  RunUntil(now_us_ + kStandDownUs / 2);  // a socket that is closed delivers what it was given
  node.store().Commit(LastBatch(node.shared()));
  node.store().Sync();
  CrashNode(index);
  RunUntil(now_us_ + down_us + lease_ms_ * 1000);
  StartNode(index);
  node.shared().cluster().SetStandsDown(true);
  RunUntil(now_us_ + (options_.leases ? 200'000 : 0) + kStandDownUs);
  node.shared().cluster().SetStandsDown(false);
}

// Two disks that are lost together may have had the only copies of a write. Who has lost its own,
// and has not got back yet what was on it, has nothing more to lose.
bool World::MayLoseDisk(size_t index) const {
  if (last_lost_ == SIZE_MAX || last_lost_ == index) return true;
  TestNode& last = *nodes_[last_lost_];
  return last.up() && last.node().view().members().size() > 1 &&
         !last.node().view().IsFilling(kSelf);
}

void World::LoseDisk(size_t index) {
  CrashNode(index);
  Trace("lost disk " + std::to_string(index));
  last_lost_ = index;
  if (nodes_[index]->up()) return;
  nodes_[index]->LoseDisk(losses_.Next());
  nodes_[index]->store().set_not_in_memory_chance(cold_);
  After(losses_.Below(200'000), [this, index] { StartNode(index); });
}

// The others have noticed by now that the old node is gone.
void World::TakePlace(size_t index) {
  for (size_t other = 0; other < nodes_.size(); ++other) {
    if (other != index) NoticeBroken(other, index);
  }
  ids_[index] = nodes_[index]->id();
  for (auto& node : nodes_) node->SetIds(ids_);
  if (!options_.is_by_hand) TryToJoin(index);
}

void World::TryToJoin(size_t index) {
  // Whom the members wait for goes on, be it in the place of its earlier life, and nobody else
  // joins in the end.
  const auto is_awaited = [&](const auto& node) {
    return node->up() && node->id() != ids_[index] &&
           std::ranges::find(node->node().view().topology().nodes(), PortOf(index),
                             &NodeInfo::port) != node->node().view().topology().nodes().end();
  };
  const bool may = !healed_ || !options_.moves || std::ranges::any_of(nodes_, is_awaited);
  if (may && can_serve(index)) {
    if (nodes_[index]->node().view().members().size() > 1) return;
    const size_t seed = (index + 1 + losses_.Below(nodes_.size() - 1)) % nodes_.size();
    const bool is_member = !options_.moves || can_serve_clients(seed);
    if (is_member && LinkOf(index, seed).up) nodes_[index]->Join(seed, NowMs(index));
  }
  After(50'000, [this, index] { TryToJoin(index); });
}

// A node joins that is none yet, or one leaves, or gets another share.
void World::DrawMove() {
  if (healed_) return;
  After(1 + moves_.Below(2 * kMoveUs), [this] { DrawMove(); });
  const size_t index = moves_.Below(nodes_.size()), by = moves_.Below(nodes_.size());
  if (!can_serve(index) || !can_serve_clients(by)) return;
  if (nodes_[index]->node().view().members().size() == 1) return TryToJoin(index);
  const std::string id = nodes_[index]->id();
  std::vector<std::string> change = {"leave", id};
  if (moves_.Chance(0.3) || options_.nobody_leaves)
    change = {"weight", id, moves_.Chance(0.5) ? "1" : "2"};
  const auto& nodes = nodes_[by]->node().view().topology().nodes();
  const auto leaving = std::ranges::count_if(nodes, &NodeInfo::is_leaving);
  if (change[0] == "leave" && nodes.size() - static_cast<size_t>(leaving) <= members_min_) return;
  Trace(change[0] + " " + std::to_string(index));
  nodes_[by]->shared().requested_change().Request(change);
}

void World::DrawCancel() {
  if (healed_) return;
  After(1 + moves_.Below(kMoveUs), [this] { DrawCancel(); });
  const size_t by = moves_.Below(nodes_.size());
  if (!can_serve_clients(by) || !nodes_[by]->node().view().topology().is_moving()) return;
  Trace("cancel at " + std::to_string(by));
  nodes_[by]->shared().requested_change().Request({"cancel"});
}

void World::NoteTopology(size_t index) {
  const ClusterView& view = nodes_[index]->node().view();
  if (view.is_alone() || std::exchange(noted_epoch_[index], view.epoch()) == view.epoch()) return;
  std::string dealt;
  for (uint32_t vnode = 0; vnode < view.topology().vnode_count(); ++vnode) {
    for (uint16_t node : view.topology().NextReplicasOf(vnode))
      dealt += view.topology().nodes()[node].id;
  }
  if (dealt_in_.try_emplace(view.epoch(), dealt).first->second != dealt)
    split_epoch_ = "epoch " + std::to_string(view.epoch()) + " has two topologies";
}

// As a process that has left does before it ends. Its last answers need a while to arrive.
bool World::HasDrained(size_t index) {
  Drain& drain = drains_.try_emplace(index, Drain{now_us_, now_us_}).first->second;
  if (nodes_[index]->pending() > 0) drain.busy_us = now_us_;
  if (now_us_ < std::min(drain.busy_us + kStandDownUs, drain.begun_us + kDrainMaxUs)) return false;
  drains_.erase(index);
  return true;
}

// Who has left starts anew, as another node.
void World::EndLeft() {
  for (size_t i = 0; i < nodes_.size(); ++i) {
    if (!can_serve(i) || !nodes_[i]->shared().cluster().is_replaced()) continue;
    if (options_.calm && !HasDrained(i)) continue;
    CrashNode(i);
    Trace("left " + std::to_string(i));
    nodes_[i]->LoseDisk(moves_.Next());
    nodes_[i]->store().set_not_in_memory_chance(cold_);
    After(moves_.Below(200'000), [this, i] { StartNode(i); });
  }
  After(kLookForLeftUs, [this] { EndLeft(); });
}

bool World::is_moving() const {
  return std::ranges::any_of(nodes_, [](const auto& node) {
    if (!node->up()) return false;
    const Topology& topology = node->node().view().topology();
    return topology.is_moving() || topology.colocation_change().has_value();
  });
}

bool World::has_nodes_aside() const {
  return std::ranges::any_of(nodes_, [](const auto& node) {
    return node->up() && node->shared().time().own_clock().state != ClusterClock::State::kRight;
  });
}

// Of the registers, and the counters, which are always there once they are.
void World::DrawPatterns() {
  if (healed_) return;
  After(1 + patterns_.Below(2 * kPatternsUs), [this] { DrawPatterns(); });
  const size_t by = patterns_.Below(nodes_.size());
  const std::string wanted = OneOf<std::string>(patterns_, {"", "r", "r", "c r"});
  if (!can_serve_clients(by)) return;
  Trace("patterns " + wanted);
  nodes_[by]->shared().requested_change().Request({"colocate", wanted});
}

// Two or three at about the same time.
void World::DrawOutage() {
  if (healed_) return;
  const size_t first = outages_.Below(nodes_.size()), count = 2 + outages_.Below(2);
  const uint64_t until_us = outages_.Below(kOutageUs);
  for (size_t i = 0; i < count; ++i) {
    const size_t node = (first + i * (1 + first % 2)) % nodes_.size();
    After(outages_.Below(20'000), [this, node] { CrashNode(node); });
    After(20'000 + until_us + outages_.Below(50'000), [this, node] { StartNode(node); });
  }
  After(until_us + outages_.Below(kOutageUs), [this] { DrawOutage(); });
}

void World::DrawFullDisk() {
  if (healed_) return;
  const size_t index = full_disks_.Below(nodes_.size());
  if (nodes_[index]->up()) {
    Trace("full " + std::to_string(index));
    nodes_[index]->shared().disk().set_full(true);
  }
  After(full_disks_.Below(kOutageUs), [this, index] {
    if (nodes_[index]->up()) nodes_[index]->shared().disk().set_full(false);
  });
  After(full_disks_.Below(kOutageUs), [this] { DrawFullDisk(); });
}

// What is queued stays so, and is lost with a crash.
void World::DrawFailingDisk() {
  if (healed_) return;
  const size_t index = failing_disks_.Below(nodes_.size());
  const auto set = [this, index](bool fails) {
    Trace((fails ? "failing " : "well ") + std::to_string(index));
    if (nodes_[index]->up()) nodes_[index]->shared().disk().set_failed(fails);
  };
  set(true);
  After(failing_disks_.Below(kOutageUs), [set] { set(false); });
  After(failing_disks_.Below(2 * kOutageUs), [this] { DrawFailingDisk(); });
}

// The other one misses its last writes, and goes on counting on the lease of its last life.
void World::DrawRestart() {
  if (healed_) return;
  const size_t node = restarts_.Below(nodes_.size());
  const size_t other = (node + 1 + restarts_.Below(nodes_.size() - 1)) % nodes_.size();
  Cut(node, other, kRestartCutUs);
  Cut(other, node, kRestartCutUs);
  After(restarts_.Below(kRestartCutUs / 3), [this, node] {
    if (!healed_) CrashNode(node);
    StartNode(node);
  });
  After(kRestartCutUs + restarts_.Below(kRestartCutUs), [this] { DrawRestart(); });
}

void World::DrawFault() {
  if (healed_) return;
  // The answers of a mild world are counted, so one more message must not change its faults.
  Random& random = options_.mild ? faults_ : random_;
  if (options_.lost_disks && losses_.Chance(0.2)) {
    const size_t lost = losses_.Below(nodes_.size());
    if (MayLoseDisk(lost)) LoseDisk(lost);
  }
  const size_t node = random.Below(nodes_.size());
  const size_t other = (node + 1 + random.Below(nodes_.size() - 1)) % nodes_.size();
  const double all = crash_weight_ + cut_weight_ + pause_weight_ + reset_weight_ + doubt_weight_;
  double draw = random.UniformDouble() * all;
  if ((draw -= crash_weight_) < 0) {
    CrashNode(node);
    const bool quickly = options_.leases && random.Chance(0.5);
    After(random.Below(quickly ? 20'000 : 300'000), [this, node] { StartNode(node); });
  } else if ((draw -= cut_weight_) < 0) {
    const bool both_ways = random.Chance(0.6);
    Trace("cut " + std::to_string(node) + " " + std::to_string(other));
    Cut(node, other, random.Below(500'000));
    if (both_ways) Cut(other, node, random.Below(500'000));
  } else if ((draw -= pause_weight_) < 0) {
    PauseNode(node, random.Below(400'000));
  } else if ((draw -= reset_weight_) < 0) {
    Trace("reset " + std::to_string(node) + " " + std::to_string(other));
    BreakLink(node, other, kNoticedWithinUs);
  } else if (nodes_[node]->up()) {
    // One node believes for a while that another is gone: several may think that they are the
    // primary.
    Trace("doubt " + std::to_string(node) + " " + std::to_string(other));
    BreakLink(node, other, 0);
  }
  After(1 + random.Below(2 * fault_every_us_), [this] { DrawFault(); });
}

// A first write takes two round trips and a sync within one grant. Where a grant is shorter than
// that, as no server's is, nothing may be wrong, but nothing need come to its end either.
void World::Heal() {
  healed_ = true;
  delay_max_us_ = std::min(delay_max_us_, grant_ms_ * 1000 / 5);
  sync_max_us_ = std::min(sync_max_us_, grant_ms_ * 1000 / 5);
  Trace("heal");
  if (options_.clocks) std::fill(wall_ahead_ms_.begin(), wall_ahead_ms_.end(), 0);
  std::fill(cut_.begin(), cut_.end(), false);  // pauses end by themselves
  for (size_t i = 0; i < nodes_.size(); ++i) StartNode(i);
  // A joiner may have died before the cluster was on its disk. It is told to join once more.
  for (size_t i = 0; options_.moves && i < nodes_.size(); ++i) TryToJoin(i);
}

}  // namespace kindred
