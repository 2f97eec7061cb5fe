// The store's column kSearch, as the search code reads and writes it. Values on the stack of one
// worker.
#ifndef KINDRED_INDEXING_STORED_INDEX_H_
#define KINDRED_INDEXING_STORED_INDEX_H_

#include <string>
#include <string_view>
#include <vector>

#include "index/index_store.h"
#include "store/store.h"

namespace kindred {

class StoredIndexReader final : public search::IndexReader {
 public:
  explicit StoredIndexReader(ColumnSnapshot& snapshot) : snapshot_(snapshot) {}

  bool Get(std::string_view key, std::string* value) override { return snapshot_.Get(key, value); }
  void Scan(std::string_view from, std::string_view until, Visit visit) override {
    snapshot_.Scan(from, until, visit);
  }

 private:
  ColumnSnapshot& snapshot_;
};

class StoredIndexBatch final : public search::IndexBatch {
 public:
  void Put(std::string_view key, std::string_view value) override;
  void Delete(std::string_view key) override { Put(key, {}); }

  // In the order of their keys, which spares the commit thread most of its cache misses.
  Batch Finish();

 private:
  struct Change {
    size_t begin = 0;  // in bytes_
    size_t key_bytes = 0;
    size_t value_bytes = 0;  // 0: it is deleted
  };

  std::string bytes_;
  std::vector<Change> changes_;
};

}  // namespace kindred

#endif  // KINDRED_INDEXING_STORED_INDEX_H_
