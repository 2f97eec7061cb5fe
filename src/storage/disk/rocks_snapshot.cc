#include "disk/rocks_snapshot.h"

namespace kindred {

namespace {

struct SnapshotError {
  rocksdb::Status status;
};

}  // namespace

RocksSnapshot::RocksSnapshot(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* column)
    : db_(db), column_(column), snapshot_(&db) {
  options_.snapshot = snapshot_.snapshot();
}

rocksdb::Status RocksSnapshot::Run(Store::ReadSnapshot read) {
  try {
    read(*this);
  } catch (const SnapshotError& error) {
    return error.status;
  }
  return rocksdb::Status::OK();
}

uint64_t RocksSnapshot::blocks() const {
  constexpr uint64_t kBlockBytes = 4096;
  return seeks_ + bytes_ / kBlockBytes;
}

bool RocksSnapshot::Get(std::string_view key, std::string* value) {
  ++seeks_;
  const rocksdb::Status status = db_.Get(options_, column_, key, value);
  if (!status.ok() && !status.IsNotFound()) throw SnapshotError{status};
  return status.ok();
}

void RocksSnapshot::Scan(std::string_view from, std::string_view until, Visit visit) {
  if (from >= until) return;
  ++seeks_;
  until_ = until;
  if (iterator_ == nullptr) {
    rocksdb::ReadOptions bounded = options_;
    bounded.iterate_upper_bound = &until_;
    iterator_.reset(db_.NewIterator(bounded, column_));
  }
  for (iterator_->Seek(from); iterator_->Valid(); iterator_->Next()) {
    const rocksdb::Slice key = iterator_->key(), value = iterator_->value();
    bytes_ += key.size() + value.size();
    if (!visit(key.ToStringView(), value.ToStringView())) return;
  }
  if (!iterator_->status().ok()) throw SnapshotError{iterator_->status()};
}

}  // namespace kindred
