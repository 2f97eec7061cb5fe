#ifndef KINDRED_WAL_LOG_WRITER_H_
#define KINDRED_WAL_LOG_WRITER_H_

// Puts entries into the form of RocksDB's logs (wal/log_format.h). RocksDB writes its logs itself;
// this is for the new copy of a damaged one.
//
// Threads: one.

#include <cstddef>
#include <string>
#include <string_view>

namespace kindred {

class LogWriter {
 public:
  // Returns what comes next in the file.
  std::string Append(std::string_view entry);

 private:
  size_t position_ = 0;  // in the block
};

}  // namespace kindred

#endif  // KINDRED_WAL_LOG_WRITER_H_
