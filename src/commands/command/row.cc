#include "command/row.h"

#include "base/number.h"

namespace kindred {
namespace {

// None where the number is none, or more than there are arguments: then the command is refused.
KeyRange CountedRangeOf(const KeyPositions& keys, Args args) {
  const auto first = static_cast<size_t>(keys.first), step = static_cast<size_t>(keys.step);
  const auto count = ParseInt64(args[static_cast<size_t>(keys.count_at)]);
  if (!count.has_value() || *count <= 0) return {};
  if (static_cast<uint64_t>(*count) > (args.size() - first) / step) return {};
  return {first, static_cast<size_t>(*count), step};
}

KeyRange RangeOf(const KeyPositions& positions, Args args) {
  if (positions.first <= 0 || static_cast<size_t>(positions.first) >= args.size()) return {};
  if (positions.count_at != 0) return CountedRangeOf(positions, args);
  const int64_t size = static_cast<int64_t>(args.size());
  const int64_t last = positions.last < 0 ? size + positions.last : positions.last;
  if (last < positions.first || last >= size) return {};
  KeyRange range;
  range.first = static_cast<size_t>(positions.first);
  range.step = static_cast<size_t>(positions.step);
  range.count = (static_cast<size_t>(last) - range.first) / range.step + 1;
  return range;
}

}  // namespace

KeyRange NamedKeysOf(const CommandRow& row, Args args) {
  if (row.find_keys == nullptr) return RangeOf(row.keys, args);
  return row.ArityFits(args.size()) ? row.find_keys(args) : KeyRange();
}

KeyRange KeysOf(const CommandRow& row, Args args) {
  const KeyRange keys = NamedKeysOf(row, args);
  const bool needs_one = keys.count == 0 && row.run != nullptr && args.size() > 1;
  return needs_one ? KeyRange{1, 1} : keys;
}

KeyRange ChannelsOf(const CommandRow& row, Args args) { return RangeOf(row.channels, args); }

bool InOneSlot(const CommandRow& row, Args args, const Topology& topology) {
  const KeyRange keys = KeysOf(row, args);
  for (size_t i = 1; i < keys.count; ++i) {
    if (topology.SlotOf(args[keys.At(i)]) != topology.SlotOf(args[keys.At(0)])) return false;
  }
  return true;
}

uint32_t KeyUseOf(const CommandRow& row, Args args, size_t i) {
  if (i > 0 && row.rest_use != 0) return row.rest_use;
  return row.key_use_of != nullptr ? row.key_use_of(args) : row.key_use & ~kKeyVariable;
}

uint32_t AclCategoriesOf(const CommandRow& row) {
  uint32_t acl = row.acl;
  if (row.flags & kFlagWrite) acl |= kAclWrite;
  if ((row.flags & kFlagReadonly) && !(acl & kAclScripting)) acl |= kAclRead;
  if (row.flags & kFlagAdmin) acl |= kAclAdmin | kAclDangerous;
  if (row.flags & kFlagPubsub) acl |= kAclPubsub;
  if (row.flags & kFlagFast) acl |= kAclFast;
  if (row.flags & kFlagBlocking) acl |= kAclBlocking;
  if (!(acl & kAclFast)) acl |= kAclSlow;
  return acl;
}

static_assert(DatabaseMap::kSize == kDatabases);

DatabaseMap Call::databases() const {
  return topology != nullptr ? topology->databases() : DatabaseMap();
}

uint8_t StoredDbOfKey(const CommandRow& row, Args args, size_t i, uint8_t db,
                      const DatabaseMap& databases) {
  if (row.db_of_key == nullptr) return db;
  if (row.kind == RowKind::kScript) return row.db_of_key(args, i, db);  // a node has written these
  return databases.Stored(row.db_of_key(args, i, databases.Named(db)));
}

}  // namespace kindred
