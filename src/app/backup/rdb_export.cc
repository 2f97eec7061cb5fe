#include "backup/rdb_export.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/strings/str_join.h"
#include "backup/snapshot_keys.h"
#include "base/crc64.h"
#include "base/glob.h"
#include "base/quoted.h"
#include "causal/collection_head.h"
#include "files/local_files.h"
#include "fmt/format.h"
#include "import/imported_indexes.h"
#include "merging/merge_siblings.h"
#include "rdb/object_writer.h"
#include "rdb/payload.h"
#include "replica/stored_entries.h"
#include "tools/progress.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr std::string_view kAuxOpcode = "\xfa";
constexpr std::string_view kExpiryOpcode = "\xfc";
constexpr std::string_view kSelectOpcode = "\xfe";
constexpr std::string_view kEndOpcode = "\xff";

constexpr uint64_t kExportSliceBytes = 256u << 10;
constexpr uint64_t kSliceElementsMax = 1000;
constexpr uint64_t kSkippedKeysPerReport = 1000;

uint64_t SliceElementsOf(Collection& collection) {
  const uint64_t element_bytes = 1 + collection.head().page_bytes / (1 + collection.tree().size());
  return std::clamp<uint64_t>(kExportSliceBytes / element_bytes, 1, kSliceElementsMax);
}

// A damaged key is left to the writer.
RdbVersion VersionForKey(RecordFiles& files, const SnapshotSummary& snapshot,
                         const RecordKeyFields& key, const Record& record) try {
  const auto may_need_more = [](const Version& each) {
    return each.kind == Kind::kStream || CollectionHead::Of(each).due_ms != kNever;
  };
  if (std::ranges::none_of(record.versions, may_need_more)) return RdbVersion::kRedis70;
  SnapshotPages pages(files, key.slot);
  Draft draft(record, snapshot.time_ms);
  MergeSiblings({key.key, key.db, &draft}, {.now_ms = snapshot.time_ms, .pages = &pages});
  const ValueView* const value = draft.value();
  if (value == nullptr || !IsCollection(value->kind)) return RdbVersion::kRedis70;
  std::optional<Collection> collection;
  const auto open = [&]() -> Collection& {
    return collection.emplace(value->kind, value, pages, key.key, key.db, draft.pages());
  };
  std::string unused;
  RdbWriter out(&unused);
  const ObjectWriter::Options options = {.now_ms = snapshot.time_ms,
                                         .epoch_ms = snapshot.epoch_ms,
                                         .slice_elements = SliceElementsOf(open())};
  const RdbType type = ObjectWriter(open, options, out).type();
  if (type == RdbType::kStream5) return RdbVersion::kRedis88;
  return type == RdbType::kHashWithExpiry ? RdbVersion::kRedis74 : RdbVersion::kRedis70;
} catch (const CommandError&) {
  return RdbVersion::kRedis70;
} catch (const PageMissing&) {
  return RdbVersion::kRedis70;
}

absl::Status VersionTooOld(std::string_view key, RdbVersion needed) {
  const bool is_hash = needed == RdbVersion::kRedis74;
  return absl::FailedPreconditionError(fmt::format(
      "the key {} has {}, which only a file for Redis {} or later holds; leave out --redis, or "
      "accept the loss with --skip-unknown",
      Quoted(key), is_hash ? "fields that expire" : "producers or XNACK marks",
      OldestRedisFor(needed)));
}

absl::Status NeedsModule(std::string_view key, Kind kind) {
  return absl::FailedPreconditionError(fmt::format(
      "the key {} is {}, which Redis 7 loads only with a module; leave out --redis if it has that, "
      "or accept the loss with --skip-unknown",
      Quoted(key), kind == Kind::kJson ? "a JSON document" : "a Bloom filter"));
}

