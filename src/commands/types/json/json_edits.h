// Changes of a document that take effect together. Each names its place in the document as it was.
// An edit within what another one replaces or erases is dropped, and so is the second of two at one
// place.
//
// A value on the stack of one thread.
#ifndef KINDRED_JSON_JSON_EDITS_H_
#define KINDRED_JSON_JSON_EDITS_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "json/path_search.h"

namespace kindred {

class JsonEdits {
 public:
  // The bytes of `root`, and `work`, outlive it.
  JsonEdits(const JsonValue& root, JsonWork& work) : root_(root), work_(work) {}

  // `depth` is that of the containers in the new values.
  void Replace(const JsonMatch& match, std::string_view value, size_t depth = 0);
  // REQUIRES: it is not the root
  void Erase(const JsonMatch& match);
  // `children` are `count` elements, or members with names that are not there yet.
  void Insert(const JsonValue& container, const char* at, std::string_view children, size_t count,
              size_t depth);
  void EraseChildren(const JsonValue& container, const char* begin, const char* end, size_t count);
  void AppendToString(const JsonMatch& match, std::string_view text);

  bool empty() const { return edits_.empty(); }

  struct Result {
    size_t edits = 0;  // that have counted
    bool is_whole = false;
    std::string bytes;  // the new document; or, where that is cheaper, splices (base/splices.h)
  };
  // Then it is not used any more.
  Result Finish();

 private:
  struct Edit {
    const char* parent = nullptr;  // the container whose size changes
    const char* begin = nullptr;
    const char* end = nullptr;
    std::string bytes = {};
    int64_t children = 0;  // that the parent gains

    int64_t growth() const { return static_cast<int64_t>(bytes.size()) - (end - begin); }
  };

  void Add(Edit edit);
  void DropCovered();
  int64_t Resize(const JsonValue& container, std::span<const Edit* const> inside,
                 std::vector<Edit>* heads);
  std::string Splices() const;
  std::string Whole(size_t bytes) const;

  const JsonValue root_;
  JsonWork& work_;
  std::vector<Edit> edits_;
  size_t added_bytes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_JSON_JSON_EDITS_H_
