#ifndef KINDRED_DIRECTORY_LEFTOVERS_H_
#define KINDRED_DIRECTORY_LEFTOVERS_H_

// Removes the tables in a directory that are no part of its database, as a compaction leaves them
// whose process was killed, and the files whose deletion had begun. RocksDB does so when it opens a
// database to write, which such leftovers may have no room for.

#include <rocksdb/db.h>

#include <string>
#include <vector>

namespace kindred {

// `db` is open to be read, with all its columns, and nobody writes to the directory.
void RemoveLeftovers(const std::string& dir, rocksdb::DB& db,
                     const std::vector<rocksdb::ColumnFamilyHandle*>& columns);

}  // namespace kindred

#endif  // KINDRED_DIRECTORY_LEFTOVERS_H_
