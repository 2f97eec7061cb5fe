#include "rocks/page_cache_reads.h"

#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "base/check.h"
#include "base/mutex.h"

namespace kindred {

namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using PauseClock = std::chrono::steady_clock;

// RocksDB does not say when it has finished opening a file. That takes at most so many reads,
// with short gaps between them.
constexpr int kReadsOfOpening = 12;
constexpr std::chrono::milliseconds kPauseForOpening(3);
// A loop spends at most a twentieth of its time in refusals that take longer than this.
constexpr std::chrono::milliseconds kSlowRefusal(2);
constexpr int kPauseOfSlowRefusal = 20;
constexpr std::chrono::seconds kPauseMax(10);

thread_local PageCacheOnly* page_cache_scope = nullptr;
std::atomic<bool> has_nowait{true};
std::atomic<int> opening_steps{0};
std::atomic<PauseClock::time_point> paused_until{};

void PauseFor(PauseClock::duration time) {
  const auto until = PauseClock::now() + std::min<PauseClock::duration>(time, kPauseMax);
  for (auto seen = paused_until.load(); seen < until;) {
    if (paused_until.compare_exchange_weak(seen, until)) return;
  }
}

// Lasts for one system call of a thread that opens a file.
struct OpeningStep {
  OpeningStep() { ++opening_steps; }
  ~OpeningStep() {
    PauseFor(kPauseForOpening);
    --opening_steps;
  }
};

IOStatus StatusOfErrno(const char* action, const std::string& path) {
  const int error = errno;
  const std::string what = action + path, why = std::generic_category().message(error);
  if (error == ENOENT) return IOStatus::PathNotFound(what, why);
  return IOStatus::IOError(what, why);
}

}  // namespace

// RocksDB 7.8 keeps a blob file open after it has deleted it, so the file's space would stay in
// use.
class OpenBlobFiles {
 public:
  void Add(const std::string& path, std::atomic<int>* descriptor) {
    if (!path.ends_with(".blob")) return;
    std::lock_guard lock(mutex_);
    descriptors_.emplace(path, descriptor);
  }

  void Remove(const std::string& path, const std::atomic<int>* descriptor) {
    std::lock_guard lock(mutex_);
    const auto [begin, end] = descriptors_.equal_range(path);
    const auto found =
        std::find_if(begin, end, [&](const auto& each) { return each.second == descriptor; });
    if (found != end) descriptors_.erase(found);
  }

  // REQUIRES: nobody reads it any more
  void Close(const std::string& path) {
    std::lock_guard lock(mutex_);
    while (const auto open = descriptors_.extract(path)) close(open.mapped()->exchange(-1));
  }

 private:
  Mutex mutex_;
  std::multimap<std::filesystem::path, std::atomic<int>*> descriptors_ GUARDED_BY(mutex_);
};

// RocksDB's own class hides its descriptor, and a second one would halve the files that can be
// open.
class PageCacheFile : public rocksdb::FSRandomAccessFile {
 public:
  PageCacheFile(std::string path, int descriptor, std::shared_ptr<OpenBlobFiles> blob_files)
      : path_(std::move(path)), blob_files_(std::move(blob_files)), descriptor_(descriptor) {
    blob_files_->Add(path_, &descriptor_);
  }
  ~PageCacheFile() override {
    blob_files_->Remove(path_, &descriptor_);
    if (descriptor_ >= 0) close(descriptor_);
  }

  IOStatus Read(uint64_t offset, size_t bytes, const IOOptions&, rocksdb::Slice* result,
                char* scratch, IODebugContext*) const override {
    *result = {scratch, 0};
    PageCacheOnly* const scope = page_cache_scope;
    if (scope == nullptr) return ReadAndWait(offset, bytes, result, scratch);
    if (opening_reads_ > 0) opening_reads_ = 0;  // a lookup has found it open
    if (!scope->Read(descriptor_, offset, {scratch, bytes})) return IOStatus::IOError();
    *result = {scratch, bytes};
    return IOStatus::OK();
  }

  IOStatus Prefetch(uint64_t offset, size_t bytes, const IOOptions&, IODebugContext*) override {
    if (page_cache_scope != nullptr) return IOStatus::OK();  // it may wait for a busy device
    std::optional<OpeningStep> step;
    if (opening_reads_ > 0) step.emplace();
    Advise(static_cast<off_t>(offset), bytes, POSIX_FADV_WILLNEED);
    return IOStatus::OK();
  }

  void Hint(AccessPattern pattern) override {
    if (pattern == kNormal) Advise(0, 0, POSIX_FADV_NORMAL);
    if (pattern == kRandom) Advise(0, 0, POSIX_FADV_RANDOM);
    if (pattern == kSequential) Advise(0, 0, POSIX_FADV_SEQUENTIAL);
  }

 private:
  void Advise(off_t offset, size_t bytes, int advice) const {
    posix_fadvise(descriptor_, offset, static_cast<off_t>(bytes), advice);
  }

