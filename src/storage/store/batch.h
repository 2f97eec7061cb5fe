// Changes of a Store that become durable together or not at all. A plain value.
//
// Keys and small values lie in one buffer, so that a usual batch is one allocation for the loop
// that makes it, and one for the commit thread to free.
#ifndef KINDRED_STORE_BATCH_H_
#define KINDRED_STORE_BATCH_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "store/counts.h"
#include "store/kept_totals.h"
#include "store/stored_digests.h"

namespace kindred {

enum class Column : uint8_t {
  kRecords = 0,
  kExpiry = 1,
  kHints = 2,
  kMeta = 3,
  kSearch = 4,
  kBodies = 5,  // see store/header.h
};
inline constexpr size_t kColumns = 6;

// Entries of `records` of this size are kept in blob files, beside the tables. All bodies are.
inline constexpr size_t kBlobBytesMin = 4096;

// About how many stored bytes some changes make dead (disk/reclaimer.h).
struct DeadBytes {
  // Ordinary compactions keep up with small records that are replaced by as many bytes.
  void ReplaceRecord(size_t before, size_t after) {
    if (before >= kBlobBytesMin) {
      records += before;
    } else if (before > 2 * after) {
      records += before - after;
    }
  }

  uint64_t records = 0;
  uint64_t bodies = 0;
  uint64_t hints = 0;
};

class Batch {
 public:
  enum class What : uint8_t { kPut, kPatch, kDelete, kDeleteRange };
  // Its views last until the batch is changed or moved.
  struct Change {
    Column column;
    What what;
    std::string_view key;
    std::string_view value;  // empty for a delete; the end of a range
  };

  // Room for so many changes of small records.
  void Reserve(size_t changes);
  void Put(Column column, std::string_view key, std::string value);
  // `encode` appends the value, which has about `value_bytes`, to the string that it is given.
  using Encode = absl::FunctionRef<void(std::string* out)>;
  void PutEncoded(Column column, std::string_view key, size_t value_bytes, Encode encode);
  // Of a record or a body; see store/patch.h.
  void Patch(std::string_view key, std::string patch, Column column = Column::kRecords);
  void Delete(Column column, std::string_view key);
  // Of kExpiry or kSearch, up to but without `until`.
  void DeleteRange(Column column, std::string_view from, std::string until);

  // The changes, in the order in which they were made. Counts and digests are none.
  size_t size() const { return entries_.size(); }
  bool empty() const { return entries_.empty(); }
  Change operator[](size_t index) const;

  absl::InlinedVector<CountChange, 1> counts;    // how the numbers of live keys change with it
  absl::InlinedVector<DigestChange, 1> digests;  // and the digests of slots
  absl::InlinedVector<KeptChange, 1> kept;       // and the bytes that count for `maxmemory`
  DeadBytes dead;
  // No reply waits for it, so it may wait a moment for the sync of a later batch.
  bool is_deferrable = false;

 private:
  struct Entry {
    Column column;
    What what;
    uint32_t apart = 0;  // 0: the value is behind the key. Else its place in apart_, from 1.
    size_t key_end = 0;  // in bytes_; the key begins at the end of the entry before
    size_t end = 0;
  };

  bool KeepsApart(size_t value_bytes) const;
  Entry& AddKey(Column column, What what, std::string_view key, size_t value_bytes);
  void Add(Column column, What what, std::string_view key, std::string value);

  std::string bytes_;
  absl::InlinedVector<Entry, 3> entries_;  // a record, and its old and new expiry entry
  std::vector<std::string> apart_;
};

}  // namespace kindred

#endif  // KINDRED_STORE_BATCH_H_
