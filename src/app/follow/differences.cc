#include "follow/differences.h"

#include <chrono>
#include <utility>

#include "base/quoted.h"
#include "fmt/format.h"
#include "import/expiry_check.h"

namespace kindred {
namespace {

constexpr int64_t kDifferencesShown = 20;
constexpr int kRereads = 2;
constexpr std::chrono::milliseconds kRereadPause(100);

}  // namespace

std::string_view DifferenceOf(const KeyFingerprint& source, const KeyFingerprint& target) {
  const uint64_t horizon_ms = ExpiryHorizonMs();
  if (!source.Outlives(horizon_ms) && !target.Outlives(horizon_ms)) return "";
  if (source.type != target.type) {
    if (source.type == "none") return "is only in the target";
    return target.type == "none" ? "is missing in the target" : "has another type";
  }
  if (source.ContentAfter(horizon_ms) != target.ContentAfter(horizon_ms))
    return "has another value";
  return source.expiry_ms != target.expiry_ms ? "has another expiry time" : "";
}

Differences::Differences(Reporter& reporter, uint64_t bytes_per_s, IsCancelled is_cancelled,
                         IsSkipped is_skipped)
    : reporter_(reporter),
      limiter_(bytes_per_s),
      is_cancelled_(std::move(is_cancelled)),
      is_skipped_(std::move(is_skipped)) {}

void Differences::CompareLibraries(Libraries of_source, Libraries of_target) {
  for (const auto& [name, code] : of_target) of_source.try_emplace(name);
  for (const auto& [name, code] : of_source) {
    if (code != of_target[name])
      Report(fmt::format("the function library {} differs", Quoted(name)));
  }
}

absl::Status Differences::CompareKeys(RetryingClient& source, RetryingClient& target, int64_t db,
                                      std::vector<std::string> keys, ExpiryDetail detail) {
  compared_ += std::ssize(keys);
  for (int rereads = 0; !keys.empty(); ++rereads) {
    if (rereads > 0) PauseBeforeReread();
    const auto originals = FingerprintKeys(source, db, keys, detail);
    if (!originals.ok()) return originals.status();
    const auto copies = FingerprintKeys(target, db, keys, detail);
    if (!copies.ok()) return copies.status();
    std::vector<std::string> differing;
    for (size_t i = 0; i < keys.size(); ++i) {
      const KeyFingerprint& wanted = (*originals)[i];
      limiter_.Wait(keys[i].size() + wanted.bytes, is_cancelled_);
      const std::string_view difference = DifferenceOf(wanted, (*copies)[i]);
      if (difference.empty() || is_skipped_(db, keys[i], wanted.type)) continue;
      if (rereads < kRereads) {
        differing.push_back(std::move(keys[i]));
      } else {
        ReportKey(db, keys[i], difference);
      }
    }
    keys = std::move(differing);
  }
  return absl::OkStatus();
}

absl::Status Differences::CheckExtraKeys(RetryingClient& target, int64_t db,
                                         const std::vector<std::string>& keys) {
  if (keys.empty()) return absl::OkStatus();
  PauseBeforeReread();
  const auto copies = FingerprintKeys(target, db, keys, {.exact_times = true, .of_fields = true});
  if (!copies.ok()) return copies.status();
  for (size_t i = 0; i < keys.size(); ++i) {
    const KeyFingerprint& copy = (*copies)[i];
    limiter_.Wait(keys[i].size() + copy.bytes, is_cancelled_);
    if (copy.Outlives(ExpiryHorizonMs())) ReportKey(db, keys[i], "is only in the target");
  }
  return absl::OkStatus();
}

absl::Status Differences::Conclude() {
  if (differences_ > 0)
    return absl::FailedPreconditionError(fmt::format(
        "the two sides differ; keys compared: {}, differences: {}", compared_, differences_));
  reporter_.Say(fmt::format("verified: both sides are equal; keys compared: {}", compared_));
  return absl::OkStatus();
}

void Differences::PauseBeforeReread() const {
  if (differences_ < kDifferencesShown) SleepUnlessCancelled(kRereadPause, is_cancelled_);
}

void Differences::ReportKey(int64_t db, std::string_view key, std::string_view difference) {
  Report(fmt::format("the key {} of database {} {}", Quoted(key), db, difference));
}

void Differences::Report(const std::string& difference) {
  if (++differences_ <= kDifferencesShown) reporter_.Say(difference);
}

}  // namespace kindred
