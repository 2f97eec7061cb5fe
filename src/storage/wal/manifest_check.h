#ifndef KINDRED_WAL_MANIFEST_CHECK_H_
#define KINDRED_WAL_MANIFEST_CHECK_H_

// RocksDB's MANIFEST, which lists the tables, has the fragments of a log (wal/log_format.h), and
// their checksums do not cover their lengths. If a length in the last block reaches past the end of
// the file, RocksDB takes that for a write that a crash has cut short. It drops the rest of the
// file, and deletes the tables that were listed there. It reports a wrong checksum itself.
//
// Source: RocksDB 7.8, db/log_reader.cc. Pure functions of the files. Any thread.

#include <string>
#include <string_view>

namespace kindred {

// Whether a fragment only seems to be cut short: it is whole with another length, or a whole one
// lies behind its header. A crash leaves neither.
bool HasDamagedLength(std::string_view last_block);

// The same for the MANIFEST of a data directory. False if that cannot be read.
bool ManifestHasDamagedLength(const std::string& dir);

}  // namespace kindred

#endif  // KINDRED_WAL_MANIFEST_CHECK_H_
