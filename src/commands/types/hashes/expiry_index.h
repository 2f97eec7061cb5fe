// The fields of a hash that expire, earliest first, in the second tree of its Collection. It keeps
// the collection's due_ms at the earliest.
//
//   key   := expires_ms:u64 Hash64(name):u64
//   value := name
//
// It throws as the tree does. A value on the stack of one thread.
#ifndef KINDRED_HASHES_EXPIRY_INDEX_H_
#define KINDRED_HASHES_EXPIRY_INDEX_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "collection/collection.h"

namespace kindred {

class FieldExpiryIndex {
 public:
  struct Expiry {
    std::string_view name;
    uint64_t expires_ms = 0;
  };

  // `collection` outlives it.
  explicit FieldExpiryIndex(Collection& collection) : collection_(collection) {}

  // It reads no page if there are none.
  uint64_t CountExpired(uint64_t now_ms);

  // Either time may be kNever.
  void Move(std::string_view name, uint64_t from_ms, uint64_t to_ms);
  // Quicker than to move them in one by one. REQUIRES: it is empty
  void Fill(std::span<const Expiry> expiries);
  std::vector<std::string> EarliestNames(uint64_t count);
  void EraseEarliest(uint64_t count);

 private:
  Tree& tree() { return collection_.tree(1); }
  void Insert(std::string_view name, uint64_t expires_ms);
  void Erase(std::string_view name, uint64_t expires_ms);
  void UpdateDue();

  Collection& collection_;
};

}  // namespace kindred

#endif  // KINDRED_HASHES_EXPIRY_INDEX_H_
