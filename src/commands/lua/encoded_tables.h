// Where the tables of one value lie in the output of an encoder, so that a table that is met again
// is copied and not walked. Tables that refer to each other several times expand exponentially.
// Copying gets such a value to its end, or to the memory limit, at the speed of memcpy.
//
// An encoder runs no Lua code and creates no tables, so an address stands for one table throughout.
// Lives on the stack of one call.
#ifndef KINDRED_LUA_ENCODED_TABLES_H_
#define KINDRED_LUA_ENCODED_TABLES_H_

#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include "lua/api.h"

namespace kindred {

class EncodedTables {
 public:
  // For the table at the top of the stack, whose encoding may depend on `depth`. Returns true if it
  // has appended a copy to the string that `reserve(bytes)` returns.
  template <typename Reserve>
  [[gnu::noinline]] bool Copy(lua_State* lua, int depth, const Reserve& reserve) const {
    // A walk passes over a table's empty slots uncounted, and any table may be the largest block.
    LuaMeter& meter = LuaMeter::Of(lua);
    meter.Charge(lua, meter.largest_block() / kBlockBytesPerFuel);
    const auto known = spans_.find({lua_topointer(lua, -1), depth});
    if (known == spans_.end()) return false;
    std::string& out = reserve(known->second.size);
    out.append(out, known->second.begin, known->second.size);
    return true;
  }

  // The table at `index` of the stack was encoded between these offsets.
  [[gnu::noinline]] void Note(lua_State* lua, int index, int depth, size_t begin, size_t end) {
    if (end - begin < kBytesMin) return;
    if (spans_.size() == kSpansMax) spans_.clear();
    spans_[{lua_topointer(lua, index), depth}] = {begin, end - begin};
  }

 private:
  static constexpr size_t kBytesMin = 1024;   // shorter ones are walked again
  static constexpr size_t kSpansMax = 65536;  // beyond that all are forgotten
  static constexpr size_t kBlockBytesPerFuel = size_t{64} << 10;

  struct Span {
    size_t begin = 0;
    size_t size = 0;
  };
  std::map<std::pair<const void*, int>, Span> spans_;
};

}  // namespace kindred

#endif  // KINDRED_LUA_ENCODED_TABLES_H_
