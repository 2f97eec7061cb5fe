#ifndef KINDRED_STATS_COMMAND_LOG_H_
#define KINDRED_STATS_COMMAND_LOG_H_

// The last commands that took long, were large or had a large reply, for SLOWLOG and COMMANDLOG.
// Arguments are kept as Redis keeps them: at most 32, each up to 128 bytes, secrets blotted out.

#include <atomic>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "command/row.h"

namespace kindred {

// The arguments of a command as the slow log keeps them, in one string: cheap to make, because it
// is made before it is known whether the command will be slow.
std::string PackForLog(const CommandRow& row, Args args);
std::vector<std::string> UnpackFromLog(std::string_view packed);

// "its first bytes... (N more bytes)", if it has more than so many.
std::string Shortened(std::string_view arg, size_t bytes_max);

// Which of the arguments are secrets, by their positions: passwords.
std::vector<size_t> SecretsOf(const CommandRow& row, Args args);
inline constexpr std::string_view kRedacted = "(redacted)";

struct LoggedCommand {
  uint64_t id = 0;  // Drawn by the log.
  uint64_t unix_s = 0;
  uint64_t measure = 0;  // microseconds or bytes
  std::string packed_args;
  std::string client_address;
  std::string client_name;
};

// Any thread; one lock.
class CommandLog {
 public:
  // It keeps `size_max` commands whose measure is at least `measure_min`. UINT64_MAX: none.
  void Configure(uint64_t measure_min, uint64_t size_max);
  bool is_on() const { return measure_min_.load(std::memory_order_relaxed) != UINT64_MAX; }
  bool Takes(uint64_t measure) const {
    return measure >= measure_min_.load(std::memory_order_relaxed);
  }

  void Add(LoggedCommand command);

  // The newest first.
  std::vector<LoggedCommand> Newest(size_t count) const;
  size_t size() const;
  void Reset();

 private:
  mutable Mutex mutex_;
  std::deque<LoggedCommand> commands_ GUARDED_BY(mutex_);  // The newest first.
  uint64_t next_id_ GUARDED_BY(mutex_) = 0;
  uint64_t size_max_ GUARDED_BY(mutex_) = 0;
  std::atomic<uint64_t> measure_min_{UINT64_MAX};  // read without the lock
};

struct CommandLogs {
  CommandLog slow, large_requests, large_replies;
};

}  // namespace kindred

#endif  // KINDRED_STATS_COMMAND_LOG_H_