// The version comes first in a file, which may be a stream.
absl::StatusOr<RdbVersion> ChooseVersion(RecordFiles& files, const SnapshotSummary& snapshot,
                                         RdbFormat format, const JobControl& control) {
  RdbVersion version = format.version.value_or(RdbVersion::kRedis70);
  if (format.may_omit || version == RdbVersion::kRedis88) return version;
  uint64_t keys = 0;
  for (files.Seek(""); files.valid() && IsRecordKey(files.key()); files.Next()) {
    if (IsPageKey(files.key())) continue;
    if (++keys % kSkippedKeysPerReport == 0) {
      absl::Status going = control.on_progress(JobControl::Stage::kVersion, keys, snapshot.keys);
      if (!going.ok()) return going;
    }
    const RecordKeyFields key = *SplitRecordKey(files.key());
    const RdbVersion needed =
        VersionForKey(files, snapshot, key, DecodeStoredRecord(files.value()).value_or(Record()));
    if (format.version.has_value() && needed > version) return VersionTooOld(key.key, needed);
    version = std::max(version, needed);
  }
  if (!files.status().ok()) return files.status();
  return version;
}

class RdbExport {
 public:
  RdbExport(RecordFiles& files, const SnapshotSummary& snapshot, RdbFormat format,
            RdbVersion version, const ByteSink& sink, const JobControl& control)
      : files_(files),
        snapshot_(snapshot),
        format_(format),
        version_(version),
        sink_(sink),
        control_(control) {}

  // Damaged keys are then left out, and do not end it.
  void Tolerate(const std::string& lack) { summary_.lack = lack; }

  absl::StatusOr<ExportSummary> Run(const KeySelection& selection) {
    const auto functions = files_.Get(kFunctionsEntry);
    if (!functions.ok()) return functions.status();
    summary_.version = version_;
    out_.Raw(fmt::format("REDIS{:04}", static_cast<int>(version_)));
    out_.Raw(kAuxOpcode);
    out_.String(kKindredAuxField);
    out_.String("1");
    out_.Raw(kAuxOpcode);
    out_.String("ctime");
    out_.String(std::to_string((snapshot_.time_ms - snapshot_.epoch_ms) / 1000));
    const auto indexes = files_.Get(kIndexesEntry);
    if (!indexes.ok()) return indexes.status();
    summary_.has_indexes = !indexes->empty();
    if (summary_.has_indexes) {
      out_.Raw(kAuxOpcode);
      out_.String(kIndexesAuxField);
      out_.String(*indexes);
    }
    out_.Raw(functions->substr(0, functions->size() - kPayloadFooterBytes));
    const auto visit = [&](const RecordKeyFields& key, uint8_t db, const Record& record) {
      const auto fits = [&key](const std::string& pattern) { return GlobMatch(pattern, key.key); };
      const bool matches =
          selection.patterns.empty() || std::ranges::any_of(selection.patterns, fits);
      return matches ? TryKey(key, db, record) : SkipKey();
    };
    status_.Update(ForEachSnapshotKey(files_, snapshot_, visit, selection.db));
    out_.Raw(kEndOpcode);
    out_.Fixed64(Crc64(buffer_, crc_));
    Flush();
    if (!status_.ok()) return status_;
    return summary_;
  }

 private:
  absl::Status Progress() const {
    return control_.on_progress(JobControl::Stage::kKeys, summary_.keys + skipped_keys_,
                                snapshot_.keys);
  }

  absl::Status SkipKey() {
    return ++skipped_keys_ % kSkippedKeysPerReport == 0 ? Progress() : absl::OkStatus();
  }

  void Flush() {
    if (status_.ok()) status_ = Progress();
    if (status_.ok()) status_ = sink_(buffer_);
    crc_ = Crc64(buffer_, crc_);
    summary_.bytes += buffer_.size();
    buffer_.clear();
  }

