// How far a consumer group has read, and the lag that follows from it. Entries have no stored
// ordinal, so the number of entries read is unknown while a deleted entry may lie ahead of the
// group. The rules are those of XINFO GROUPS in Redis 8.
//
// A plain value.
#ifndef KINDRED_STREAMS_GROUP_POSITION_H_
#define KINDRED_STREAMS_GROUP_POSITION_H_

#include <cstdint>
#include <optional>

#include "streams/stream.h"

namespace kindred {

struct GroupPosition {
  StreamId last_delivered_id;
  // Of all entries that were ever added. Nothing: it is unknown.
  std::optional<uint64_t> entries_read;

  // REQUIRES: `id` is that of the stream's first entry behind last_delivered_id
  void Advance(const Stream& stream, StreamId id);
  // How many entries are yet to be delivered. Nothing: it is unknown.
  std::optional<uint64_t> Lag(const Stream& stream) const;
};

// How many entries were ever added up to and with `id`, where the stream's counters tell that.
std::optional<uint64_t> EntriesAddedUpTo(const Stream& stream, StreamId id);

}  // namespace kindred

#endif  // KINDRED_STREAMS_GROUP_POSITION_H_
