// The values that a path selects in one document. A value may have a single byte, so the list is
// packed: a match that follows its sibling takes one byte. Each but the first is
//
//   match := (4 * distance + 2 * is_backwards + has_other_parent):varint [offset:varint
//   depth:varint]
//
// `distance` is from the end of the match before it, and `offset` from the beginning of its parent.
//
// Views of the document; any thread.
#ifndef KINDRED_JSON_JSON_MATCHES_H_
#define KINDRED_JSON_JSON_MATCHES_H_

#include <cstddef>
#include <iterator>
#include <string>
#include <string_view>

#include "json/json_value.h"
#include "json/json_work.h"

namespace kindred {

inline constexpr size_t kJsonMatchesMax = 10'000'000;
inline constexpr std::string_view kTooManyJsonMatches =
    "ERR the path selects more than 10000000 values";

struct JsonMatch {
  JsonValue value;
  const char* parent = nullptr;  // where its container begins; null: it is the root
  const char* begin = nullptr;   // as in JsonChild

  static JsonMatch Of(const JsonValue& container, const JsonChild& child) {
    return {child.value, container.begin(), child.begin};
  }
  bool Precedes(const JsonMatch& other) const { return value.begin() < other.value.begin(); }
};

class JsonMatches {
 public:
  class Cursor {
   public:
    explicit Cursor(const JsonMatches& matches)
        : match_(matches.first_),
          rest_(matches.packed_),
          limit_(matches.limit_),
          left_(matches.size_) {}

    bool done() const { return left_ == 0; }
    bool operator==(std::default_sentinel_t /*end*/) const { return done(); }
    const JsonMatch& operator*() const { return match_; }
    Cursor& operator++() {
      if (--left_ > 0) Unpack();
      return *this;
    }

   private:
    void Unpack();

    JsonMatch match_;
    std::string_view rest_;
    const char* limit_;
    size_t left_;
  };

  // It fails the command beyond kJsonMatchesMax. REQUIRES: the root is the only match, if it is one
  void Add(const JsonMatch& match);
  // Sorts them as in the document, and drops those that repeat others or lie within them.
  void KeepOutermost(JsonWork& work);

  bool empty() const { return size_ == 0; }
  size_t size() const { return size_; }
  const JsonMatch& front() const { return first_; }
  Cursor begin() const { return Cursor(*this); }
  static std::default_sentinel_t end() { return {}; }

 private:
  JsonMatch first_, last_;
  std::string packed_;
  const char* limit_ = nullptr;  // no match in packed_ ends behind it
  size_t size_ = 0;
  bool has_step_back_ = false;
};

}  // namespace kindred

#endif  // KINDRED_JSON_JSON_MATCHES_H_
