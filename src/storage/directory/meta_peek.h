#ifndef KINDRED_DIRECTORY_META_PEEK_H_
#define KINDRED_DIRECTORY_META_PEEK_H_

// What can be read of the column `meta` of a closed database, whatever else is damaged. Blocks on
// the disk, and changes nothing. Any thread.
//
// RocksDB reads the tables, and we the logs. Its own way past damage, kSkipAnyCorruptedRecords,
// takes the checksum of an entry that was cut short into that of the next one, and fails then
// (7.8, log::Reader::ReadRecord).

#include <rocksdb/status.h>

#include <string>
#include <vector>

#include "store/store.h"

namespace kindred {

rocksdb::Status ReadWholeOfMeta(const std::string& dir, std::vector<Entry>* entries);

}  // namespace kindred

#endif  // KINDRED_DIRECTORY_META_PEEK_H_
