// Bytes of which a copy costs little, however many they are: copies of large ones share their
// memory. A value passes through many hands on its way (a change, messages, a record that is
// logged and one that is shown), and would otherwise be in memory once for each. A long string also
// shares its memory with its next versions (causal/edited_bytes.h).
//
// A plain value: copies may belong to different threads, and none sees what is done to another.
#ifndef KINDRED_CAUSAL_SHARED_BYTES_H_
#define KINDRED_CAUSAL_SHARED_BYTES_H_

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "base/bytes.h"
#include "causal/edited_bytes.h"

namespace kindred {

class SharedBytes {
 public:
  // Fewer are copied as quickly as they are shared, and found more quickly.
  static constexpr size_t kSharedMin = 4096;
  // Fewer are copied to be edited.
  static constexpr size_t kEditedMin = size_t{32} << 10;

  SharedBytes() = default;
  SharedBytes(std::string bytes) : bytes_(std::move(bytes)) {
    if (size() >= kSharedMin) Share();
  }
  SharedBytes(const char* bytes) : SharedBytes(std::string(bytes)) {}

  // Uses the room that it has, if it can.
  void Assign(std::string_view bytes) {
    std::string* own = std::get_if<std::string>(&bytes_);
    if (own != nullptr && bytes.size() < kSharedMin) {
      own->assign(bytes);
    } else {
      *this = std::string(bytes);
    }
  }

  // For fewer than kSharedMin that are about to be copied several times.
  void Share();
  // The bytes, to be changed. Few, or those that others share, are copied with room for `more`.
  std::string Release(size_t more) &&;

  // Applies edits (base/edits.h), at an amortized cost that does not depend on size(). False: these
  // are no edits, and nothing was changed.
  bool Edit(std::string_view edits);
  // As EditsBetween. It does not read what the two share.
  std::optional<std::string> EditsSince(const SharedBytes& before, size_t bytes_max) const;
  // Null: the bytes lie in one piece.
  const EditedBytes* edited() const {
    const Edited* bytes = std::get_if<Edited>(&bytes_);
    return bytes != nullptr ? bytes->get() : nullptr;
  }

  // As ByteWriter::Bytes.
  void Encode(ByteWriter& out) const;

  // Edited bytes are joined, and take twice their memory from then on. So what may be a client's
  // string is read through a BytesView.
  const std::string& str() const {
    const std::string* own = std::get_if<std::string>(&bytes_);
    return own != nullptr ? *own : shared();
  }
  operator const std::string&() const { return str(); }
  operator std::string_view() const { return str(); }
  size_t size() const { return edited() != nullptr ? edited()->size() : str().size(); }
  bool empty() const { return size() == 0; }
  size_t capacity() const {
    return edited() != nullptr ? edited()->MemoryBytes() : str().capacity();
  }

  friend bool operator==(const SharedBytes& a, const SharedBytes& b) {
    if (a.edited() != nullptr || b.edited() != nullptr)
      return a.size() == b.size() && a.EditsSince(b, 0).has_value();
    return &a.str() == &b.str() || a.str() == b.str();
  }

 private:
  using Shared = std::shared_ptr<std::string>;        // null once it was moved from
  using Edited = std::shared_ptr<const EditedBytes>;  // likewise

  const std::string& shared() const;
  EditedBytes AsEdited() const;

  std::variant<std::string, Shared, Edited> bytes_;
};

}  // namespace kindred

#endif  // KINDRED_CAUSAL_SHARED_BYTES_H_
