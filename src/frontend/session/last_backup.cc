#include "session/last_backup.h"

#include <string>
#include <utility>

#include "base/bytes.h"

namespace kindred {
namespace {

constexpr char kLastBackupKey[] = "last-backup";

}  // namespace

LastBackup::LastBackup(Store& store) : store_(store) {
  if (std::string bytes; store.Load(Column::kMeta, kLastBackupKey, &bytes) == Found::kFound)
    unix_s_ = ByteReader(bytes).U64();
}

uint64_t LastBackup::Set(uint64_t unix_s) {
  unix_s_ = unix_s;
  std::string bytes;
  ByteWriter(&bytes).U64(unix_s);
  Batch batch;
  batch.Put(Column::kMeta, kLastBackupKey, std::move(bytes));
  return store_.Commit(std::move(batch));
}

}  // namespace kindred