  absl::Status TryKey(const RecordKeyFields& key, uint8_t db, const Record& record) {
    if (std::exchange(db_, db) != db) {
      out_.Raw(kSelectOpcode);
      out_.Length(db);
    }
    // What has been flushed of a key cannot be taken back.
    const bool is_left_out = !summary_.lack.empty() && !IsWhole(key, record);
    if (is_left_out || !TryToWrite(key, record)) {
      status_.Update(files_.status());  // a failed read is not the fault of the key
      const std::string name = fmt::format("the key {} of database {}", Quoted(key.key), db);
      if (!is_left_out) status_.Update(absl::DataLossError(name + " is damaged"));
      summary_.damaged.push_back(name);
    }
    if (buffer_.size() >= kExportSliceBytes) Flush();
    return status_;
  }

  bool IsWhole(const RecordKeyFields& key, const Record& record) {
    if (std::ranges::none_of(record.versions, IsCollection, &Version::kind)) return true;
    const ByteSink discard = [](std::string_view) { return absl::OkStatus(); };
    return RdbExport(files_, snapshot_, format_, version_, discard, {}).TryToWrite(key, record);
  }

  bool TryToWrite(const RecordKeyFields& key, const Record& record) {
    try {
      WriteKey(key, record);
    } catch (const CommandError&) {
      return false;
    } catch (const PageMissing&) {
      return false;
    }
    return true;
  }

  void WriteKey(const RecordKeyFields& key, const Record& record) {
    summary_.with_siblings += HasConflict(record) ? 1 : 0;
    SnapshotPages pages(files_, key.slot);
    Draft draft(record, snapshot_.time_ms);
    MergeSiblings({key.key, key.db, &draft}, {.now_ms = snapshot_.time_ms, .pages = &pages});
    const ValueView* value = draft.value();
    if (value == nullptr) return;
    const bool is_of_module = value->kind == Kind::kJson || value->kind == Kind::kBloom;
    if (is_of_module && !format_.has_modules()) {
      ++summary_.omitted_module_keys;
      if (!format_.may_omit) status_.Update(NeedsModule(key.key, value->kind));
      return;
    }
    summary_.needs_modules = summary_.needs_modules || is_of_module;
    if (IsCollection(value->kind)) return WriteCollection(key, *value, pages, draft.pages());
    BeginKey(key.key, PlainRdbType(value->kind), value->expires_ms);
    WritePlainObject(*value, out_);
  }

  void WriteCollection(const RecordKeyFields& key, const ValueView& value, PageSource& pages,
                       const PageChanges& merged) {
    std::optional<Collection> collection;
    const auto open = [&]() -> Collection& {
      if (buffer_.size() >= kExportSliceBytes) Flush();
      if (!status_.ok()) Fail("ERR the export has ended");
      return collection.emplace(value.kind, &value, pages, key.key, key.db, merged);
    };
    const bool is_74 = version_ >= RdbVersion::kRedis74, is_88 = version_ >= RdbVersion::kRedis88;
    ObjectWriter object(
        open, {snapshot_.time_ms, snapshot_.epoch_ms, is_74, is_74, is_88, SliceElementsOf(open())},
        out_);
    if (object.is_empty()) return;
    BeginKey(key.key, object.type(), value.expires_ms);
    object.Write();
    summary_.with_field_expiry += object.omits_field_expiry() ? 1 : 0;
    summary_.with_stream_state += object.omits_stream_state() ? 1 : 0;
    summary_.with_active_times += object.has_omitted_active_times() ? 1 : 0;
  }

  void BeginKey(std::string_view key, RdbType type, uint64_t expires_ms) {
    ++summary_.keys;
    if (expires_ms != kNever) {
      out_.Raw(kExpiryOpcode);
      out_.Fixed64(expires_ms - snapshot_.epoch_ms);
    }
    out_.Type(type);
    out_.String(key);
  }

