// Has RocksDB apply patches (store/patch.h), when a record is read and when a compaction meets it.
// Patches whose record a damaged log has lost leave an empty value, which is no record.
#ifndef KINDRED_ROCKS_PATCH_MERGER_H_
#define KINDRED_ROCKS_PATCH_MERGER_H_

#include <rocksdb/merge_operator.h>

#include <memory>

namespace kindred {

std::shared_ptr<rocksdb::MergeOperator> NewPatchMerger();

}  // namespace kindred

#endif  // KINDRED_ROCKS_PATCH_MERGER_H_
