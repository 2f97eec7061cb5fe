// Which adds a hash or a set has seen. Each element has the *stamp* of the write that added it. If
// a sibling has seen that write and lacks the element, it has removed it; if it has not seen it,
// the add was concurrent, and wins. This is the observed-remove set without tombstones of Bieniusa
// et al., "An Optimized Conflict-free Replicated Set", 2012.
//
// Guarded writes are in one order, so they count as one actor, 0, with short stamps.
//
//   history := "" | born:u64 last:varint unguarded:context decided:context
//   stamp   := tick:varint | 0 actor:u64 time:u64             of a guarded add, of an unguarded one
//
// A plain value. Decoding fails as a tree does (tree/tree_stop.h).
#ifndef KINDRED_COLLECTION_ADD_HISTORY_H_
#define KINDRED_COLLECTION_ADD_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "causal/context.h"
#include "causal/dot.h"

namespace kindred {

using Stamp = Dot;

struct AddHistory {
  // Beyond these the oldest are forgotten: an element that one of them has added may come back.
  static constexpr size_t kActorsMax = 32;

  uint64_t born =
      0;  // the time of the first guarded add, which tells it from an earlier collection
  uint64_t last = 0;  // the tick of the last one
  Context unguarded;
  // Of an edit: the unguarded adds that its ancestor had seen. So have its siblings, even one that
  // is a tombstone and cannot tell.
  Context decided;

  static AddHistory Decode(std::string_view bytes);
  std::string Encode() const;

  // `nonce` tells apart collections that are born in the same millisecond.
  Stamp StampGuarded(uint64_t now_ms, uint16_t nonce);
  void AddUnguarded(const Context& adds);

  // `origin` is the history of the collection that has the stamp.
  bool HasSeen(const Stamp& stamp, const AddHistory& origin) const;
  // About when that add was made, as a dot's time.
  uint64_t TimeOf(const Stamp& stamp) const;
};

void EncodeStamp(const Stamp& stamp, ByteWriter& out);
Stamp DecodeStamp(ByteReader& in);

}  // namespace kindred

#endif  // KINDRED_COLLECTION_ADD_HISTORY_H_
