#include "follow/verify.h"

#include <deque>
#include <map>
#include <utility>

#include "base/quoted.h"
#include "fmt/format.h"
#include "follow/fingerprint.h"
#include "follow/import_state.h"
#include "follow/scan_copy.h"
#include "tools/rate_limiter.h"

namespace kindred {
namespace {

constexpr int64_t kDifferencesShown = 20;
constexpr int kRereads = 2;
constexpr std::chrono::milliseconds kRereadPause(100);

// Empty: there is none.
std::string_view DifferenceOf(const KeyFingerprint& source, const KeyFingerprint& target) {
  if (source.type != target.type) {
    if (source.type == "none") return "is only in the target";
    return target.type == "none" ? "is missing in the target" : "has another type";
  }
  if (source.content != target.content) return "has another value";
  return source.expiry_ms != target.expiry_ms ? "has another expiry time" : "";
}

absl::StatusOr<ExpiryDetail> ExpiryDetailOf(RetryingClient& master, RetryingClient& target) {
  const auto state = ReadImportState(target);
  if (!state.ok()) return state.status();
  // Without arguments, a known command fails in another way than an unknown one.
  const CommandWords probes[] = {{"PEXPIRETIME"}, {"HPEXPIRETIME"}};
  const auto replies = master.Run(0, probes, "");
  if (!replies.ok()) return replies.status();
  const auto knows = [&](size_t i) {
    return StringIn(*(*replies)[i]).starts_with("ERR wrong number");
  };
  return ExpiryDetail{knows(0), knows(1), !state->empty()};
}

class SideBySide {
 public:
  SideBySide(const RedisSource& source, const SourceMasters& masters, const ShardSettings& settings,
             Reporter& reporter)
      : masters_(masters),
        settings_(settings),
        reporter_(reporter),
        target_(settings.connect_target, settings.is_cancelled, kPatient),
        limiter_(settings.bytes_per_s) {
    for (const SourceMaster& master : masters) {
      clients_.emplace_back([&source, &master] { return source.Connect(master.address); },
                            settings.is_cancelled, kPatient);
      source_keys_ += master.keys;
    }
  }

  absl::Status Run() {
    reporter_.BeginStep();
    absl::Status status = CompareFunctions();
    if (absl::IsUnimplemented(status) && settings_.skip_unknown) status = absl::OkStatus();
    for (RetryingClient& master : clients_) {
      if (status.ok()) status = CompareMaster(master);
    }
    for (int64_t db = 0; status.ok() && db < kTargetDatabases; ++db) {
      status =
          ScanUnlessEmpty(target_, db, [&](const auto& keys) { return FindExtraKeys(db, keys); });
    }
    if (!status.ok()) return status;
    if (listed_ == 0 && compared_ > 0)
      reporter_.Say("the target is empty: by itself, --verify imports nothing");
    if (differences_ > 0)
      return absl::FailedPreconditionError(fmt::format(
          "the two sides differ; keys compared: {}, differences: {}", compared_, differences_));
    reporter_.Say(fmt::format("verified: both sides are equal; keys compared: {}", compared_));
    return absl::OkStatus();
  }

 private:
  absl::Status CompareFunctions() {
    std::map<std::string, std::pair<std::string, std::string>> codes;
    for (RetryingClient& master : clients_) {
      const auto libraries = FunctionLibraries(master);
      if (!libraries.ok()) return libraries.status();
      for (const auto& [name, code] : *libraries) codes[name].first = code;
    }
    const auto libraries = FunctionLibraries(target_);
    if (!libraries.ok()) return libraries.status();
    for (const auto& [name, code] : *libraries) codes[name].second = code;
    for (const auto& [name, both] : codes) {
      if (both.first != both.second)
        Report(fmt::format("the function library {} differs", Quoted(name)));
    }
    return absl::OkStatus();
  }

  absl::Status CompareMaster(RetryingClient& master) {
    const auto detail = ExpiryDetailOf(master, target_);
    if (!detail.ok()) return detail.status();
    const auto databases = DatabasesInUse(master);
    if (!databases.ok()) return databases.status();
    for (const int64_t db : *databases) {
      absl::Status status = ScanDatabase(master, db, [&](std::vector<std::string>& keys) {
        compared_ += std::ssize(keys);
        ShowProgress();
        return CompareKeys(master, db, std::move(keys), *detail);
      });
      if (!status.ok()) return status;
    }
    return absl::OkStatus();
  }

  absl::Status CompareKeys(RetryingClient& master, int64_t db, std::vector<std::string> keys,
                           ExpiryDetail detail) {
    for (int rereads = 0; !keys.empty(); ++rereads) {
      if (rereads > 0) PauseBeforeReread();
      const auto theirs = FingerprintKeys(master, db, keys, detail);
      if (!theirs.ok()) return theirs.status();
      const auto ours = FingerprintKeys(target_, db, keys, detail);
      if (!ours.ok()) return ours.status();
      std::vector<std::string> differing;
      for (size_t i = 0; i < keys.size(); ++i) {
        const KeyFingerprint& wanted = (*theirs)[i];
        limiter_.Wait(keys[i].size() + wanted.bytes, settings_.is_cancelled);
        const std::string_view difference = DifferenceOf(wanted, (*ours)[i]);
        if (difference.empty() || (settings_.skip_unknown && !IsTypeOfKindred(wanted.type)))
          continue;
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

  absl::Status FindExtraKeys(int64_t db, const std::vector<std::string>& keys) {
    listed_ += std::ssize(keys);
    ShowProgress();
    for (size_t i = 0; i < masters_.size(); ++i) {
      const auto extra = KeysMissingAt(clients_[i], masters_[i].slots, db, keys);
      if (!extra.ok()) return extra.status();
      if (extra->empty()) continue;
      PauseBeforeReread();
      std::vector<CommandWords> questions;
      for (const std::string& key : *extra) questions.push_back({"EXISTS", key});
      const auto exists = target_.Run(db, questions);
      if (!exists.ok()) return exists.status();
      for (size_t k = 0; k < extra->size(); ++k) {
        if ((*exists)[k]->integer != 0) ReportKey(db, (*extra)[k], "is only in the target");
      }
    }
    return absl::OkStatus();
  }

  void PauseBeforeReread() const {
    if (differences_ < kDifferencesShown)
      SleepUnlessCancelled(kRereadPause, settings_.is_cancelled);
  }
  void ShowProgress() {
    reporter_.ShowProgress(compared_ + listed_, 2 * source_keys_,
                           fmt::format("{} keys compared", compared_));
  }
  void ReportKey(int64_t db, std::string_view key, std::string_view difference) {
    Report(fmt::format("the key {} of database {} {}", Quoted(key), db, difference));
  }
  void Report(const std::string& difference) {
    if (++differences_ <= kDifferencesShown) reporter_.Say(difference);
  }

  const SourceMasters& masters_;
  const ShardSettings& settings_;
  Reporter& reporter_;
  std::deque<RetryingClient> clients_;  // of masters_
  RetryingClient target_;
  RateLimiter limiter_;
  int64_t source_keys_ = 0;
  int64_t compared_ = 0;  // keys of the source
  int64_t listed_ = 0;    // keys of the target
  int64_t differences_ = 0;
};

}  // namespace

absl::Status VerifyImport(const RedisSource& source, const SourceMasters& masters,
                          const ShardSettings& settings, Reporter& reporter) {
  return SideBySide(source, masters, settings, reporter).Run();
}

}  // namespace kindred
