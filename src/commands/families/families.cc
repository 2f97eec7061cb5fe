#include "families/families.h"

#include "bloom/bloom_families.h"
#include "geo/geo_families.h"
#include "hashes/hash_families.h"
#include "hyperloglog/hyperloglog_families.h"
#include "json/json_families.h"
#include "lists/list_families.h"
#include "sets/set_families.h"
#include "sort/sort_families.h"
#include "sorted_sets/sorted_set_families.h"
#include "streams/stream_families.h"

namespace kindred {

std::vector<std::span<const CommandRow>> DataCommandFamilies() {
  std::vector<std::span<const CommandRow>> all = {
      StringCommands(), StringSetCommands(), StringRangeCommands(), CounterCommands(),
      BitmapCommands(), BitfieldCommands(),  BitopCommands(),       LcsCommands(),
      KeyCommands(),    ExpiryCommands(),    RenameCommands(),      DumpCommands(),
      ObjectCommands(), KeyspaceCommands(),  ExtensionCommands(),   ConditionalCommands(),
      IncrexCommands()};
  for (const auto& families :
       {HashFamilies(), SetFamilies(), ListFamilies(), SortedSetFamilies(), GeoFamilies(),
        StreamFamilies(), HyperLogLogFamilies(), SortFamilies(), JsonFamilies(), BloomFamilies()}) {
    all.insert(all.end(), families.begin(), families.end());
  }
  return all;
}

}  // namespace kindred
