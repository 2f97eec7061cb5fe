// Bytes that are read once, in order: a file, a socket or a string. A reader consumes only what it
// uses, so another reader can go on where it has ended. One thread.
#ifndef KINDRED_RDB_BYTE_SOURCE_H_
#define KINDRED_RDB_BYTE_SOURCE_H_

#include <cstddef>
#include <string_view>

#include "absl/status/statusor.h"

namespace kindred {

class ByteSource {
 public:
  virtual ~ByteSource() = default;

  // Some of the next bytes; it waits until there is one. Empty: the input has ended. The view is
  // valid until the next Peek().
  virtual absl::StatusOr<std::string_view> Peek() = 0;
  // REQUIRES: the last Peek() has shown so many bytes that are not consumed yet
  virtual void Consume(size_t bytes) = 0;
};

class StringSource final : public ByteSource {
 public:
  // `bytes` outlives it.
  explicit StringSource(std::string_view bytes) : rest_(bytes) {}

  absl::StatusOr<std::string_view> Peek() override { return rest_; }
  void Consume(size_t bytes) override { rest_.remove_prefix(bytes); }

 private:
  std::string_view rest_;
};

}  // namespace kindred

#endif  // KINDRED_RDB_BYTE_SOURCE_H_
