#include "config/toml_file.h"

#include <toml++/toml.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "config/options.h"
#include "fmt/format.h"

namespace kindred {
namespace {

// An entry beyond these is refused. toml++ recurses once for each component of a dotted key.
constexpr size_t kEntryLinesMax = 2000;
constexpr ptrdiff_t kEntryDotsMax = 10000;

// What word processors and web pages put in the place of spaces and quotes.
constexpr std::string_view kFalseSpaces[] = {
    "\u00A0", "\u2000", "\u2001", "\u2002", "\u2003", "\u2004", "\u2005", "\u2006", "\u2007",
    "\u2008", "\u2009", "\u200A", "\u200B", "\u202F", "\u205F", "\u2060", "\u3000", "\uFEFF"};
constexpr std::string_view kFalseQuotes[] = {"\u2018", "\u2019", "\u201C", "\u201D", "\u201E"};

constexpr std::string_view kNoSections = "sections are not used here: write `name = value`";
constexpr std::string_view kNoEntry = "this is not a line `name = value`";

bool HasText(std::string_view text, std::string_view needle) {
  return text.find(needle) != std::string_view::npos;
}

std::string_view From(std::string_view text, size_t at) {
  return text.substr(std::min(at, text.size()));
}

std::string_view SkipBlanks(std::string_view text) {
  return From(text, text.find_first_not_of(" \t"));
}

bool SetsNothing(std::string_view text) {
  return SkipBlanks(text).empty() || SkipBlanks(text).starts_with('#');
}

bool IsControl(unsigned char byte) { return absl::ascii_iscntrl(byte) && byte != '\t'; }

// toml++ sees each byte beyond printable ASCII as the private-use character U+10FE00 + byte. So it
// takes any encoding, and its columns count bytes. Version 3.3 also has undefined behaviour on some
// letters, such as Latin-1's, where it looks for a space.
std::string Masked(std::string_view line) {
  std::string out;
  for (const char c : line) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x80 && !IsControl(byte)) {
      out += c;
    } else {
      out += {'\xF4', '\x8F', static_cast<char>(0xB8 | byte >> 6),
              static_cast<char>(0x80 | (byte & 0x3F))};
    }
  }
  return out;
}

std::string Unmasked(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const bool is_mask =
        text.size() >= 4 && text.starts_with("\xF4\x8F") && (text[2] & 0xFC) == 0xB8;
    out += is_mask ? static_cast<char>((text[2] & 3) << 6 | (text[3] & 0x3F)) : text[0];
    text.remove_prefix(is_mask ? 4 : 1);
  }
  return out;
}

// Empty unless `unquoted` has something that only looks like a space or an opening quote.
std::string_view WhyMisleading(std::string_view unquoted) {
  const auto has = [&](std::string_view needle) { return HasText(unquoted, needle); };
  const auto begins = [&](std::string_view needle) { return unquoted.starts_with(needle); };
  if (std::ranges::any_of(kFalseSpaces, has) || begins("\xA0")) {
    return "there is a no-break space or another invisible character: use a plain space";
  }
  if (std::ranges::any_of(kFalseQuotes, begins)) return "there is a typographic quote: use \" or '";
  return {};
}

// The fields of a line `name = word rest`, in which no quote or array begins the name or the word.
struct UnquotedLine {
  std::string_view name;
  std::string_view word;
  std::string_view rest;
};

std::optional<UnquotedLine> SplitUnquoted(std::string_view line) {
  const auto is_of_name = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_';
  };
  const std::string_view name(line.begin(), std::ranges::find_if_not(line, is_of_name));
  line = SkipBlanks(line.substr(name.size()));
  if (name.empty() || !line.starts_with('=')) return std::nullopt;
  line = SkipBlanks(line.substr(1));
  const std::string_view word = line.substr(0, line.find_first_of(" \t#"));
  const size_t quote = word.find_first_of("\"'");
  if (!word.empty() && quote == word.find_first_not_of('[')) return std::nullopt;
  return UnquotedLine{name, word, SkipBlanks(line.substr(word.size()))};
}

bool TakesArray(const OptionRow& row) {
  return TakesWords(row) || row.name == "join" || row.name == "http-hosts";
}

void SpellBooleanAsRedis(TomlEntry* entry) {
  if (entry->value != "true" && entry->value != "false") return;
  const OptionRow* row = FindOption(entry->name);
  if (row == nullptr || (row->type != OptionType::kBool && !HasText(row->values, "yes"))) return;
  entry->value = entry->value == "true" ? "yes" : "no";
}

// Appends the words of `rename-command` as a line of Redis's has them. False: not only strings.
bool AppendRenames(const toml::node& node, std::string* line) {
  if (const toml::array* items = node.as_array()) {
    return std::all_of(items->begin(), items->end(), [line](const toml::node& item) {
      const toml::array* pair = item.as_array();
      return (pair == nullptr || pair->size() == 2) && AppendRenames(item, line);
    });
  }
  const auto* string = node.as_string();
  if (string == nullptr) return false;
  const std::string text = Unmasked(string->get());
  line->append(HasText(text, " ") ? text : RedisWord(text)).push_back(' ');
  return true;
}

// Reads the entry that begins at one line.
class EntryReader {
 public:
  EntryReader(std::span<const ConfigLine> lines, size_t first)
      : lines_(lines.subspan(first, std::min(kEntryLinesMax, lines.size() - first))),
        first_(first) {}

