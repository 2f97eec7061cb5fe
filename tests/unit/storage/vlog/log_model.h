// The clients of the value log, and what they have to read after each commit.
//
// Each value is a *version*, and begins with its number. So does its header. A check that fails
// throws a string.
#ifndef KINDRED_TESTS_UNIT_VLOG_LOG_MODEL_H_
#define KINDRED_TESTS_UNIT_VLOG_LOG_MODEL_H_

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/edits.h"
#include "base/random.h"
#include "store/header.h"
#include "store/patch.h"
#include "tests/unit/storage/vlog/fake_database.h"
#include "vlog/body_reader.h"

namespace kindred {

struct LogWorkload {
  size_t keys = 20;
  size_t body_bytes = 1000;
  // Chances.
  double other_size = 0;
  double huge = 0;
  double compressible = 0;
  double patch = 0;
  double small_or_deletion = 0;
  double old_body = 0;  // of a key at the beginning
};

class LogModel {
 public:
  LogModel(Random& random, const LogWorkload& workload)
      : random_(random), workload_(workload), now_(workload.keys) {}

  static std::string KeyOf(size_t key) { return "key" + std::to_string(key); }
  static size_t CommitOf(const FakeIndex& index) {
    return std::stoul(index.At(Column::kMeta, "commit"));
  }

  // These add to the next commit, each key at most once.
  void WriteOldBodies() {
    for (size_t key = 0; key < now_.size(); ++key) {
      if (random_.Chance(workload_.old_body)) Put(key);
    }
  }
  void Change(size_t key) {
    if (random_.Chance(workload_.small_or_deletion))
      return random_.Chance(0.5) ? Delete(key) : PutSmall(key);
    if (HasBody(key) && random_.Chance(workload_.old_body / 4))  // as the migration does
      return batch_.Put(Column::kBodies, KeyOf(key), versions_[now_[key]]);
    Put(key);
  }
  void Delete(size_t key) {
    batch_.Delete(Column::kRecords, KeyOf(key));
    if (HasBody(key)) batch_.Delete(Column::kBodies, KeyOf(key));
    now_[key] = 0;
  }

  Batch TakeCommit() {
    batch_.Put(Column::kMeta, "commit", std::to_string(commits_.size()));
    commits_.push_back(now_);
    return std::exchange(batch_, {});
  }
  void GoBackTo(size_t commit) {
    commits_.resize(commit + 1);
    now_ = commits_.back();
  }

  // A read whose header has been looked up.
  struct Lookup {
    std::string key;
    std::string value;
    std::optional<Locator> locator;
    size_t version;
  };
  Lookup LookUp(const FakeIndex& index, size_t key) const {
    std::string value = index.At(Column::kRecords, KeyOf(key));
    const std::optional<Locator> locator = TakeLocator(&value);
    const std::string old_body = index.At(Column::kBodies, KeyOf(key));
    return {KeyOf(key), value + old_body, locator, commits_.at(CommitOf(index))[key]};
  }
  // Whatever else is allowed, it must not get other bytes.
  void Finish(Lookup read, BodyReader reader, bool may_fail) const {
    absl::Status status;
    if (read.locator.has_value()) status = reader.Read(read.key, *read.locator, &read.value);
    if (!status.ok() && may_fail) return;
    if (!status.ok()) throw fmt::format("{}: {}", read.key, status.ToString());
    const std::string& value = versions_[read.version];
    if (read.value != (value.size() > kHeadBytes ? MakeHeader(HeadOf(read.version)) : "") + value)
      throw fmt::format("{} has not got its version {}", read.key, read.version);
  }

 private:
  static constexpr size_t kHeadBytes = 8;

  static std::string HeadOf(size_t version) { return fmt::format("{:08}", version); }
  bool HasBody(size_t key) const { return versions_[now_[key]].size() > kHeadBytes; }

  void AddVersion(size_t key, const std::string& rest) {
    now_[key] = versions_.size();
    versions_.push_back(HeadOf(now_[key]) + rest);
  }

  void PutSmall(size_t key) {
    if (HasBody(key)) batch_.Delete(Column::kBodies, KeyOf(key));
    AddVersion(key, "");
    batch_.Put(Column::kRecords, KeyOf(key), versions_.back());
  }

  // A new body, patches, or both.
  void Put(size_t key) {
    if (HasBody(key) && random_.Chance(workload_.patch)) {
      Patch(key);
    } else {
      AddVersion(key, DrawBody());
      batch_.Put(Column::kBodies, KeyOf(key), versions_.back());
    }
    while (random_.Chance(workload_.patch / 3)) Patch(key);
    batch_.Put(Column::kRecords, KeyOf(key), MakeHeader(HeadOf(now_[key])));
  }

  void Patch(size_t key) {
    const size_t before = now_[key];
    std::string rest = versions_[before].substr(kHeadBytes), edits;
    const std::string bytes = std::to_string(random_.Next());
    const size_t at = random_.Below(rest.size() + 1);
    AddEdit(at, bytes, &edits);
    AddVersion(key, rest.replace(at, bytes.size(), bytes));
    batch_.Patch(KeyOf(key), MakePatch(HeadOf(before), HeadOf(now_[key]), edits), Column::kBodies);
  }

  std::string DrawBody() {
    static const std::string noise = [] {
      std::string bytes;
      for (Random random(0); bytes.size() < 1u << 20;) ByteWriter(&bytes).U64(random.Next());
      return bytes;
    }();
    size_t size = workload_.body_bytes * (random_.Chance(workload_.huge) ? 20 : 1);
    if (random_.Chance(workload_.other_size)) size = 1 + random_.Below(2 * size);
    std::string body = noise.substr(random_.Below(noise.size() - size), size);
    if (random_.Chance(workload_.compressible)) body.resize(random_.Below(size));
    body.resize(size);
    return body;
  }

  Random& random_;
  const LogWorkload workload_;
  std::vector<std::string> versions_ = {""};  // the first is that of a missing key
  std::vector<size_t> now_;                   // the version of each key
  std::vector<std::vector<size_t>> commits_;  // likewise
  Batch batch_;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_UNIT_VLOG_LOG_MODEL_H_
