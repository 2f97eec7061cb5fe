#include "clients/monitors.h"

#include <algorithm>

#include "base/quoted.h"
#include "fmt/format.h"
#include "stats/command_log.h"

namespace kindred {
namespace {

std::string MonitorLine(Args args, const std::vector<size_t>& secrets, std::string_view from,
                        uint8_t db, uint64_t wall_us) {
  std::string line =
      fmt::format("+{}.{:06} [{} {}]", wall_us / 1'000'000, wall_us % 1'000'000, db, from);
  for (size_t i = 0; i < args.size(); ++i) {
    const bool secret = std::find(secrets.begin(), secrets.end(), i) != secrets.end();
    line += ' ';
    line += Quoted(secret ? kRedacted : args[i]);
  }
  return line + "\r\n";
}

}  // namespace

void Monitors::Add(Client* client) {
  std::lock_guard lock(mutex_);
  lines_.try_emplace(client);
  any_.store(true, std::memory_order_relaxed);
}

void Monitors::Remove(Client* client) {
  std::lock_guard lock(mutex_);
  lines_.erase(client);
  any_.store(!lines_.empty(), std::memory_order_relaxed);
}

void Monitors::Feed(const CommandRow& row, Args args, const Client& from, uint8_t db,
                    uint64_t wall_us) {
  // Redis flags its script commands to be skipped only because it shows them earlier by itself.
  const bool is_skipped = (row.flags & kFlagSkipMonitor) != 0 && row.kind != RowKind::kScript;
  if (is_skipped || (row.flags & kFlagAdmin) != 0) return;
  std::vector<size_t> secrets;
  if (row.kind == RowKind::kSession) secrets = SecretsOf(row, args);
  Post(MonitorLine(args, secrets, from.address, db, wall_us));
}

void Monitors::FeedFromScript(Args args, uint8_t db, uint64_t wall_us) {
  Post(MonitorLine(args, {}, "lua", db, wall_us));
}

void Monitors::Post(std::string text) {
  const auto line = std::make_shared<const std::string>(std::move(text));
  std::lock_guard lock(mutex_);
  const size_t room = kMonitorBytesMax - std::min(line->size(), kMonitorBytesMax - 1);  // beside it
  for (auto& [client, lines] : lines_) lines.Post(*client, line, line->size(), room, nullptr);
}

void Monitors::Take(Client& client, std::string* out) {
  std::lock_guard lock(mutex_);
  const auto found = lines_.find(&client);
  if (found == lines_.end()) return;
  for (const auto& line : found->second.Take()) out->append(*line);
}

}  // namespace kindred
