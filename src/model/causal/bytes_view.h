// Bytes that somebody else owns, like a string_view, but they need not lie in one piece
// (causal/edited_bytes.h). The conversion to a string_view joins the pieces, which costs a copy
// that lasts as long as this view. Commands on a part of a string use the other methods.
//
// A plain value.
#ifndef KINDRED_CAUSAL_BYTES_VIEW_H_
#define KINDRED_CAUSAL_BYTES_VIEW_H_

#include <memory>
#include <string>
#include <string_view>

#include "causal/edited_bytes.h"
#include "causal/shared_bytes.h"

namespace kindred {

class BytesView {
 public:
  BytesView() = default;
  BytesView(std::string_view bytes) : flat_(bytes) {}
  BytesView(const std::string& bytes) : flat_(bytes) {}
  BytesView(const char* bytes) : flat_(bytes) {}
  BytesView(const SharedBytes& bytes) { Show(bytes); }

  // As an assignment, but what it has joined of the same bytes stays valid.
  void Show(const SharedBytes& bytes) {
    const EditedBytes* const edited = bytes.edited();
    if (edited == nullptr) {
      flat_ = bytes.str();
      edited_ = nullptr;
    } else if (edited_ == nullptr || !edited_->SharesAll(*edited)) {
      edited_ = std::make_shared<const EditedBytes>(*edited);
    }
  }

  size_t size() const { return is_flat() ? flat_.size() : edited_->size(); }
  bool empty() const { return size() == 0; }
  // At least one of the bytes from `offset` on. REQUIRES: offset < size()
  std::string_view PieceAt(size_t offset) const {
    return is_flat() ? flat_.substr(offset) : edited_->PieceAt(offset);
  }
  // REQUIRES: offset + count <= size()
  void AppendTo(std::string* out, size_t offset, size_t count) const {
    if (!is_flat()) return edited_->AppendTo(out, offset, count);
    out->append(flat_, offset, count);
  }
  // Zero behind the end.
  char ByteAt(size_t offset) const { return offset < size() ? PieceAt(offset).front() : '\0'; }

  bool is_flat() const { return edited_ == nullptr; }
  std::string_view str() const { return is_flat() ? flat_ : edited_->joined(); }
  operator std::string_view() const { return str(); }

  friend bool operator==(const BytesView& a, std::string_view b) {
    return a.size() == b.size() && a.str() == b;
  }

 private:
  std::string_view flat_;
  // A copy of its own, so that what is joined does not stay in a cached record.
  std::shared_ptr<const EditedBytes> edited_;
};

}  // namespace kindred

#endif  // KINDRED_CAUSAL_BYTES_VIEW_H_
