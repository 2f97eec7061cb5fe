// The arguments of XREAD and XREADGROUP:
//
//   [GROUP group consumer] [COUNT count] [BLOCK milliseconds] [CLAIM idle] [NOACK]
//   STREAMS key... id...
//
// A plain value with views into the arguments.
#ifndef KINDRED_STREAMS_READ_REQUEST_H_
#define KINDRED_STREAMS_READ_REQUEST_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "command/row.h"

namespace kindred {

struct StreamReadRequest {
  std::string_view group;
  std::string_view consumer;
  uint64_t count = UINT64_MAX;         // for each stream
  std::optional<uint64_t> timeout_ms;  // nothing: it does not block; 0: for ever
  std::optional<uint64_t> claim_ms;    // pending entries that are idle so long come first
  bool needs_ack = true;
  size_t ids_at = 0;  // the index of the first key's id among the arguments

  // Fails the command with Redis's error if they are malformed. The ids are not looked at.
  static StreamReadRequest Parse(Args args, bool is_for_group, const Call& call);
};

// For `find_keys`. Wherever Parse succeeds, these are the keys that it means.
KeyRange KeysOfStreamRead(Args args);

}  // namespace kindred

#endif  // KINDRED_STREAMS_READ_REQUEST_H_
