// The number that a write carries to its primary, and from there to the nodes whose clients track
// its keys (KeysChanged::writer). It tells them whose write it was, for NOLOOP, and which changes
// at different primaries are parts of one command, for BCAST.
//
//   tag := client:32 any:31 1      a write of a client with NOLOOP; 0 for any other
//        | client:32 command:31 0  a part of a command
//        | keys:32 command:31 0    in a message without keys: the command has changed so many
//
// Nodes before peer protocol 28 pass any tag on, and compare it only with those of their clients.
#ifndef KINDRED_CHANNELS_WRITER_TAG_H_
#define KINDRED_CHANNELS_WRITER_TAG_H_

#include <cstdint>

namespace kindred {

constexpr uint64_t ClientTag(uint64_t hash) { return hash | uint64_t{1} << 32 | 1; }
constexpr uint64_t ClientOfTag(uint64_t tag) { return tag >> 32; }

constexpr uint64_t PartTag(uint64_t client_tag, uint64_t hash) {
  return ClientOfTag(client_tag) << 32 | (hash & 0xffff'fffc) | 2;
}
// 0: it is no part of one.
constexpr uint64_t CommandOfTag(uint64_t tag) { return (tag & 1) != 0 ? 0 : tag & 0xffff'ffff; }

constexpr uint64_t EndTag(uint64_t part_tag, uint64_t keys) {
  return keys << 32 | CommandOfTag(part_tag);
}
constexpr uint64_t KeysOfEndTag(uint64_t tag) { return tag >> 32; }

}  // namespace kindred

#endif  // KINDRED_CHANNELS_WRITER_TAG_H_
