// A large record is a *body*. It is in the value log (vlog/place.h), or in format 6 in the column
// `bodies`; batches name that column for both. Under the same key, `records` has its *header*
// (replica/record_header.h). A read of `records` returns both, one behind the other, unless it asks
// for headers only.
//
//   header := 0xfd content:bytes
//
// Pure functions, any thread.
#ifndef KINDRED_STORE_HEADER_H_
#define KINDRED_STORE_HEADER_H_

#include <string>
#include <string_view>

#include "base/bytes.h"

namespace kindred {

// No record or patch begins with it.
inline constexpr char kHeaderMark = '\xfd';

inline bool HasHeader(std::string_view value) { return value.starts_with(kHeaderMark); }

inline std::string MakeHeader(std::string_view content) {
  std::string header(1, kHeaderMark);
  ByteWriter(&header).Bytes(content);
  return header;
}

// REQUIRES: HasHeader(value)
inline std::string_view ContentOfHeader(std::string_view value) {
  return ByteReader(value.substr(1)).Bytes();
}

// The record, whether or not a header is before it. Empty if there is only a header.
inline std::string_view WithoutHeader(std::string_view value) {
  if (!HasHeader(value)) return value;
  ByteReader in(value.substr(1));
  in.Bytes();
  return in.Raw(in.remaining());
}

inline bool IsOnlyHeader(std::string_view value) {
  return HasHeader(value) && WithoutHeader(value).empty();
}

}  // namespace kindred

#endif  // KINDRED_STORE_HEADER_H_
