#include "tree/node.h"

#include "base/bytes.h"
#include "resp/errors.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

void Append(std::string_view key, std::string_view value, bool is_link, std::string* entries) {
  ByteWriter out(entries);
  out.Bytes(key);
  out.Varint(2 * value.size() + (is_link ? 1 : 0));
  out.Raw(value);
}

}  // namespace

void FailAsDamaged() { Fail(kCollectionDamaged); }

std::string MakeNode(uint8_t level, std::string_view entries) {
  std::string node;
  if (entries.empty()) return node;
  node.reserve(1 + entries.size());
  node.push_back(static_cast<char>(level));
  node.append(entries);
  return node;
}

NodeEntries ParseEntries(std::string_view entries) {
  NodeEntries parsed;
  for (EntryReader in(entries); !in.AtEnd();) parsed.push_back(in.Next());
  return parsed;
}

uint64_t CountOf(std::string_view node) {
  const bool is_leaf = LevelOf(node) == 0;
  uint64_t count = 0;
  for (EntryReader in(EntriesOf(node)); !in.AtEnd();) {
    const NodeEntry entry = in.Next();
    count += is_leaf ? 1 : entry.link().size;
  }
  return count;
}

void AppendEntry(std::string_view key, std::string_view value, std::string* entries) {
  Append(key, value, false, entries);
}

void AppendLink(std::string_view key, const PageLink& link, std::string* entries) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Varint(link.number);
  out.Varint(link.size);
  out.U64(link.hash);
  Append(key, bytes, true, entries);
}

}  // namespace kindred
