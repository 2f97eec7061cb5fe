// The fields of the messages of holds and flushes (message/field_codec.h).
#ifndef KINDRED_MESSAGE_HOLD_FIELDS_H_
#define KINDRED_MESSAGE_HOLD_FIELDS_H_

#include "message/field_codec.h"
#include "message/hold_messages.h"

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
  return flush.hold != 0 || flush.begins_hold || !flush.absent.empty() || flush.quiet_ms != 0;
}
void Extension(auto& io, Is<Flush> auto& flush) {
  io.Id(flush.hold);
  io.FlagAndCount("holds", flush.begins_hold, "quiet", flush.quiet_ms);
  io.List("absent", flush.absent, [](auto& each, auto& node) { each.Number("", node); });
}

inline bool HasExtension(const Flushed& flushed) { return flushed.has_watches; }
void Extension(auto& io, Is<Flushed> auto& flushed) { io.Flag("watches", flushed.has_watches); }

void Fields(auto& io, Is<HoldAsk> auto& ask) {
  io.Id(ask.name);
  io.Number("lease", ask.lease_ms);
  io.Id(ask.id);
}

inline bool HasExtension(const HoldAsk& ask) {
  return ask.scope != HoldScope::kScript || ask.dbs != 0 || ask.epoch != 0 || ask.time != 0 ||
         !ask.decision.empty() || !ask.present.empty() || ask.wants_quiet;
}
void Extension(auto& io, Is<HoldAsk> auto& ask) {
  io.Choice("scope", ask.scope, HoldScope::kLast);
  io.Number("dbs", ask.dbs);
  io.Number("epoch", ask.epoch);
  io.Time("time", ask.time);
  io.Key("decision", ask.decision);
  io.List("present", ask.present, kAsNumber);
  io.Flag("wants-quiet", ask.wants_quiet);
}

void Fields(auto& io, Is<HoldTell> auto& tell) {
  io.Id(tell.name);
  io.Id(tell.id);
  io.Id(tell.since_ms);
  io.Flag("drained", tell.is_drained);
}

inline bool HasExtension(const HoldTell& tell) { return tell.clock != 0 || tell.quiet_ms != 0; }
void Extension(auto& io, Is<HoldTell> auto& tell) {
  io.Time("clock", tell.clock);
  io.Number("quiet", tell.quiet_ms);
}

}  // namespace kindred

#endif  // KINDRED_MESSAGE_HOLD_FIELDS_H_
