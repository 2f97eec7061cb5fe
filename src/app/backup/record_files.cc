#include "backup/record_files.h"

#include <rocksdb/sst_file_reader.h>
#include <rocksdb/sst_file_writer.h>
#include <rocksdb/table.h>

#include "backup/table_io.h"
#include "fmt/format.h"

namespace kindred {
namespace {

rocksdb::Options RecordFileOptions() {
  rocksdb::BlockBasedTableOptions table;
  table.block_size = 16u << 10;
  table.format_version = 5;
  rocksdb::Options options;
  options.compression = rocksdb::kLZ4Compression;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return options;
}

rocksdb::Options WithIo(rocksdb::Options options, const TableIo& io) {
  options.env = io.env();
  return options;
}

}  // namespace

std::string SnapshotSummary::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U64(time_ms);
  out.U64(epoch_ms);
  out.U64(keys);
  out.U16(used_dbs);
  databases.Encode(out);
  return bytes;
}

struct RecordFiles::File {
  File(const rocksdb::Options& options, const std::shared_ptr<ReadableFile>& input)
      : path(input->path()), io(input), reader(WithIo(options, io)) {}

  absl::Status Unreadable(const rocksdb::Status& why) const {
    if (!io.status().ok()) return io.status();
    return absl::DataLossError(fmt::format("{} cannot be read: {}", path, why.ToString()));
  }

  const std::string path;
  TableIo io;
  const rocksdb::ReadOptions read_options;
  rocksdb::SstFileReader reader;
  std::unique_ptr<rocksdb::Iterator> cursor;
  std::unique_ptr<rocksdb::Iterator> lookup;
};

absl::StatusOr<RecordFiles> RecordFiles::Open(
    const std::vector<std::shared_ptr<ReadableFile>>& inputs) {
  const rocksdb::Options options = RecordFileOptions();
  RecordFiles files;
  for (auto input = inputs.rbegin(); input != inputs.rend(); ++input) {
    File& file = *files.files_.emplace_back(std::make_shared<File>(options, *input));
    if (const auto status = file.reader.Open(file.path); !status.ok())
      return file.Unreadable(status);
    file.cursor.reset(file.reader.NewIterator(file.read_options));
    file.lookup.reset(file.reader.NewIterator(file.read_options));
  }
  return files;
}

absl::StatusOr<std::string> RecordFiles::Get(std::string_view key) {
  for (const auto& file : files_) {
    rocksdb::Iterator& it = *file->lookup;
    it.Seek(key);
    if (!it.status().ok()) return status_ = file->Unreadable(it.status());
    if (it.Valid() && it.key().ToStringView() == key) return it.value().ToString();
  }
  return std::string();
}

absl::StatusOr<SnapshotSummary> RecordFiles::Summary() {
  const auto bytes = Get(kSummaryEntry);
  if (!bytes.ok()) return bytes.status();
  ByteReader in(*bytes);
  SnapshotSummary summary{in.U64(), in.U64(), in.U64(), in.U16(), {}};
  if (!DatabaseMap::Decode(in, &summary.databases))
    return absl::DataLossError("the snapshot has no summary");
  return summary;
}

void RecordFiles::Seek(std::string_view key) {
  for (const auto& file : files_) file->cursor->Seek(key);
  FindCurrent();
}

std::string_view RecordFiles::key() const { return current_->cursor->key().ToStringView(); }
std::string_view RecordFiles::value() const { return current_->cursor->value().ToStringView(); }

void RecordFiles::Next() {
  PassCurrent();
  FindCurrent();
}

void RecordFiles::PassCurrent() {
  for (const auto& file : files_) {
    rocksdb::Iterator& it = *file->cursor;
    if (file.get() != current_ && it.Valid() && it.key().ToStringView() == key()) it.Next();
  }
  current_->cursor->Next();
}

void RecordFiles::FindCurrent() {
  while (true) {
    current_ = nullptr;
    for (const auto& file : files_) {
      const rocksdb::Iterator& it = *file->cursor;
      if (!it.Valid() && !it.status().ok()) status_ = file->Unreadable(it.status());
      if (it.Valid() && (current_ == nullptr || it.key().ToStringView() < key()))
        current_ = file.get();
    }
    if (!status_.ok()) current_ = nullptr;
    if (current_ == nullptr || !value().empty()) return;
    PassCurrent();
  }
}

struct RecordFileWriter::Table {
  explicit Table(ByteSink sink) : io(std::move(sink)) {}

  TableIo io;
  const rocksdb::Options options = WithIo(RecordFileOptions(), io);
  rocksdb::SstFileWriter writer{rocksdb::EnvOptions(options), options};
  rocksdb::Status status;  // nothing is written after an error
};

RecordFileWriter::RecordFileWriter(ByteSink sink, RecordFiles& base)
    : base_(base), table_(std::make_unique<Table>(std::move(sink))) {
  table_->status = table_->writer.Open("snapshot");
  base_.Seek("");
}

RecordFileWriter::~RecordFileWriter() = default;

void RecordFileWriter::Put(std::string_view key, std::string_view value) {
  if (owed_.empty()) return Write(key, value);
  waiting_.emplace_back(key, value);
}

void RecordFileWriter::Write(std::string_view key, std::string_view value) {
  if (table_->status.ok()) table_->status = table_->writer.Put(key, value);
}

absl::Status RecordFileWriter::status() const {
  if (!table_->io.status().ok()) return table_->io.status();
  if (table_->status.ok()) return base_.status();
  return absl::FailedPreconditionError(
      fmt::format("the snapshot cannot be written: {}", table_->status.ToString()));
}

absl::Status RecordFileWriter::Add(std::string_view key, std::string_view value) {
  for (; base_.valid() && base_.key() < key; base_.Next()) Put(base_.key(), "");
  const bool is_in_base = base_.valid() && base_.key() == key;
  // The summary is always written, since a table file cannot be empty.
  if (!is_in_base || base_.value() != value || key == kSummaryEntry) Put(key, value);
  if (is_in_base) base_.Next();
  return status();
}

absl::Status RecordFileWriter::AddLater(std::string_view key,
                                        absl::FunctionRef<bool(std::string_view value)> is_same) {
  for (; base_.valid() && base_.key() < key; base_.Next()) Put(base_.key(), "");
  const bool is_in_base = base_.valid() && base_.key() == key;
  if (!is_in_base || !is_same(base_.value())) owed_.emplace_back(key);
  if (is_in_base) base_.Next();
  return status();
}

absl::Status RecordFileWriter::Supply(std::string_view value) {
  Write(owed_.front(), value);
  owed_.pop_front();
  for (; !waiting_.empty() && (owed_.empty() || waiting_.front().first < owed_.front());
       waiting_.pop_front())
    Write(waiting_.front().first, waiting_.front().second);
  return status();
}

absl::Status RecordFileWriter::Keep(
    std::string_view from, std::string_view until,
    absl::FunctionRef<bool(std::string_view key, std::string_view value)> keeps) {
  for (; base_.valid() && base_.key() < until; base_.Next()) {
    if (base_.key() < from || !keeps(base_.key(), base_.value())) Put(base_.key(), "");
  }
  return status();
}

absl::Status RecordFileWriter::Finish() {
  for (; base_.valid(); base_.Next()) Put(base_.key(), "");
  if (table_->status.ok()) table_->status = table_->writer.Finish();
  return status();
}

}  // namespace kindred
