// Reads the definitions of search indexes, which Redis 8 and Redis Stack 7.2 and later write as
// data of the module type ft_index0, in its versions 22 to 27. rdb/module_values.h has the
// encoding. A `text` is a string that ends with a zero byte.
//
//   data   := when count index*
//   index  := name:text flags count field* rule [stop_words] [synonyms] timeout count alias:text*
//   field  := name:text (0 | 1 path:text) type options sort_place, and what its type adds
//   rule   := type:text count prefix:text* 4*(0 | 1 text) score:f64 language [index_all]
//
// Options that Kindred lacks are kept, so that FT.CREATE names them. Pure functions.
#ifndef KINDRED_RDB_INDEX_DEFINITIONS_H_
#define KINDRED_RDB_INDEX_DEFINITIONS_H_

#include <string>
#include <vector>

#include "rdb/encoding.h"

namespace kindred {

inline constexpr std::string_view kIndexModuleName = "ft_index0";

struct RdbIndexes {
  std::vector<std::vector<std::string>> commands;  // FT.CREATE and FT.ALIASUPDATE
  std::vector<std::string> left_out;               // phrases
};

// Consumes the module's values, whether it understands them or not. Only broken framing fails the
// command (tree/tree_stop.h).
RdbIndexes ParseIndexDefinitions(uint64_t version, RdbReader& in);

}  // namespace kindred

#endif  // KINDRED_RDB_INDEX_DEFINITIONS_H_
