// The bytes of a tree's node. The leaves and the inner nodes have entries of the same form.
//
//   node  := level:u8 entry*                      level 0: a leaf; no bytes at all: an empty leaf
//   entry := key:bytes (2 * length + is_link):varint length*octet
//   link  := number:varint size:varint hash:u64
//
// An inner entry has the last key below it, and a link to a node, whose `size` counts the entries
// in its leaves. A leaf's entry has its value, or a link to a page that holds nothing but that
// value, whose `size` is its length.
//
// Pure functions, any thread. What is malformed fails the command as damaged.
#ifndef KINDRED_TREE_NODE_H_
#define KINDRED_TREE_NODE_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/container/inlined_vector.h"
#include "base/bytes.h"

namespace kindred {

[[noreturn]] void FailAsDamaged();

// Most of the time of a command on a large collection goes into reading entries, so that is inline.
[[gnu::always_inline]] inline uint64_t TakeVarint(std::string_view* bytes) {
  if (!bytes->empty() && static_cast<uint8_t>(bytes->front()) < 0x80) [[likely]] {
    const auto byte = static_cast<uint8_t>(bytes->front());
    bytes->remove_prefix(1);
    return byte;
  }
  uint64_t number = 0;
  for (unsigned shift = 0; shift < 64 && !bytes->empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(bytes->front());
    bytes->remove_prefix(1);
    number |= uint64_t{byte & 0x7fu} << shift;
    if (byte < 0x80) return number;
  }
  FailAsDamaged();
}

[[gnu::always_inline]] inline std::string_view TakeBytes(uint64_t count, std::string_view* bytes) {
  if (count > bytes->size()) FailAsDamaged();
  const std::string_view taken(bytes->data(), count);
  bytes->remove_prefix(count);
  return taken;
}

struct PageLink {
  uint64_t number = 0;
  uint64_t size = 0;
  uint64_t hash = 0;
};

// Views into a node.
struct NodeEntry {
  std::string_view key;
  std::string_view value;
  std::string_view bytes;  // all of it
  bool is_link = false;

  [[gnu::always_inline]] PageLink link() const {
    std::string_view rest = value;
    const uint64_t number = TakeVarint(&rest), size = TakeVarint(&rest);
    if (!is_link || rest.size() != sizeof(uint64_t)) FailAsDamaged();
    return {number, size, ByteReader(rest).U64()};
  }
};

// Walks over entries, without the node's first byte.
class EntryReader {
 public:
  explicit EntryReader(std::string_view entries) : rest_(entries) {}
  bool AtEnd() const { return rest_.empty(); }
  [[gnu::always_inline]] NodeEntry Next() {
    const char* const begin = rest_.data();
    const std::string_view key = TakeBytes(TakeVarint(&rest_), &rest_);
    const uint64_t tag = TakeVarint(&rest_);
    const std::string_view value = TakeBytes(tag / 2, &rest_);
    return {key, value, {begin, rest_.data()}, tag % 2 == 1};
  }
  std::string_view rest() const { return rest_; }

 private:
  std::string_view rest_;
};

using NodeEntries = absl::InlinedVector<NodeEntry, 96>;

inline uint8_t LevelOf(std::string_view node) {
  return node.empty() ? 0 : static_cast<uint8_t>(node.front());
}
inline std::string_view EntriesOf(std::string_view node) {
  return node.substr(node.empty() ? 0 : 1);
}
// No bytes if there are no entries.
std::string MakeNode(uint8_t level, std::string_view entries);
NodeEntries ParseEntries(std::string_view entries);
// How many entries the leaves below have.
uint64_t CountOf(std::string_view node);

void AppendEntry(std::string_view key, std::string_view value, std::string* entries);
void AppendLink(std::string_view key, const PageLink& link, std::string* entries);

}  // namespace kindred

#endif  // KINDRED_TREE_NODE_H_
