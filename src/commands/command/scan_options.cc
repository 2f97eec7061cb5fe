#include "command/scan_options.h"

#include <cctype>
#include <cerrno>
#include <cstdlib>
#include <string>
#include <vector>

#include "command/handler_tools.h"
#include "topology/slot.h"

namespace kindred {
namespace {

constexpr std::string_view kCursorTag = "0-{0}-";

}  // namespace

// Redis asks strtoul, which takes a sign and an empty text, too.
bool ParseCursor(std::string_view text, uint64_t* cursor) {
  if (!text.empty() && std::isspace(static_cast<unsigned char>(text[0]))) return false;
  const std::string terminated(text);
  char* end = nullptr;
  errno = 0;
  *cursor = std::strtoull(terminated.c_str(), &end, 10);
  return errno != ERANGE && end == terminated.c_str() + terminated.size();
}

bool ParseScan(Args args, ScanOptions* out, ReplyWriter& reply) {
  if (!ParseCursor(args[1], &out->cursor)) {
    reply.Error(kInvalidCursor);
    return false;
  }
  for (size_t i = 2; i < args.size(); i += 2) {
    const bool has_value = i + 1 < args.size();
    if (has_value && SameWord(args[i], "count")) {
      if (!ExpectInteger(args[i + 1], &out->count, reply)) return false;
      if (out->count >= 1) continue;
    } else if (has_value && SameWord(args[i], "match")) {
      out->pattern = args[i + 1];
      continue;
    } else if (has_value && SameWord(args[i], "type")) {
      out->type = args[i + 1];
      continue;
    }
    reply.Error(kSyntax);
    return false;
  }
  return true;
}

bool ParseClusterScan(Args args, ScanOptions* out, ReplyWriter& reply) {
  const auto refuse = [&](std::string_view error) { return reply.Error(error), false; };
  const std::optional<int64_t> cursor = args[1] == "0" ? 0
                                        : !args[1].starts_with(kCursorTag)
                                            ? std::nullopt
                                            : ParseInt64(args[1].substr(kCursorTag.size()));
  if (cursor.value_or(-1) < 0 || *cursor >> 32 >= int64_t{kSlots})
    return refuse("ERR Invalid cursor");
  std::vector<std::string_view> scan = {args[0], "0"};
  for (size_t i = 2; i < args.size(); i += 2) {
    if (i + 1 == args.size()) return refuse(kSyntax);
    if (!SameWord(args[i], "slot")) {
      scan.insert(scan.end(), {args[i], args[i + 1]});
      continue;
    }
    if (out->slot.has_value()) return refuse("ERR SLOT option can only be specified once");
    const int64_t slot = ParseInt64(args[i + 1]).value_or(-1);
    if (slot < 0 || slot >= int64_t{kSlots}) return refuse("ERR Invalid or out of range slot");
    if (*cursor != 0 && *cursor >> 32 != slot)
      return refuse("ERR Cursor slot mismatch with SLOT argument");
    out->slot = static_cast<uint16_t>(slot);
  }
  if (!ParseScan(scan, out, reply)) return false;
  out->cursor = static_cast<uint64_t>(*cursor);
  return true;
}

std::string ClusterScanCursor(uint64_t cursor) {
  return cursor == 0 ? "0" : std::string(kCursorTag) + std::to_string(cursor);
}

}  // namespace kindred
