#include "indexing/stored_index.h"

#include <algorithm>

namespace kindred {

void StoredIndexBatch::Put(std::string_view key, std::string_view value) {
  changes_.push_back({bytes_.size(), key.size(), value.size()});
  bytes_.append(key).append(value);
}

Batch StoredIndexBatch::Finish() {
  const auto key_of = [this](const Change& change) {
    return std::string_view(bytes_.data() + change.begin, change.key_bytes);
  };
  std::ranges::stable_sort(changes_, {}, key_of);
  Batch batch;
  for (const Change& change : changes_) {
    if (change.value_bytes == 0) {
      batch.Delete(Column::kSearch, key_of(change));
    } else {
      batch.Put(Column::kSearch, key_of(change),
                bytes_.substr(change.begin + change.key_bytes, change.value_bytes));
    }
  }
  return batch;
}

}  // namespace kindred
