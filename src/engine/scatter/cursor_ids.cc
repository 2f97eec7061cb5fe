#include "scatter/cursor_ids.h"

#include <string>

#include "base/hash.h"

namespace kindred {

namespace {

constexpr int kCursorOwnerBits = 21;

uint64_t CursorIdOf(uint32_t drawn, uint64_t node_number) {
  return uint64_t{drawn} << kCursorOwnerBits |
         Hash64(std::to_string(drawn), node_number) >> (64 - kCursorOwnerBits);
}

}  // namespace

uint64_t NewCursorId(const ClusterView& view, uint64_t seed) {
  const uint64_t self = view.IsMember(kSelf) ? view.NumberOf(kSelf) : 0;
  for (auto drawn = static_cast<uint32_t>(seed);; ++drawn) {
    const uint64_t id = CursorIdOf(drawn, self);
    if (id != 0 && OwnerOfCursor(view, id) == kSelf) return id;
  }
}

Peer OwnerOfCursor(const ClusterView& view, uint64_t id) {
  const auto drawn = static_cast<uint32_t>(id >> kCursorOwnerBits);
  for (const Peer member : view.members()) {
    if (member != kSelf && CursorIdOf(drawn, view.NumberOf(member)) == id) return member;
  }
  return kSelf;
}

}  // namespace kindred
