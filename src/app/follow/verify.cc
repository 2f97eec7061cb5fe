#include "follow/verify.h"

#include <deque>
#include <utility>

#include "fmt/format.h"
#include "follow/differences.h"
#include "follow/import_state.h"
#include "follow/page_reader.h"
#include "follow/scan_copy.h"
#include "import/key_scan.h"

namespace kindred {
namespace {

absl::StatusOr<ExpiryDetail> ExpiryDetailOf(RetryingClient& master) {
  // Without arguments, a known command fails in another way than an unknown one.
  const CommandWords probes[] = {{"PEXPIRETIME"}, {"HPEXPIRETIME"}};
  const auto replies = master.Run(0, probes, "");
  if (!replies.ok()) return replies.status();
  const auto knows = [&](size_t i) {
    return StringIn(*(*replies)[i]).starts_with("ERR wrong number");
  };
  return ExpiryDetail{knows(0), knows(1)};
}

class SideBySide {
 public:
  SideBySide(const RedisSource& source, const SourceMasters& masters, const ShardSettings& settings,
             Reporter& reporter)
      : masters_(masters),
        settings_(settings),
        reporter_(reporter),
        target_(settings.connect_target, settings.is_cancelled, kPatient),
        differences_(reporter, settings.bytes_per_s, settings.is_cancelled,
                     [&settings](int64_t, const std::string&, std::string_view type) {
                       return settings.skip_unknown && !KindOfType(type).has_value();
                     }) {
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
    if (listed_ == 0 && differences_.compared() > 0)
      reporter_.Say("the target is empty: by itself, --verify imports nothing");
    return differences_.Conclude();
  }

 private:
  absl::Status CompareFunctions() {
    Differences::Libraries codes;
    for (RetryingClient& master : clients_) {
      const auto libraries = FunctionLibraries(master);
      if (!libraries.ok()) return libraries.status();
      for (const auto& [name, code] : *libraries) codes[name] = code;
    }
    const auto libraries = FunctionLibraries(target_);
    if (!libraries.ok()) return libraries.status();
    differences_.CompareLibraries(codes, *libraries);
    return absl::OkStatus();
  }

  absl::Status CompareMaster(RetryingClient& master) {
    const auto detail = ExpiryDetailOf(master);
    if (!detail.ok()) return detail.status();
    const auto databases = DatabasesInUse(master);
    if (!databases.ok()) return databases.status();
    for (const int64_t db : *databases) {
      absl::Status status = ScanDatabase(master, db, [&](std::vector<std::string>& keys) {
        ShowProgress();
        return differences_.CompareKeys(master, target_, db, std::move(keys), *detail);
      });
      if (!status.ok()) return status;
    }
    return absl::OkStatus();
  }

  absl::Status FindExtraKeys(int64_t db, const std::vector<std::string>& keys) {
    listed_ += std::ssize(keys);
    ShowProgress();
    for (size_t i = 0; i < masters_.size(); ++i) {
      const auto extra = KeysMissingAt(clients_[i], masters_[i].slots, db, keys);
      if (!extra.ok()) return extra.status();
      if (absl::Status status = differences_.CheckExtraKeys(target_, db, *extra); !status.ok())
        return status;
    }
    return absl::OkStatus();
  }

  void ShowProgress() {
    reporter_.ShowProgress(differences_.compared() + listed_, 2 * source_keys_,
                           fmt::format("{} keys compared", differences_.compared()));
  }

  const SourceMasters& masters_;
  const ShardSettings& settings_;
  Reporter& reporter_;
  std::deque<RetryingClient> clients_;  // of masters_
  RetryingClient target_;
  Differences differences_;
  int64_t source_keys_ = 0;
  int64_t listed_ = 0;  // keys of the target
};

}  // namespace

absl::Status VerifyImport(const RedisSource& source, const SourceMasters& masters,
                          const ShardSettings& settings, Reporter& reporter) {
  return SideBySide(source, masters, settings, reporter).Run();
}

}  // namespace kindred
