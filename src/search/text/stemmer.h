// Snowball's stemmers, from libstemmer. Languages have their English names in lower case. Any
// thread.
#ifndef KINDRED_TEXT_STEMMER_H_
#define KINDRED_TEXT_STEMMER_H_

#include <string>
#include <string_view>

namespace kindred::search {

bool HasStemmer(std::string_view language);

// "running" becomes "run". REQUIRES: HasStemmer(language), and `word` is folded
std::string Stem(const std::string& language, std::string_view word);

}  // namespace kindred::search

#endif  // KINDRED_TEXT_STEMMER_H_
