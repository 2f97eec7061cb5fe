#include "causal/collection_head.h"

namespace kindred {

void CollectionHead::Encode(ByteWriter& out) const {
  out.Varint(tree.time);
  if (tree.time != 0) {
    out.U64(tree.actor);
    out.Varint(next_page);
    out.Varint(pages);
    out.Varint(page_bytes);
  }
  out.Varint(due_ms);
  out.Varint(ancestor);
  if (ancestor != 0) out.U8(is_empty ? 1 : 0);
}

CollectionHead CollectionHead::Decode(ByteReader& in) {
  CollectionHead head;
  head.tree.time = in.Varint();
  if (head.tree.time != 0) {
    head.tree.actor = in.U64();
    head.next_page = in.Varint();
    head.pages = in.Varint();
    head.page_bytes = in.Varint();
  }
  head.due_ms = in.Varint();
  head.ancestor = in.Varint();
  head.is_empty = head.ancestor != 0 && in.U8() != 0;
  return head;
}

CollectionHead CollectionHead::Of(Kind kind, const BytesView& payload) {
  if (!IsCollection(kind)) return {};
  ByteReader in(payload);
  return Decode(in);
}

uint64_t AncestorOf(const Version& version) {
  return IsCollection(version.kind) && version.IsClients() ? CollectionHead::Of(version).ancestor
                                                           : 0;
}

bool HasDetachedPages(Kind kind, const BytesView& payload) {
  if (kind != Kind::kList && kind != Kind::kStream) return false;
  ByteReader in(payload);
  CollectionHead::Decode(in);
  return !in.Bytes().empty();
}

// Behind the head come two sections, and three for each tree (collection/collection.h).
bool NeedsFormat5(Kind kind, const BytesView& payload) {
  if (kind != Kind::kStream) return kind == Kind::kJson || kind == Kind::kBloom;
  ByteReader in(payload);
  CollectionHead::Decode(in);
  for (size_t i = 0; i < 2 + 3 * kTreesOfFormat4 && in.remaining() > 0; ++i) in.Bytes();
  return in.remaining() > 0;
}

}  // namespace kindred
