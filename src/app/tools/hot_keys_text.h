#ifndef KINDRED_TOOLS_HOT_KEYS_TEXT_H_
#define KINDRED_TOOLS_HOT_KEYS_TEXT_H_

// The table of `kindred hot`, made of what the nodes of a cluster tell. A pure function.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace kindred {

// What one node says of a key that its own clients use.
struct ToldKey {
  std::string key;  // any bytes; shortened if it is long
  int64_t db = 0;
  int64_t slot = 0;  // tells long keys apart that begin alike
  double per_s = 0;
  double written = 0;   // a share of that
  std::string primary;  // "host:port"
};

// The `count` hottest keys of all nodes together, the hottest first. Keys are quoted, and stand
// last in their lines: whatever they are they break no table.
std::string HotKeysText(const std::vector<ToldKey>& told, size_t count);

}  // namespace kindred

#endif  // KINDRED_TOOLS_HOT_KEYS_TEXT_H_
