#include "directory/segment_folder.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <cstdio>
#include <filesystem>
#include <mutex>
#include <system_error>
#include <vector>

#include "rocks/page_cache_reads.h"

namespace kindred {
namespace {

// Without a sync, the kernel is told to write each such piece, or the next sync would take long.
constexpr uint64_t kWrittenBackBytes = 1u << 20;

size_t DirectWriteBytesMin(Bypass bypass) {
  if (bypass == Bypass::kAll) return 0;
  return bypass == Bypass::kLargeWrites ? 64u << 10 : 1u << 20;
}

constexpr size_t kDirectBytesMax = 2u << 20;

char* PagesOfThread() {
  struct alignas(kFilePageBytes) Pages {
    std::array<char, kDirectBytesMax> bytes;
  };
  thread_local const auto pages = std::make_unique<Pages>();
  return pages->bytes.data();
}

}  // namespace

struct SegmentFolder::File {
  explicit File(int opened, int opened_direct = -1) : descriptor(opened), direct(opened_direct) {}
  ~File() {
    close(descriptor);
    if (direct >= 0) close(direct);
  }

  const int descriptor;
  const int direct;       // -1: there is none
  std::string last_page;  // before `end`, if a direct write was the last
  std::atomic<bool> is_dirty{false};
  std::atomic<uint64_t> written_back{0}, end{0};
};

std::string SegmentFolder::PathOf(uint64_t segment) const {
  return fmt::format("{}/{:06}.vlog", dir_, segment);
}

absl::StatusOr<SegmentFileSizes> SegmentFolder::List() const {
  SegmentFileSizes sizes;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(dir_, error)) {
    const std::string name = entry.path().filename();
    uint64_t segment = 0;
    std::from_chars(name.data(), name.data() + name.size(), segment);
    if (segment == 0 || name != std::filesystem::path(PathOf(segment)).filename()) continue;
    sizes[segment] = entry.file_size(error);
    if (error) break;
  }
  if (error) return absl::UnavailableError(error.message());
  return sizes;
}

absl::Status SegmentFolder::ErrorOf(std::string_view action, uint64_t segment) const {
  const int error = errno;
  const std::string text = fmt::format("cannot {} {}: {}", action, PathOf(segment),
                                       std::generic_category().message(error));
  if (error == ENOENT) return absl::DataLossError(text);
  return error == ENOSPC ? absl::ResourceExhaustedError(text) : absl::UnavailableError(text);
}

std::shared_ptr<SegmentFolder::File> SegmentFolder::FindOpen(uint64_t segment) const {
  ReaderLock lock(mutex_);
  const auto found = open_.find(segment);
  return found == open_.end() ? nullptr : found->second;
}

std::shared_ptr<const int> SegmentFolder::DirectDescriptor(uint64_t segment) const {
  const std::shared_ptr<File> file = FindOpen(segment);
  if (file == nullptr || file->direct < 0) return nullptr;
  return {file, &file->direct};
}

std::shared_ptr<SegmentFolder::File> SegmentFolder::Open(uint64_t segment, int flags) {
  if (auto file = FindOpen(segment)) return file;
  const std::string path = PathOf(segment);
  int descriptor = open(path.c_str(), O_RDWR | O_CLOEXEC | flags, 0644);
  if (descriptor < 0 && flags == 0) descriptor = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return nullptr;
  // A new access time may wait for the journal. Only the file's owner can turn that off.
  fcntl(descriptor, F_SETFL, O_NOATIME);
  posix_fadvise(descriptor, 0, 0, POSIX_FADV_RANDOM);
  const int direct = open(path.c_str(), O_RDWR | O_DIRECT | O_CLOEXEC);
  if (direct >= 0) fcntl(direct, F_SETFL, O_DIRECT | O_NOATIME);
  std::shared_ptr<File> file = std::make_shared<File>(descriptor, direct);
  std::vector<std::shared_ptr<File>> closed;  // after the lock
  {
    std::lock_guard lock(mutex_);
    for (auto next = open_.begin(); next != open_.end() && open_.size() >= open_max_;) {
      const auto each = next++;
      if (each->second.use_count() == 1 && !each->second->is_dirty)
        closed.push_back(std::move(open_.extract(each).mapped()));
    }
    // Whoever has opened it meanwhile may be its writer.
    closed.push_back(std::exchange(file, open_.try_emplace(segment, file).first->second));
  }
  // A reader may open a segment just while it goes, and must not keep its space.
  if (access(path.c_str(), F_OK) != 0) Close(segment);
  return file;
}

void SegmentFolder::Close(uint64_t segment) {
  decltype(open_)::node_type closed;  // after the lock, as that may free the file's blocks
  std::lock_guard lock(mutex_);
  closed = open_.extract(segment);
}

absl::Status SegmentFolder::Create(uint64_t segment, uint64_t reused) {
  if (reused != 0 && rename(PathOf(reused).c_str(), PathOf(segment).c_str()) != 0 &&
      errno != ENOENT)
    return ErrorOf("create", segment);
  Close(reused);
  if (Open(segment, O_CREAT) == nullptr) return ErrorOf("create", segment);
  const int descriptor = open(dir_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) return ErrorOf("create", segment);
  const File folder(descriptor);
  return fsync(descriptor) == 0 ? absl::OkStatus() : ErrorOf("create", segment);
}

