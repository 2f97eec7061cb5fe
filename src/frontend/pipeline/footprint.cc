#include "pipeline/footprint.h"

#include <algorithm>

#include "base/hash.h"

namespace kindred {
namespace {

// A large message counts as a write, so that the next one waits until it has arrived. They would
// pile up on the way to a node that takes them more slowly than clients send them.
constexpr size_t kLargeMessageBytes = size_t{16} << 10;

}  // namespace

void Footprint::Add(const CommandRow& row, Args args, uint8_t db, const Topology& topology,
                    bool is_alone) {
  for (const std::string_view arg : args) bytes += arg.size();
  if (row.channel_use != 0) {
    publishes = true;
    writes = writes || args[2].size() >= kLargeMessageBytes;
    return;
  }
  // A script may touch keys that it has not declared, and may publish.
  const bool is_script = row.kind == RowKind::kScript;
  const bool is_write =
      (row.flags & kFlagWrite) != 0 || (is_script && (row.flags & kFlagReadonly) == 0);
  const KeyRange range = KeysOf(row, args);
  writes = writes || is_write;
  hands_over = (row.flags & kFlagHandsOver) != 0;
  if (is_script) ++scripts;
  const bool is_search = (row.acl & kAclSearch) != 0 && !is_write;
  searches = searches || is_search;
  if (is_script || (row.kind == RowKind::kKeyspace && !is_search)) MakeStrict();
  if (row.kind == RowKind::kManyKeys || (is_alone && is_write && range.count > 1))
    is_ordered = true;
  if (keys.size() + range.count > kKeysMax) {
    is_ordered = true;
    may_join = false;
    return;
  }
  for (size_t i = 0; i < range.count; ++i) {
    const std::string_view key = args[range.At(i)];
    keys.push_back({static_cast<uint32_t>(Hash64(key, db)), topology.SlotOf(key), is_write});
  }
}

uint16_t Footprint::OnlySlot() const {
  const auto is_in_first = [this](const Key& key) { return key.slot == keys.front().slot; };
  return !keys.empty() && std::ranges::all_of(keys, is_in_first) ? keys.front().slot : kNoSlot;
}

}  // namespace kindred
