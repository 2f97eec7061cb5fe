// Splits UTF-8 text into words, and changes its case with utf8proc. Bytes that are not UTF-8 stay
// as they are. Pure functions.
#ifndef KINDRED_TEXT_WORDS_H_
#define KINDRED_TEXT_WORDS_H_

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"

namespace kindred::search {

// Unicode's full case folding, for comparisons: "Straße" becomes "strasse".
std::string FoldCase(std::string_view text);
std::string LowerCase(std::string_view text);
// With the one mapping to two characters, that of "İ".
std::string FullLowerCase(std::string_view text);
std::string UpperCase(std::string_view text);

// A letter, a digit, "_", or any byte beyond ASCII.
bool IsWordByte(char byte);
// Whether `text` begins with a backslash and a punctuation mark or a space.
bool StartsWithEscape(std::string_view text);
std::string Unescape(std::string_view text);
// Of the word bytes and escapes with which `text` begins.
size_t WordLength(std::string_view text);

// Each is unescaped and folded.
void ForEachWord(std::string_view text, absl::FunctionRef<void(const std::string&)> visit);

// Whether the Levenshtein distance, in characters, is at most `edits`. Each edit triples the time.
bool IsWithinEdits(std::string_view a, std::string_view b, size_t edits);

// In `pattern`, "*" is any characters, "?" is one, and a backslash quotes the next byte.
bool MatchesWildcards(std::string_view pattern, std::string_view word);

bool IsDefaultStopWord(std::string_view word);

}  // namespace kindred::search

#endif  // KINDRED_TEXT_WORDS_H_
