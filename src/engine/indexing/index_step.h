// The part of one step of the indexer that runs on a worker: it reads documents, and makes the
// batch that brings the indexes up to date with them.
//
// Used by one thread at a time. The store may end a run and begin it again (disk/rocks_store.h).
#ifndef KINDRED_INDEXING_INDEX_STEP_H_
#define KINDRED_INDEXING_INDEX_STEP_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "indexing/indexes.h"
#include "indexing/own_documents.h"
#include "request/cluster_view.h"

namespace kindred {

class IndexStep {
 public:
  // All of them outlive it.
  struct Deps {
    Store& store;
    Stripes& stripes;
    const NodePages::Deps& pages;
    search::VectorCache& vectors;
  };
  enum class Result : uint8_t {
    kUnread,  // the step was full
    kLacksPages,
    kInFlight,  // it is indexed, and about to change
    kIndexed,
  };
  struct Key {
    uint32_t stripe = 0;
    std::string record_key;
    Result result = Result::kUnread;
  };

  // `keys`: marked ones, for IndexMarked.
  IndexStep(const Deps& deps, std::shared_ptr<const Indexes::Snapshot> snapshot,
            std::shared_ptr<const ClusterView> view, uint64_t time_ms, std::vector<Key> keys);

  // For all indexes.
  void IndexMarked();
  // For one index, the stored keys from `from` on.
  void IndexStored(const DbIndex& index, const std::string& from, size_t keys_max);

  const std::vector<Key>& keys() const { return keys_; }
  // Where IndexStored has stopped; empty: at the end.
  const std::string& next() const { return next_; }
  Batch& batch() { return batch_; }
  // Of all indexes; negative if more were deleted.
  int64_t added_rows() const { return added_rows_; }

 private:
  struct Documents {
    std::map<uint8_t, std::vector<search::KeyedDocument>> by_db;
    absl::flat_hash_map<std::string_view, Result> results;  // by database and key
    size_t bytes = 0;
  };

  Result Read(std::string_view record_key, const Entry* scanned, Documents* documents);
  void Update(std::span<const DbIndex> indexes, Documents& documents);

  const Deps deps_;
  const std::shared_ptr<const Indexes::Snapshot> snapshot_;
  const std::shared_ptr<const ClusterView> view_;
  OwnDocuments own_;
  std::vector<Key> keys_;
  std::string next_;
  Batch batch_;
  int64_t added_rows_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_INDEXING_INDEX_STEP_H_
