#include "disk/rocks_store.h"

#include <fmt/format.h>
#include <rocksdb/cache.h>
#include <rocksdb/convenience.h>
#include <rocksdb/version.h>
#if ROCKSDB_MAJOR >= 8
#include <rocksdb/advanced_cache.h>
#endif

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <numeric>
#include <utility>

#include "base/hex.h"
#include "disk/data_directory.h"
#include "disk/disk_probe.h"
#include "disk/page_reader.h"
#include "disk/reserve.h"
#include "disk/rocks_snapshot.h"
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

rocksdb::Status GetFromPageCache(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle,
                                 std::string_view key, std::string* value) {
  PageCacheOnly scope;
  const rocksdb::Status status = GetUnpatched(db, handle, rocksdb::kReadAllTier, key, value);
  if (scope.bytes() != 0)
    read_budget_bytes -=
        std::min(read_budget_bytes, std::max({scope.bytes(), value->size(), kReadCostMin}));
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

[[noreturn]] void EndAtStart(const rocksdb::Status& status) {
  fmt::print(stderr, "kindred: the data cannot be read, so this node does not start: {}\n",
             status.ToString());
  std::fflush(stderr);
  std::_Exit(1);
}

}  // namespace

absl::StatusOr<std::unique_ptr<RocksStore>> RocksStore::Open(const std::string& dir,
                                                             const RocksSettings& settings) {
  auto database = Database::Open(dir, settings);
  if (!database.ok()) return database.status();
  SummaryLogs logs;
  rocksdb::ColumnFamilyHandle* meta = (*database)->HandleOf(Column::kMeta);
  absl::Status status = logs.counts.Load((*database)->db(), meta);
  if (status.ok()) status = logs.digests.Load((*database)->db(), meta);
  if (status.ok()) status = logs.kept.Load((*database)->db(), meta);
  if (status.ok()) status = CheckColumnsOfStart(**database, settings);
  if (!status.ok()) {
    return absl::DataLossError(ExplainUnreadable(dir, std::string(status.message())));
  }
  return std::unique_ptr<RocksStore>(
      new RocksStore(*std::move(database), settings, std::move(logs)));
}

RocksStore::RocksStore(std::unique_ptr<Database> database, const RocksSettings& settings,
                       SummaryLogs logs)
    : settings_(settings),
      database_(std::move(database)),
      stored_keys_(*database_, settings.memtable_bytes / 2),
      reclaimer_(*database_, settings, [this] { return FreeDiskBytes(dir()); }),
      counts_at_open_(logs.counts.summary()),
      digests_at_open_(logs.digests.summary().Known()),
      kept_at_open_(logs.kept.summary()),
      commit_thread_(std::make_unique<CommitThread>(*database_, stored_keys_, reclaimer_, settings,
                                                    std::move(logs))) {}

void RocksStore::Start(CommitListeners listeners) {
  started_.store(true, std::memory_order_release);
  commit_thread_->Start(std::move(listeners));
  reclaimer_.Start();
}

void RocksStore::Close() {
  commit_thread_->Stop();
  stored_keys_.Stop();
  database_->BeginClosing();
  reclaimer_.Stop();
  database_->Close();
}

void RocksStore::RenewReadBudget() { read_budget_bytes = kReadBudgetBytes; }

Found RocksStore::Get(Column column, std::string_view key, std::string* value) {
  return GetAtOnce(column, key, value, /*omits_body=*/false);
}

Found RocksStore::GetHeader(std::string_view key, std::string* value) {
  return GetAtOnce(Column::kRecords, key, value, /*omits_body=*/true);
}

Found RocksStore::GetAtOnce(Column column, std::string_view key, std::string* value,
                            bool omits_body) {
  lookups_.fetch_add(1, std::memory_order_relaxed);
  const bool is_record = column == Column::kRecords;
  if (is_record && !stored_keys_.MayHave(key)) return Found::kMissing;
  const bool reads_files = read_budget_bytes != 0 && PageCacheOnly::IsAdvisable();
  MemoryOdds& odds = omits_body ? header_odds_ : reads_files ? page_cache_odds_ : block_cache_odds_;
  if (!odds.IsWorthALook()) {
    loads_.fetch_add(1, std::memory_order_relaxed);
    return Found::kNotInMemory;
  }
  const rocksdb::Status status =
      database_->Read(column, [&](rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle) {
        // In RocksDB 9.10, GetMergeOperands on a read-only database fails an assertion.
        if (database_->is_read_only()) return rocksdb::Status::Incomplete();
        const auto append = [&](rocksdb::ColumnFamilyHandle* from) {
          return reads_files ? GetFromPageCache(db, from, key, value)
                             : GetUnpatched(db, from, rocksdb::kBlockCacheTier, key, value);
        };
        value->clear();
        rocksdb::Status first = append(handle);
        if (!first.ok() || !is_record || omits_body || !HasHeader(*value)) return first;
        const bool has_body =
            database_->has_bodies() && append(database_->HandleOf(Column::kBodies)).ok();
        return has_body ? first : rocksdb::Status::Incomplete();
      });
  const Found found = FoundOf(status);
  odds.Note(found != Found::kNotInMemory);
  if (is_record && found == Found::kMissing) stored_keys_.NoteMisses(1);
  if (found == Found::kFound) found_.fetch_add(1, std::memory_order_relaxed);
  if (found == Found::kNotInMemory) loads_.fetch_add(1, std::memory_order_relaxed);
  return found;
}

