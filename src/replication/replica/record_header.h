// What walks know of a stored record: its context, and of each version the dot, times, type, size
// and the head of a collection. For a large record it is stored beside the body (store/header.h).
//
//   content := outline:record omitted:varint*        one number for each version
//
// A plain value.
#ifndef KINDRED_REPLICA_RECORD_HEADER_H_
#define KINDRED_REPLICA_RECORD_HEADER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/inlined_vector.h"
#include "causal/record.h"

namespace kindred {

class RecordHeader {
 public:
  // The header that is stored for a record.
  static std::string Encode(const Record& record);
  // Of a value of the column `records`, which may also be a small record. Nothing: it is neither.
  static std::optional<RecordHeader> Decode(std::string_view value);

  // The record with its payloads cut off. It has the record's digest. Unless omitted_bytes() is 0,
  // it must not be stored or copied to a replica, and is cached only as an outline.
  const Record& outline() const { return outline_; }
  uint64_t omitted_bytes() const;

  // Applies a flush.
  void DropUpTo(uint64_t watermark);

 private:
  Record outline_;
  absl::InlinedVector<uint64_t, 1> omitted_;  // by version; empty for a small record
};

// Whether it is to be stored as a header and a body. Never if `bytes_min` is 0.
bool IsLargeRecord(const Record& record, size_t bytes_min);

}  // namespace kindred

#endif  // KINDRED_REPLICA_RECORD_HEADER_H_
