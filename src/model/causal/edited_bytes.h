// A long string after small edits: the bytes that it had before, and over them a radix tree of the
// chunks that have changed. A write copies one path of the tree, so all versions of a string share
// the rest, and two of them are compared without reading what they share.
//
// A plain value, cheap to copy. Several threads may call its const methods.
#ifndef KINDRED_CAUSAL_EDITED_BYTES_H_
#define KINDRED_CAUSAL_EDITED_BYTES_H_

#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

namespace kindred {

class EditedBytes {
 public:
  explicit EditedBytes(std::shared_ptr<const std::string> base);
  EditedBytes(const EditedBytes& other);
  EditedBytes& operator=(const EditedBytes&) = delete;

  // A gap behind the end is filled with zeros. REQUIRES: joined() has not been called.
  void Write(size_t offset, std::string_view bytes);

  size_t size() const { return size_; }
  size_t tree_bytes() const { return tree_bytes_; }
  size_t MemoryBytes() const;

  // At least one of the bytes from `offset` on. REQUIRES: offset < size()
  std::string_view PieceAt(size_t offset) const;
  // REQUIRES: offset + count <= size()
  void AppendTo(std::string* out, size_t offset, size_t count) const;
  // All bytes in one piece. The first call makes that, and this object keeps it; its copies do not.
  const std::string& joined() const;

  bool SharesBase(const EditedBytes& other) const { return base_ == other.base_; }
  bool SharesAll(const EditedBytes& other) const {
    return SharesBase(other) && root_ == other.root_ && size_ == other.size_;
  }
  // As EditsBetween (base/edits.h). REQUIRES: SharesBase(before)
  std::optional<std::string> EditsSince(const EditedBytes& before, size_t bytes_max) const;

 private:
  // A chunk or a branch, by the number of bytes that it spans. Null: these are the base's.
  using Node = std::shared_ptr<const void>;

  Node Written(const void* node, size_t span, size_t offset, std::string_view bytes);

  std::shared_ptr<const std::string> base_;
  Node root_;
  size_t size_;
  size_t tree_bytes_ = 0;
  mutable std::once_flag join_once_;
  mutable std::string joined_;
};

}  // namespace kindred

#endif  // KINDRED_CAUSAL_EDITED_BYTES_H_
