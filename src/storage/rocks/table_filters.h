// Tells which of the database's files may have a key: Bloom filters, denser where they pay.
//
// Most keys are in the last level's files, and a look-up asks one of those at most. Before that it
// asks all that was flushed lately, up to twenty files. With one false alarm in a hundred for each
// a new key would read a block, and often from the disk, in one write of ten. So files above the
// last level get more bits for each key, which are few keys.
#ifndef KINDRED_ROCKS_TABLE_FILTERS_H_
#define KINDRED_ROCKS_TABLE_FILTERS_H_

#include <rocksdb/filter_policy.h>

#include <memory>

namespace kindred {

std::shared_ptr<const rocksdb::FilterPolicy> MakeTableFilters();

}  // namespace kindred

#endif  // KINDRED_ROCKS_TABLE_FILTERS_H_
