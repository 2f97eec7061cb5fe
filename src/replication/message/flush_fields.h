// The fields of the messages of flushes and of the global lock (message/field_codec.h).
#ifndef KINDRED_MESSAGE_FLUSH_FIELDS_H_
#define KINDRED_MESSAGE_FLUSH_FIELDS_H_

#include "message/field_codec.h"
#include "message/keyspace_messages.h"

namespace kindred {

void Fields(auto& io, Is<Flush> auto& flush) {
  io.Id(flush.id);
  io.Number("dbs", flush.dbs);
  io.Time("time", flush.time);
}

void Fields(auto& io, Is<Flushed> auto& flushed) {
  io.Id(flushed.id);
  io.Time("clock", flushed.clock);
}

inline bool HasExtension(const Flush& flush) {
  return flush.hold != 0 || flush.begins_hold || !flush.absent.empty();
}
void Extension(auto& io, Is<Flush> auto& flush) {
  io.Id(flush.hold);
  io.Flag("holds", flush.begins_hold);
  io.List("absent", flush.absent, [](auto& each, auto& node) { each.Number("", node); });
}

void Fields(auto& io, Is<LockAsk> auto& ask) {
  io.Id(ask.name);
  io.Number("lease", ask.lease_ms);
  io.Id(ask.until_ms);
}

void Fields(auto& io, Is<LockTell> auto& tell) {
  io.Id(tell.name);
  io.Id(tell.until_ms);
  io.Id(tell.since_ms);
  io.Flag("drained", tell.is_drained);
}

}  // namespace kindred

#endif  // KINDRED_MESSAGE_FLUSH_FIELDS_H_
