// Searches texts for regular expressions, with deterministic automata that are built as the texts
// need them. The time is linear in the text, and each step counts as work when it is taken. RE2's
// matcher would not do: it has no Unicode word boundaries, and does not tell what a search costs.
//
// A value of one thread.
#ifndef KINDRED_JSON_REGEX_MATCHER_H_
#define KINDRED_JSON_REGEX_MATCHER_H_

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "json/json_work.h"

namespace kindred {

class RegexAutomaton;

class RegexMatcher {
 public:
  // Whether some part of `text` matches. RegexProgram::Compile tells how it can fail.
  bool Matches(std::string_view text, std::string_view pattern, JsonWork& work);

 private:
  std::map<std::string, std::shared_ptr<RegexAutomaton>, std::less<>> automata_;
  size_t bytes_ = 0;  // of all of them
};

}  // namespace kindred

#endif  // KINDRED_JSON_REGEX_MATCHER_H_
