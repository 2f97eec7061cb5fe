#include "system/log.h"

#include <sys/stat.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <ctime>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "base/quoted.h"
#include "fmt/chrono.h"
#include "nlohmann/json.hpp"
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

enum class LogFormat : uint8_t { kLegacy, kLogfmt, kJson };
std::atomic<LogFormat> log_format = LogFormat::kLegacy;
std::atomic<spdlog::level::level_enum> lowest_level = spdlog::level::info;

// The other formats have the time among their fields.
const char* Pattern() {
  return log_format == LogFormat::kLegacy ? "%Y-%m-%d %H:%M:%S.%e %v" : "%v";
}

std::string WithoutControlCharacters(std::string_view text) {
  std::string line;
  for (const unsigned char c : text) {
    absl::ascii_iscntrl(c) ? line += fmt::format("\\x{:02x}", c) : line += static_cast<char>(c);
  }
  return line;
}

std::string AsLogfmt(const std::vector<LogField>& fields) {
  const auto is_plain = [](unsigned char c) {
    return absl::ascii_isgraph(c) && c != '"' && c != '=' && c != '\\';
  };
  std::string line;
  for (const auto& [name, value] : fields) {
    const std::string text = std::visit([](auto each) { return fmt::to_string(each); }, value);
    line += fmt::format("{}{}={}", line.empty() ? "" : " ", name,
                        std::ranges::all_of(text, is_plain) ? text : Quoted(text));
  }
  return line;
}

// With the time and the level. REQUIRES: it is not the legacy format
std::string StructuredLine(std::string_view level, std::vector<LogField> fields) {
  const auto ms =
      std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
  const std::string time = fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z",
                                       fmt::gmtime(static_cast<std::time_t>(ms / 1000)), ms % 1000);
  fields.insert(fields.begin(), {{"time", time}, {"level", level}});
  if (log_format == LogFormat::kLogfmt) return AsLogfmt(fields);
  nlohmann::ordered_json json;
  for (const LogField& field : fields)
    std::visit([&](auto value) { json[std::string(field.name)] = value; }, field.value);
  return json.dump(-1, ' ', /*ensure_ascii=*/true, nlohmann::json::error_handler_t::replace);
}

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
    made->set_pattern(Pattern());
    made->set_level(spdlog::level::trace);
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
    sink->set_pattern(Pattern());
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
  if (level == "nothing") lowest_level = spdlog::level::off;
  for (LogLevel each :
       {LogLevel::kDebug, LogLevel::kVerbose, LogLevel::kNotice, LogLevel::kWarning}) {
    if (level == Word(each)) lowest_level = SpdlogLevel(each);
  }
}

void SetLogFormat(std::string_view format) {
  const LogFormat wanted = format == "json"     ? LogFormat::kJson
                           : format == "logfmt" ? LogFormat::kLogfmt
                                                : LogFormat::kLegacy;
  if (log_format.exchange(wanted) != wanted) Logger().set_pattern(Pattern());
}

bool LogEnabled(LogLevel level) { return SpdlogLevel(level) >= lowest_level; }

void LogLine(LogLevel level, std::string_view text) {
  if (!LogEnabled(level)) return;
  Logger().log(SpdlogLevel(level), "{}",
               log_format == LogFormat::kLegacy
                   ? fmt::format("{}: {}", Word(level), WithoutControlCharacters(text))
                   : StructuredLine(Word(level), {{"message", text}}));
}

void LogAudit(std::vector<LogField> fields) {
  std::erase_if(fields, [](const LogField& field) {
    const auto* text = std::get_if<std::string_view>(&field.value);
    return text != nullptr && text->empty();
  });
  Logger().info("{}", log_format == LogFormat::kLegacy
                          ? "audit: " + AsLogfmt(fields)
                          : StructuredLine("audit", std::move(fields)));
}

}  // namespace kindred
