#ifndef KINDRED_WAL_MANIFEST_CHECK_H_
#define KINDRED_WAL_MANIFEST_CHECK_H_

// RocksDB's MANIFEST, which lists the tables, has the fragments of a log (wal/log_format.h).
// RocksDB takes a lost end, a header of zeros, or a length that reaches past the end of the file
// for what a crash has left. It goes on without those records, and deletes the tables that they
// list. The sync mark (wal/sync_mark.h) tells such damage from a crash.
//
// Source: RocksDB 7.8, db/log_reader.cc. Pure functions of the files. Any thread.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kindred {

// "MANIFEST-000012" is 12. Nothing: it is not the name of a manifest.
std::optional<uint64_t> ManifestNumber(std::string_view name);

// The first byte of a data directory's MANIFEST that was synced, and is in no whole fragment.
// Nothing also if it has no mark, or cannot be read, which RocksDB reports itself.
std::optional<uint64_t> FindManifestDamage(const std::string& dir);

}  // namespace kindred

#endif  // KINDRED_WAL_MANIFEST_CHECK_H_