  RecordFiles& files_;
  const SnapshotSummary& snapshot_;
  const RdbFormat format_;
  const RdbVersion version_;
  const ByteSink& sink_;
  const JobControl& control_;
  std::string buffer_;
  RdbWriter out_{&buffer_};
  uint64_t crc_ = 0;  // of what has left the buffer
  std::optional<uint8_t> db_;
  uint64_t skipped_keys_ = 0;
  ExportSummary summary_;
  absl::Status status_;  // the first error
};

}  // namespace

std::string_view OldestRedisFor(RdbVersion version) {
  if (version == RdbVersion::kRedis70) return "7.0";
  return version == RdbVersion::kRedis74 ? "7.4" : "8.8";
}

std::vector<std::string> ExportSummary::Gaps() const {
  std::vector<std::string> sentences;
  if (!lack.empty()) sentences.push_back("this is a partial copy: " + lack);
  for (const std::string& name : damaged)
    sentences.push_back(name + " lacks pages, and is left out");
  return sentences;
}

std::string ExportSummary::Omitted() const {
  std::vector<std::string> phrases;
  const auto add = [&](std::string_view what, uint64_t count, const char* one, const char* many) {
    if (count > 0) phrases.push_back(fmt::format("the {} of {}", what, Counted(count, one, many)));
  };
  if (omitted_module_keys > 0) {
    phrases.push_back(Counted(omitted_module_keys, "JSON document or Bloom filter",
                              "JSON documents or Bloom filters"));
  }
  add("field expiry", with_field_expiry, "hash", "hashes");
  add("consumers' active times", with_active_times, "stream", "streams");
  add("producers and XNACK marks", with_stream_state, "stream", "streams");
  add("older siblings", with_siblings, "key", "keys");
  if (has_indexes) phrases.emplace_back("the search indexes in a form that Redis reads");
  return absl::StrJoin(phrases, ", ");
}

absl::StatusOr<ExportSummary> WriteRdb(RecordFiles& files, RdbFormat format, const ByteSink& sink,
                                       const JobControl& control, const KeySelection& selection) {
  const auto snapshot = files.Summary();
  if (!snapshot.ok()) return snapshot.status();
  const auto lack = files.Get(kPartialEntry);
  if (!lack.ok()) return lack.status();
  const auto version = ChooseVersion(files, *snapshot, format, control);
  if (!version.ok()) return version.status();
  RdbExport rdb(files, *snapshot, format, *version, sink, control);
  rdb.Tolerate(*lack);
  return rdb.Run(selection);
}

absl::StatusOr<ExportSummary> ExportCluster(const SnapshotSource& source, const std::string& dir,
                                            RdbFormat format, const ByteSink& sink,
                                            const JobControl& control) {
  std::unique_ptr<FileDescriptor> temporary;
  const auto begin_file = [&]() -> absl::StatusOr<ByteSink> {
    auto file = CreateTemporaryFile(dir);
    if (!file.ok()) return file.status();
    temporary = std::make_unique<FileDescriptor>(*std::move(file));
    return [&](std::string_view bytes) { return temporary->Append(bytes, dir); };
  };
  RecordFiles no_base;
  const auto snapshot = DownloadSnapshot(source, begin_file, no_base, control);
  auto input = snapshot.ok() ? OpenLocalFile(temporary->path()) : snapshot.status();
  auto files = input.ok() ? RecordFiles::Open({*std::move(input)}) : input.status();
  if (!files.ok()) return files.status();
  return WriteRdb(*files, format, sink, control);
}

absl::StatusOr<std::vector<std::string>> FindDamagedKeys(
    const std::function<absl::StatusOr<RedisClient>()>& connect, const std::string& dir,
    const JobControl& control) {
  const auto discard = [](std::string_view) { return absl::OkStatus(); };
  auto read = ExportCluster({.connect = connect, .is_partial = true, .only_collections = true}, dir,
                            {RdbVersion::kRedis88}, discard, control);
  if (!read.ok()) return read.status();
  return std::move(read->damaged);
}

}  // namespace kindred
