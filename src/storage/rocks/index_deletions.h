// Says which table files of the columns kSearch and kExpiry are compacted for their deletions
// alone: those with a deleted range, and those that mostly delete entries, which queries would have
// to pass over. Deleted marks do not count, or each flush would cause a compaction. Any thread.
#ifndef KINDRED_ROCKS_INDEX_DELETIONS_H_
#define KINDRED_ROCKS_INDEX_DELETIONS_H_

#include <rocksdb/db.h>
#include <rocksdb/table_properties.h>

#include <memory>

namespace kindred {

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> NewCompactOnIndexDeletion();

// Whether it pays to merge all levels of such a column. It may read from the disk.
bool HasManyDeletions(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* column);

}  // namespace kindred

#endif  // KINDRED_ROCKS_INDEX_DELETIONS_H_
