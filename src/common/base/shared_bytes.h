// Bytes of which a copy costs little, however many they are: copies of large ones share their
// memory. A value passes through many hands on its way (a change, messages, a record that is
// logged and one that is shown), and would otherwise be in memory once for each.
//
// A plain value: copies may belong to different threads, and none sees what is done to another.
#ifndef KINDRED_BASE_SHARED_BYTES_H_
#define KINDRED_BASE_SHARED_BYTES_H_

#include <memory>
#include <string>
#include <string_view>
#include <variant>

namespace kindred {

class SharedBytes {
 public:
  // Fewer are copied as quickly as they are shared, and found more quickly.
  static constexpr size_t kSharedMin = 4096;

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

  const std::string& str() const {
    const std::string* own = std::get_if<std::string>(&bytes_);
    return own != nullptr ? *own : shared();
  }
  operator const std::string&() const { return str(); }
  operator std::string_view() const { return str(); }
  size_t size() const { return str().size(); }
  bool empty() const { return str().empty(); }

  friend bool operator==(const SharedBytes& a, const SharedBytes& b) {
    return &a.str() == &b.str() || a.str() == b.str();
  }

 private:
  using Shared = std::shared_ptr<std::string>;  // null once it was moved from

  const std::string& shared() const;

  std::variant<std::string, Shared> bytes_;
};

}  // namespace kindred

#endif  // KINDRED_BASE_SHARED_BYTES_H_
