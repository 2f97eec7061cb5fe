// Changes of a document that take effect together. Each names its place in the document as it was.
// An edit within what another one replaces or erases is dropped, and so is the second of two at one
// place.
//
// A value on the stack of one thread.
#ifndef KINDRED_JSON_JSON_EDITS_H_
#define KINDRED_JSON_JSON_EDITS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "json/edit_list.h"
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
  // `parent` is the container whose size changes, and which gains `children`.
  void Add(const char* parent, const char* begin, const char* end, std::string_view bytes,
           int64_t children = 0);

  const JsonValue root_;
  JsonWork& work_;
  EditList edits_;
  size_t added_bytes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_JSON_JSON_EDITS_H_
