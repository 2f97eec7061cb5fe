#include "vlog/value_log.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <mutex>
#include <tuple>
#include <utility>

namespace kindred {
namespace {

constexpr uint64_t kSegmentsOfLog = 256;
constexpr uint64_t kAllSegments = UINT64_MAX;

}  // namespace

ValueLog::ValueLog(SegmentFiles& files, const SegmentFileSizes& found, SegmentTable table,
                   SegmentSizes sizes, LogRules rules)
    : files_(files), sizes_(sizes), rules_(rules), table_(std::move(table)) {
  std::lock_guard lock(mutex_);
  for (const auto& [segment, usage] : table_.segments) in_use_.try_emplace(segment);
  for (const auto& [segment, bytes] : found) {
    in_use_[segment].bytes = bytes;
    table_.highest = std::max(table_.highest, segment);
  }
  FitSegmentBytes();
}

void ValueLog::FitSegmentBytes() {
  uint64_t bytes = 0;
  for (const auto& [segment, file] : in_use_) bytes += file.bytes;
  segment_bytes_ =
      std::min(std::max(std::bit_floor(bytes / kSegmentsOfLog), sizes_.least), sizes_.most);
}

// A file that is too short just grows.
ValueLog::Begun ValueLog::Begin(uint64_t huge_bytes) {
  std::lock_guard lock(mutex_);
  FitSegmentBytes();
  FreeRetired();
  Begun begun{++table_.highest, 0, huge_bytes != 0 ? huge_bytes : segment_bytes_.load()};
  File& file = in_use_[begun.segment];
  file.is_open = true;
  auto spare =
      spare_.upper_bound(huge_bytes != 0 ? huge_bytes + huge_bytes / 8 : 2 * begun.capacity);
  if (spare == spare_.begin()) return begun;
  std::tie(file.bytes, begun.reused) = *--spare;
  spare_.erase(spare);
  begun.capacity = std::max(begun.capacity, file.bytes);
  return begun;
}

void ValueLog::OnCommitted(std::span<const SegmentChange> changes,
                           std::span<const uint64_t> sealed) {
  std::lock_guard lock(mutex_);
  for (const SegmentChange& change : changes) {
    table_.Apply(change);
    if (change.what == SegmentChange::What::kDead) continue;
    const auto file = in_use_.find(change.segment);
    if (file == in_use_.end()) continue;
    if (change.what == SegmentChange::What::kLive) {
      written_bytes_ += change.bytes;
    } else if (change.what == SegmentChange::What::kUse) {
      file->second.bytes = std::max(file->second.bytes, change.bytes);
    } else {
      retired_.push_back({change.segment, file->second.bytes, last_pin_});
      in_use_.erase(file);
    }
  }
  for (const uint64_t segment : sealed) in_use_[segment].is_open = false;
}

void ValueLog::FreeRetired() {
  for (const Retired& each : std::exchange(retired_, {})) {
    const bool is_kept = std::any_of(pins_.begin(), pins_.upper_bound(each.last_pin),
                                     [&](const auto& pin) { return each.segment <= pin.second; });
    if (is_kept && !Sabotaged(rules_.free_after_snapshots)) {
      retired_.push_back(each);
    } else {
      spare_.emplace(each.bytes, each.segment);
    }
  }
}

ValueLog::Pin::Pin(ValueLog& log) : log_(log) {
  std::lock_guard lock(log_.mutex_);
  id_ = ++log_.last_pin_;
  log_.pins_[id_] = kAllSegments;
}

ValueLog::Pin::~Pin() {
  std::lock_guard lock(log_.mutex_);
  log_.pins_.erase(id_);
}

void ValueLog::Pin::Narrow() {
  std::lock_guard lock(log_.mutex_);
  log_.pins_[id_] = log_.table_.highest;
}

ValueLog::Survey ValueLog::Look() {
  std::lock_guard lock(mutex_);
  FreeRetired();
  Survey survey{.segments = {}, .written_bytes = written_bytes_};
  uint64_t pinned = 0;
  for (const auto& [id, highest] : pins_) {
    if (highest == kAllSegments) continue;
    pinned = std::max(pinned, highest);
    survey.has_snapshots = true;
  }
  survey.segments.reserve(in_use_.size());
  for (const auto& [number, file] : in_use_) {
    const SegmentTable::Usage usage = table_.Of(number);
    // The next segment would have such a short unused end too.
    const bool is_full = usage.used + file.bytes / 8 >= file.bytes;
    // Salvage counts all that is live as dead first.
    const uint64_t dead = std::min(usage.dead, usage.used - std::min(usage.used, usage.live)) +
                          (is_full || file.is_open ? 0 : file.bytes - usage.used);
    survey.segments.push_back(
        {number, file.bytes, usage.live, dead, file.is_open, number <= pinned});
    survey.live_bytes += usage.live;
    survey.dead_bytes += dead;
  }
  for (const Retired& each : retired_) survey.retired_bytes += each.bytes;
  for (const auto& [bytes, segment] : spare_) survey.spare_bytes += bytes;
  return survey;
}

ValueLog::Segment ValueLog::TakeSurplus(uint64_t kept_bytes) {
  std::lock_guard lock(mutex_);
  FreeRetired();
  uint64_t bytes = 0;
  for (const auto& each : spare_) bytes += each.first;
  if (spare_.empty() || (kept_bytes != 0 && bytes <= kept_bytes)) return {};
  const auto largest = spare_.extract(std::prev(spare_.end()));
  return {.number = largest.mapped(), .bytes = largest.key()};
}

uint64_t MissingSegment(const SegmentTable& table, const SegmentFileSizes& found) {
  for (const auto& [segment, usage] : table.segments) {
    if (usage.live != 0 && !found.contains(segment)) return segment;
  }
  return 0;
}

}  // namespace kindred
