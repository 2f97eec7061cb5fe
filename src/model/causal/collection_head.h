// How the value of every collection begins: what the layers below its commands have to know of it.
//
//   head := tree_time:varint [tree_actor:u64 next_page:varint pages:varint page_bytes:varint]
//           due_ms:varint ancestor:varint [is_empty:u8]       [...] follows a number that is not 0
//
// An *edit* is a version of a small hash or set that was written unguarded, by a command that adds
// or removes elements. It is merged with its siblings by element (merging/merge_siblings.h).
//
// A plain value.
#ifndef KINDRED_CAUSAL_COLLECTION_HEAD_H_
#define KINDRED_CAUSAL_COLLECTION_HEAD_H_

#include <cstddef>
#include <cstdint>

#include "base/bytes.h"
#include "causal/bytes_view.h"
#include "causal/dot.h"
#include "causal/version.h"

namespace kindred {

struct CollectionHead {
  // Names its pages. It is named when the first one is made, stays until the collection is gone or
  // has been an edit, and is never used again. Time 0: it has not had a page.
  Dot tree;
  uint64_t next_page = 1;
  uint64_t pages = 0;        // with those that are detached
  uint64_t page_bytes = 0;   // of all of them
  uint64_t due_ms = kNever;  // when the first of its elements expires
  // Of an edit: when the last version that it descends from and that was no edit was written;
  // kNeverWritten if there was none. Otherwise 0.
  uint64_t ancestor = 0;
  bool is_empty = false;  // an edit stays without elements, since it tells which were removed

  void Encode(ByteWriter& out) const;
  static CollectionHead Decode(ByteReader& in);
  // An empty one for what is no collection.
  static CollectionHead Of(Kind kind, const BytesView& payload);
  static CollectionHead Of(const Version& version) {
    return IsCollection(version.kind) ? Of(version.kind, version.payload) : CollectionHead();
  }
};

// 0: it is no edit. A guarded write that keeps an edit's bytes, such as EXPIRE, makes none.
uint64_t AncestorOf(const Version& version);

// It is a list or a stream whose trimmed pages are not all deleted yet (tree/detached.h).
bool HasDetachedPages(Kind kind, const BytesView& payload);

// The trees that a collection may have before format 5 (store/keys.h).
inline constexpr size_t kTreesOfFormat4 = 8;
// It is a JSON document, a Bloom filter, or a stream with more trees than that.
bool NeedsFormat5(Kind kind, const BytesView& payload);

}  // namespace kindred

#endif  // KINDRED_CAUSAL_COLLECTION_HEAD_H_
