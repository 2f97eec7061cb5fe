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
  return head;
}

CollectionHead CollectionHead::Of(Kind kind, std::string_view payload) {
  if (!IsCollection(kind)) return {};
  ByteReader in(payload);
  return Decode(in);
}

}  // namespace kindred
