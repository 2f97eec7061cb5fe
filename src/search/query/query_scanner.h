// Reads the tokens of a query, and substitutes its parameters. What is malformed fails the command.
//
// A value on the stack of one thread.
#ifndef KINDRED_QUERY_QUERY_SCANNER_H_
#define KINDRED_QUERY_QUERY_SCANNER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace kindred::search {

struct QueryOptions {
  size_t dialect = 1;
  std::map<std::string_view, std::string_view> parameters = {};
  std::string language = {};  // empty: that of the index
  bool is_verbatim = false;
  bool keeps_stop_words = false;
  std::span<const std::string_view> in_fields = {};  // empty: all
  std::optional<uint32_t> slop = {};
  bool is_ordered = false;
};

// Nothing for -1, which sets no limit.
std::optional<uint32_t> ParseSlop(std::string_view text);

// A word or tag of a query.
struct Literal {
  bool is_pattern() const { return is_wildcard || has_star_before || has_star_after; }

  std::string text;  // still with its escapes
  bool is_parameter = false;
  bool is_quoted = false;
  bool is_wildcard = false;  // w'a?c*'
  bool has_star_before = false;
  bool has_star_after = false;
};

class QueryScanner {
 public:
  // Both outlive it.
  QueryScanner(std::string_view text, const QueryOptions& options)
      : text_(text), rest_(text), options_(options) {}

  // The first byte of the next token, or 0 at the end. As in Redis, punctuation that has no meaning
  // counts as space.
  char Peek();
  // Whether these come next, in any case, and with any space between them.
  bool Sees(std::string_view token, std::string_view second = {});
  bool Skip(std::string_view token);
  void Expect(std::string_view token);
  // ==, !=, <, <=, > or >=. Empty: there is none.
  std::string_view Comparison();

  // Unescaped.
  std::string Name();
  // A number, a name or a parameter.
  std::string Value();
  std::string_view Parameter();
  double Number();

  // Without quotes or stars.
  bool SeesPlainWord();
  bool SkipLoneStar();
  Literal Word();
  // Up to the next "|" or "}".
  Literal Tag();

  [[noreturn]] void FailHere(std::string_view what = "Syntax error",
                             std::string_view near = {}) const;

 private:
  std::string_view Take(size_t bytes);
  bool TakeByte(char byte);
  void SkipSpaces();
  // With both quotes. 0: `text` does not begin with a string.
  size_t QuotedLength(std::string_view text) const;
  // One that PARAMS defines.
  bool SeesParameter() const;
  // A string, a wildcard or a parameter.
  bool TakeSpecial(Literal& literal);

  const std::string_view text_;
  std::string_view rest_;
  const QueryOptions& options_;
  size_t substituted_bytes_ = 0;
};

}  // namespace kindred::search

#endif  // KINDRED_QUERY_QUERY_SCANNER_H_
