#include "streams/group_position.h"

namespace kindred {
namespace {

// Whether an entry with `id` or a greater one was deleted.
bool HasGapFrom(const Stream& stream, StreamId id) {
  const StreamId deleted = stream.counters().max_deleted_id;
  if (stream.size() == 0 || deleted == StreamId()) return false;
  return deleted >= id;
}

}  // namespace

std::optional<uint64_t> EntriesAddedUpTo(const Stream& stream, StreamId id) {
  const Stream::Counters counters = stream.counters();
  if (counters.entries_added == 0) return 0;
  if (id > counters.last_id) return std::nullopt;
  if (stream.size() == 0) return counters.entries_added;
  if (id != StreamId() && id < counters.max_deleted_id) return std::nullopt;
  if (id == counters.last_id) return counters.entries_added;
  const StreamId first = stream.FirstId();
  if (id > first || HasGapFrom(stream, first)) return std::nullopt;
  return counters.entries_added - stream.size() + (id == first ? 1 : 0);
}

void GroupPosition::Advance(const Stream& stream, StreamId id) {
  const bool can_count = entries_read.has_value() && last_delivered_id >= stream.FirstId() &&
                         !HasGapFrom(stream, last_delivered_id);
  entries_read = can_count ? *entries_read + 1 : EntriesAddedUpTo(stream, id);
  last_delivered_id = id;
}

std::optional<uint64_t> GroupPosition::Lag(const Stream& stream) const {
  const uint64_t added = stream.counters().entries_added;
  if (added == 0 || stream.size() == 0) return 0;
  const StreamId first = stream.FirstId();
  if (last_delivered_id < first && !HasGapFrom(stream, first)) return stream.size();
  const bool can_count = entries_read.has_value() && !HasGapFrom(stream, last_delivered_id);
  const std::optional<uint64_t> read =
      can_count ? entries_read : EntriesAddedUpTo(stream, last_delivered_id);
  if (!read.has_value()) return std::nullopt;
  return added - *read;
}

}  // namespace kindred
