// Finds the differences between a source and its copy for --verify, counts them, and prints the
// first ones. A key that differs is read again, since it may have been written between the two
// reads. Keys and fields that expire about now are not compared. One thread.
#ifndef KINDRED_FOLLOW_DIFFERENCES_H_
#define KINDRED_FOLLOW_DIFFERENCES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "follow/fingerprint.h"
#include "tools/rate_limiter.h"
#include "tools/reporter.h"

namespace kindred {

class Differences {
 public:
  using Libraries = std::map<std::string, std::string>;
  using IsSkipped = std::function<bool(int64_t db, const std::string& key, std::string_view type)>;

  // `reporter` outlives it.
  Differences(Reporter& reporter, uint64_t bytes_per_s, IsCancelled is_cancelled,
              IsSkipped is_skipped);

  void CompareLibraries(Libraries of_source, Libraries of_target);
  absl::Status CompareKeys(RetryingClient& source, RetryingClient& target, int64_t db,
                           std::vector<std::string> keys, ExpiryDetail detail);
  // For keys that the source lacks. REQUIRES: the target is a Kindred
  absl::Status CheckExtraKeys(RetryingClient& target, int64_t db,
                              const std::vector<std::string>& keys);
  void ReportKey(int64_t db, std::string_view key, std::string_view difference);

  // An error if there were any.
  absl::Status Conclude();

  int64_t compared() const { return compared_; }

 private:
  void PauseBeforeReread() const;
  void Report(const std::string& difference);

  Reporter& reporter_;
  RateLimiter limiter_;
  const IsCancelled is_cancelled_;
  const IsSkipped is_skipped_;
  int64_t compared_ = 0;  // keys of the source
  int64_t differences_ = 0;
};

// Empty: there is none.
std::string_view DifferenceOf(const KeyFingerprint& source, const KeyFingerprint& target);

}  // namespace kindred

#endif  // KINDRED_FOLLOW_DIFFERENCES_H_
