#include "directory/leftovers.h"

#include <rocksdb/metadata.h>

#include <filesystem>
#include <set>
#include <system_error>

namespace kindred {

namespace fs = std::filesystem;

void RemoveLeftovers(const std::string& dir, rocksdb::DB& db,
                     const std::vector<rocksdb::ColumnFamilyHandle*>& columns) {
  std::set<std::string> live_files;
  for (rocksdb::ColumnFamilyHandle* column : columns) {
    rocksdb::ColumnFamilyMetaData files;
    db.GetColumnFamilyMetaData(column, &files);
    for (const rocksdb::LevelMetaData& level : files.levels) {
      for (const auto& table : level.files) live_files.insert(fs::path(table.name).filename());
    }
    for (const auto& blobs : files.blob_files) {
      live_files.insert(fs::path(blobs.blob_file_name).filename());
    }
  }
  std::error_code error;
  std::vector<fs::path> leftovers;
  for (const fs::directory_entry& entry : fs::directory_iterator(dir, error)) {
    const std::string name = entry.path().filename();
    const bool is_table = name.ends_with(".sst") || name.ends_with(".blob");
    // These waited for a paced deletion. RocksDB 9.10 keeps them when it opens only to read.
    const bool is_trash = name.ends_with(".trash");
    if (is_trash || (is_table && !live_files.contains(name))) leftovers.push_back(entry.path());
  }
  for (const fs::path& path : leftovers) fs::remove(path, error);
}

}  // namespace kindred
