#include "text/stemmer.h"

#include <libstemmer.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>

#include "base/utf8.h"

namespace kindred::search {

namespace {

constexpr size_t kStemmedBytesMax = 128;

// Not the library's own list, as all nodes must accept the same ones.
constexpr std::string_view kLanguages[] = {
    "arabic",  "armenian", "basque",     "catalan", "danish",    "dutch",      "english",
    "finnish", "french",   "german",     "greek",   "hindi",     "hungarian",  "indonesian",
    "irish",   "italian",  "lithuanian", "nepali",  "norwegian", "portuguese", "romanian",
    "russian", "serbian",  "spanish",    "swedish", "tamil",     "turkish",    "yiddish"};

}  // namespace

bool HasStemmer(std::string_view language) {
  return std::ranges::binary_search(kLanguages, language);
}

std::string Stem(const std::string& language, std::string_view word) {
  // A stemmer keeps its result in itself.
  thread_local std::map<std::string, std::shared_ptr<sb_stemmer>> stemmers;
  std::shared_ptr<sb_stemmer>& stemmer = stemmers[language];
  if (stemmer == nullptr)
    stemmer.reset(sb_stemmer_new(language.c_str(), nullptr), sb_stemmer_delete);

  const auto* const bytes = reinterpret_cast<const sb_symbol*>(word.data());
  if (stemmer == nullptr || word.size() > kStemmedBytesMax || !IsUtf8(word))
    return std::string(word);
  const sb_symbol* const stem =
      sb_stemmer_stem(stemmer.get(), bytes, static_cast<int>(word.size()));
  if (stem == nullptr) return std::string(word);
  return {stem, stem + sb_stemmer_length(stemmer.get())};
}

}  // namespace kindred::search
