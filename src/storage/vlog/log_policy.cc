#include "vlog/log_policy.h"

#include <algorithm>
#include <utility>

namespace kindred {
namespace {

constexpr std::chrono::seconds kLogIdleAfter(5);
constexpr uint64_t kSpareSegments = 4;

uint64_t Less(uint64_t bytes, uint64_t less) { return bytes - std::min(bytes, less); }

double ShareOf(uint64_t part, uint64_t whole) {
  return part >= whole ? 1 : static_cast<double>(part) / static_cast<double>(whole);
}

double LiveShare(const ValueLog::Segment& segment) {
  return segment.live == 0 ? 0 : ShareOf(segment.live, segment.live + segment.dead);
}

}  // namespace

void LogPolicy::Update(ValueLog::Survey survey, Space space, uint64_t moved_bytes, TimePoint now) {
  survey_ = std::move(survey);
  space_ = space;
  WatchTurnover(moved_bytes, now);
  // The victim's dead bytes count as going bit by bit, or the rate of the writers would rise and
  // fall with each segment.
  uint64_t dead = survey_.dead_bytes;
  const auto victim =
      std::ranges::find(survey_.segments, victim_.number, &ValueLog::Segment::number);
  if (victim != survey_.segments.end() && victim_.live != 0) {
    dead = Less(dead, victim->dead) + static_cast<uint64_t>(ShareOf(victim->live, victim_.live) *
                                                            static_cast<double>(victim_.dead));
  }
  overdue_bytes_ = Less(dead, AllowedBytes());
  if (!survey_.has_snapshots) unpinned_bytes_ = survey_.dead_bytes + survey_.retired_bytes;
  // Only growth is debt, so a large deletion slows no writer down.
  const uint64_t bytes = survey_.live_bytes + dead;
  lowest_bytes_ =
      overdue_bytes_ == 0 || survey_.has_snapshots ? bytes : std::min(lowest_bytes_, bytes);
  debt_bytes_ = std::min(overdue_bytes_, bytes - lowest_bytes_);
}

void LogPolicy::WatchTurnover(uint64_t moved_bytes, TimePoint now) {
  const uint64_t written = Less(survey_.written_bytes, moved_bytes);
  const uint64_t added = Less(written, sampled_written_);
  const uint64_t died = Less(sampled_live_ + added, survey_.live_bytes);
  if (std::max(died, added) > unit_bytes_ / 16 || idle_at_ == TimePoint()) {
    is_shrinking_ = died / 4 > added;
    sampled_live_ = survey_.live_bytes;
    sampled_written_ = written;
    idle_at_ = now + kLogIdleAfter;
  }
  is_idle_ = now >= idle_at_;
}

// While data keeps dying, waiting pays: the segments of hot keys die whole.
uint64_t LogPolicy::AllowedBytes() const {
  const uint64_t live = survey_.live_bytes;
  const uint64_t usual = live / 8 * 3 + (is_idle_ ? unit_bytes_ / 2 : 4 * unit_bytes_);
  return std::clamp(space_.room_bytes / 2, (live + unit_bytes_) / 64, usual);
}

ValueLog::Segment LogPolicy::ChooseVictim(const std::set<uint64_t>& passed_over) {
  // A large deletion is waited for, or what is about to die would be copied.
  const bool has_room = space_.room_bytes > 2 * TrashBytesMax();
  const bool waits = is_shrinking_ && !is_idle_ && has_room;
  const bool copies = overdue_bytes_ > 0 && !waits;
  victim_ = {};
  for (const ValueLog::Segment& each : survey_.segments) {
    if (each.is_pinned || passed_over.contains(each.number)) continue;
    if (each.is_open && !is_idle_ && has_room) continue;
    const bool is_free = each.live == 0 && !each.is_open;
    if (!is_free && (!copies || each.dead == 0 || each.live > space_.scratch_bytes)) continue;
    // The few segments that are not pinned cannot make up for all others.
    if (survey_.has_snapshots && each.live > each.dead) continue;
    if (victim_.number == 0 || LiveShare(each) < LiveShare(victim_)) victim_ = each;
  }
  return victim_;
}

bool LogPolicy::PinsTooMuch() const {
  const uint64_t pinned = Less(survey_.dead_bytes + survey_.retired_bytes, unpinned_bytes_);
  return survey_.has_snapshots && pinned > std::max(space_.room_bytes, unit_bytes_);
}

uint64_t LogPolicy::SpareBytesKept(uint64_t segment_bytes) const {
  return is_idle_ ? 0 : std::min(kSpareSegments * segment_bytes, space_.room_bytes / 2);
}

bool LogPolicy::PacesDeletions() const {
  return survey_.spare_bytes < TrashBytesMax() && space_.room_bytes > 2 * TrashBytesMax();
}

double LogPolicy::Urgency() const {
  if (space_.room_bytes == 0) return 1;
  return std::max(ShareOf(debt_bytes_, DebtBytesMax() / 2),
                  0.75 * ShareOf(overdue_bytes_, AllowedBytes() / 2 + 1));
}

double LogPolicy::Pressure() const {
  return ShareOf(Less(debt_bytes_, DebtBytesMax() / 2), DebtBytesMax() / 2);
}

}  // namespace kindred
