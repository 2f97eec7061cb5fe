#ifndef KINDRED_WAL_LOG_FILE_SYSTEM_H_
#define KINDRED_WAL_LOG_FILE_SYSTEM_H_

// RocksDB's own file system, but for its write-ahead logs: behind what is written they are filled
// with zeros, so that what comes next overwrites blocks that are there. The sync of a file that has
// grown has to write the file's inode as well, one more trip to the disk, and to reserve the blocks
// by fallocate does not spare it that. On ext4, 4 KiB and fdatasync, medians of 1500 (2026-11-22):
//
//   appended 209 us    reserved by fallocate 201-210 us    overwriting zeros 133 us
//
// The zeros are nothing new to RocksDB's reader: it takes a header of zeros for the end of what was
// written to its block, and goes on to the next, so that a log that was not closed ends there. A
// log that is closed is cut to what was written.
//
// Such a log also leaves the page cache as it is synced, so it uses the same few pages again and
// again. A hypervisor with free page reporting stalls the disk while it takes back the memory of a
// deleted log, on Firecracker for 0.1 s and more.
//
// After each sync of a log or a manifest its length is noted beside it (wal/sync_mark.h).
//
// When RocksDB reads a log or a manifest, a fragment whose type is damaged is made to fail its
// checksum. RocksDB 9.10 takes some types for those of a recycled log before it looks at the
// checksum, and then reads the same header for ever (log::Reader::ReadPhysicalRecord).
//
// Threads: as RocksDB's.

#include <rocksdb/env.h>

#include <cstddef>

namespace kindred {

// Zeros are written up to the next multiple of this. So they never
// end within a block of RocksDB's (32 KiB).
inline constexpr size_t kLogAheadBytes = size_t{256} << 10;
// The zeros double the bytes that reach the device. While writes are this large on average, that
// costs more than it saves, and the log just grows.
inline constexpr size_t kLargeLogWriteBytes = size_t{8} << 10;

// With and without the zeros. Both live as long as the process.
rocksdb::Env* LogAheadEnv();
rocksdb::Env* PlainLogEnv();

}  // namespace kindred

#endif  // KINDRED_WAL_LOG_FILE_SYSTEM_H_
