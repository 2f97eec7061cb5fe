// Makes the table files of the records. They are RocksDB's block-based tables in one of two forms:
//
//   whole        One filter and one index, which stay in memory while the file is open. A lookup
//                takes about a third less time, as it asks the block cache only for its data block.
//   partitioned  Both are in pieces that the block cache may evict, for data of any size.
//
// A new file is whole while the pinned blocks leave enough of the cache. A file says which form it
// has, so any RocksDB reads both.
//
// Threads: any.
#ifndef KINDRED_ROCKS_RECORD_TABLES_H_
#define KINDRED_ROCKS_RECORD_TABLES_H_

#include <rocksdb/table.h>

#include <memory>

namespace kindred {

// `partitioned` has a block cache, which is charged for both forms.
std::shared_ptr<rocksdb::TableFactory> NewRecordTables(rocksdb::BlockBasedTableOptions partitioned);

}  // namespace kindred

#endif  // KINDRED_ROCKS_RECORD_TABLES_H_
