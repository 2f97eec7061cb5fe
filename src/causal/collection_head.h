// How the value of every collection begins: what the layers below its commands have to know of it.
//
//   head := tree_time:varint [tree_actor:u64 next_page:varint pages:varint page_bytes:varint]
//           due_ms:varint                                     [...] is there unless tree_time is 0
//
// A plain value.
#ifndef KINDRED_CAUSAL_COLLECTION_HEAD_H_
#define KINDRED_CAUSAL_COLLECTION_HEAD_H_

#include <cstdint>
#include <string_view>

#include "base/bytes.h"
#include "causal/dot.h"
#include "causal/version.h"

namespace kindred {

struct CollectionHead {
  // Names its pages. It is named when the first one is made, stays as long as the collection, and
  // is never used again. Time 0: it has never had a page.
  Dot tree;
  uint64_t next_page = 1;
  uint64_t pages = 0;
  uint64_t page_bytes = 0;   // of all of them
  uint64_t due_ms = kNever;  // when the first of its elements expires

  void Encode(ByteWriter& out) const;
  static CollectionHead Decode(ByteReader& in);
  // An empty one for what is no collection.
  static CollectionHead Of(Kind kind, std::string_view payload);
  static CollectionHead Of(const Version& version) { return Of(version.kind, version.payload); }
};

}  // namespace kindred

#endif  // KINDRED_CAUSAL_COLLECTION_HEAD_H_
