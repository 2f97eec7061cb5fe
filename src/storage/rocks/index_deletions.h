// Says which table files of the column kSearch are compacted for their deletions alone: those with
// the range of a dropped index, and those that mostly delete entries, which queries would have to
// pass over. Deleted marks do not count, or each flush would cause a compaction. Any thread.
#ifndef KINDRED_ROCKS_INDEX_DELETIONS_H_
#define KINDRED_ROCKS_INDEX_DELETIONS_H_

#include <rocksdb/table_properties.h>

#include <memory>

namespace kindred {

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> NewCompactOnIndexDeletion();

}  // namespace kindred

#endif  // KINDRED_ROCKS_INDEX_DELETIONS_H_
