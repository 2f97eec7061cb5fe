// The keys of an index in the store. Behind IndexPrefix it has
//
//   "s"                           -> rows:varint words:varint
//   "v" field:u16 key             -> lifetime vector+
//   "g" field:u16 ...                                        index/stored_graph.h
//
// and the rows, postings and columns of index/numbered_format.h.
//
// A list is a field's number, or one of those below, whose term is empty. The vnode is not part of
// a key, so one seek finds a term's postings in all vnodes.
//
// Invariant: a document's lifetime includes the one that is stored in its document cell and with
// each of its vectors. So if that is visible, the row needs no look, and a write changes it only to
// bring the expiry forward. That of a document with an expiring field is never visible, which
// leaves the decision to the row.
#ifndef KINDRED_INDEX_INDEX_KEYS_H_
#define KINDRED_INDEX_INDEX_KEYS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "index/index_store.h"

namespace kindred::search {

inline constexpr uint16_t kFirstMissingList = 0x8000;  // plus the field's number
inline constexpr uint16_t kKeyList = 0xFFF0;           // all documents without an error
inline constexpr uint16_t kFailureList = 0xFFF1;
inline constexpr uint16_t kExpiringList = 0xFFF2;  // documents with a field that expires
inline constexpr uint16_t kRetiredList = 0xFFF3;
inline constexpr uint16_t kDocumentColumn = 0xFFF0;

// Each view lasts until the next call. A value of one thread.
class IndexKeys {
 public:
  explicit IndexKeys(uint64_t index_id)
      : buffer_(IndexPrefix(index_id)), prefix_bytes_(buffer_.size()) {}

  std::string_view Row(std::string_view key) { return Begin('d').append(key); }
  std::string_view Totals() { return Begin('s'); }
  std::string_view Vector(uint16_t field, std::string_view key) {
    return Begin('v', field).append(key);
  }
  std::string_view Graph(uint16_t field) { return Begin('g', field); }
  std::string_view List(uint16_t list) { return Begin('p', list); }
  std::string_view State() { return Begin('n'); }

  // Prefixes.
  std::string_view Term(uint16_t list, std::string_view term = {}) {
    return Begin('p', list).append(term).append(1, '\0');
  }
  std::string_view Column(uint16_t column) { return Begin('c', column); }
  std::string_view Expiries() { return Begin('e'); }
  std::string_view LongKeys() { return Begin('k'); }
  std::string_view Retired() { return Begin('r'); }
  std::string_view Counts() { return Begin('t'); }

 private:
  std::string& Begin(char kind);
  std::string& Begin(char kind, uint16_t number);

  std::string buffer_;
  const size_t prefix_bytes_;
};

// Of all rows that a node has, also those for which it does not answer.
struct IndexTotals {
  static IndexTotals Load(IndexKeys& keys, IndexReader& reader);
  void Store(IndexKeys& keys, IndexBatch& batch) const;
  bool operator==(const IndexTotals&) const = default;

  uint64_t rows = 0;
  uint64_t words = 0;
};

// The first key behind all that begin with `prefix`.
std::string PrefixEnd(std::string_view prefix);

// Visits what begins with `prefix`, from `prefix` + `first` on. The keys come without the prefix.
void ScanPrefix(IndexReader& reader, std::string_view prefix, IndexReader::Visit visit,
                std::string_view first = {});

}  // namespace kindred::search

#endif  // KINDRED_INDEX_INDEX_KEYS_H_
