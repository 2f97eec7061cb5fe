#include "json/regex_characters.h"

#include <re2/re2.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "fmt/format.h"

namespace kindred {
namespace {

using std::string_view_literals::operator""sv;

constexpr int64_t kTableBytesMax = 256 << 10;
constexpr size_t kAllTablesBytesMax = 8 << 20;
constexpr size_t kTableBaseInstructions = 16;
constexpr size_t kBytesPerTableInstruction = 128;
constexpr uint64_t kVisitsPerTableInstruction = 32;

constexpr std::string_view kUnknownProperty =
    "ERR a regular expression in the path has an unsupported Unicode property";

constexpr std::u32string_view kWhiteSpace =
    U"\t\r  "
    U"\x85\x85\xa0\xa0\x1680\x1680\x2000\x200a\x2028\x2029\x202f\x202f\x205f\x205f\x3000\x3000";

// The short name of each, and then its other names.
constexpr std::string_view kGeneralCategories[] = {"l letter",
                                                   "lc casedletter",
                                                   "lu uppercaseletter",
                                                   "ll lowercaseletter",
                                                   "lt titlecaseletter",
                                                   "lm modifierletter",
                                                   "lo otherletter",
                                                   "m mark combiningmark",
                                                   "mn nonspacingmark",
                                                   "mc spacingmark",
                                                   "me enclosingmark",
                                                   "n number",
                                                   "nd decimalnumber digit",
                                                   "nl letternumber",
                                                   "no othernumber",
                                                   "p punctuation punct",
                                                   "pc connectorpunctuation",
                                                   "pd dashpunctuation",
                                                   "ps openpunctuation",
                                                   "pe closepunctuation",
                                                   "pi initialpunctuation",
                                                   "pf finalpunctuation",
                                                   "po otherpunctuation",
                                                   "s symbol",
                                                   "sm mathsymbol",
                                                   "sc currencysymbol",
                                                   "sk modifiersymbol",
                                                   "so othersymbol",
                                                   "z separator",
                                                   "zs spaceseparator",
                                                   "zl lineseparator",
                                                   "zp paragraphseparator",
                                                   "c other",
                                                   "cc control cntrl",
                                                   "cf format",
                                                   "co privateuse",
                                                   "cn unassigned",
                                                   "any",
                                                   "ascii",
                                                   "assigned"};

bool IsInRanges(char32_t code, std::u32string_view ranges) {
  for (; !ranges.empty(); ranges.remove_prefix(2)) {
    if (code >= ranges[0] && code <= ranges[1]) return true;
  }
  return false;
}

bool IsInTable(const Utf8Character& character, const RE2& table) {
  return RE2::FullMatch({character.bytes.data(), character.bytes.size()}, table);
}

// The ranges are the two joiners, and the enclosed letters, which are alphabetic symbols.
const RE2& WordTable() {
  static const RE2* const table =
      new RE2(R"([\pL\pM\p{Nd}\p{Nl}\p{Pc}\x{200c}-\x{200d}\x{24b6}-\x{24e9})"
              R"(\x{1f130}-\x{1f149}\x{1f150}-\x{1f169}\x{1f170}-\x{1f189}])");
  return *table;
}

const RE2& DigitTable() {
  static const RE2* const table = new RE2(R"(\p{Nd})");
  return *table;
}

// A name as RE2 spells it: "is old-italic" is Old_Italic.
std::string TableName(std::string_view name) {
  const std::string lower = absl::AsciiStrToLower(std::string(name));
  std::string spelled;
  bool begins_word = true;
  for (const char c : lower.substr(lower.starts_with("is") && lower != "isc" ? 2 : 0)) {
    if (c == ' ' || c == '_' || c == '-') {
      begins_word = true;
      continue;
    }
    if (!absl::ascii_isalpha(c)) Fail(kUnknownProperty);
    if (begins_word && !spelled.empty()) spelled.push_back('_');
    spelled.push_back(std::exchange(begins_word, false) ? absl::ascii_toupper(c) : c);
  }
  return spelled == "Signwriting" ? "SignWriting" : spelled;
}

// `names` are in lower case, with spaces between them.
bool IsAmongNames(std::string_view name, std::string_view names) {
  std::string loose = absl::AsciiStrToLower(TableName(name));
  std::erase(loose, '_');
  return fmt::format(" {} ", names).find(fmt::format(" {} ", loose)) != std::string::npos;
}

// RE2's category C lacks the unassigned characters.
std::string CategoryItems(std::string_view name) {
  if (name == "ascii") return R"(\x00-\x7f)";
  if (name == "lc") return R"(\p{Lu}\p{Ll}\p{Lt})";
  if (name == "c") return R"(^\pL\pM\pN\pP\pS\pZ)";
  if (name == "cn") return R"(^\pL\pM\pN\pP\pS\pZ\pC)";
  if (name == "assigned") return R"(\pL\pM\pN\pP\pS\pZ\pC)";
  return fmt::format(R"(\p{{{}}})", TableName(name));
}

// The ranges of the other cases of the ASCII letters in `range`.
std::u32string OtherCases(std::u32string_view range, CaseFolding folding) {
  constexpr char32_t kCaseBit = 0x20, kKelvinSign = 0x212a, kLongS = 0x17f;
  std::u32string others;
  for (const std::u32string_view letters : {U"AZ", U"az"}) {
    const char32_t first = std::max(range[0], letters[0]), last = std::min(range[1], letters[1]);
    if (first > last) continue;
    others.append({first ^ kCaseBit, last ^ kCaseBit});
    if (folding != CaseFolding::kUnicode) continue;
    if (IsInRanges(letters[0] + ('k' - 'a'), range)) others.append(2, kKelvinSign);
    if (IsInRanges(letters[0] + ('s' - 'a'), range)) others.append(2, kLongS);
  }
  return others;
}

bool IsInResult(CharacterSet::Operation operation, bool is_in_left, bool is_in_right) {
  using Operation = CharacterSet::Operation;
  if (operation == Operation::kUnion) return is_in_left || is_in_right;
  if (operation == Operation::kIntersection) return is_in_left && is_in_right;
  return operation == Operation::kDifference ? is_in_left && !is_in_right
                                             : is_in_left != is_in_right;
}

}  // namespace

bool IsWhiteSpace(char32_t code) { return IsInRanges(code, kWhiteSpace); }

bool IsWordCharacter(const Utf8Character& character) { return IsInTable(character, WordTable()); }

std::u32string_view PosixClassRanges(std::string_view name) {
  static constexpr std::pair<std::string_view, std::u32string_view> kClasses[] = {
      {"alnum", U"09AZaz"},
      {"alpha", U"AZaz"},
      {"ascii", U"\0\x7f"sv},
      {"blank", U"\t\t  "},
      {"cntrl", U"\0\x1f\x7f\x7f"sv},
      {"digit", U"09"},
      {"graph", U"!~"},
      {"lower", U"az"},
      {"print", U" ~"},
      {"punct", U"!/:@[`{~"},
      {"space", U"\t\r  "},
      {"upper", U"AZ"},
      {"word", U"09AZ__az"},
      {"xdigit", U"09AFaf"}};
  for (const auto& [its_name, ranges] : kClasses) {
    if (its_name == name) return ranges;
  }
  return {};
}

CharacterSet::CharacterSet(std::u32string_view ranges) {
  if (ranges.empty()) terms_.push_back({});
  for (size_t i = 0; i < ranges.size(); i += 2) {
    terms_.push_back({.first = ranges[i], .last = ranges[i + 1]});
    if (i > 0) terms_.push_back({.operation = Operation::kUnion});
  }
}

CharacterSet::CharacterSet(const RE2& table) : terms_{{.table = &table}} {}

CharacterSet CharacterSet::Perl(char letter, bool is_unicode) {
  if (letter == 's') return CharacterSet(is_unicode ? kWhiteSpace : PosixClassRanges("space"));
  if (is_unicode) return CharacterSet(letter == 'd' ? DigitTable() : WordTable());
  return CharacterSet(PosixClassRanges(letter == 'd' ? "digit" : "word"));
}

void CharacterSet::Combine(Operation operation, const CharacterSet& other) {
  terms_.insert(terms_.end(), other.terms_.begin(), other.terms_.end());
  terms_.push_back({.operation = operation});
}

bool CharacterSet::Contains(const Utf8Character& character) const {
  std::string results;
  for (const Term& term : terms_) {
    bool is_in = character.code >= term.first && character.code <= term.last;
    if (term.operation.has_value()) {
      is_in = IsInResult(*term.operation, results[results.size() - 2] != 0, results.back() != 0);
      results.erase(results.size() - 2);
    } else if (term.table != nullptr) {
      is_in = IsInTable(character, *term.table);
    }
    results.push_back(static_cast<char>(is_in != term.is_negated));
  }
  return results.back() != 0;
}

CharacterSet CharacterTables::Ranges(std::u32string_view ranges, CaseFolding folding,
                                     JsonWork& work) {
  if (folding == CaseFolding::kNone) return CharacterSet(ranges);
  if (folding == CaseFolding::kUnicode && std::ranges::max(ranges) >= 0x80) {
    std::string items;
    for (; !ranges.empty(); ranges.remove_prefix(2))
      items += fmt::format(R"(\x{{{:x}}}-\x{{{:x}}})", uint32_t{ranges[0]}, uint32_t{ranges[1]});
    return Table(items, folding, work);
  }
  std::u32string folded(ranges);
  for (; !ranges.empty(); ranges.remove_prefix(2))
    folded += OtherCases(ranges.substr(0, 2), folding);
  return CharacterSet(folded);
}

CharacterSet CharacterTables::Property(std::string_view name, CaseFolding folding, JsonWork& work) {
  work.Visit(std::size(kGeneralCategories) * (8 + name.size()));
  const size_t sign = name.find_first_of(":=");
  const bool is_bare = sign == std::string_view::npos;
  const std::string_view property = name.substr(0, sign),
                         value = is_bare ? name : name.substr(sign + 1);
  if (is_bare && IsAmongNames(value, "whitespace wspace space")) return CharacterSet(kWhiteSpace);
  for (const std::string_view names : kGeneralCategories) {
    if (!IsAmongNames(value, names)) continue;
    if (!is_bare && !IsAmongNames(property, "gc generalcategory")) Fail(kUnknownProperty);
    return Table(CategoryItems(names.substr(0, names.find(' '))), folding, work);
  }
  // Beside the scripts, RE2 has one more table: that of the surrogates.
  if ((!is_bare && !IsAmongNames(property, "sc script")) || IsAmongNames(value, "cs"))
    Fail(kUnknownProperty);
  return Table(fmt::format(R"(\p{{{}}})", TableName(value)), folding, work);
}

CharacterSet CharacterTables::Table(std::string_view items, CaseFolding folding, JsonWork& work) {
  const std::string pattern =
      fmt::format("{}[{}]", folding == CaseFolding::kNone ? "" : "(?i)", items);
  std::shared_ptr<const RE2>& table = tables_[pattern];
  if (table != nullptr) return CharacterSet(*table);
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(kTableBytesMax);
  table = std::make_shared<RE2>(pattern, options);
  if (!table->ok()) Fail(kUnknownProperty);
  const size_t instructions = kTableBaseInstructions + static_cast<size_t>(table->ProgramSize());
  work.Visit(kVisitsPerTableInstruction * instructions);
  bytes_ += kBytesPerTableInstruction * instructions;
  if (bytes_ > kAllTablesBytesMax) Fail(kRegexTooLarge);
  return CharacterSet(*table);
}

}  // namespace kindred
