// Takes the edits of a document in any order, and gives them back in the order of their places. A
// command may edit millions of values of a byte or two, so the edits are packed in sorted runs.
// Each leaves out the fields that are as in the edit before it:
//
//   edit := fields:u8 [gap:varint] [erased:varint] [parent:varint] [children:varint] [new:bytes]
//
// `gap` and `parent` are the distances from that edit's end and from its parent. Numbers are in
// zigzag form.
//
// A value on the stack of one thread.
#ifndef KINDRED_JSON_EDIT_LIST_H_
#define KINDRED_JSON_EDIT_LIST_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"

namespace kindred {

// Places are offsets in the document.
struct JsonEdit {
  static constexpr int64_t kNoParent = -1;

  int64_t parent = kNoParent;  // the container whose size changes
  int64_t begin = 0;
  int64_t end = 0;
  int64_t children = 0;  // that the parent gains
  std::string_view bytes = {};

  int64_t growth() const { return std::ssize(bytes) - (end - begin); }
  bool Precedes(const JsonEdit& other) const;
};

class EditList {
 public:
  // It copies the edit's bytes.
  void Add(const JsonEdit& edit);
  // It skips an edit within what another one replaces, and the second of two at one place.
  void ForEach(absl::FunctionRef<void(const JsonEdit&)> visit);

  bool empty() const { return unpacked_.empty() && runs_.empty(); }

 private:
  struct Unpacked {
    JsonEdit edit;  // without its bytes, which are in unpacked_bytes_
    size_t offset = 0, size = 0;
    size_t number = 0;
  };

  void Pack();

  std::vector<Unpacked> unpacked_;
  std::string unpacked_bytes_;
  std::vector<std::string> runs_;
};

}  // namespace kindred

#endif  // KINDRED_JSON_EDIT_LIST_H_
