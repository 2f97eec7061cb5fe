// How what files and the command line say becomes a Config's values, and how a file is written.
#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/number.h"
#include "base/saved_text.h"
#include "base/unsafe_defaults.h"
#include "config/config.h"
#include "config/config_lines.h"
#include "config/idle_options.h"
#include "config/redis_file.h"
#include "config/toml_file.h"
#include "fmt/format.h"

namespace kindred {
namespace {

// Of these a relative one is meant from Redis's working directory, which is `dir`.
constexpr std::string_view kPaths[] = {
    "logfile",
    "pidfile",
    "unixsocket",
    "aclfile",
    "cluster-secret-file",
    "cluster-secret-secondary-file",
    "tls-cert-file",
    "tls-key-file",
    "tls-ca-cert-file",
    "tls-ca-cert-dir",
    "tls-client-cert-file",
    "tls-client-key-file",
};

absl::Status InvalidFile(const std::string& sentence) {
  return absl::InvalidArgumentError(sentence);
}

absl::string_view AbseilView(std::string_view text) { return {text.data(), text.size()}; }

std::string TomlValue(const OptionRow& row, const std::string& text) {
  switch (row.type) {
    case OptionType::kInteger:
      return text;
    case OptionType::kBool:
      return text == "yes" ? "true" : "false";
    case OptionType::kText:
      return TomlString(text);
    case OptionType::kBytes:
    case OptionType::kShare:
    case OptionType::kEnum:
    case OptionType::kLevel:
    case OptionType::kPercentiles:
    case OptionType::kEvents:
    case OptionType::kBufferLimits:
      return ParseInt64(text) ? text : TomlString(text);
  }
  return text;
}

// Wraps a sentence into comment lines of at most 100 columns.
void AppendComment(std::string_view sentence, std::string* out) {
  constexpr size_t kColumns = 100;
  std::string line = "#";
  for (absl::string_view word : absl::StrSplit(AbseilView(sentence), ' ')) {
    if (line.size() + 1 + word.size() > kColumns) {
      *out += line + "\n";
      line = "#";
    }
    line += ' ';
    line.append(word.data(), word.size());
  }
  *out += line + "\n";
}

// Why a setting of Redis's cannot be had; nothing if it can.
std::string_view WhyNever(const std::string& name, const std::vector<std::string>& words) {
  const std::string value = absl::AsciiStrToLower(absl::StrJoin(words, " "));
  for (const RefusedSetting& setting : RefusedSettings()) {
    if (name != setting.name && name != setting.alias) continue;
    const bool says_nothing = value.empty() || value == setting.unless;
    if (setting.unless.empty() || !says_nothing) return setting.why;
  }
  return {};
}

// A single word, as TOML and --rename-command=... give it, holds any number of pairs.
absl::Status AddRenamed(const std::vector<std::string>& words,
                        std::vector<RenamedCommand>* renamed) {
  std::vector<std::string> names;
  if (words.size() == 2) {
    names = words;
  } else if (words.size() != 1 || !SplitRedisWords(words[0], &names) || names.size() % 2 != 0) {
    return InvalidFile("rename-command takes a command and its new name");
  }
  for (size_t i = 0; i < names.size(); i += 2) renamed->push_back({names[i], names[i + 1]});
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::string> ReadConfigFile(const std::string& path) {
  errno = 0;
  std::ifstream file(path, std::ios::binary);
  std::ostringstream bytes;
  // To copy nothing would be a failure, and an empty file is a good one.
  if (file.peek() != std::ifstream::traits_type::eof()) bytes << file.rdbuf();
  if (!file.is_open() || file.bad()) {
    return absl::NotFoundError(fmt::format("cannot read the configuration file {}: {}", path,
                                           std::generic_category().message(errno)));
  }
  return bytes.str();
}

absl::Status Config::LoadFile(const std::string& path) {
  const auto text = ReadConfigFile(path);
  return text.ok() ? LoadText(*text, path) : text.status();
}

absl::Status Config::LoadText(std::string_view text, const std::string& file_name) {
  if (auto why = WhyNoText(text)) return InvalidFile(fmt::format("{}: {}", file_name, *why));
  if (IsRedisConfig(text, file_name)) return LoadRedisText(text, file_name, this);
  return LoadOwnText(text, file_name);
}

absl::Status Config::LoadOwnText(std::string_view text, std::string_view file_name) {
  const auto entries = ParseToml(SplitConfigLines(text));
  if (!entries.ok()) {
    return InvalidFile(fmt::format("{}:{}", file_name, std::string(entries.status().message())));
  }
  for (const TomlEntry& entry : *entries) {
    if (entry.name.empty()) continue;
    const absl::Status set = entry.name == kRenameCommand ? AddRenamed({entry.value}, &renamed_)
                                                          : Set(entry.name, entry.value);
    std::string place = fmt::format("{}:{}", file_name, entry.first_line + 1);
    if (!set.ok()) return InvalidFile(fmt::format("{}: {}", place, std::string(set.message())));
    NoteLine(entry.name, std::move(place));
  }
  return absl::OkStatus();
}

absl::Status Config::SetWords(std::string_view name, const std::vector<std::string>& words) {
  const std::string lower = absl::AsciiStrToLower(AbseilView(name));
  if (const std::string_view why = WhyNever(lower, words); !why.empty()) {
    return InvalidFile(fmt::format("{} is refused: {}", lower, why));
  }
  if (lower == "replicaof" || lower == "slaveof") return absl::OkStatus();
  if (lower == "user") {
    if (words.empty()) return InvalidFile("user needs a name");
    user_lines_ += fmt::format("user {}\n", absl::StrJoin(words, " "));
    return absl::OkStatus();
  }
  if (lower == kRenameCommand) return AddRenamed(words, &renamed_);
  const auto is_comment = [](const std::string& word) { return word.starts_with('#'); };
  if (words.size() > 1 && std::any_of(words.begin() + 1, words.end(), is_comment)) {
    return InvalidFile("a comment needs a line of its own");
  }
  const OptionRow* row = FindOption(name);
  if (row != nullptr && !TakesWords(*row) && words.size() != 1) {
    return InvalidFile(fmt::format("{} takes one value, not {}", row->name, words.size()));
  }
  std::string value = absl::StrJoin(words, " ");
  // Each line has more of them, and an empty one takes all away.
  if (row != nullptr && row->name == "save" && !value.empty() && !TextOf(*row).empty()) {
    value = TextOf(*row) + " " + value;
  }
  if (lower == "appendfsync") flagged_fsync_ = absl::AsciiStrToLower(value);
  return Set(name, value);
}

void Config::NoteLine(std::string_view name, std::string place) {
  const OptionRow* row = FindOption(name);
  const UnsafeDefault* unsafe = row == nullptr ? nullptr : FindUnsafeDefault(row->name);
  if (unsafe != nullptr && TextOf(*row) == unsafe->value)
    unsafe_lines_.push_back({unsafe->option, std::move(place)});
}

std::vector<UnsafeLine> Config::UnsafeLines() const {
  const bool has_tls = GetNumber("tls-port") != 0 || GetNumber("tls-cluster-port") != 0;
  std::vector<UnsafeLine> lines = unsafe_lines_;
  std::erase_if(lines, [&](const UnsafeLine& line) {
    const UnsafeDefault* unsafe = FindUnsafeDefault(line.option);
    return unsafe == nullptr || GetText(line.option) != unsafe->value ||
           (unsafe->needs_tls && !has_tls);
  });
  return lines;
}

void Config::BeginRedisFile() {
  of_redis_ = true;
  if (!named_[IndexOf(*FindOption("bind"))]) MutableText("bind") = "* -::*";
  if (!named_[IndexOf(*FindOption("dir"))]) MutableText("dir") = ".";
}

void Config::AnchorPaths() {
  if (!of_redis_ || GetText("dir").empty()) return;
  const std::filesystem::path dir = std::filesystem::absolute(GetText("dir")).lexically_normal();
  MutableText("dir") = (dir.has_filename() ? dir : dir.parent_path()).string();
  for (std::string_view name : kPaths) {
    std::string& path = MutableText(name);
    if (!path.empty()) path = (dir / path).lexically_normal().string();
  }
}

std::vector<std::string> Config::Notes() const {
  std::vector<std::string> notes;
  if (!GetBool("appendonly")) {
    notes.push_back(
        fmt::format("appendonly is no, but writes are logged, with appendfsync {}", fsync()));
  }
  if (!ignored_fsync_place_.empty() && fsync() == "always") {
    notes.push_back(
        fmt::format("{} is ignored, and writes are synced before the reply; the flag --appendfsync "
                    "relaxes that",
                    ignored_fsync_place_));
  }
  const std::span<const OptionRow> rows = IdleOptionRows();
  for (size_t i = 0; i < rows.size();) {
    std::vector<std::string_view> names;
    const std::string_view why = rows[i].doc;
    for (; i < rows.size() && rows[i].doc == why; ++i) {
      if (named_[IndexOf(rows[i])]) names.push_back(rows[i].name);
    }
    if (names.empty()) continue;
    notes.push_back(fmt::format("without effect here: {} ({})",
                                absl::StrJoin(names, ", ", absl::StreamFormatter()), why));
  }
  return notes;
}

std::string Config::FileValueOf(const OptionRow& row) const { return TomlValue(row, TextOf(row)); }

std::string Config::Describe() const {
  std::string out =
      "# Kindred's options, each commented out with its default. To change one, remove the # "
      "before "
      "it.\n# Every one is also a flag of `kindred server`: --port 7001 overrides port = 6379 "
      "here.\n# Sizes may be written as \"64mb\".\n";
  std::optional<OptionSection> section;
  for (const OptionRow& row : OptionRows()) {
    if (section != row.section) {
      section = row.section;
      out += fmt::format("\n# --- {} ---\n", SectionTitle(row.section));
    }
    out += "\n";
    AppendComment(row.doc, &out);
    if (TextOf(row) == row.default_text) out += '#';
    out += fmt::format("{} = {}\n", row.name, FileValueOf(row));
  }
  return out;
}

}  // namespace kindred
