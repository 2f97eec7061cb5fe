// How a blocking command tells its session that it has found nothing. To the rest of the node it is
// a command like any other, with an error as its reply. The session keeps that from the client,
// waits, and submits the command again.
//
//   reply := "BLOCKED " timeout_ms (" " index " " word)*
//
// A plain value.
#ifndef KINDRED_COMMAND_BLOCKING_H_
#define KINDRED_COMMAND_BLOCKING_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kindred {

struct BlockRequest {
  uint64_t timeout_ms = 0;  // 0: for ever
  // Arguments that are to be replaced from now on, such as XREAD's "$" by an id. No word has a
  // space.
  std::vector<std::pair<size_t, std::string>> words = {};

  std::string Encode() const;
  // Of a reply in RESP. Nothing: it is any other.
  static std::optional<BlockRequest> OfReply(std::string_view reply);
};

}  // namespace kindred

#endif  // KINDRED_COMMAND_BLOCKING_H_
