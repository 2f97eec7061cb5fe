#include "system/log.h"

#include <sys/stat.h>

#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "spdlog/sinks/basic_file_sink.h"
#include "spdlog/sinks/dist_sink.h"
#include "spdlog/sinks/stdout_sinks.h"
#include "spdlog/sinks/syslog_sink.h"
#include "spdlog/spdlog.h"

namespace kindred {
namespace {

spdlog::level::level_enum SpdlogLevel(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return spdlog::level::trace;
    case LogLevel::kVerbose:
      return spdlog::level::debug;
    case LogLevel::kNotice:
      return spdlog::level::info;
    case LogLevel::kWarning:
      return spdlog::level::warn;
  }
  return spdlog::level::info;
}

const char* Word(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return "debug";
    case LogLevel::kVerbose:
      return "verbose";
    case LogLevel::kNotice:
      return "notice";
    case LogLevel::kWarning:
      return "warning";
  }
  return "";
}

constexpr const char* kPattern = "%Y-%m-%d %H:%M:%S.%e %v";

// The one place that lines go to, which may change while others log.
spdlog::sinks::dist_sink_mt& Place() {
  static auto* const place = new std::shared_ptr<spdlog::sinks::dist_sink_mt>(
      std::make_shared<spdlog::sinks::dist_sink_mt>(
          std::vector<spdlog::sink_ptr>{std::make_shared<spdlog::sinks::stderr_sink_mt>()}));
  return **place;
}

// Made on first use, and never destroyed: threads of libraries may log until the very end.
spdlog::logger& Logger() {
  static spdlog::logger* const logger = [] {
    auto* made = new spdlog::logger("kindred", spdlog::sink_ptr(&Place(), [](auto*) {}));
    made->set_pattern(kPattern);
    made->flush_on(spdlog::level::trace);
    return made;
  }();
  return *logger;
}

// Null: they do not go there.
spdlog::sink_ptr& SystemLog() {
  static auto* const sink = new spdlog::sink_ptr;
  return *sink;
}

// Instead of where they went before.
void PutInto(const spdlog::sink_ptr& sink) {
  std::vector<spdlog::sink_ptr> sinks = {sink};
  if (SystemLog() != nullptr) sinks.push_back(SystemLog());
  Place().set_sinks(std::move(sinks));
}

// The file that lines go to.
struct OpenFile {
  std::string path;  // Empty: it is standard error.
  dev_t device = 0;
  ino_t inode = 0;
};
OpenFile& File() {
  static auto* const file = new OpenFile;
  return *file;
}

// Whether it is still the one at its path.
bool IsInPlace(const OpenFile& file) {
  struct stat found {};
  return stat(file.path.c_str(), &found) == 0 && found.st_dev == file.device &&
         found.st_ino == file.inode;
}

absl::Status OpenLogFile(const std::string& path) {
  try {
    auto sink = std::make_shared<spdlog::sinks::basic_file_sink_mt>(path);
    sink->set_pattern(kPattern);
    PutInto(sink);
  } catch (const spdlog::spdlog_ex&) {
    return absl::InvalidArgumentError(fmt::format("the log file {} cannot be opened", path));
  }
  struct stat found {};
  static_cast<void>(stat(path.c_str(), &found));
  File() = {path, found.st_dev, found.st_ino};
  return absl::OkStatus();
}

}  // namespace

absl::Status StartLog(std::string_view level, const std::string& file) {
  SetLogLevel(level);
  Logger();  // sets the pattern of standard error
  return file.empty() ? absl::OkStatus() : OpenLogFile(file);
}

void AlsoLogToSystem(const std::string& name, std::string_view facility) {
  int number = LOG_USER;
  if (facility.starts_with("local")) number = LOG_LOCAL0 + ((facility.back() - '0') << 3);
  SystemLog() = std::make_shared<spdlog::sinks::syslog_sink_mt>(name, LOG_PID, number, false);
  Place().add_sink(SystemLog());
}

void FollowLogFile() {
  if (!File().path.empty() && !IsInPlace(File())) {
    static_cast<void>(OpenLogFile(std::string(File().path)));
  }
}

void SetLogLevel(std::string_view level) {
  if (level == "nothing") Logger().set_level(spdlog::level::off);
  for (LogLevel each :
       {LogLevel::kDebug, LogLevel::kVerbose, LogLevel::kNotice, LogLevel::kWarning}) {
    if (level == Word(each)) Logger().set_level(SpdlogLevel(each));
  }
}

bool LogEnabled(LogLevel level) { return Logger().should_log(SpdlogLevel(level)); }

void LogLine(LogLevel level, std::string_view text) {
  Logger().log(SpdlogLevel(level), "{}: {}", Word(level), text);
}

}  // namespace kindred
