// Finds members by name and elements by position. The stored form has no index, so a search passes
// the children before the one that it wants. A large container that one command searches again and
// again gets an index in memory.
//
// Values on the stack of one thread.
#ifndef KINDRED_JSON_JSON_LOOKUP_H_
#define KINDRED_JSON_JSON_LOOKUP_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "json/json_value.h"
#include "json/json_work.h"

namespace kindred {

// A hash table of 6 bytes for each member. Of members with one name it has the last.
class MemberIndex {
 public:
  // The bytes of `object` outlive it.
  explicit MemberIndex(const JsonValue& object);

  size_t names() const { return names_; }
  std::optional<JsonChild> Find(std::string_view name) const;

 private:
  size_t SlotOf(std::string_view name) const;

  JsonValue object_;
  std::vector<uint32_t> offsets_;  // in the object; 0: the slot is free
  size_t names_ = 0;
};

// The containers that it is asked about stay in place and unchanged while it is used.
class JsonLookup {
 public:
  // `work` outlives it.
  explicit JsonLookup(JsonWork& work) : work_(work) {}

  JsonWork& work() const { return work_; }

  // Nothing, also if the value is of another type.
  std::optional<JsonChild> Member(const JsonValue& object, std::string_view name);
  std::optional<JsonChild> Element(const JsonValue& array, size_t index);
  // Where the array ends, if it has no such element.
  const char* ElementBegin(const JsonValue& array, size_t index);

 private:
  struct Searched {
    size_t passed = 0;  // children, by all searches
    std::optional<MemberIndex> members;
    std::vector<const char*> elements;  // at even distances
  };

  // Null: the container has no index yet.
  const Searched* IndexOf(const JsonValue& container);
  void CountSearch(const JsonValue& container, size_t passed);

  JsonWork& work_;
  std::map<const char*, Searched> searched_;
};

inline constexpr size_t kComparedBytesPerVisit = 64;

inline bool SameText(std::string_view a, std::string_view b, JsonWork& work) {
  if (a.size() == b.size()) work.Visit(a.size() / kComparedBytesPerVisit);
  return a == b;
}

}  // namespace kindred

#endif  // KINDRED_JSON_JSON_LOOKUP_H_
