#include "follow/large_copies.h"

#include "follow/import_state.h"
#include "import/aof_walk.h"

namespace kindred {
namespace {

// Well below the limit of a transaction, so that one also ends within the request timeout.
constexpr int64_t kCopiedBytesInTransactionMax = int64_t{16} << 20;

}  // namespace

bool CopiesValue(const CommandWords& command) {
  const std::string& name = command.front();
  return name.starts_with("RENAME") || name.ends_with("STORE") || name == "COPY" ||
         name == "MOVE" || name == "SORT";
}

void CopiedValues::Add(int64_t db, const CommandWords& command) {
  if (command[0] == "RESTORE" && command.size() > 3) {
    payload_bytes_ += std::ssize(command[3]);
    return;
  }
  const AofCommand parsed{{command.begin(), command.end()}, static_cast<uint64_t>(db)};
  parsed.ForEachKey([this](uint64_t database, std::string_view key) {
    if (database < uint64_t{kTargetDatabases}) keys_[static_cast<int64_t>(database)].emplace(key);
  });
}

absl::StatusOr<bool> CopiedValues::AreLarge(RetryingClient& target) const {
  int64_t bytes = payload_bytes_;
  for (const auto& [db, keys] : keys_) {
    std::vector<CommandWords> questions;
    questions.reserve(keys.size());
    for (const std::string& key : keys) questions.push_back({"MEMORY", "USAGE", key});
    const auto sizes = target.Run(db, questions, "");
    if (!sizes.ok()) return sizes.status();
    for (const auto& size : *sizes) bytes += size->integer;
  }
  return bytes > kCopiedBytesInTransactionMax;
}

}  // namespace kindred
