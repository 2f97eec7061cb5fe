#include "request/commands.h"

#include <algorithm>
#include <cstring>

#include "base/check.h"
#include "replica/stored_entries.h"
#include "request/internal_commands.h"
#include "request/part.h"
#include "resp/reply_writer.h"
#include "store/keys.h"

namespace kindred {

OwnedArgs::OwnedArgs(Args args) {
  size_t bytes = 0;
  for (std::string_view arg : args) bytes += arg.size();
  bytes_ = std::make_unique_for_overwrite<char[]>(bytes);
  views_.reserve(args.size());
  char* next = bytes_.get();
  for (std::string_view arg : args) {
    if (!arg.empty()) std::memcpy(next, arg.data(), arg.size());
    views_.emplace_back(next, arg.size());
    next += arg.size();
  }
}

bool Commands::Has(std::string_view record_key) const {
  return std::ranges::find(keys, record_key) != keys.end();
}

bool Commands::HasScripts() const {
  return std::ranges::any_of(
      list, [](const Command& command) { return command.row->kind == RowKind::kScript; });
}

bool Commands::ReadRecords() const {
  return std::ranges::any_of(list, [](const Command& command) {
    return command.row->kind == RowKind::kRecordRead || command.row == &ReapRow();
  });
}

bool Commands::MayWrite() const {
  return std::ranges::any_of(
      list, [](const Command& command) { return (command.row->flags & kFlagWrite) != 0; });
}

bool Commands::AddsData() const {
  if (part != nullptr) {
    return std::ranges::any_of(part->shares, [](const Share& share) {
      return std::ranges::any_of(share.keys, &Share::Key::needs_room);
    });
  }
  return std::ranges::any_of(
      list, [](const Command& command) { return (command.row->flags & kFlagDenyOom) != 0; });
}

size_t Commands::ArgumentBytes() const {
  size_t bytes = 0;
  for (const Command& command : list) {
    for (std::string_view arg : command.args.args()) bytes += arg.size();
  }
  return bytes;
}

bool Commands::HoldsKeys() const {
  return !decision.empty() && !list.empty() &&
         std::ranges::all_of(list, [](const Command& command) {
           return command.row->kind == RowKind::kRecordRead;
         });
}

bool Commands::Queues() const { return HoldsKeys() && list.front().row == &QueueRow(); }

bool Commands::IsLocatedBy(const Topology& topology) const {
  const auto is_there = [&](std::string_view key) {
    const auto fields = SplitRecordKey(key);
    return fields.has_value() &&
           (fields->db == kOwnDatabase ||
            fields->slot == topology.SlotOf(OwnerOf(fields->key, fields->db)));
  };
  return located_by == 0 || located_by == topology.colocation().digest() ||
         std::ranges::all_of(keys, is_there);
}

bool Commands::IsBlind() const {
  const Command* one = single();
  return one != nullptr && one->row->blind != nullptr && one->row->blind(one->args.args());
}

// A script may read any key.
bool ReplacedKeys::Has(size_t key) {
  if (uses_.empty()) {
    uses_.resize(commands_.keys.size(), commands_.HasScripts() ? Use::kNeeded : Use::kNone);
    for (const Commands::Command& command : commands_.list) {
      const Use use =
          ReplacesUnseen(*command.row, command.args.args()) ? Use::kReplaced : Use::kNeeded;
      for (const size_t each : command.keys) uses_[each] = std::max(uses_[each], use);
    }
  }
  return key < uses_.size() && uses_[key] == Use::kReplaced;
}

}  // namespace kindred
