#include "config/toml_file.h"

#include <re2/re2.h>
#include <toml++/toml.h>

#include <algorithm>
#include <sstream>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/utf8.h"
#include "config/options.h"
#include "fmt/format.h"

namespace kindred {
namespace {

// An entry beyond these is refused. toml++ recurses once for each component of a dotted key.
constexpr size_t kEntryLinesMax = 2000;
constexpr ptrdiff_t kEntryDotsMax = 10000;

constexpr std::string_view kNoSections = "sections are not used here: write `name = value`";

bool HasText(std::string_view text, std::string_view needle) {
  return text.find(needle) != std::string_view::npos;
}

std::string_view SkipBlanks(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(" \t"), text.size()));
}

// name = word # comment. The word has no space or invisible character of any kind, and after any
// "[" it does not begin with a quote of any kind.
const RE2& BareLine() {
  static const auto* const pattern =
      new RE2(R"([ \t]*([\w-]+)[ \t]*=[ \t]*)"
              R"((\[*(?:[({]|[^#\pZ\p{Cc}\p{Cf}"'\p{Pi}\p{Pf}\p{Ps}])[^#\pZ\p{Cc}\p{Cf}]*))"
              R"([ \t]*(#[\t\P{Cc}]*)?)");
  return *pattern;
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
  const std::string& text = string->get();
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
    if (SkipBlanks(lines_[0].text).starts_with('[')) return Error(kNoSections);
    absl::StatusOr<TomlEntry> entry = ReadToml();
    if (entry.ok()) return entry;
    TomlEntry bare{first_, 1, "", "", "", true};
    const std::string line(lines_[0].text);
    return RE2::FullMatch(line, BareLine(), &bare.name, &bare.value, &bare.comment) ? bare : entry;
  }

 private:
  absl::Status Error(std::string_view sentence, size_t line = 1) const {
    return absl::InvalidArgumentError(fmt::format("{}: {}", first_ + line, sentence));
  }

  // The rest of the line. toml++ counts characters from 1, and lines_[0] is its second line.
  std::string_view TextAt(const toml::source_position& at) const {
    std::string_view rest = lines_[at.line - 2].text;
    for (size_t column = 1; column < at.column && !rest.empty(); ++column)
      rest.remove_prefix(Utf8Character::FirstOf(rest).bytes.size());
    return rest;
  }

  // Takes more lines for as long as an array or a string is open, so that toml++ reads on into the
  // empty line after them. The empty line before them keeps it from skipping a byte order mark.
  absl::StatusOr<TomlEntry> ReadToml() const {
    std::string text = "\n";
    for (size_t count = 1; count <= lines_.size(); ++count) {
      text.append(lines_[count - 1].text).push_back('\n');
      if (std::ranges::count(text, '.') > kEntryDotsMax) return Error("this entry is too long");
      try {
        return EntryOf(toml::parse(text + '\n'), count);
      } catch (const toml::parse_error& error) {
        if (error.source().begin.line <= count + 1)
          return Error(SentenceOf(error, lines_[count - 1].text), count);
      }
    }
    return Error("the array or string that begins here is not closed");
  }

  std::string SentenceOf(const toml::parse_error& error, std::string_view line) const {
    std::string sentence = "expected `name = value` with one word, a quoted string or an array";
    if (!std::ranges::all_of(line, absl::ascii_isascii))
      sentence += "; look for typographic quotes and no-break spaces";
    // toml++ quotes what it has read, and an unknown name may be a misspelt `requirepass`.
    const std::string_view first = SkipBlanks(lines_[0].text);
    const OptionRow* row = FindOption(first.substr(0, first.find_first_of(" \t=")));
    if (row == nullptr || IsPassword(*row)) return sentence;
    return fmt::format("{} ({})", sentence, error.description());
  }

  absl::StatusOr<TomlEntry> EntryOf(const toml::table& table, size_t line_count) const {
    if (table.empty()) return TomlEntry{first_, 1, "", "", ""};
    const auto only = table.begin();
    const toml::node& node = only->second;
    if (node.is_table()) return Error(kNoSections);
    if (only->first.empty()) return Error("the name is empty");
    TomlEntry entry{first_, line_count, std::string(only->first.str()), "",
                    std::string(SkipBlanks(TextAt(node.source().end)))};
    if (entry.name == kRenameCommand && !AppendRenames(node, &entry.value))
      return Error("rename-command takes pairs of strings, as in [[\"FLUSHALL\", \"\"]]");
    const OptionRow* row = FindOption(entry.name);
    if (row == nullptr) return entry;
    if (!node.is_array()) {
      entry.value = ValueOf(node, *row);
      entry.is_bare = row->type == OptionType::kText && !node.is_string();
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
    if (node.is_string()) return node.as_string()->get();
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
  for (size_t at = 0; at < lines.size(); ++at) {
    if (!IsUtf8(lines[at].text))
      return absl::InvalidArgumentError(
          fmt::format("{}: this is not UTF-8 text: save the file as UTF-8", at + 1));
  }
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
  std::ostringstream out;
  out << toml::toml_formatter(toml::value(std::string(text)),
                              toml::format_flags::allow_unicode_strings);
  return out.str();
}

}  // namespace kindred
