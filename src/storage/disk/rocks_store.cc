#include "disk/rocks_store.h"

#include <fmt/format.h>
#include <rocksdb/cache.h>
#include <rocksdb/convenience.h>
#include <rocksdb/version.h>
#if ROCKSDB_MAJOR >= 8
#include <rocksdb/advanced_cache.h>
#endif

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <numeric>
#include <utility>

#include "base/hex.h"
#include "directory/data_directory.h"
#include "directory/disk_probe.h"
#include "directory/reserve.h"
#include "disk/direct_loads.h"
#include "disk/log_walks.h"
#include "disk/page_reader.h"
#include "disk/rocks_index.h"
#include "disk/rocks_snapshot.h"
#include "disk/rocks_status.h"
#include "rocks/page_cache_reads.h"
#include "store/header.h"
#include "store/patch.h"
#include "system/log.h"
#include "system/worker_pool.h"

namespace kindred {

namespace {

constexpr std::chrono::milliseconds kReadAgainAfter(1000);
// An interrupted call, one sector that the disk reads at the second attempt.
constexpr int kReadsAtOnce = 3;
constexpr std::chrono::milliseconds kWhileReopening(20);
// Reads that failed and wait are tried again within this, so without one all can be read.
constexpr int64_t kForgetReadErrorMs = 3000;
constexpr int64_t kTellEveryMs = 60'000;
// A caller that asks for small records together waits for no more than this of others.
constexpr uint64_t kLoadedTogetherBytes = 256u << 10;

// What an event loop reads from the page cache in one iteration: about 10 ms of lookups. Workers
// load the rest. A read counts as a block at least, however well that was compressed.
constexpr size_t kReadBudgetBytes = 4u << 20;
constexpr size_t kReadCostMin = 4096;
thread_local size_t read_budget_bytes = 0;
// And how long it reads pages. A walk of many pages then goes on at a worker, and others get a
// turn.
constexpr std::chrono::microseconds kScanBudget(1000);
thread_local std::chrono::nanoseconds scan_budget(0);

rocksdb::Slice SliceOf(std::string_view bytes) { return {bytes.data(), bytes.size()}; }

int64_t SteadyMs() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

// Errors are for Load to meet.
Found FoundOf(const rocksdb::Status& status) {
  if (status.ok()) return Found::kFound;
  return status.IsNotFound() ? Found::kMissing : Found::kNotInMemory;
}

// Appends a value that has no patches. DB::Get will not do: RocksDB 7.8 runs into an
// assertion where it has patches in memory, and not the blob that they are for. Here it leaves out
// such a blob, and says that the answer is incomplete if there is more than one piece.
rocksdb::Status GetUnpatched(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle,
                             rocksdb::ReadTier tier, std::string_view key, std::string* value) {
  rocksdb::ReadOptions options;
  options.read_tier = tier;
  rocksdb::GetMergeOperandsOptions one;
  one.expected_max_number_of_operands = 1;
  rocksdb::PinnableSlice piece;
  int pieces = 0;
  rocksdb::Status status =
      db.GetMergeOperands(options, handle, SliceOf(key), &piece, &one, &pieces);
  if (!status.ok()) return status;
  if (pieces != 1 || MayBePatch(piece.ToStringView())) return rocksdb::Status::Incomplete();
  value->append(piece.ToStringView());
  return status;
}

// `read` appends to `value`.
rocksdb::Status FromPageCache(const std::string& value, absl::FunctionRef<rocksdb::Status()> read) {
  PageCacheOnly scope;
  const rocksdb::Status status = read();
  if (scope.bytes() != 0)
    read_budget_bytes -=
        std::min(read_budget_bytes, std::max({scope.bytes(), value.size(), kReadCostMin}));
  return scope.is_refused() ? rocksdb::Status::Incomplete() : status;
}

rocksdb::Status CheckEntry(const RocksSettings& settings, Column column, std::string_view key,
                           std::string_view value, bool omits_body = false) {
  const bool lacks_body = column == Column::kRecords && !omits_body && IsOnlyHeader(value);
  if (!lacks_body && settings.is_valid(column, key, value)) return rocksdb::Status::OK();
  constexpr size_t kKeyBytesShown = 64;
  return rocksdb::Status::Corruption(fmt::format("the entry {} in the column {} does not decode",
                                                 HexEncode(key.substr(0, kKeyBytesShown)),
                                                 kColumnNames[static_cast<size_t>(column)]));
}

// Appends to the `wanted` values what one column has. The first pass starts the device on the later
// keys. The first key is always read.
void AppendTogether(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle,
                    std::span<const std::string> keys, std::span<const size_t> wanted,
                    std::span<std::string> values, std::span<Found> found) {
  uint64_t bytes = 0;
  const auto read = [&](size_t i, const PageCacheOnly* scope) {
    rocksdb::PinnableSlice piece;
    const rocksdb::Status status = db.Get({}, handle, keys[i], &piece);
    if (scope != nullptr && scope->is_refused()) return;
    found[i] = FoundOf(status);
    if (status.ok()) values[i].append(piece.ToStringView());
    bytes += piece.size();
  };
  for (const size_t i : wanted) found[i] = Found::kNotInMemory;
  for (const size_t i : wanted) {
    if (i == wanted.front() || bytes > kLoadedTogetherBytes || !PageCacheOnly::IsSupported())
      continue;
    PageCacheOnly scope(PageCacheOnly::OnMiss::kStartReading);
    read(i, &scope);
  }
  for (const size_t i : wanted) {
    if (found[i] == Found::kNotInMemory && (i == wanted.front() || bytes <= kLoadedTogetherBytes))
      read(i, nullptr);
  }
}

// A start needs all of these columns, so it cannot wait for other replicas to answer instead.
// Errors that may pass are for its own reads to meet.
absl::Status CheckColumnsOfStart(const Database& database, const RocksSettings& settings) {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  for (const Column column : {Column::kMeta, Column::kHints}) {
    options.ignore_range_deletions = IgnoresRangeDeletions(column);
    const std::unique_ptr<rocksdb::Iterator> it(
        database.db()->NewIterator(options, database.HandleOf(column)));
    rocksdb::Status status;
    for (it->SeekToFirst(); it->Valid() && status.ok(); it->Next()) {
      status = CheckEntry(settings, column, it->key().ToStringView(), it->value().ToStringView());
    }
    if (status.ok()) status = it->status();
    if (status.IsCorruption()) return absl::DataLossError(status.ToString());
  }
  return absl::OkStatus();
}

// Segments are small beside the disk, which has to keep room for one relocation.
SegmentSizes SegmentSizesFor(const std::string& dir, const RocksSettings& settings) {
  constexpr uint64_t kSegmentsOfDiskMin = 128;
  std::error_code error;  // which makes the capacity the highest number
  const uint64_t capacity = std::filesystem::space(dir, error).capacity;
  return {.least = settings.memtable_bytes / 4,
          .most = std::clamp<uint64_t>(capacity / kSegmentsOfDiskMin, 1u << 16, 1u << 30)};
}

// The value log gets a third of the files that the store may keep open.
size_t SegmentDescriptorsMax(const RocksSettings& settings) {
  return settings.open_files_max < 0 ? SIZE_MAX : static_cast<size_t>(settings.open_files_max / 3);
}

[[noreturn]] void EndAtStart(const rocksdb::Status& status) {
  fmt::print(stderr, "kindred: the data cannot be read, so this node does not start: {}\n",
             status.ToString());
  std::fflush(stderr);
  std::_Exit(1);
}

}  // namespace

absl::StatusOr<std::unique_ptr<RocksStore>> RocksStore::Open(const std::string& dir,
                                                             const RocksSettings& settings) {
  RocksSettings of_rocksdb = settings;
  if (settings.open_files_max >= 0)
    of_rocksdb.open_files_max -= static_cast<int>(SegmentDescriptorsMax(settings));
  auto database = Database::Open(dir, of_rocksdb);
  if (!database.ok()) return database.status();
  SummaryLogs logs;
  rocksdb::ColumnFamilyHandle* meta = (*database)->HandleOf(Column::kMeta);
  absl::Status status = logs.counts.Load((*database)->db(), meta);
  if (status.ok()) status = logs.digests.Load((*database)->db(), meta);
  if (status.ok()) status = logs.kept.Load((*database)->db(), meta);
  if (status.ok()) status = logs.segments.Load((*database)->db(), meta);
  if (status.ok()) status = CheckColumnsOfStart(**database, settings);
  if (!status.ok()) {
    return absl::DataLossError(ExplainUnreadable(dir, std::string(status.message())));
  }
  const SegmentFolder folder(dir, 0);
  const absl::StatusOr<SegmentFileSizes> segments = folder.List();
  if (!segments.ok())
    return absl::UnavailableError(ExplainUnreadable(dir, std::string(segments.status().message())));
  const uint64_t missing = MissingSegment(logs.segments.summary(), *segments);
  if (missing != 0 && !settings.accepts_log_gaps) {
    return absl::DataLossError(fmt::format(
        "the file {} is missing; a member of a cluster refills itself from the others. "
        "If there is no other copy, put the file back, or `kindred salvage {}` drops the "
        "keys whose values it had",
        folder.PathOf(missing), dir));
  }
  return std::unique_ptr<RocksStore>(
      new RocksStore(*std::move(database), settings, std::move(logs), *segments));
}

RocksStore::RocksStore(std::unique_ptr<Database> database, const RocksSettings& settings,
                       SummaryLogs logs, const SegmentFileSizes& segments)
    : settings_(settings),
      database_(std::move(database)),
      segments_(dir(), SegmentDescriptorsMax(settings) / 2),
      value_log_(segments_, segments, logs.segments.summary(), SegmentSizesFor(dir(), settings)),
      lacks_segment_(MissingSegment(logs.segments.summary(), segments) != 0),
      stored_keys_(*database_, settings.memtable_bytes / 2),
      reclaimer_(
          *database_, &value_log_, settings, [this] { return FreeDiskBytes(dir()); },
          [this](std::vector<Rewrite> all) { return commit_thread_->WriteAgain(std::move(all)); }),
      counts_at_open_(logs.counts.summary()),
      digests_at_open_(logs.digests.summary().Known()),
      kept_at_open_(logs.kept.summary()),
      commit_thread_(std::make_unique<CommitThread>(*database_, stored_keys_, reclaimer_,
                                                    value_log_, settings, std::move(logs))),
      log_reclaimer_({*database_, value_log_, *commit_thread_, settings.memtable_bytes,
                      [this] {
                        const uint64_t free_bytes = FreeDiskBytes(dir());
                        const auto beyond = [&](uint64_t kept) {
                          return free_bytes - std::min(free_bytes, kept);
                        };
                        return LogPolicy::Space{beyond(reclaimer_.FreeBytesNeeded()),
                                                beyond(LeastFreeBytes(settings_))};
                      },
                      [this](const rocksdb::Status& error) { NoteUnreadable(error); }}) {}

void RocksStore::Start(CommitListeners listeners) {
  started_.store(true, std::memory_order_release);
  commit_thread_->Start(std::move(listeners), [this] { return log_reclaimer_.Pressure(); });
  if (settings_.accepts_log_gaps) return;  // a body may lack its listing until it is counted again
  reclaimer_.Start();
  log_reclaimer_.Start();
}

void RocksStore::Close() {
  log_reclaimer_.Stop();
  commit_thread_->Stop();
  stored_keys_.Stop();
  database_->BeginClosing();
  reclaimer_.Stop();
  database_->Close();
}

void RocksStore::RenewReadBudget() {
  read_budget_bytes = kReadBudgetBytes;
  scan_budget = kScanBudget;
}

Found RocksStore::Get(Column column, std::string_view key, std::string* value) {
  return GetAtOnce(column, key, value, Wanted::kWhole);
}

Found RocksStore::GetHeader(std::string_view key, std::string* value) {
  return GetAtOnce(Column::kRecords, key, value, Wanted::kHeader);
}

std::unique_ptr<AsyncLoads> RocksStore::NewAsyncLoads() {
  const auto look_up = [this](std::string_view key, std::string* stored) {
    return GetAtOnce(Column::kRecords, key, stored, Wanted::kHeaderWithLocator);
  };
  return std::make_unique<DirectLoads>(segments_, look_up, settings_.is_valid);
}

Found RocksStore::GetAtOnce(Column column, std::string_view key, std::string* value,
                            Wanted wanted) {
  // That is a part of a load, which is counted already.
  const bool keeps_locator = wanted == Wanted::kHeaderWithLocator;
  if (!keeps_locator) lookups_.fetch_add(1, std::memory_order_relaxed);
  const bool is_record = column == Column::kRecords;
  if (is_record && !stored_keys_.MayHave(key)) return Found::kMissing;
  const bool reads_files = read_budget_bytes != 0 && PageCacheOnly::IsAdvisable();
  MemoryOdds& of_whole = reads_files ? page_cache_odds_ : block_cache_odds_;
  MemoryOdds& of_header = keeps_locator ? locator_odds_ : header_odds_;
  MemoryOdds& odds = wanted == Wanted::kWhole ? of_whole : of_header;
  if (!odds.IsWorthALook()) {
    if (!keeps_locator) loads_.fetch_add(1, std::memory_order_relaxed);
    return Found::kNotInMemory;
  }
  const rocksdb::Status status =
      database_->Read(column, [&](rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle) {
        // In RocksDB 9.10, GetMergeOperands on a read-only database fails an assertion.
        if (database_->is_read_only()) return rocksdb::Status::Incomplete();
        const auto append = [&](rocksdb::ColumnFamilyHandle* from) {
          if (!reads_files) return GetUnpatched(db, from, rocksdb::kBlockCacheTier, key, value);
          return FromPageCache(
              *value, [&] { return GetUnpatched(db, from, rocksdb::kReadAllTier, key, value); });
        };
        value->clear();
        rocksdb::Status first = append(handle);
        if (!first.ok() || !is_record || keeps_locator || !HasHeader(*value)) return first;
        const std::optional<Locator> locator = TakeLocator(value);
        if (wanted == Wanted::kHeader) return first;
        if (locator.has_value()) {
          if (!reads_files || segments_.bypasses_cache() || locator->patches != 0 ||
              locator->value_bytes > PageCacheOnly::kReadBytesMax)
            return rocksdb::Status::Incomplete();
          return FromPageCache(*value, [&] { return ReadBody(key, *locator, value); });
        }
        const bool has_body =
            database_->has_bodies() && append(database_->HandleOf(Column::kBodies)).ok();
        return has_body ? first : rocksdb::Status::Incomplete();
      });
  const Found found = FoundOf(status);
  odds.Note(found != Found::kNotInMemory);
  if (is_record && found == Found::kMissing) stored_keys_.NoteMisses(1);
  if (found == Found::kFound) found_.fetch_add(1, std::memory_order_relaxed);
  if (found == Found::kNotInMemory && !keeps_locator)
    loads_.fetch_add(1, std::memory_order_relaxed);
  return found;
}

rocksdb::Status RocksStore::ReadBody(std::string_view key, const Locator& locator,
                                     std::string* value, const rocksdb::Snapshot* snapshot) const {
  if (!database_->has_value_log()) return rocksdb::Status::Corruption("a header does not decode");
  RocksIndex index(*database_, snapshot);
  return AsRocksStatus(BodyReader(segments_, index).Read(key, locator, value));
}

rocksdb::Status RocksStore::ReadValid(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle,
                                      const rocksdb::ReadOptions& options, Column column,
                                      std::string_view key, std::string* value,
                                      bool omits_body) const {
  rocksdb::Status status = db.Get(options, handle, SliceOf(key), value);
  if (!status.ok()) return status;
  const std::optional<Locator> locator =
      column == Column::kRecords ? TakeLocator(value) : std::nullopt;
  if (column != Column::kRecords || omits_body || !HasHeader(*value) || !database_->has_bodies())
    return CheckEntry(settings_, column, key, *value, omits_body);
  if (locator.has_value()) {
    status = ReadBody(key, *locator, value, options.snapshot);
  } else {
    rocksdb::PinnableSlice body;
    status = db.Get(options, database_->HandleOf(Column::kBodies), SliceOf(key), &body);
    value->append(body.ToStringView());
  }
  if (status.ok() || status.IsNotFound()) status = CheckEntry(settings_, column, key, *value);
  if (!status.IsCorruption() || options.snapshot != nullptr) return status;
  // A write may have come between the two reads. A snapshot takes the database's mutex.
  const ValueLog::Pin pin(value_log_);
  rocksdb::ManagedSnapshot snapshot(&db);
  rocksdb::ReadOptions at_once = options;
  at_once.snapshot = snapshot.snapshot();
  return at_once.snapshot == nullptr ? status : ReadValid(db, handle, at_once, column, key, value);
}

rocksdb::Status RocksStore::ReadValidPage(rocksdb::DB& db, const ScanRequest& request,
                                          const rocksdb::Snapshot* snapshot, Page* page) const {
  const bool wants_bodies = request.column == Column::kRecords && !request.omits_bodies;
  std::optional<ValueLog::Pin> pin;
  std::optional<rocksdb::ManagedSnapshot> own;
  if (wants_bodies && snapshot == nullptr) {
    pin.emplace(value_log_);
    snapshot = own.emplace(&db).snapshot();
  }
  RocksIndex index(*database_, snapshot);
  BodyReader log(segments_, index);
  const PageReader::Bodies bodies{database_->HandleOf(Column::kBodies), log};
  const rocksdb::Status status =
      PageReader(db, database_->HandleOf(request.column), request)
          .Read(page, snapshot, wants_bodies && bodies.column != nullptr ? &bodies : nullptr);
  return status.ok() ? CheckPage(request, page) : status;
}

rocksdb::Status RocksStore::CheckPage(const ScanRequest& request, Page* page) const {
  rocksdb::Status status;
  for (auto entry = page->begin(); entry != page->end() && status.ok(); ++entry) {
    if (request.column == Column::kRecords && request.omits_bodies) TakeLocator(&entry->value);
    status = CheckEntry(settings_, request.column, entry->key, entry->value, request.omits_bodies);
  }
  return status;
}

Found RocksStore::Load(Column column, std::string_view key, std::string* value) {
  const bool found = ReadForSure(column, [&](rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle) {
    return ReadValid(db, handle, {}, column, key, value);
  });
  return found ? Found::kFound : Found::kMissing;
}

// Takes those out of `wanted` that are in the value log. The first of them is always read.
void RocksStore::ReadBodiesTogether(std::span<const std::string> keys, std::vector<size_t>* wanted,
                                    std::span<std::string> values, std::span<Found> found) const {
  std::vector<std::pair<size_t, Locator>> logged;
  std::vector<BodyPlace> later;
  uint64_t bytes = 0;
  std::erase_if(*wanted, [&](size_t i) {
    const std::optional<Locator> locator = TakeLocator(&values[i]);
    if (!locator.has_value()) return false;
    found[i] = Found::kNotInMemory;
    if (bytes > kLoadedTogetherBytes) return true;
    bytes += locator->value_bytes;
    later.push_back(locator->place);
    logged.emplace_back(i, *locator);
    return true;
  });
  RocksIndex index(*database_);
  if (later.size() > 1) BodyReader(segments_, index).Prefetch(std::move(later));
  for (const auto& [i, locator] : logged)
    found[i] = FoundOf(ReadBody(keys[i], locator, &values[i]));
}

std::vector<Found> RocksStore::TryLoad(std::span<const std::string> keys,
                                       std::vector<std::string>* values,
                                       std::span<const uint8_t> omits_bodies) {
  const auto omits = [&](size_t i) { return !omits_bodies.empty() && omits_bodies[i] != 0; };
  std::vector<Found> found(keys.size(), Found::kNotInMemory);
  values->assign(keys.size(), {});
  const auto look_up = [&](rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle) {
    std::vector<size_t> wanted(keys.size());
    std::iota(wanted.begin(), wanted.end(), 0);
    AppendTogether(db, handle, keys, wanted, *values, found);
    std::erase_if(wanted, [&](size_t i) {
      if (omits(i)) TakeLocator(&(*values)[i]);
      return omits(i) || !HasHeader((*values)[i]);
    });
    ReadBodiesTogether(keys, &wanted, *values, found);
    if (database_->has_bodies())
      AppendTogether(db, database_->HandleOf(Column::kBodies), keys, wanted, *values, found);
    for (size_t i = 0; i < keys.size(); ++i) {
      std::string& value = (*values)[i];
      if (found[i] == Found::kNotInMemory || (found[i] == Found::kMissing && value.empty()))
        continue;
      // A write may have come between the header and the body.
      if (!CheckEntry(settings_, Column::kRecords, keys[i], value, omits(i)).ok())
        found[i] = FoundOf(ReadValid(db, handle, {}, Column::kRecords, keys[i], &value, omits(i)));
      if (found[i] != Found::kFound) value.clear();
    }
    return rocksdb::Status::OK();
  };
  database_->Read(Column::kRecords, look_up).PermitUncheckedError();
  found_.fetch_add(std::ranges::count(found, Found::kFound), std::memory_order_relaxed);
  stored_keys_.NoteMisses(std::ranges::count(found, Found::kMissing));
  return found;
}

std::vector<std::string> RocksStore::LoadAll(Column column,
                                             std::span<const std::string_view> keys) {
  return LoadUncached(column, keys, /*omits_bodies=*/false);
}

std::vector<std::string> RocksStore::LoadHeaders(std::span<const std::string_view> keys) {
  return LoadUncached(Column::kRecords, keys, /*omits_bodies=*/true);
}

std::vector<std::string> RocksStore::LoadUncached(Column column,
                                                  std::span<const std::string_view> keys,
                                                  bool omits_bodies) {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  std::vector<std::string> values(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    const bool found =
        ReadForSure(column, [&](rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle) {
          return ReadValid(db, handle, options, column, keys[i], &values[i], omits_bodies);
        });
    if (!found) values[i].clear();
  }
  return values;
}

// Deletions leave memory for a file, which is compacted at once if it holds little else
// (rocks/rocks_options.cc). A log goes when no column needs it any more, so all of them do this.
void RocksStore::FreeDeleted() {
  reclaimer_.Suspect();
  const auto flush = [](rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle) {
    rocksdb::FlushOptions options;
    options.wait = false;
    options.allow_write_stall = true;
    return db.Flush(options, handle);
  };
  for (size_t column = 0; column <= static_cast<size_t>(kLogColumn); ++column) {
    database_->Read(static_cast<Column>(column), flush).PermitUncheckedError();
  }
}

Page RocksStore::Scan(const ScanRequest& request) {
  Page page;
  ReadForSure(request.column, [&](rocksdb::DB& db, rocksdb::ColumnFamilyHandle*) {
    page = Page();
    return ReadValidPage(db, request, nullptr, &page);
  });
  return page;
}

// Errors are for Scan to meet.
std::optional<Page> RocksStore::TryScan(const ScanRequest& request) {
  if (scan_budget.count() <= 0 || !scan_odds_.IsWorthALook()) return std::nullopt;
  const auto begun = std::chrono::steady_clock::now();
  const rocksdb::ReadTier tier =
      PageCacheOnly::IsAdvisable() ? rocksdb::kReadAllTier : rocksdb::kBlockCacheTier;
  Page page;
  const auto read = [&](rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle) {
    PageCacheOnly scope;
    const rocksdb::Status status =
        PageReader(db, handle, request).TryRead(&page, tier, begun + kScanBudget);
    return scope.is_refused() ? rocksdb::Status::Incomplete() : status;
  };
  const bool is_read = database_->Read(request.column, read).ok() && CheckPage(request, &page).ok();
  scan_odds_.Note(is_read);
  scan_budget -= std::chrono::steady_clock::now() - begun;
  return is_read ? std::optional(std::move(page)) : std::nullopt;
}

void RocksStore::ReadColumn(Column column, ReadSnapshot read) {
  ReadForSure(column, [&](rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle) {
    RocksSnapshot snapshot(db, handle);
    rocksdb::Status status = snapshot.Run(read);
    found_.fetch_add(snapshot.blocks(), std::memory_order_relaxed);
    return status;
  });
}

bool RocksStore::Freeze(uint64_t snapshot, uint64_t frozen_ms_max) {
  commit_thread_->freezes().Begin(snapshot, std::chrono::milliseconds(frozen_ms_max));
  if (database_->TakeSnapshot(snapshot, std::make_shared<ValueLog::Pin>(value_log_))) return true;
  Thaw(snapshot);
  return false;
}

std::optional<Page> RocksStore::ScanSnapshot(uint64_t snapshot, const ScanRequest& request) {
  Page page;
  const auto read = [&](rocksdb::DB& db, rocksdb::ColumnFamilyHandle*) {
    const auto found = database_->FindSnapshot(snapshot);
    if (found == nullptr) return rocksdb::Status::Expired();
    return ReadValidPage(db, request, found->snapshot(), &page);
  };
  const rocksdb::Status status = database_->Read(request.column, read);
  if (status.IsCorruption()) NoteUnreadable(status);
  if (!status.ok()) return std::nullopt;
  return page;
}

std::optional<StoredDigests> RocksStore::DigestsOfSnapshot(uint64_t snapshot) {
  DigestLog log;
  const auto read = [&](rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle) {
    const auto found = database_->FindSnapshot(snapshot);
    if (found == nullptr) return rocksdb::Status::Expired();
    rocksdb::ReadOptions options;
    options.snapshot = found->snapshot();
    return log.Load(&db, handle, options).ok() ? rocksdb::Status::OK() : rocksdb::Status::Aborted();
  };
  if (!database_->Read(Column::kMeta, read).ok()) return std::nullopt;
  return log.summary();
}

// A compaction may delete the file meanwhile, which cuts it short. Then the next attempt does not
// list it.
rocksdb::Status RocksStore::VerifyTable(uint32_t share, uint32_t shares, uint64_t after,
                                        VerifiedFile* next) {
  rocksdb::DB& db = *database_->db();
  std::vector<rocksdb::LiveFileMetaData> files;
  db.GetLiveFilesMetaData(&files);
  std::erase_if(files, [&](const rocksdb::LiveFileMetaData& file) {
    return file.file_number <= after || file.file_number % shares != share;
  });
  *next = {};
  if (files.empty()) return rocksdb::Status::OK();
  const auto& file = *std::ranges::min_element(files, {}, &rocksdb::LiveFileMetaData::file_number);
  *next = {file.file_number, file.size};
  const std::string path = file.db_path + file.name;
  const rocksdb::Status checked = rocksdb::VerifySstFileChecksum({}, {}, path);
  return db.GetEnv()->FileExists(path).ok() ? checked : rocksdb::Status::PathNotFound();
}

std::optional<VerifiedFile> RocksStore::VerifyFile(uint32_t share, uint32_t shares,
                                                   uint64_t after) {
  VerifiedFile next;
  const auto verify = [&](rocksdb::DB&, rocksdb::ColumnFamilyHandle*) {
    rocksdb::Status status = VerifyTable(share, shares, after, &next);
    if (next.number != 0 || !database_->has_value_log()) return status;
    RocksIndex index(*database_);
    return AsRocksStatus(VerifyBodies(value_log_, index, {share, shares}, after, &next));
  };
  rocksdb::Status status = database_->Read(Column::kRecords, verify);
  for (int reads = 1; !status.ok() && reads < kReadsAtOnce; ++reads)
    status = database_->Read(Column::kRecords, verify);
  if (status.ok()) return next;
  if (status.IsCorruption()) NoteUnreadable(status);
  return std::nullopt;
}

std::optional<std::string> RocksStore::SalvageBody(std::string_view key) {
  std::string body;
  const auto read = [&](rocksdb::DB&, rocksdb::ColumnFamilyHandle*) {
    RocksIndex index(*database_);
    std::string stored;
    absl::Status status = index.Get(Column::kRecords, key, &stored);
    if (!status.ok()) return AsRocksStatus(status);
    body.clear();
    const Locator locator = TakeLocator(&stored).value_or(Locator());
    status = BodyReader(segments_, index).Read(key, locator, &body, /*takes_older=*/true);
    return absl::IsDataLoss(status) ? rocksdb::Status::NotFound() : AsRocksStatus(status);
  };
  return ReadForSure(kLogColumn, read) ? std::optional(std::move(body)) : std::nullopt;
}

uint64_t RocksStore::RecountValueLog() {
  LogWork work;
  ReadForSure(kLogColumn, [&](rocksdb::DB&, rocksdb::ColumnFamilyHandle*) {
    return RecountSegments(*database_, value_log_, &work.appended);
  });
  return commit_thread_->Submit(std::move(work));
}

void RocksStore::ReleaseSnapshot(uint64_t snapshot) {
  Thaw(snapshot);
  database_->ReleaseSnapshot(snapshot);
}

template <typename Function>
bool RocksStore::ReadForSure(Column column, const Function& read) {
  for (int reads = 1;; ++reads) {
    const rocksdb::Status status = database_->Read(column, read);
    if (status.ok() || status.IsNotFound()) return status.ok();
    if (status.IsBusy()) {
      WorkerPool::PutOff(kWhileReopening);
      continue;
    }
    if (reads < kReadsAtOnce) continue;
    if (!started_.load(std::memory_order_acquire)) EndAtStart(status);
    NoteUnreadable(status);
    WorkerPool::PutOff(kReadAgainAfter);
  }
}

void RocksStore::NoteUnreadable(const rocksdb::Status& error) {
  const int64_t now_ms = SteadyMs();
  unreadable_ms_.store(now_ms, std::memory_order_release);
  std::lock_guard lock(mutex_);
  read_error_ = error;
  if (told_ms_ != 0 && now_ms < told_ms_ + kTellEveryMs) return;
  told_ms_ = now_ms;
  const std::string advice = fmt::format(
      ". Data on this node's disk is damaged. A member of a cluster refills itself from the "
      "others. If there is no other copy, stop the node and run `kindred salvage {}`, which drops "
      "damaged large values, or restore a backup",
      dir());
  Log(LogLevel::kWarning, "the disk is bad, a part of the data cannot be read: {}{}",
      error.ToString(), error.IsCorruption() ? advice : "");
}

bool RocksStore::cannot_be_read() const {
  const int64_t last_ms = unreadable_ms_.load(std::memory_order_acquire);
  return last_ms != 0 && SteadyMs() < last_ms + kForgetReadErrorMs;
}

uint64_t RocksStore::RoomBytes() const {
  const uint64_t free_bytes = FreeDiskBytes(database_->dir());
  const uint64_t need = reclaimer_.FreeBytesNeeded();
  if (free_bytes >= need) KeepReserve(database_->dir(), need);
  return free_bytes - std::min(free_bytes, need);
}

std::string RocksStore::error() const {
  std::string error = commit_thread_->error();
  if (!error.empty() || !cannot_be_read()) return error;
  std::lock_guard lock(mutex_);
  return read_error_.ToString();
}

bool RocksStore::is_damaged() const {
  std::lock_guard lock(mutex_);
  return commit_thread_->is_damaged() || (cannot_be_read() && read_error_.IsCorruption());
}

// All columns share the one cache of blocks.
RocksStore::MemoryFigures RocksStore::memory() const {
  MemoryFigures figures;
  const auto measure = [&](rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle) {
    db.GetIntProperty(handle, rocksdb::DB::Properties::kBlockCacheUsage, &figures.block_bytes);
    db.GetAggregatedIntProperty(rocksdb::DB::Properties::kSizeAllMemTables,
                                &figures.memtable_bytes);
    db.GetIntProperty(handle, rocksdb::DB::Properties::kEstimateNumKeys, &figures.entries);
    return rocksdb::Status::OK();
  };
  database_->Read(Column::kRecords, measure).PermitUncheckedError();
  figures.lookups = lookups_.load(std::memory_order_relaxed);
  figures.loads = loads_.load(std::memory_order_relaxed);
  figures.found = found_.load(std::memory_order_relaxed);
  return figures;
}

void RocksStore::SetBlockCacheBytes(uint64_t bytes) {
  const auto resize = [bytes](rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle) {
    rocksdb::Cache& cache = *db.GetOptions(handle).blob_cache;  // which is that of blocks
    if (cache.GetCapacity() != bytes) cache.SetCapacity(bytes);
    return rocksdb::Status::OK();
  };
  database_->Read(Column::kRecords, resize).PermitUncheckedError();
}

void RocksStore::SetPageCacheBytes(uint64_t bytes) {
  constexpr uint64_t kFarLarger = 4;
  const uint64_t live_bytes = value_log_figures().live_bytes;
  const Bypass if_larger = live_bytes / kFarLarger > bytes ? Bypass::kAll : Bypass::kLargeWrites;
  segments_.set_bypass(live_bytes > bytes ? if_larger : Bypass::kHugeWrites);
}

std::string RocksStore::Property(const std::string& name) const {
  std::string text;
  database_
      ->Read(Column::kRecords,
             [&](rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle) {
               uint64_t number = 0;
               if (db.GetAggregatedIntProperty(name, &number)) {
                 text = std::to_string(number);
               } else if (!db.GetProperty(handle, name, &text)) {
                 text.clear();
               }
               return rocksdb::Status::OK();
             })
      .PermitUncheckedError();
  return text;
}

}  // namespace kindred
