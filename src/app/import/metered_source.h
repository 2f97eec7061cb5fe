// The input of a load: it counts the bytes, holds them to a rate, reports the progress, and fails
// when the load is cancelled. One thread.
#ifndef KINDRED_IMPORT_METERED_SOURCE_H_
#define KINDRED_IMPORT_METERED_SOURCE_H_

#include <algorithm>
#include <cstdint>
#include <utility>

#include "import/load_options.h"
#include "rdb/byte_source.h"
#include "tools/rate_limiter.h"

namespace kindred {

class MeteredSource final : public ByteSource {
 public:
  // All three outlive it.
  MeteredSource(ByteSource& source, const LoadOptions& options, LoadSummary& summary)
      : source_(source), options_(options), summary_(summary), limiter_(options.bytes_per_s) {}

  absl::StatusOr<std::string_view> Peek() override {
    limiter_.Wait(std::exchange(unmetered_bytes_, 0), options_.is_cancelled);
    if (absl::Status status = ReportProgress(options_, summary_); !status.ok()) return status;
    absl::StatusOr<std::string_view> bytes = source_.Peek();
    const uint64_t tenth = options_.bytes_per_s == 0 ? kStepBytes : options_.bytes_per_s / 10 + 1;
    if (bytes.ok()) *bytes = bytes->substr(0, std::min(tenth, kStepBytes));
    return bytes;
  }

  void Consume(size_t bytes) override {
    source_.Consume(bytes);
    summary_.bytes += bytes;
    unmetered_bytes_ += bytes;
  }

 private:
  static constexpr uint64_t kStepBytes = uint64_t{64} << 10;

  ByteSource& source_;
  const LoadOptions& options_;
  LoadSummary& summary_;
  RateLimiter limiter_;
  uint64_t unmetered_bytes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_IMPORT_METERED_SOURCE_H_