rocksdb::Status RocksStore::ReadValid(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle,
                                      const rocksdb::ReadOptions& options, Column column,
                                      std::string_view key, std::string* value,
                                      bool omits_body) const {
  rocksdb::Status status = db.Get(options, handle, SliceOf(key), value);
  if (!status.ok()) return status;
  if (column != Column::kRecords || omits_body || !HasHeader(*value) || !database_->has_bodies())
    return CheckEntry(settings_, column, key, *value, omits_body);
  rocksdb::PinnableSlice body;
  status = db.Get(options, database_->HandleOf(Column::kBodies), SliceOf(key), &body);
  if (!status.ok() && !status.IsNotFound()) return status;
  status = CheckEntry(settings_, column, key, value->append(body.ToStringView()));
  if (status.ok() || options.snapshot != nullptr) return status;
  // A write may have come between the two reads. A snapshot takes the database's mutex.
  rocksdb::ManagedSnapshot snapshot(&db);
  rocksdb::ReadOptions at_once = options;
  at_once.snapshot = snapshot.snapshot();
  return at_once.snapshot == nullptr ? status : ReadValid(db, handle, at_once, column, key, value);
}

rocksdb::Status RocksStore::ReadValidPage(rocksdb::DB& db, const ScanRequest& request,
                                          const rocksdb::Snapshot* snapshot, Page* page) const {
  const bool has_bodies = request.column == Column::kRecords && !request.omits_bodies;
  std::optional<rocksdb::ManagedSnapshot> own;
  if (has_bodies && snapshot == nullptr) snapshot = own.emplace(&db).snapshot();
  rocksdb::Status status =
      PageReader(db, database_->HandleOf(request.column), request)
          .Read(page, snapshot, has_bodies ? database_->HandleOf(Column::kBodies) : nullptr);
  for (auto entry = page->begin(); entry != page->end() && status.ok(); ++entry)
    status = CheckEntry(settings_, request.column, entry->key, entry->value, request.omits_bodies);
  return status;
}

Found RocksStore::Load(Column column, std::string_view key, std::string* value) {
  const bool found = ReadForSure(column, [&](rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle) {
    return ReadValid(db, handle, {}, column, key, value);
  });
  return found ? Found::kFound : Found::kMissing;
}

std::vector<Found> RocksStore::TryLoad(std::span<const std::string> keys,
                                       std::vector<std::string>* values) {
  std::vector<Found> found(keys.size(), Found::kNotInMemory);
  values->assign(keys.size(), {});
  const auto look_up = [&](rocksdb::DB& db, rocksdb::ColumnFamilyHandle* handle) {
    std::vector<size_t> wanted(keys.size());
    std::iota(wanted.begin(), wanted.end(), 0);
    AppendTogether(db, handle, keys, wanted, *values, found);
    std::erase_if(wanted, [&](size_t i) { return !HasHeader((*values)[i]); });
    if (database_->has_bodies())
      AppendTogether(db, database_->HandleOf(Column::kBodies), keys, wanted, *values, found);
    for (size_t i = 0; i < keys.size(); ++i) {
      std::string& value = (*values)[i];
      if (found[i] == Found::kNotInMemory || (found[i] == Found::kMissing && value.empty()))
        continue;
      // A write may have come between the header and the body.
      if (!CheckEntry(settings_, Column::kRecords, keys[i], value).ok())
        found[i] = FoundOf(ReadValid(db, handle, {}, Column::kRecords, keys[i], &value));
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
  for (size_t column = 0; column < kColumns; ++column) {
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
  if (database_->TakeSnapshot(snapshot)) return true;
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
std::optional<VerifiedFile> RocksStore::VerifyFile(uint32_t share, uint32_t shares,
                                                   uint64_t after) {
  VerifiedFile next;
  const auto verify = [&](rocksdb::DB& db, rocksdb::ColumnFamilyHandle*) {
    std::vector<rocksdb::LiveFileMetaData> files;
    db.GetLiveFilesMetaData(&files);
    std::erase_if(files, [&](const rocksdb::LiveFileMetaData& file) {
      return file.file_number <= after || file.file_number % shares != share;
    });
    next = {};
    if (files.empty()) return rocksdb::Status::OK();
    const auto& file =
        *std::ranges::min_element(files, {}, &rocksdb::LiveFileMetaData::file_number);
    next = {file.file_number, file.size};
    const std::string path = file.db_path + file.name;
    const rocksdb::Status checked = rocksdb::VerifySstFileChecksum({}, {}, path);
    return db.GetEnv()->FileExists(path).ok() ? checked : rocksdb::Status::PathNotFound();
  };
  rocksdb::Status status = database_->Read(Column::kRecords, verify);
  for (int reads = 1; !status.ok() && reads < kReadsAtOnce; ++reads)
    status = database_->Read(Column::kRecords, verify);
  if (status.ok()) return next;
  if (status.IsCorruption()) NoteUnreadable(status);
  return std::nullopt;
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
  Log(LogLevel::kWarning, "the disk is bad, a part of the data cannot be read: {}",
      error.ToString());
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
