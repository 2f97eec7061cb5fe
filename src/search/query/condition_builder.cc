#include "query/condition_builder.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "schema/argument_reader.h"
#include "schema/search_limits.h"
#include "schema/terms.h"
#include "text/stemmer.h"
#include "text/words.h"
#include "tree/tree_stop.h"

namespace kindred::search {

namespace {

// The index has only the beginning of a long word, so a word of that length could be any of them.
std::string WholeTerm(std::string term) {
  CheckLimit(term.size() - WordTerm("").size(), kTermBytesMax - 1, "bytes in a word");
  return term;
}

// `text` is that of `literal`, normalized as the field's terms are, which all begin with `head`.
Condition Pattern(const FieldList& fields, const Literal& literal, std::string_view head,
                  std::string_view text) {
  std::string prefix(head), glob(head);
  bool is_in_prefix = !literal.has_star_before;
  if (literal.has_star_before) glob += '*';
  for (size_t i = 0; i < text.size(); ++i) {
    if (literal.is_wildcard && (text[i] == '*' || text[i] == '?')) {
      is_in_prefix = false;
    } else {
      const bool escapes_any = literal.is_wildcard && text[i] == '\\' && i + 1 < text.size();
      if (escapes_any || StartsWithEscape(text.substr(i))) ++i;
      if (!IsWordByte(text[i])) glob += '\\';
    }
    glob += text[i];
    if (is_in_prefix) prefix += text[i];
  }
  if (literal.has_star_after) glob += '*';
  return {.kind = Condition::Kind::kPattern, .fields = fields, .terms = {prefix, glob}};
}

}  // namespace

Condition Wrap(Condition::Kind kind, Condition child) {
  Condition parent = {.kind = kind};
  parent.children.push_back(std::move(child));
  return parent;
}

void ConditionBuilder::CountTerms(size_t count) {
  terms_ += count;
  CheckLimit(terms_, kQueryTermsMax, "terms in a query");
}

bool ConditionBuilder::IsIgnored(std::string_view word) const {
  return !options_.keeps_stop_words && index_.IsStopWord(word);
}

Condition ConditionBuilder::Scored(Condition condition) {
  CountTerms(std::max<size_t>(condition.fields.size(), 1));
  condition.word = words_++;
  return condition;
}

Condition ConditionBuilder::Word(const FieldList& fields, std::string term) {
  return Scored(
      {.kind = Condition::Kind::kTerms, .fields = fields, .terms = {WholeTerm(std::move(term))}});
}

// As in Redis, each alternative has its own score, so the word itself ranks above its relatives.
Condition ConditionBuilder::WordOrStem(const FieldList& fields, const std::string& word) {
  FieldList stemmed = fields;
  std::erase_if(stemmed, [&](size_t field) { return index_.fields[field].no_stem; });
  if (options_.is_verbatim || stemmed.empty()) return Word(fields, WordTerm(word));

  const std::string stem =
      Stem(options_.language.empty() ? index_.language : options_.language, word);
  Condition any = Wrap(Condition::Kind::kOr, Word(fields, WordTerm(word)));
  any.children.push_back(Word(stemmed, StemTerm(stem)));
  if (stem != word) any.children.push_back(Word(stemmed, WordTerm(stem)));
  return any;
}

// A number such as 3.14, or a parameter. A document has it as one word only with escapes.
Condition ConditionBuilder::WholeOrParts(const FieldList& fields, std::string_view text) {
  Condition any = Wrap(Condition::Kind::kOr, Word(fields, WordTerm(FoldCase(Unescape(text)))));
  Condition parts = {.kind = Condition::Kind::kAnd};
  ForEachWord(text, [&](const std::string& word) {
    if (!IsIgnored(word)) parts.children.push_back(WordOrStem(fields, word));
  });
  if (!parts.children.empty()) any.children.push_back(std::move(parts));
  return any;
}

void ConditionBuilder::CheckIndexesEmpty(const FieldList& fields) const {
  if (std::ranges::none_of(fields, [&](size_t i) { return index_.fields[i].indexes_empty; }))
    Fail("Use `INDEXEMPTY` in field creation in order to index and query for empty strings");
}

std::optional<Condition> ConditionBuilder::Text(const FieldList& fields, const Literal& literal) {
  if (literal.is_pattern()) {
    const std::string head = WordTerm("");
    return Scored(Pattern(fields, literal, head,
                          WholeTerm(WordTerm(FoldCase(literal.text))).substr(head.size())));
  }
  if (literal.text.empty()) {
    CheckIndexesEmpty(fields);
    return Word(fields, WordTerm(""));
  }
  if (!literal.is_quoted) {
    const std::string word = FoldCase(Unescape(literal.text));
    if (IsIgnored(word) && !literal.is_parameter) return std::nullopt;
    if (WordLength(literal.text) == literal.text.size()) return WordOrStem(fields, word);
    return WholeOrParts(fields, literal.text);
  }
  Condition phrase = {.kind = Condition::Kind::kPhrase, .fields = fields};
  ForEachWord(literal.text, [&](const std::string& word) {
    if (!IsIgnored(word)) phrase.children.push_back(Word(fields, WordTerm(word)));
  });
  if (phrase.children.empty()) return Condition();
  return std::move(phrase.children.size() == 1 ? phrase.children[0] : phrase);
}

Condition ConditionBuilder::Fuzzy(const FieldList& fields, std::string_view word, size_t edits) {
  return Scored({.kind = Condition::Kind::kPattern,
                 .fields = fields,
                 .terms = {WordTerm(""), WholeTerm(WordTerm(FoldCase(word)))},
                 .edits = edits});
}

Condition ConditionBuilder::Tags(uint16_t field, std::span<const Literal> tags) const {
  Condition any, exact = {.kind = Condition::Kind::kTerms, .fields = {field}};
  for (const Literal& tag : tags) {
    if (tag.is_pattern()) {
      CheckLimit(tag.text.size(), kTermBytesMax, "bytes in a pattern");
      any.children.push_back(Pattern({field}, tag, "", TagTerm(index_.fields[field], tag.text)));
    } else {
      if (tag.text.empty()) CheckIndexesEmpty({field});
      exact.terms.push_back(TagTerm(index_.fields[field], Unescape(tag.text)));
    }
  }
  std::ranges::sort(exact.terms);
  if (any.children.empty()) return exact;
  if (!exact.terms.empty()) any.children.push_back(std::move(exact));
  return any;
}

Condition ConditionBuilder::Range(const FieldList& fields, Bound low, Bound high) {
  if (low.number > high.number ||
      (low.number == high.number && (low.is_exclusive || high.is_exclusive)))
    return {};
  const double first = low.is_exclusive ? std::nextafter(low.number, high.number) : low.number;
  const double last = high.is_exclusive ? std::nextafter(high.number, low.number) : high.number;
  if (first > last) return {};
  return {.kind = Condition::Kind::kRange,
          .fields = fields,
          .terms = {NumberTerm(first), NumberTerm(last)}};
}

Condition ConditionBuilder::Circle(const FieldList& fields, GeoPoint center, double radius,
                                   std::string_view unit) {
  constexpr std::pair<std::string_view, double> kUnits[] = {
      {"m", 1}, {"km", 1000}, {"mi", 1609.34}, {"ft", 0.3048}};
  if (!center.IsOnGrid()) Fail("Invalid GeoFilter lat/lon");
  if (radius <= 0) Fail("Invalid GeoFilter radius");
  for (const auto& [name, meters] : kUnits) {
    if (IsKeyword(unit, name))
      return {.kind = Condition::Kind::kCircle,
              .fields = fields,
              .center = center,
              .radius_m = radius * meters};
  }
  Fail("Invalid GeoFilter unit");
}

}  // namespace kindred::search