  IOStatus ReadAndWait(uint64_t offset, size_t bytes, rocksdb::Slice* result, char* scratch) const {
    std::optional<OpeningStep> step;
    if (opening_reads_ > 0 && opening_reads_-- > 0) step.emplace();
    size_t done = 0;
    while (done < bytes) {
      const ssize_t got =
          pread(descriptor_, scratch + done, bytes - done, static_cast<off_t>(offset + done));
      if (got == 0) break;
      if (got < 0 && errno != EINTR) return StatusOfErrno("cannot read ", path_);
      if (got > 0) done += static_cast<size_t>(got);
    }
    *result = {scratch, done};
    return IOStatus::OK();
  }

  const std::string path_;
  const std::shared_ptr<OpenBlobFiles> blob_files_;
  std::atomic<int> descriptor_;                              // -1: the file is deleted
  mutable std::atomic<int> opening_reads_{kReadsOfOpening};  // that may be left
};

class PageCacheFileSystem : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "kindred.PageCacheFileSystem"; }

  IOStatus NewRandomAccessFile(const std::string& path, const rocksdb::FileOptions&,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                               IODebugContext*) override {
    if (page_cache_scope != nullptr) return RefuseToOpen();
    const OpeningStep step;
    const auto descriptor =
        static_cast<int>(TEMP_FAILURE_RETRY(open(path.c_str(), O_RDONLY | O_CLOEXEC)));
    if (descriptor < 0) return StatusOfErrno("cannot open ", path);
    // A new access time may wait for the journal. Only the file's owner can turn that off.
    fcntl(descriptor, F_SETFL, O_NOATIME);
    *file = std::make_unique<PageCacheFile>(path, descriptor, blob_files_);
    return IOStatus::OK();
  }

  IOStatus DeleteFile(const std::string& path, const IOOptions& options,
                      IODebugContext* debug) override {
    blob_files_->Close(path);
    return FileSystemWrapper::DeleteFile(path, options, debug);
  }

  // A file that is deleted bit by bit gets another name first.
  IOStatus RenameFile(const std::string& path, const std::string& target, const IOOptions& options,
                      IODebugContext* debug) override {
    blob_files_->Close(path);
    return FileSystemWrapper::RenameFile(path, target, options, debug);
  }

  // The opening of a blob file begins with this.
  IOStatus GetFileSize(const std::string& path, const IOOptions& options, uint64_t* bytes,
                       IODebugContext* debug) override {
    if (page_cache_scope != nullptr) return RefuseToOpen();
    std::optional<OpeningStep> step;
    if (path.ends_with(".blob")) step.emplace();
    return FileSystemWrapper::GetFileSize(path, options, bytes, debug);
  }

 private:
  // A worker is about to open it.
  static IOStatus RefuseToOpen() {
    page_cache_scope->is_refused_ = true;
    PauseFor(kPauseForOpening);
    return IOStatus::IOError();
  }

  const std::shared_ptr<OpenBlobFiles> blob_files_ = std::make_shared<OpenBlobFiles>();
};

PageCacheOnly::PageCacheOnly(OnMiss on_miss) : on_miss_(on_miss) {
  CHECK(page_cache_scope == nullptr);
  page_cache_scope = this;
}

PageCacheOnly::~PageCacheOnly() { page_cache_scope = nullptr; }

PageCacheOnly* PageCacheOnly::Current() { return page_cache_scope; }

bool PageCacheOnly::Read(int descriptor, uint64_t offset, std::span<char> into) {
  is_refused_ = is_refused_ || into.size() > kReadBytesMax;
  if (is_refused_) return false;
  bytes_ += into.size();
  const auto begun = PauseClock::now();
  const iovec vector{into.data(), into.size()};
  const ssize_t got = preadv2(descriptor, &vector, 1, static_cast<off_t>(offset), RWF_NOWAIT);
  if (got == static_cast<ssize_t>(into.size())) return true;
  if (got < 0 && (errno == EOPNOTSUPP || errno == ENOSYS || errno == EINVAL || errno == EPERM))
    has_nowait = false;
  if (on_miss_ == OnMiss::kStartReading) {
    posix_fadvise(descriptor, static_cast<off_t>(offset), static_cast<off_t>(into.size()),
                  POSIX_FADV_WILLNEED);
  } else if (const auto took = PauseClock::now() - begun; took > kSlowRefusal) {
    PauseFor(kPauseOfSlowRefusal * took);
  }
  is_refused_ = true;
  return false;
}

bool PageCacheOnly::IsSupported() { return has_nowait; }

bool PageCacheOnly::IsAdvisable() {
  return has_nowait && opening_steps == 0 && PauseClock::now() >= paused_until.load();
}

std::shared_ptr<rocksdb::FileSystem> WithPageCacheReads(
    const std::shared_ptr<rocksdb::FileSystem>& base) {
  return std::make_shared<PageCacheFileSystem>(base);
}

}  // namespace kindred
