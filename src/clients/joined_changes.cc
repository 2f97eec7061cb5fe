#include "clients/joined_changes.h"

#include <utility>

#include "channels/writer_tag.h"

namespace kindred {

// Parts that come after this are passed on at once.
KeysChanged JoinedChanges::Command::Take() {
  KeysChanged changed{.writer = writer, .keys = {keys.begin(), keys.end()}};
  keys.clear();
  expected = 0;
  return changed;
}

KeysChanged JoinedChanges::Add(const KeysChanged& changed) {
  const uint64_t id = CommandOfTag(changed.writer);
  if (id == 0) return Command{changed.writer, {changed.keys.begin(), changed.keys.end()}}.Take();
  Command& command = commands_[id];
  if (changed.keys.empty()) {
    command.expected = KeysOfEndTag(changed.writer);
  } else {
    // The commands of two clients may have the same id by chance.
    const bool is_mixed = !command.keys.empty() && command.writer != changed.writer;
    command.writer = is_mixed ? 0 : changed.writer;
    command.keys.insert(changed.keys.begin(), changed.keys.end());
  }
  return command.keys.size() >= command.expected ? command.Take() : KeysChanged();
}

std::vector<KeysChanged> JoinedChanges::OnSecond() {
  std::vector<KeysChanged> late;
  for (auto each = commands_.begin(); each != commands_.end();) {
    Command& command = each->second;
    if (!std::exchange(command.is_old, true)) {
      ++each;
      continue;
    }
    if (!command.keys.empty()) late.push_back(command.Take());
    each = commands_.erase(each);
  }
  return late;
}

}  // namespace kindred
