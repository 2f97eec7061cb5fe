// The bytes that count for `maxmemory` (replica/kept_bytes.h), as the store keeps them beside the
// records. Each batch brings its changes, so a node that starts need not count its data.
//
//   totals  := changes                                   that make them from nothing
//   changes := u8(1) varint(n) n*( u8(what) u8(db) u64(bytes) )
//
// A plain value.
#ifndef KINDRED_STORE_KEPT_TOTALS_H_
#define KINDRED_STORE_KEPT_TOTALS_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace kindred {

struct KeptChange {
  enum class What : uint8_t {
    kAdd = 0,
    kFlush = 1,     // the database has nothing
    kForget = 2,    // all totals are 0, and incomplete
    kComplete = 3,  // all records have been added
  };

  int64_t bytes = 0;
  uint8_t db = 0;
  What what = What::kAdd;
};

inline constexpr KeptChange kForgetKept{.what = KeptChange::What::kForget};

struct KeptTotals {
  void Apply(const KeptChange& change);
  std::string Encode() const;
  static bool Decode(std::string_view bytes, KeptTotals* totals);

  bool is_complete = false;
  std::map<uint8_t, int64_t> by_db;
};

std::string EncodeKeptChanges(const std::vector<KeptChange>& changes);
bool DecodeKeptChanges(std::string_view bytes, std::vector<KeptChange>* changes);

}  // namespace kindred

#endif  // KINDRED_STORE_KEPT_TOTALS_H_
