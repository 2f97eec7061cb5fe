#include "config/server_flags.h"

#include <algorithm>
#include <utility>

#include "config/config_lines.h"
#include "config/redis_file.h"
#include "fmt/format.h"

namespace kindred {
namespace {

constexpr const char* kStandardInput = "/dev/stdin";

absl::Status InvalidFlag(const std::string& sentence) {
  return absl::InvalidArgumentError(sentence);
}

bool IsFlag(const std::string& word) { return word.size() > 2 && word.starts_with("--"); }

// `after`: the option before it. The word may be a password, or the rest of one.
absl::Status BelongsToNone(const std::string& word, std::string_view after) {
  const OptionRow* row = FindOption(after);
  if (after == "user" || after == kRenameCommand || (row != nullptr && IsPassword(*row))) {
    return InvalidFlag(fmt::format("--{} takes one value: put it in quotes", after));
  }
  return InvalidFlag(fmt::format("'{}' belongs to no option; `kindred server --help` lists all",
                                 word.substr(0, std::min<size_t>(word.find_first_of(" ="), 128))));
}

// What a file would say of it as well, in the words of the command line.
absl::Status CheckCount(const std::vector<std::string>& setting) {
  const OptionRow* row = FindOption(setting[0]);
  if (row == nullptr || TakesWords(*row) || setting.size() == 2) return absl::OkStatus();
  if (setting.size() > 2) return BelongsToNone(setting[2], setting[0]);
  return InvalidFlag(fmt::format("--{} needs a value; see `kindred server --help`", setting[0]));
}

}  // namespace

absl::StatusOr<ServerFlags> ParseServerFlags(std::span<const std::string> words) {
  ServerFlags flags;
  size_t at = 0;
  if (!words.empty() && !words[0].starts_with("--")) flags.config_file = words[at++];
  while (at < words.size()) {
    if (!IsFlag(words[at]))
      return BelongsToNone(words[at], flags.settings.empty() ? "" : flags.settings.back()[0]);
    const std::string flag = words[at++].substr(2);
    const size_t equals = flag.find('=');
    std::vector<std::string> setting = {flag.substr(0, equals)};
    if (equals != std::string::npos) setting.push_back(flag.substr(equals + 1));
    while (equals == std::string::npos && at < words.size() && !IsFlag(words[at])) {
      setting.push_back(words[at++]);
    }
    if (setting[0] != "config") {
      if (absl::Status status = CheckCount(setting); !status.ok()) return status;
      flags.settings.push_back(std::move(setting));
    } else if (setting.size() != 2) {
      return setting.size() < 2 ? InvalidFlag("--config needs a file")
                                : BelongsToNone(setting[2], setting[0]);
    } else {
      flags.config_file = setting[1];
    }
  }
  return flags;
}

absl::StatusOr<Config> ConfigOf(const ServerFlags& flags) {
  Config config;
  absl::Status status;
  if (!flags.config_file.empty()) {
    status = config.LoadFile(flags.config_file == "-" ? kStandardInput : flags.config_file);
  }
  for (const std::vector<std::string>& setting : flags.settings) {
    if (status.ok()) status = ApplyRedisSetting(setting, &config);
  }
  if (!status.ok()) return status;
  config.AnchorPaths();
  status = config.Check();
  if (!status.ok()) return status;
  return config;
}

}  // namespace kindred
