#include "backup/snapshot_download.h"

#include <algorithm>
#include <chrono>
#include <ctime>
#include <iterator>
#include <thread>
#include <vector>

#include "absl/strings/str_join.h"
#include "backup/download_pace.h"
#include "backup/page_tally.h"
#include "fmt/format.h"
#include "import/import_file.h"
#include "replica/stored_entries.h"
#include "store/keys.h"
#include "tools/rate_limiter.h"
#include "topology/slot.h"

namespace kindred {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr size_t kBodiesAtOnce = 128;
constexpr int kDownloadsMax = 3;
constexpr milliseconds kRetryFor(10'000);
constexpr milliseconds kRetryAfter(500);

DownloadPace::Duration TimeOn(clockid_t clock) {
  timespec now = {};
  clock_gettime(clock, &now);
  return std::chrono::seconds(now.tv_sec) + std::chrono::microseconds(now.tv_nsec / 1000);
}

// By slot; 0: it has none.
using DigestsOfSlots = std::vector<uint64_t>;

std::string KeyOfSlot(uint64_t slot) {
  return RecordKeyOf({static_cast<uint16_t>(slot), 0, 0, {}});
}

DigestsOfSlots DigestsIn(RecordFiles& files) {
  DigestsOfSlots digests(kSlots);
  for (files.Seek(kDigestEntry); files.valid() && files.key().starts_with(kDigestEntry);
       files.Next()) {
    const uint16_t slot = ByteReader(files.key().substr(kDigestEntry.size())).U16();
    if (slot < kSlots) digests[slot] = ByteReader(files.value()).U64();
  }
  return digests;
}

// Of a partial snapshot, from its numbers of vnodes.
std::string LackOf(const redisReply& numbers) {
  const int64_t all = numbers.element[0]->integer, without_copy = numbers.element[2]->integer;
  const int64_t below_majority = numbers.element[1]->integer - without_copy;
  std::vector<std::string> phrases;
  if (without_copy > 0)
    phrases.push_back(fmt::format("the keys of {} of {} vnodes are missing", without_copy, all));
  if (below_majority > 0) {
    phrases.push_back(fmt::format(
        "{} of {} vnodes were read without a majority, so their keys may be out of date",
        below_majority, all));
  }
  // Then collections that lack pages are left out all the same.
  if (phrases.empty())
    return "no vnode lacked a majority, but damaged or unfinished data was not refused";
  return absl::StrJoin(phrases, "; ");
}

bool HoldsCollection(std::string_view record_key, std::string_view bytes) {
  if (IsPageKey(record_key)) return true;
  const Record record = DecodeStoredRecord(bytes).value_or(Record());
  return std::ranges::any_of(record.versions, IsCollection, &Version::kind);
}

// A dot names one value.
bool HasVersionsOf(std::string_view bytes, const Record& outline) {
  const std::optional<Record> record = DecodeStoredRecord(bytes);
  const auto is_same = [](const Version& a, const Version& b) {
    return a.dot == b.dot && a.kind == b.kind && a.expires_ms == b.expires_ms;
  };
  return record.has_value() && std::ranges::equal(record->versions, outline.versions, is_same);
}

class Download {
 public:
  Download(RedisClient& client, RecordFileWriter& file, const DigestsOfSlots& of_base,
           const JobControl& control)
      : client_(client),
        file_(file),
        of_base_(of_base),
        control_(control),
        limiter_(control.bytes_per_s) {}

  absl::StatusOr<SnapshotSummary> Run(const SnapshotSource& source) {
    const auto functions = client_.AskText({"FUNCTION", "DUMP"});
    if (!functions.ok()) return functions.status();
    const auto users = source.with_users ? AskForUsers() : std::string();
    const auto indexes =
        source.with_keys ? client_.AskText({"KINDRED", "SNAPSHOT", "INDEXES"}) : std::string();
    absl::Status status = users.status();
    status.Update(indexes.status());
    only_collections_ = source.only_collections;
    wanted_ = source.slots;
    if (status.ok() && source.with_keys) status = Begin(source.is_partial);
    while (status.ok() && source.with_keys && slot_ < kSlots) {
      status = IsSkipped(slot_) ? KeepSlot() : CopyPage();
      while (status.ok() && !file_.owed().empty()) status = CopyBodies();
    }
    if (status.ok()) status = CheckFinished(source.is_partial);
    if (status.ok() && !source.is_partial) status = pages_.Check(summary_.databases);
    if (status.ok()) status = AddDigests();
    if (status.ok()) status = file_.Add(kFunctionsEntry, *functions);
    if (status.ok() && !indexes->empty()) status = file_.Add(kIndexesEntry, *indexes);
    if (status.ok() && !lack_.empty()) status = file_.Add(kPartialEntry, lack_);
    if (status.ok()) status = file_.Add(kSummaryEntry, summary_.Encode());
    if (status.ok()) status = file_.Add(kUsersEntry, *users);
    if (status.ok()) status = file_.Finish();
    if (!status.ok()) return status;
    return summary_;
  }

  bool has_begun() const { return summary_.time_ms != 0; }

 private:
  absl::Status Progress() const {
    return control_.on_progress(JobControl::Stage::kSnapshot, slot_, kSlots);
  }
  absl::Status Malformed() const {
    return absl::FailedPreconditionError(client_.name() + " has sent a malformed snapshot");
  }

  // The reply is an array. It asks again for a while if the error has the code `transient`.
  absl::StatusOr<RedisClient::Reply> Ask(const std::vector<std::string>& words,
                                         std::string_view transient) {
    const auto deadline = steady_clock::now() + kRetryFor;
    while (true) {
      if (absl::Status status = Progress(); !status.ok()) return status;
      auto reply = client_.Ask(words);
      if (!reply.ok() || (*reply)->type == REDIS_REPLY_ARRAY) return reply;
      const std::string_view error = StringIn(**reply);
      if (!error.starts_with(transient) || steady_clock::now() > deadline) {
        return absl::UnavailableError(fmt::format("{} answers: {}", client_.name(), error));
      }
      std::this_thread::sleep_for(kRetryAfter);
    }
  }

  absl::StatusOr<std::string> AskForUsers() {
    const auto reply = Ask({"ACL", "LIST"}, "LOADING");
    if (!reply.ok()) return reply.status();
    std::string lines;
    for (size_t i = 0; i < (*reply)->elements; ++i)
      lines.append(StringIn(*(*reply)->element[i])).append("\n");
    return lines;
  }

  absl::Status Begin(bool is_partial) {
    std::vector<std::string> words = {"KINDRED", "SNAPSHOT", "BEGIN"};
    if (is_partial) words.emplace_back("PARTIAL");
    const auto reply = Ask(words, "NOQUORUM");
    if (!reply.ok()) return reply.status();
    if ((*reply)->elements < 3) return Malformed();
    if (is_partial) {
      if ((*reply)->elements < 5 || (*reply)->element[4]->elements < 3) return Malformed();
      lack_ = LackOf(*(*reply)->element[4]);
    }
    summary_.time_ms = (*reply)->element[0]->integer;
    summary_.epoch_ms = (*reply)->element[1]->integer;
    ByteReader digests((*reply)->elements > 3 ? StringIn(*(*reply)->element[3]) : "");
    for (uint64_t& digest : digests_) digest = lack_.empty() ? digests.U64() : 0;
    ByteReader in(StringIn(*(*reply)->element[2]));
    return DatabaseMap::Decode(in, &summary_.databases) ? absl::OkStatus() : Malformed();
  }

  // It is not wanted, or the base has it unchanged.
  bool IsSkipped(uint64_t slot) const {
    if (!wanted_.empty() && !wanted_[slot]) return true;
    return digests_[slot] != 0 && digests_[slot] == of_base_[slot];
  }

  // A digest does not change when a key expires.
  absl::Status KeepSlot() {
    const auto is_dead = [this](const Version& version) {
      return version.DeadAt(summary_.time_ms);
    };
    const auto keeps = [&](std::string_view key, std::string_view bytes) {
      const std::optional<Record> record = DecodeStoredRecord(bytes);
      if (record.has_value() && std::ranges::all_of(record->versions, is_dead)) return false;
      Count(key, bytes);
      return true;
    };
    absl::Status status = file_.Keep(KeyOfSlot(slot_), KeyOfSlot(slot_ + 1), keeps);
    ++slot_;
    return status.ok() ? Progress() : status;
  }

  absl::Status AddDigests() {
    absl::Status status;
    for (uint16_t slot = 0; slot < kSlots && status.ok(); ++slot) {
      std::string key(kDigestEntry), digest;
      ByteWriter(&key).U16(slot);
      ByteWriter(&digest).U64(digests_[slot]);
      if (digests_[slot] != 0) status = file_.Add(key, digest);
    }
    return status;
  }

  absl::Status CopyPage() {
    std::vector<std::string> words = {"KINDRED", "SNAPSHOT", file_.has_base() ? "HEADERS" : "NEXT",
                                      std::to_string(pace_.page_records())};
    for (until_ = std::max(until_, slot_ + 1); until_ < kSlots && !IsSkipped(until_);) ++until_;
    // Without a range, a node goes on from its last page.
    if (until_ < kSlots || (slot_ > 0 && IsSkipped(slot_ - 1)))
      words.insert(words.end(), {std::to_string(slot_), std::to_string(until_)});
    return Copy(words);
  }

  absl::Status CopyBodies() {
    const size_t owed = file_.owed().size();
    std::vector<std::string> words = {"KINDRED", "SNAPSHOT", "BODIES"};
    std::copy_n(file_.owed().begin(), std::min(owed, kBodiesAtOnce), std::back_inserter(words));
    absl::Status status = Copy(words);
    return status.ok() && file_.owed().size() == owed ? Changed() : status;
  }

  // A write that only one replica had is gone if that replica is.
  absl::Status Changed() const {
    return absl::UnavailableError(client_.name() + " has lost a part of the snapshot");
  }

  absl::Status Copy(const std::vector<std::string>& words) {
    const auto begun = TimeOn(CLOCK_MONOTONIC), cpu_before = TimeOn(CLOCK_THREAD_CPUTIME_ID);
    const auto reply = Ask(words, "TRYAGAIN");
    if (!reply.ok()) return reply.status();
    if ((*reply)->elements < 3) return Malformed();
    DownloadPace::Step step{.asking = TimeOn(CLOCK_MONOTONIC) - begun};
    slot_ = (*reply)->element[0]->integer;
    step.percent = (*reply)->element[2]->integer;
    const std::string_view page = StringIn(*(*reply)->element[1]);
    const std::string_view outlines = (*reply)->elements > 3 ? StringIn(*(*reply)->element[3]) : "";
    absl::Status status = file_.owed().empty() ? AddPage(page, outlines, &step.records)
                                               : AddBodies(page, &step.records);
    if (!status.ok()) return status;
    step.bytes = page.size() + outlines.size();
    step.storing = TimeOn(CLOCK_MONOTONIC) - begun - step.asking;
    step.cpu = TimeOn(CLOCK_THREAD_CPUTIME_ID) - cpu_before;
    control_.on_bytes(bytes_ += step.bytes);
    limiter_.Wait(step.bytes, [this] { return !Progress().ok(); });
    const DownloadPace::Duration rest = pace_.OnPage(step);
    if (control_.bytes_per_s == 0) std::this_thread::sleep_for(rest);
    return absl::OkStatus();
  }

  absl::Status AddPage(std::string_view page, std::string_view outlines, size_t* records) {
    for (ByteReader small(page), large(outlines); !small.AtEnd() || !large.AtEnd(); ++*records) {
      const bool is_large = small.AtEnd() || (!large.AtEnd() && ByteReader(large).Bytes() <
                                                                    ByteReader(small).Bytes());
      ByteReader& in = is_large ? large : small;
      const std::string_view key = in.Bytes(), record = in.Bytes();
      if (!in.ok() || !IsRecordKey(key)) return Malformed();
      if (only_collections_ && !HoldsCollection(key, record)) continue;
      absl::Status status = is_large ? AddOutline(key, record) : file_.Add(key, record);
      if (!status.ok()) return status;
      Count(key, record);
    }
    return absl::OkStatus();
  }

  absl::Status AddOutline(std::string_view key, std::string_view bytes) {
    const std::optional<Record> outline = DecodeStoredRecord(bytes);
    if (!outline.has_value()) return Malformed();
    return file_.AddLater(key,
                          [&](std::string_view kept) { return HasVersionsOf(kept, *outline); });
  }

  absl::Status AddBodies(std::string_view page, size_t* records) {
    for (ByteReader in(page); !in.AtEnd(); ++*records) {
      const std::string_view key = in.Bytes(), record = in.Bytes();
      if (!in.ok() || file_.owed().empty()) return Malformed();
      if (key != file_.owed().front()) return Changed();
      if (absl::Status status = file_.Supply(record); !status.ok()) return status;
    }
    return absl::OkStatus();
  }

  void Count(std::string_view record_key, std::string_view record) {
    if (!IsRecordKey(record_key)) return;
    pages_.Add(record_key, record, summary_.time_ms);
    if (IsPageKey(record_key)) return;
    NoteIfUnfinished(record_key.substr(kRecordKeyPrefixBytes));
    ++summary_.keys;
    summary_.used_dbs |= 1u << DbOf(record_key);
  }

  void NoteIfUnfinished(std::string_view key) {
    if (key == kRestoringKey) unfinished_ = "restore";
    if (key == kStateKey) unfinished_ = "import";
  }

  // It would pass for a whole copy, and replace the previous one.
  absl::Status CheckFinished(bool is_partial) const {
    if (unfinished_.empty()) return absl::OkStatus();
    const std::string why =
        fmt::format("the cluster holds an unfinished {}, so keys may be missing", unfinished_);
    if (!is_partial) return absl::FailedPreconditionError(why + "; finish it first");
    control_.on_warning(why);
    return absl::OkStatus();
  }

  RedisClient& client_;
  RecordFileWriter& file_;
  const DigestsOfSlots& of_base_;
  const JobControl& control_;
  RateLimiter limiter_;
  SnapshotSummary summary_;
  PageTally pages_;
  DigestsOfSlots digests_ = DigestsOfSlots(kSlots);
  bool only_collections_ = false;
  std::vector<bool> wanted_;  // see SnapshotSource::slots
  std::string_view unfinished_;
  std::string lack_;  // see kPartialEntry
  uint64_t slot_ = 0;
  uint64_t until_ = 0;  // the next slot that is skipped
  uint64_t bytes_ = 0;
  DownloadPace pace_;
};

}  // namespace

absl::StatusOr<SnapshotSummary> DownloadSnapshot(const SnapshotSource& source,
                                                 const BeginFile& begin_file, RecordFiles& base,
                                                 const JobControl& control) {
  const DigestsOfSlots of_base = DigestsIn(base);
  for (int downloads = 1;; ++downloads) {
    auto client = source.connect();
    if (!client.ok()) return client.status();
    const auto sink = begin_file();
    if (!sink.ok()) return sink.status();
    RecordFileWriter file(*sink, base);
    Download download(*client, file, of_base, control);
    auto summary = download.Run(source);
    const bool is_lost = absl::IsUnavailable(summary.status()) && download.has_begun();
    if (!is_lost) return summary;
    if (downloads == kDownloadsMax) {
      return absl::UnavailableError(
          std::string(summary.status().message()) +
          "; a node has restarted, or has damaged data: see `kindred status`");
    }
    control.on_warning(std::string(summary.status().message()) + "; starting again");
  }
}

}  // namespace kindred