absl::Status SegmentFolder::Write(uint64_t segment, uint64_t offset, std::string_view bytes) {
  const std::shared_ptr<File> file = Open(segment, O_CREAT);
  if (file == nullptr) return ErrorOf("open", segment);
  const uint64_t from = file->written_back, until = offset / kWrittenBackBytes * kWrittenBackBytes;
  if (file->is_dirty.exchange(true) && until > from && !bytes.empty()) {
    sync_file_range(file->descriptor, static_cast<off_t>(from), static_cast<off_t>(until - from),
                    SYNC_FILE_RANGE_WRITE);
    file->written_back = until;
  }
  if (!bytes.empty()) file->last_page.clear();
  while (!bytes.empty()) {
    const ssize_t written = TEMP_FAILURE_RETRY(
        pwrite(file->descriptor, bytes.data(), bytes.size(), static_cast<off_t>(offset)));
    if (written < 0) return ErrorOf("write", segment);
    bytes.remove_prefix(static_cast<size_t>(written));
    offset += static_cast<uint64_t>(written);
  }
  file->end = offset;
  return {};
}

// What a direct write does not take goes through the page cache, which also reports the error.
absl::Status SegmentFolder::WriteToSync(uint64_t segment, uint64_t offset, std::string_view bytes) {
  const std::shared_ptr<File> file = Open(segment, O_CREAT);
  const bool is_direct = file != nullptr && file->direct >= 0 &&
                         bytes.size() >= DirectWriteBytesMin(bypass_) &&
                         (offset + bytes.size()) % kFilePageBytes == 0;
  const size_t written = is_direct ? WriteDirectly(*file, offset, bytes) : 0;
  return Write(segment, offset + written, bytes.substr(written));
}

// Returns how many it has written. What its first page had before `offset` is written once more, as
// the kernel would do. REQUIRES: the bytes end with a page
size_t SegmentFolder::WriteDirectly(File& file, uint64_t offset, std::string_view bytes) {
  char* const pages = PagesOfThread();
  size_t kept = offset % kFilePageBytes, written = 0;
  if (kept != 0 && !file.last_page.empty() && file.end == UpToPage(offset)) {
    file.last_page.copy(pages, kept);
  } else if (kept != 0 && pread(file.descriptor, pages, kept, static_cast<off_t>(offset - kept)) !=
                              static_cast<ssize_t>(kept)) {
    return 0;
  }
  file.last_page.clear();
  for (; written < bytes.size(); kept = 0) {
    const size_t piece = bytes.copy(pages + kept, kDirectBytesMax - kept, written);
    if (pwrite(file.direct, pages, kept + piece, static_cast<off_t>(offset + written - kept)) !=
        static_cast<ssize_t>(kept + piece))
      break;
    written += piece;
    file.last_page.assign(pages + kept + piece - kFilePageBytes, kFilePageBytes);
  }
  return written;
}

absl::Status SegmentFolder::Sync(uint64_t segment) {
  const std::shared_ptr<File> file = Open(segment);
  if (file == nullptr) return ErrorOf("open", segment);
  file->is_dirty = false;
  file->written_back = file->end.load();
  return fdatasync(file->descriptor) == 0 ? absl::OkStatus() : ErrorOf("sync", segment);
}

absl::Status SegmentFolder::Read(const BodyPlace& place, char* into) {
  if (PageCacheOnly* const scope = PageCacheOnly::Current()) {
    const std::shared_ptr<File> file = FindOpen(place.segment);
    const bool is_read = file != nullptr && scope->Read(file->descriptor, place.offset,
                                                        {into, static_cast<size_t>(place.bytes)});
    return is_read ? absl::OkStatus() : absl::Status(absl::StatusCode::kUnavailable, {});
  }
  const std::shared_ptr<File> file = Open(place.segment);
  if (file == nullptr) return ErrorOf("open", place.segment);
  for (uint64_t done = 0; done < place.bytes;) {
    const ssize_t got = TEMP_FAILURE_RETRY(pread(file->descriptor, into + done, place.bytes - done,
                                                 static_cast<off_t>(place.offset + done)));
    if (got < 0) return ErrorOf("read", place.segment);
    if (got == 0) return absl::DataLossError(PathOf(place.segment) + " has lost its end");
    done += static_cast<uint64_t>(got);
  }
  return {};
}

void SegmentFolder::Prefetch(const BodyPlace& place) {
  if (const std::shared_ptr<File> file = Open(place.segment)) {
    posix_fadvise(file->descriptor, static_cast<off_t>(place.offset),
                  static_cast<off_t>(place.bytes), POSIX_FADV_WILLNEED);
  }
}

std::string_view SegmentFolder::ReadDirectly(const BodyPlace& span) {
  const std::shared_ptr<File> file = Open(span.segment);
  if (file == nullptr || file->direct < 0) return {};
  const uint64_t from = DownToPage(span.offset);
  const size_t bytes = std::min<uint64_t>(UpToPage(span.end()) - from, kDirectBytesMax);
  const ssize_t got = pread(file->direct, PagesOfThread(), bytes, static_cast<off_t>(from));
  const std::string_view pages(PagesOfThread(), std::max<ssize_t>(got, 0));
  return pages.substr(std::min(span.offset - from, pages.size()), span.bytes);
}

void SegmentFolder::Uncache(uint64_t segment) {
  if (const std::shared_ptr<File> file = Open(segment))
    posix_fadvise(file->descriptor, 0, 0, POSIX_FADV_DONTNEED);
}

// A file that stays is found by the next start.
void SegmentFolder::Truncate(uint64_t segment, uint64_t bytes) {
  std::error_code ignored;
  if (bytes != 0) return std::filesystem::resize_file(PathOf(segment), bytes, ignored);
  std::filesystem::remove(PathOf(segment), ignored);
  Close(segment);
}

}  // namespace kindred
