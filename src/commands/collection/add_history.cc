#include "collection/add_history.h"

#include <algorithm>

#include "base/hybrid_clock.h"
#include "tree/node.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr unsigned kTickBits = 8;  // below the millisecond

}  // namespace

AddHistory AddHistory::Decode(std::string_view bytes) {
  AddHistory history;
  if (bytes.empty()) return history;
  ByteReader in(bytes);
  history.born = in.U64();
  history.last = in.Varint();
  if (!Context::Decode(in, &history.unguarded) || !Context::Decode(in, &history.decided) ||
      !in.AtEnd())
    FailAsDamaged();
  return history;
}

std::string AddHistory::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U64(born);
  out.Varint(last);
  unguarded.Encode(out);
  decided.Encode(out);
  return bytes;
}

// Ticks follow the clock. A mere counter would repeat the stamp of a write that was lost with its
// primary, and which an edit may have seen.
Stamp AddHistory::StampGuarded(uint64_t now_ms, uint16_t nonce) {
  if (born == 0) born = TimeOfMs(now_ms) | nonce;
  const uint64_t age_ms = now_ms - std::min(now_ms, MsOfTime(born));
  last = std::max(last + 1, age_ms << kTickBits);
  return {0, last};
}

void AddHistory::AddUnguarded(const Context& adds) {
  unguarded.Merge(adds);
  while (unguarded.size() > kActorsMax) {
    unguarded.DropUpTo(std::ranges::min_element(unguarded, {}, &Dot::time)->time);
  }
}

bool AddHistory::HasSeen(const Stamp& stamp, const AddHistory& origin) const {
  return stamp.actor == 0 ? born == origin.born && stamp.time <= last : unguarded.Covers(stamp);
}

uint64_t AddHistory::TimeOf(const Stamp& stamp) const {
  return stamp.actor == 0 ? TimeOfMs(MsOfTime(born) + (stamp.time >> kTickBits)) : stamp.time;
}

void EncodeStamp(const Stamp& stamp, ByteWriter& out) {
  if (stamp.actor == 0) return out.Varint(stamp.time);
  out.Varint(0);
  out.U64(stamp.actor);
  out.U64(stamp.time);
}

Stamp DecodeStamp(ByteReader& in) {
  Stamp stamp{0, in.Varint()};
  if (stamp.time == 0) {
    stamp.actor = in.U64();
    stamp.time = in.U64();
  }
  if (!in.ok() || stamp.time == 0) FailAsDamaged();
  return stamp;
}

}  // namespace kindred