  absl::StatusOr<TomlEntry> Read() const {
    const std::string_view line = SkipBlanks(lines_[0].text);
    if (SetsNothing(line)) return TomlEntry{first_, 1, "", "", ""};
    if (line.starts_with('[')) return Error(kNoSections);
    if (!HasText(line, "=")) {
      return Error(WhyMisleading(line).empty() ? kNoEntry : WhyMisleading(line));
    }
    absl::StatusOr<TomlEntry> entry = ReadToml();
    const std::optional<UnquotedLine> unquoted = SplitUnquoted(line);
    if (entry.ok() || !unquoted.has_value()) return entry;

    const auto& [name, word, rest] = *unquoted;
    if (word.empty()) return Error(fmt::format("{} has no value", name));
    if (!WhyMisleading(word).empty()) return Error(WhyMisleading(word));
    if (SetsNothing(rest)) {
      return TomlEntry{first_, 1, std::string(name), std::string(word), std::string(rest)};
    }
    if (word.starts_with('[') || word.starts_with('{')) return entry;
    return Error("text with spaces needs quotes, and one line holds one option");
  }

 private:
  absl::Status Error(std::string_view sentence, size_t line = 1) const {
    return absl::InvalidArgumentError(fmt::format("{}: {}", first_ + line, sentence));
  }

  // The rest of the line.
  std::string_view TextAt(const toml::source_position& at) const {
    return at.line - 1 < lines_.size() ? From(lines_[at.line - 1].text, at.column - 1) : "";
  }

  // Takes more lines for as long as an array or a string is open.
  absl::StatusOr<TomlEntry> ReadToml() const {
    std::string text;
    for (size_t count = 1; count <= lines_.size(); ++count) {
      text.append(Masked(lines_[count - 1].text)).push_back('\n');
      if (std::ranges::count(text, '.') > kEntryDotsMax) return Error("this entry is too long");
      try {
        return EntryOf(toml::parse(text), count);
      } catch (const toml::parse_error& error) {
        if (!HasText(error.description(), "end-of-file")) return Error(SentenceOf(error), count);
      }
    }
    return Error("the array or string that begins here is not closed");
  }

  std::string_view SentenceOf(const toml::parse_error& error) const {
    const std::string_view why = WhyMisleading(TextAt(error.source().begin));
    if (!why.empty()) return why;
    // All other control characters than the end of the line are masked.
    if (HasText(error.description(), "string: ") && HasText(error.description(), "control char")) {
      return "a string lacks its closing quote";
    }
    if (HasText(error.description(), "\xF4")) return "only strings may have other than ASCII text";
    // The parser quotes what it has read.
    const std::string_view line = SkipBlanks(lines_[0].text);
    const OptionRow* row = FindOption(line.substr(0, line.find_first_of(" \t=")));
    if (row != nullptr && IsPassword(*row))
      return "the password is not a valid string: check its quotes and backslashes";
    return error.description();
  }

  absl::StatusOr<TomlEntry> EntryOf(const toml::table& table, size_t line_count) const {
    const auto only = table.begin();
    const toml::node& node = only->second;
    if (node.is_table()) return Error(kNoSections);
    if (only->first.empty()) return Error(kNoEntry);
    TomlEntry entry{first_, line_count, Unmasked(only->first.str()), "",
                    std::string(SkipBlanks(TextAt(node.source().end)))};
    if (entry.name == kRenameCommand && !AppendRenames(node, &entry.value))
      return Error("rename-command takes pairs of strings, as in [[\"FLUSHALL\", \"\"]]");
    const OptionRow* row = FindOption(entry.name);
    if (row == nullptr) return entry;
    if (!node.is_array()) {
      entry.value = ValueOf(node, *row);
      return entry;
    }
    if (!TakesArray(*row)) return Error(fmt::format("{} takes one value, not an array", row->name));
    for (const toml::node& item : *node.as_array()) {
      if (!item.is_value()) return Error("an array may hold only strings and numbers");
      if (!entry.value.empty()) entry.value += row->name == "join" ? ',' : ' ';
      entry.value += ValueOf(item, *row);
    }
    return entry;
  }

  // REQUIRES: node.is_value()
  std::string ValueOf(const toml::node& node, const OptionRow& row) const {
    if (node.is_string()) return Unmasked(node.as_string()->get());
    const toml::source_region& place = node.source();
    std::string written(TextAt(place.begin).substr(0, place.end.column - place.begin.column));
    // The password 0x10 is not 16.
    if (row.type == OptionType::kText) return written;
    if (!node.is_integer()) return written;
    // The digits of that option are octal already, so 0o770 is 770.
    const bool is_mode = row.name == "unixsocketperm" && written.starts_with('0');
    const int64_t number = node.as_integer()->get();
    return is_mode ? fmt::format("{:o}", number) : std::to_string(number);
  }

  const std::span<const ConfigLine> lines_;  // from the entry's first on
  const size_t first_;
};

}  // namespace

absl::StatusOr<std::vector<TomlEntry>> ParseToml(std::span<const ConfigLine> lines) {
  std::vector<TomlEntry> entries;
  for (size_t at = 0; at < lines.size(); at += entries.back().line_count) {
    absl::StatusOr<TomlEntry> entry = EntryReader(lines, at).Read();
    if (!entry.ok()) return entry.status();
    SpellBooleanAsRedis(&*entry);
    entries.push_back(*std::move(entry));
  }
  return entries;
}

std::string TomlString(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    const auto byte = static_cast<unsigned char>(c);
    out += IsControl(byte) ? fmt::format("\\u{:04X}", byte) : std::string(1, c);
  }
  return out + "\"";
}

}  // namespace kindred
