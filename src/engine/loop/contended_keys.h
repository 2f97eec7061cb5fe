// The keys on which transactions of this coordinator have lately lost to others. The next ones
// queue for them from the start, since a lost try costs a dropped part in each of its other vnodes.
//
// Owned by its loop's TransactionStarter.
#ifndef KINDRED_LOOP_CONTENDED_KEYS_H_
#define KINDRED_LOOP_CONTENDED_KEYS_H_

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "base/hash.h"

namespace kindred {

class ContendedKeys {
 public:
  void Note(std::string_view record_key, uint64_t now_ms);

  bool Has(std::string_view record_key, uint64_t now_ms) const;

 private:
  static constexpr size_t kKeysMax = 16'384;
  static constexpr uint64_t kRememberedMs = 2000;

  absl::flat_hash_map<uint64_t, uint64_t> until_ms_;  // by hash
};

}  // namespace kindred

#endif  // KINDRED_LOOP_CONTENDED_KEYS_H_
