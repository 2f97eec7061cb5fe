// A JSON value as it is stored. Containers tell their size, so a path skips what it does not
// select, and a change rewrites only itself and the heads of the containers around it.
//
//   value := 0 | 1 | 2                                     null, false, true
//          | 3 zigzag:varint | 4 u64                       an integer; one above INT64_MAX
//          | 5 u64                                         the bits of a finite double
//          | 6 bytes                                       a string in UTF-8
//          | 7 size:u32 count:u32 value*                   an array; `size` is of its elements
//          | 8 size:u32 count:u32 (name:bytes value)*      an object, in the order of insertion
//
// base/bytes.h has the primitives. What is malformed fails the command as damaged. Views; any
// thread.
#ifndef KINDRED_JSON_JSON_VALUE_H_
#define KINDRED_JSON_JSON_VALUE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "tree/node.h"

namespace kindred {

// Containers within each other. Redis loads no deeper document.
inline constexpr size_t kJsonDepthMax = 127;
inline constexpr size_t kJsonBytesMax = size_t{256} << 20;
inline constexpr std::string_view kJsonTooDeep = "ERR recursion limit exceeded";
inline constexpr std::string_view kJsonTooLarge = "ERR the document would have more than 256 MiB";

// The numbers are part of the stored format.
enum class JsonType : uint8_t {
  kNull = 0,
  kFalse = 1,
  kTrue = 2,
  kInteger = 3,
  kUnsigned = 4,
  kFloat = 5,
  kString = 6,
  kArray = 7,
  kObject = 8,
};

class JsonValue {
 public:
  static constexpr size_t kContainerHeadBytes = 9;

  JsonValue() = default;
  // The value with which `bytes` begin. `depth` containers are around it.
  explicit JsonValue(std::string_view bytes, size_t depth = 0);

  JsonType type() const { return static_cast<JsonType>(*begin_); }
  bool is_number() const { return type() >= JsonType::kInteger && type() <= JsonType::kFloat; }
  bool is_bool() const { return type() == JsonType::kFalse || type() == JsonType::kTrue; }
  bool is_string() const { return type() == JsonType::kString; }
  bool is_array() const { return type() == JsonType::kArray; }
  bool is_object() const { return type() == JsonType::kObject; }
  bool is_container() const { return type() >= JsonType::kArray; }
  // As JSON.TYPE tells it.
  std::string_view type_name() const;

  const char* begin() const { return begin_; }
  const char* end() const { return begin_ + bytes_; }
  std::string_view bytes() const { return {begin_, bytes_}; }
  size_t depth() const { return depth_; }

  // REQUIRES, for each: the value is of that type
  int64_t integer() const;
  uint64_t unsigned_integer() const;
  double number() const;  // of any number
  std::string_view string() const;
  size_t size() const;  // of a container

 private:
  const char* begin_ = "";  // null
  uint32_t bytes_ = 1;
  uint32_t depth_ = 0;
};

// An element of an array, or a member of an object.
struct JsonChild {
  const char* begin = nullptr;  // of its name, if it has one
  std::string_view name;
  JsonValue value;
};

// for (JsonChildren children(value); children.Next();) ... A scalar has none.
class JsonChildren {
 public:
  explicit JsonChildren(const JsonValue& parent)
      : rest_(parent.is_container() ? parent.bytes().substr(JsonValue::kContainerHeadBytes) : ""),
        has_names_(parent.is_object()),
        depth_(parent.depth() + 1) {}

  bool Next() {
    if (rest_.empty()) return false;
    child_.begin = rest_.data();
    if (has_names_) child_.name = TakeBytes(TakeVarint(&rest_), &rest_);
    child_.value = JsonValue(rest_, depth_);
    rest_.remove_prefix(child_.value.bytes().size());
    return true;
  }
  // Next then reads the child that begins there.
  void SkipTo(const char* begin) { rest_ = {begin, rest_.end()}; }
  const JsonChild& operator*() const { return child_; }
  const JsonChild* operator->() const { return &child_; }

 private:
  std::string_view rest_;
  const bool has_names_;
  const size_t depth_;
  JsonChild child_;
};

// Appends encoded values to a string.
class JsonEncoder {
 public:
  explicit JsonEncoder(std::string* out) : out_(out) {}

  void Null() { Tag(JsonType::kNull); }
  void Bool(bool value) { Tag(value ? JsonType::kTrue : JsonType::kFalse); }
  void Integer(int64_t value);
  void Unsigned(uint64_t value);
  void Float(double value);
  void String(std::string_view value);
  void Name(std::string_view name) { ByteWriter(out_).Bytes(name); }

  // Returns where the container begins, for Close.
  size_t Open(JsonType type);
  void Close(size_t begin, size_t count);

 private:
  void Tag(JsonType type) { out_->push_back(static_cast<char>(type)); }

  std::string* out_;
};

// What follows the first byte of a container.
std::string JsonContainerHead(size_t bytes, size_t count);

}  // namespace kindred

#endif  // KINDRED_JSON_JSON_VALUE_H_
