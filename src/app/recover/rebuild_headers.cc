#include "recover/rebuild_headers.h"

#include <optional>
#include <string>
#include <utility>

#include "replica/stored_entries.h"
#include "store/header.h"

namespace kindred {
namespace {

class ColumnCursor {
 public:
  ColumnCursor(Store& store, Column column)
      : store_(store),
        request_{.column = column, .from = {}, .until = {}, .omits_bodies = true},
        page_(store.Scan(request_)) {}

  // Null at the end.
  const Entry* Peek() {
    while (index_ == page_.size() && !page_.next.empty()) {
      request_.from = page_.next;
      page_ = store_.Scan(request_);
      index_ = 0;
    }
    return index_ < page_.size() ? &page_[index_] : nullptr;
  }
  // The value of the next entry, if that has this key.
  std::optional<std::string> Take(const std::string& key) {
    if (const Entry* next = Peek(); next == nullptr || next->key != key) return {};
    return std::move(page_[index_++].value);
  }

 private:
  Store& store_;
  ScanRequest request_;
  Page page_;
  size_t index_ = 0;
};

void AddRepair(const std::string& key, std::string_view stored, std::optional<std::string> body,
               const LoadLoggedBody& load_logged, Rebuilt* rebuilt) {
  Batch* const batch = &rebuilt->batch;
  const bool is_logged = HasHeader(stored) && !body.has_value();
  if (is_logged) body = load_logged(key);
  const Record record = body.has_value() ? DecodeStoredRecord(*body).value_or(Record()) : Record();
  if (HasHeader(stored) && !record.empty()) {
    std::string header = RecordHeader::Encode(record);
    if (header == stored) return;
    batch->Put(Column::kRecords, key, std::move(header));
    if (is_logged) batch->Put(Column::kBodies, key, *std::move(body));  // without its patches
    return;
  }
  if (HasHeader(stored)) {
    batch->Delete(Column::kRecords, key);
    rebuilt->dropped.push_back(key);
  }
  if (is_logged || body.has_value()) batch->Delete(Column::kBodies, key);
}

}  // namespace

Rebuilt RebuildHeaders(Store& store, const LoadLoggedBody& load_logged) {
  Rebuilt rebuilt;
  ColumnCursor records(store, Column::kRecords), bodies(store, Column::kBodies);
  while (true) {
    const Entry* next = records.Peek();
    const Entry* const body = bodies.Peek();
    if (next == nullptr || (body != nullptr && body->key < next->key)) next = body;
    if (next == nullptr) return rebuilt;
    const std::string key = next->key;
    AddRepair(key, records.Take(key).value_or(""), bodies.Take(key), load_logged, &rebuilt);
  }
}

}  // namespace kindred
