#include "membership/cluster_clock.h"

#include <algorithm>
#include <cstdlib>

namespace kindred {
namespace {

constexpr int64_t kJumpMs = 1000;             // clocks that run do not come to differ by more
constexpr int64_t kNamedAheadMs = 10'000;     // grants have nodes name times that are to come
constexpr uint64_t kRoundTripMaxMs = 2000;    // an answer that was longer on its way tells nothing
constexpr uint64_t kBestForMs = 10'000;       // a more exact reading stands in for later ones
constexpr uint64_t kKnownForMs = 86'400'000;  // so long a member that is away still counts
constexpr uint64_t kLatestMs = 1ull << 47;    // no clock is there
constexpr int64_t kRoundingMs = 2;            // of two readings
constexpr int64_t kSetBackMaxMs = 172'800'000;  // more than any wrong time zone explains

// Of an even number, halfway between the middle two; the earlier one if they contradict each other.
int64_t Middle(std::vector<int64_t> values) {
  std::ranges::sort(values);
  const int64_t lower = values[(values.size() - 1) / 2], upper = values[values.size() / 2];
  return upper - lower > kJumpMs ? lower : lower + (upper - lower) / 2;
}

// Whether more than half of them are more than kJumpMs behind `time`.
bool AreBehind(const std::vector<int64_t>& values, int64_t time) {
  const auto behind = [time](int64_t value) { return value + kJumpMs < time; };
  return 2 * static_cast<size_t>(std::ranges::count_if(values, behind)) > values.size();
}

// That of `members`, of which some are not known. These, and the middle two of an even number,
// leave it open: then it is as near to `time` as the others allow.
int64_t MiddleNear(std::vector<int64_t> values, size_t members, int64_t time) {
  std::ranges::sort(values);
  const size_t all = std::max(members, values.size()), unknown = all - values.size();
  const size_t lower = (all - 1) / 2, upper = all / 2;
  if (lower >= unknown) time = std::max(time, values[lower - unknown]);
  if (upper < values.size()) time = std::min(time, values[upper]);
  return time;
}

int64_t Distance(uint64_t time_ms, uint64_t now_ms) {
  return static_cast<int64_t>(time_ms) - static_cast<int64_t>(now_ms);
}

}  // namespace

ClusterClock::ClusterClock(uint64_t drift_max_ms, uint64_t named_max_ms)
    : drift_max_ms_(static_cast<int64_t>(drift_max_ms)),
      named_max_ms_(static_cast<int64_t>(named_max_ms)) {}

void ClusterClock::OnWallClock(uint64_t wall_ms, uint64_t named_ms, uint64_t now_ms) {
  wall_ms_ = Distance(std::min(wall_ms, kLatestMs), now_ms);
  named_ms_ = std::min(named_ms, kLatestMs);
  Update(now_ms);
}

void ClusterClock::OnAnswer(Peer from, const Clocks& told, uint64_t named_ms, uint64_t now_ms) {
  if (told.asked_ms > now_ms || now_ms - told.asked_ms > kRoundTripMaxMs) return;
  if (told.wall_ms > kLatestMs || told.time_ms > kLatestMs) return;
  // It was told halfway, give or take that half.
  Reading fresh;
  fresh.round_trip_ms = Distance(now_ms, told.asked_ms);
  fresh.wall_ms = Distance(told.wall_ms, now_ms) + fresh.error_ms();
  fresh.at_ms = now_ms;
  if (peers_.empty()) met_ms_ = now_ms;
  Reading& known = peers_.try_emplace(from, fresh).first->second;
  if (IsBetter(fresh, known)) known = fresh;
  // How far it takes the time to be from its wall clock is exact, however long the answer took.
  known.has_compared = told.time_ms != 0;
  known.lead_ms = Distance(told.time_ms, told.wall_ms);
  known.named_ms = std::min(named_ms, kLatestMs);
  Update(now_ms);
}

// A reading that contradicts what is known shows that a clock was set.
bool ClusterClock::IsBetter(const Reading& fresh, const Reading& known) {
  const int64_t tolerance_ms = fresh.error_ms() + known.error_ms() + kRoundingMs;
  return fresh.error_ms() <= known.error_ms() || fresh.at_ms > known.at_ms + kBestForMs ||
         std::abs(fresh.wall_ms - known.wall_ms) > tolerance_ms;
}

int64_t ClusterClock::WallOf(const Reading& reading) const {
  const int64_t earliest_ms = reading.wall_ms - reading.error_ms();
  const bool may_be_equal =
      wall_ms_ >= earliest_ms && wall_ms_ <= earliest_ms + reading.round_trip_ms;
  return may_be_equal ? wall_ms_ : reading.wall_ms;
}

Clocks ClusterClock::Tell(uint64_t asked_ms, uint64_t now_ms) const {
  const auto now = static_cast<int64_t>(now_ms);
  Clocks clocks;
  clocks.asked_ms = asked_ms;
  clocks.wall_ms = static_cast<uint64_t>(now + wall_ms_);
  if (has_compared_) clocks.time_ms = static_cast<uint64_t>(now + time_ms_);
  return clocks;
}

std::vector<int64_t> ClusterClock::Walls(uint64_t now_ms) const {
  std::vector<int64_t> walls = {wall_ms_};
  for (const auto& [peer, reading] : peers_) {
    if (now_ms < reading.at_ms + kKnownForMs) walls.push_back(WallOf(reading));
  }
  return walls;
}

// The cluster's time according to each node that knows it; of a node that is alone its own word is
// enough.
std::vector<int64_t> ClusterClock::Times(uint64_t now_ms) const {
  std::vector<int64_t> times;
  const bool is_alone = peers_.empty() && updated_ms_ != 0;
  if (has_compared_ || is_alone) times.push_back(time_ms_);
  for (const auto& [peer, reading] : peers_) {
    const bool is_known = now_ms < reading.at_ms + kKnownForMs;
    if (reading.has_compared && is_known) times.push_back(WallOf(reading) + reading.lead_ms);
  }
  return times;
}

// A middle that lies between two clocks and far from both would leave no clock right. Then the
// earlier one is taken to have been set back, unless it looks like one that was never set.
int64_t ClusterClock::TrustedWall(std::vector<int64_t> walls, int64_t middle_ms) const {
  std::ranges::sort(walls);
  const auto later = std::ranges::lower_bound(walls, middle_ms);
  if (2 * walls.size() <= members_ || later == walls.begin() || later == walls.end())
    return middle_ms;
  const int64_t behind_ms = middle_ms - later[-1], ahead_ms = *later - middle_ms;
  if (std::min(behind_ms, ahead_ms) <= drift_max_ms_) return middle_ms;
  return behind_ms > std::max(ahead_ms, kSetBackMaxMs) ? *later : later[-1];
}

// When nobody knows the time yet: the earliest clock's that is not far behind what was named, or
// what was named if all are, as far as a majority of the clocks allows; unless somebody had to
// wait for what it has named.
int64_t ClusterClock::FirstTime(const std::vector<int64_t>& walls, uint64_t now_ms) const {
  uint64_t named_ms = named_ms_;
  for (const auto& [peer, reading] : peers_) named_ms = std::max(named_ms, reading.named_ms);
  const int64_t latest_ms = Distance(named_ms, now_ms);
  // Takeovers move the start of grants ahead, by up to a quarter (proposer/held_grants.cc).
  const int64_t ahead_max_ms = named_max_ms_ / 4 + kNamedAheadMs;
  int64_t first_ms = *std::ranges::max_element(walls);
  for (const int64_t wall_ms : walls) {
    if (wall_ms + ahead_max_ms >= latest_ms) first_ms = std::min(first_ms, wall_ms);
  }
  // The clocks that were passed over are right if all were once set back.
  if (first_ms > std::max(std::ranges::min(walls), latest_ms + kNamedAheadMs)) first_ms = latest_ms;
  // A majority that is far behind still prevails, in the next step.
  if (first_ms + ahead_max_ms < latest_ms) first_ms = latest_ms;
  first_ms = MiddleNear(walls, members_, first_ms);
  return latest_ms > first_ms + named_max_ms_ ? latest_ms : first_ms;
}

void ClusterClock::Update(uint64_t now_ms) {
  const std::vector<int64_t> walls = Walls(now_ms), times = Times(now_ms);
  const int64_t until_now_ms = times.empty() ? FirstTime(walls, now_ms) : Middle(times);
  const int64_t nearest_ms = MiddleNear(walls, members_, until_now_ms);
  middle_ms_ = TrustedWall(walls, nearest_ms);
  const bool was_set_back = until_now_ms > middle_ms_ + kJumpMs;
  const int64_t next_ms = was_set_back ? until_now_ms : nearest_ms;
  const bool has_met = !times.empty() || walls.size() >= members_ || now_ms >= met_ms_ + kMeetMs;
  // What this node alone has taken for the time was wrong from the start.
  const bool may_go_back = updated_ms_ == 0 || is_meeting() || AreBehind(times, time_ms_);
  if (next_ms >= time_ms_ || may_go_back) {
    if (next_ms < time_ms_) not_before_ms_ = 0;
    time_ms_ = next_ms;
  } else {
    // By standing still for half of the time until it is there.
    not_before_ms_ = std::max(not_before_ms_, now_ms + static_cast<uint64_t>(time_ms_));
    const auto passed_ms = static_cast<int64_t>(now_ms - std::min(updated_ms_, now_ms));
    time_ms_ = std::max(next_ms, time_ms_ - passed_ms / 2);
    if (passed_ms < 2) now_ms = updated_ms_;
  }
  set_back_ms_ = was_set_back ? static_cast<uint64_t>(time_ms_ - middle_ms_) : 0;
  if (is_meeting()) has_compared_ = has_met;
  updated_ms_ = now_ms;
}

int64_t ClusterClock::OffMs(Peer peer) const {
  if (!has_compared_) return 0;
  if (peer == kSelf) return wall_ms_ - middle_ms_;
  const auto found = peers_.find(peer);
  return found == peers_.end() ? 0 : WallOf(found->second) - middle_ms_;
}

ClusterClock::State ClusterClock::StateOf(Peer peer) const {
  if (std::abs(OffMs(peer)) > drift_max_ms_) return State::kOff;
  if (!has_compared_) return State::kRight;
  const auto found = peers_.find(peer);
  const uint64_t named_ms = peer == kSelf           ? named_ms_
                            : found == peers_.end() ? 0
                                                    : found->second.named_ms;
  const bool waits = Distance(named_ms, updated_ms_) > time_ms_ + named_max_ms_;
  return waits ? State::kWaits : State::kRight;
}

std::string_view NameOf(ClusterClock::State state) {
  switch (state) {
    case ClusterClock::State::kRight:
      return "right";
    case ClusterClock::State::kOff:
      return "off";
    case ClusterClock::State::kWaits:
      return "waits";
  }
  return {};
}

void ClusterClock::Forget(Peer peer) { peers_.erase(peer); }

}  // namespace kindred
