// Lets a thread look keys up in RocksDB without waiting for the device. Within a PageCacheOnly
// scope, tables and blob files are read with RWF_NOWAIT (preadv2(2)). A read that the kernel's page
// cache cannot serve in full is *refused*, and so is the opening of a file.
//
// RocksDB sees a refusal as an I/O error of that one lookup. Versions 7.8 and 9.10 cache no failed
// block, table or blob file, and only writes, flushes and compactions set a background error. But
// they ignore the error for a filter, and 7.8 reports it as corruption for a blob. So the caller
// asks is_refused(), and does not go by the status.
//
// Threads: a scope belongs to the thread that made it. Others read as usual.
#ifndef KINDRED_ROCKS_PAGE_CACHE_READS_H_
#define KINDRED_ROCKS_PAGE_CACHE_READS_H_

#include <rocksdb/file_system.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

namespace kindred {

class PageCacheOnly {
 public:
  // A larger read is refused: it would take long to copy, check and decompress.
  static constexpr size_t kReadBytesMax = size_t{128} << 10;

  enum class OnMiss { kNothing, kStartReading };  // the second may wait for a busy device

  explicit PageCacheOnly(OnMiss on_miss = OnMiss::kNothing);
  ~PageCacheOnly();
  PageCacheOnly(const PageCacheOnly&) = delete;
  PageCacheOnly& operator=(const PageCacheOnly&) = delete;

  // False once the kernel or the file system has turned out to lack RWF_NOWAIT.
  static bool IsSupported();
  // False while an event loop should keep to the block cache:
  //   - RWF_NOWAIT is not supported.
  //   - Another thread opens a file. RocksDB makes all lookups in that file wait for it.
  //   - A refusal was slow. Some kernels start to read ahead, and wait if the device's queue is
  //   full.
  static bool IsAdvisable();

  // Of this thread; null if it has none.
  static PageCacheOnly* Current();
  // False: it is refused. Errors and the end of the file are left to a read that waits.
  bool Read(int descriptor, uint64_t offset, std::span<char> into);

  bool is_refused() const { return is_refused_; }
  size_t bytes() const { return bytes_; }  // that the kernel was asked for

 private:
  friend class PageCacheFileSystem;

  const OnMiss on_miss_;
  bool is_refused_ = false;
  size_t bytes_ = 0;
};

// `base`, but for the files that are read at random.
std::shared_ptr<rocksdb::FileSystem> WithPageCacheReads(
    const std::shared_ptr<rocksdb::FileSystem>& base);

}  // namespace kindred

#endif  // KINDRED_ROCKS_PAGE_CACHE_READS_H_
