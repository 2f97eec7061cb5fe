#include "request/locate.h"

#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/check.h"
#include "base/hash.h"
#include "command/run_command.h"
#include "replica/stored_entries.h"
#include "store/keys.h"
#include "topology/slot.h"

namespace kindred {
namespace {

// The database of a command's i-th key.
uint8_t DbOfKey(const Request::Command& command, size_t i, const Topology& topology) {
  const CommandRow& row = *command.row;
  if (row.db_of_key == nullptr) return command.db;
  std::string unused;
  ReplyWriter writer(&unused, 2);
  const bool passes = row.check == nullptr || row.check(command.args, writer);
  return passes ? StoredDbOfKey(row, command.args, i, command.db, topology.databases())
                : command.db;
}

}  // namespace

uint32_t LocateKey(const Topology& topology, std::string_view key, uint8_t db,
                   std::string* record_key) {
  const bool is_own = db == kOwnDatabase;  // its keys stay where they are, whatever clients want
  const uint16_t slot = is_own ? KeySlot(key) : topology.SlotOf(OwnerOf(key, db));
  MakeRecordKey({slot, IsPageDb(db) ? kPagePlace : Hash32(key), db, key}, record_key);
  return topology.VnodeOf(slot);
}

std::shared_ptr<Commands> LocateCommands(const Topology& topology,
                                         std::span<const Request::Command> commands,
                                         std::span<const Request::Watch> watches, bool multi,
                                         int protocol, std::string decision) {
  auto made = std::make_shared<Commands>();
  made->decision = std::move(decision);
  made->multi = multi;
  made->protocol = protocol;
  made->located_by = topology.colocation().digest();
  absl::flat_hash_map<std::string, size_t> places;  // once there are several keys
  std::string record_key;
  const auto place = [&]() -> size_t {
    if (made->keys.empty()) {
      made->keys.push_back(std::move(record_key));
      return 0;
    }
    if (made->keys.size() == 1 && made->keys.front() == record_key) return 0;
    if (places.empty()) places[made->keys.front()] = 0;
    const auto [found, is_new] = places.try_emplace(record_key, made->keys.size());
    if (is_new) made->keys.push_back(record_key);
    return found->second;
  };
  for (const Request::Command& command : commands) {
    Commands::Command& into = made->list.emplace_back();
    into.row = command.row;
    into.args = OwnedArgs(command.args);
    into.db = command.db;
    into.protocol = command.protocol;
    const KeyRange keys = KeysOf(*command.row, command.args);
    for (size_t i = 0; i < keys.count; ++i) {
      made->vnode =
          LocateKey(topology, command.args[keys.At(i)], DbOfKey(command, i, topology), &record_key);
      into.keys.push_back(place());
    }
  }
  for (const Request::Watch& watch : watches) {
    made->vnode = LocateKey(topology, watch.key, watch.db, &record_key);
    made->watches.push_back({place(), watch.state});
  }
  return made;
}

std::shared_ptr<const Commands> LocateCommand(const Topology& topology,
                                              const Request::Command& command, int protocol) {
  return LocateCommands(topology, {&command, 1}, {}, false, protocol);
}

std::shared_ptr<const Commands> CommandOnRecord(const Topology& topology, const CommandRow& row,
                                                std::string_view record_key,
                                                std::string_view argument) {
  const auto fields = SplitRecordKey(record_key);
  CHECK(fields.has_value());
  const std::string_view args[] = {row.name, fields->key, argument};
  return LocateCommand(topology, {&row, Args(args, argument.empty() ? 2 : 3), fields->db});
}

}  // namespace kindred
