// Segment files behind a page cache, as Linux has them. A power cut keeps any of the unsynced
// sectors. A failed sync writes some, and calls all of them clean: the others are lost when they
// leave the cache. A reused file has its old bytes.
#ifndef KINDRED_TESTS_UNIT_VLOG_FAKE_SEGMENTS_H_
#define KINDRED_TESTS_UNIT_VLOG_FAKE_SEGMENTS_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/random.h"
#include "vlog/log_disk.h"
#include "vlog/value_log.h"

namespace kindred {

// It is thrown where the process ends.
struct Crash {};

// What may happen at each call of the disk.
struct DiskFaults {
  bool Fails() {
    if (random.Chance(crash)) throw Crash();
    has_failed = random.Chance(has_failed ? error_again : error);
    return has_failed;
  }

  Random& random;
  double crash = 0;
  double error = 0;
  double error_again = 0;
  bool has_failed = false;
};

class FakeSegments final : public SegmentFiles {
 public:
  explicit FakeSegments(DiskFaults& faults) : faults_(faults), random_(faults.random) {}

  absl::Status Create(uint64_t segment, uint64_t reused) override {
    if (faults_.Fails()) return absl::UnavailableError("rename");
    if (auto old = names_.extract(reused)) names_[segment] = std::move(old.mapped());
    Open(segment);
    if (faults_.Fails()) return absl::UnavailableError("sync of the directory");
    durable_names_ = names_;
    return {};
  }

  absl::Status Write(uint64_t segment, uint64_t offset, std::string_view bytes) override {
    File& file = Open(segment);
    const uint64_t end = offset + bytes.size();
    absl::Status status;
    if (faults_.Fails()) status = absl::UnavailableError("write");
    if (end > file.cached.size() + free_bytes()) status = absl::ResourceExhaustedError("write");
    if (!status.ok()) bytes = bytes.substr(0, std::min(free_bytes(), random_.Below(bytes.size())));
    if (bytes.empty()) return status;
    file.cached.resize(std::max(file.cached.size(), offset + bytes.size()));
    file.cached.replace(offset, bytes.size(), bytes);
    file.dirty.emplace_back(offset, offset + bytes.size());
    return status;
  }

  absl::Status Sync(uint64_t segment) override {
    if (!names_.contains(segment)) return absl::DataLossError("no such file");
    const bool fails = faults_.Fails();
    WriteBack(Open(segment), fails ? AnyShare() : 1);
    if (fails && random_.Chance(0.5)) Uncache(segment);
    return fails ? absl::UnavailableError("sync") : absl::OkStatus();
  }

  absl::Status Read(const BodyPlace& place, char* into) override {
    const auto file = names_.find(place.segment);
    if (file == names_.end()) return absl::DataLossError("no such file");
    if (file->second->cached.size() < place.end()) return absl::DataLossError("a short file");
    file->second->cached.copy(into, place.bytes, place.offset);
    return {};
  }

  void Uncache(uint64_t segment) override {
    if (!names_.contains(segment)) return;
    File& file = Open(segment);
    std::string kept = file.stored;
    kept.resize(file.cached.size());
    for (const auto& [from, until] : file.dirty)
      kept.replace(from, until - from, file.cached, from, until - from);
    file.cached = std::move(kept);
  }

  void Truncate(uint64_t segment, uint64_t bytes) override {
    if (!names_.contains(segment)) return;
    File& file = Open(segment);
    WriteBack(file, 0);
    file.cached.resize(bytes);
    file.stored.resize(bytes);
    if (bytes == 0) names_.erase(segment);
  }

  void CutPower() {
    if (random_.Chance(0.5)) names_ = durable_names_;
    durable_names_ = names_;
    for (const auto& [segment, file] : names_) {
      WriteBack(*file, AnyShare());
      file->cached = file->stored;
    }
  }

  SegmentFileSizes List() const {
    SegmentFileSizes sizes;
    for (const auto& [segment, file] : names_) sizes[segment] = file->cached.size();
    return sizes;
  }
  uint64_t bytes() const {
    uint64_t sum = 0;
    for (const auto& [segment, file] : names_) sum += file->cached.size();
    return sum;
  }
  uint64_t free_bytes() const {
    return capacity_ == kAmple ? kAmple : capacity_ - std::min(capacity_, bytes());
  }
  void LeaveFree(uint64_t free_bytes) { capacity_ = bytes() + free_bytes; }
  void MakeRoom() { capacity_ = kAmple; }

 private:
  static constexpr uint64_t kSectorBytes = 512;
  static constexpr uint64_t kAmple = uint64_t{1} << 40;

  struct File {
    std::string cached;
    std::string stored;
    std::vector<std::pair<uint64_t, uint64_t>> dirty;
  };

  File& Open(uint64_t segment) {
    std::shared_ptr<File>& file = names_[segment];
    if (file == nullptr) file = std::make_shared<File>();
    return *file;
  }

  double AnyShare() { return static_cast<double>(random_.Below(3)) / 2; }

  void WriteBack(File& file, double share) {
    const uint64_t piece = share == 1 ? kAmple : kSectorBytes;
    for (const auto& [from, until] : std::exchange(file.dirty, {})) {
      for (uint64_t at = from / kSectorBytes * kSectorBytes; at < until; at += piece) {
        if (!random_.Chance(share)) continue;
        const uint64_t bytes = std::min(piece, until - at);
        file.stored.resize(std::max(file.stored.size(), at + bytes));
        file.stored.replace(at, bytes, file.cached, at, bytes);
      }
    }
  }

  DiskFaults& faults_;
  Random& random_;
  std::map<uint64_t, std::shared_ptr<File>> names_, durable_names_;
  uint64_t capacity_ = kAmple;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_UNIT_VLOG_FAKE_SEGMENTS_H_
