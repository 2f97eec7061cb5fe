#ifndef KINDRED_SYSTEM_LOG_H_
#define KINDRED_SYSTEM_LOG_H_

// The server's log: one line per event, to standard error or to a file, each with its time and one
// of Redis's four levels, as text, logfmt or JSON. Line ends and other control characters in a text
// are escaped, so it cannot pass for another line. A thin door to spdlog, so that nothing else
// knows it.
//
// Threads: any, once StartLog has returned. Before that, lines go to standard error.

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "fmt/format.h"

namespace kindred {

enum class LogLevel { kDebug, kVerbose, kNotice, kWarning };

// `level` is a value of the option loglevel. An empty file means standard error.
absl::Status StartLog(std::string_view level, const std::string& file);
// Lines go to the system's log as well, under this name. `facility` is one of syslog(3), such as
// "local0". REQUIRES: no other thread logs yet
void AlsoLogToSystem(const std::string& name, std::string_view facility);
// Opens the file anew if it was moved away, as logrotate does. Where that fails, lines go on to the
// old one. Only the thread that has called StartLog.
void FollowLogFile();
void SetLogLevel(std::string_view level);
// `format` is a value of the option log-format. Only the thread that calls StartLog.
void SetLogFormat(std::string_view format);

bool LogEnabled(LogLevel level);
void LogLine(LogLevel level, std::string_view text);

struct LogField {
  std::string_view name;
  std::variant<std::string_view, uint64_t> value;
};
// A line of the level "audit", which no loglevel suppresses. Empty texts are left out.
void LogAudit(std::vector<LogField> fields);

template <typename... Args>
void Log(LogLevel level, fmt::format_string<Args...> format, Args&&... args) {
  if (LogEnabled(level)) LogLine(level, fmt::format(format, std::forward<Args>(args)...));
}

}  // namespace kindred

#endif  // KINDRED_SYSTEM_LOG_H_
