// Reads the arguments of a search command from left to right. What is missing or malformed fails
// the command (tree/tree_stop.h). `what` is the option that an error names.
//
// A view of the arguments, on the stack of one thread.
#ifndef KINDRED_SCHEMA_ARGUMENT_READER_H_
#define KINDRED_SCHEMA_ARGUMENT_READER_H_

#include <cstddef>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace kindred::search {

bool IsKeyword(std::string_view typed, std::string_view keyword);
// A decimal number or an infinity, with an optional sign. Never NaN.
std::optional<double> ParseNumber(std::string_view text);
double RequireNumber(std::string_view text, std::string_view what, double min, double max);
size_t RequireCount(std::string_view text, std::string_view what, size_t min, size_t max);

// "{}" in `format` stands for the beginning of `text`.
[[noreturn]] void FailAbout(std::string_view format, std::string_view text);
[[noreturn]] void FailUnsupported(std::string_view feature);
[[noreturn]] void FailLimit(size_t limit, std::string_view what);

inline void CheckLimit(size_t count, size_t limit, std::string_view what) {
  if (count > limit) FailLimit(limit, what);
}

class ArgumentReader {
 public:
  explicit ArgumentReader(std::span<const std::string_view> args) : rest_(args) {}

  bool done() const { return rest_.empty(); }
  std::span<const std::string_view> rest() const { return rest_; }

  // Takes the next one if it is `keyword`, in any case.
  bool Skip(std::string_view keyword);
  std::string_view Text(std::string_view what);
  size_t Count(std::string_view what, size_t min, size_t max) {
    return RequireCount(Text(what), what, min, max);
  }
  double Number(std::string_view what, double min, double max) {
    return RequireNumber(Text(what), what, min, max);
  }
  // A count, and so many arguments.
  std::span<const std::string_view> List(std::string_view what);
  std::string Language();

  // Fails if the next one is one of these options of Redis.
  void RefuseUnsupported(std::initializer_list<std::string_view> keywords);
  void ExpectEnd() const;

 private:
  std::span<const std::string_view> rest_;
};

}  // namespace kindred::search

#endif  // KINDRED_SCHEMA_ARGUMENT_READER_H_
