// A Redis hash in a Collection: its fields are the names of a Dictionary in the first tree, and
// those that expire are also in the second (hashes/expiry_index.h).
//
//   header := "" | next_sequence:varint                  "": 1. 0: it is a hashtable
//   value  := stamp sequence:varint expires_ms:varint octet*       of a field; expires_ms 0: never
//
// A hash is a listpack until it first exceeds Redis's default limits. That only says that its
// fields are told by sequence number, in the order of their insertion, which applications rely on.
// The sequence numbers of a hashtable mean nothing.
//
// An expired field is stored until RemoveExpired takes it or Put replaces it, but is never shown.
//
// It throws, and its views last, as the tree's do. A value on the stack of one thread.
#ifndef KINDRED_HASHES_HASH_H_
#define KINDRED_HASHES_HASH_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "collection/collection.h"
#include "tree/dictionary.h"

namespace kindred {

class Hash {
 public:
  struct Field {
    std::string_view name;
    std::string_view value;
    uint64_t expires_ms = kNever;  // by Call::now_ms
  };
  using Visit = absl::FunctionRef<void(const Field&)>;

  static constexpr size_t kListpackFieldsMax = 512;
  static constexpr size_t kListpackBytesMax = 64;  // of a name, and of a value

  // `collection` outlives it.
  Hash(Collection& collection, uint64_t now_ms);

  uint64_t size() { return fields_.size() - CountExpired(); }
  // As OBJECT ENCODING tells it.
  std::string_view encoding() const { return IsListpack() ? "listpack" : "hashtable"; }

  // The field's name is `name` itself.
  std::optional<Field> Find(std::string_view name);
  std::optional<std::string_view> Get(std::string_view name);
  // The hash must not be changed meanwhile. It goes on behind a visit that misses a page.
  void ForEach(Visit visit);
  // As Dictionary::Scan, but a listpack is told at once.
  uint64_t Scan(uint64_t cursor, uint64_t count, Visit visit);

  // Ranks follow the hashes of the names, and expired fields have one too: At is nothing there.
  uint64_t ranks() const { return fields_.size(); }
  std::optional<Field> At(uint64_t rank);

  // Sets value and expiry. True if the field is new. REQUIRES: its name is no view of this hash
  bool Put(const Field& field);
  // True if it was there. REQUIRES: likewise
  bool Remove(std::string_view name);
  // Those that expired first. Returns how many.
  uint64_t RemoveExpired(uint64_t count_max);
  // Quicker than to put them one by one. REQUIRES: it is new, and no name is there twice
  void Fill(std::span<const Field> fields);

 private:
  bool IsExpired(uint64_t expires_ms) const {
    return expires_ms != kNever && expires_ms <= now_ms_;
  }
  std::optional<Field> UnlessExpired(const Field& field) const {
    return IsExpired(field.expires_ms) ? std::nullopt : std::optional(field);
  }
  uint64_t CountExpired();
  bool IsListpack() const { return NextSequence() != 0; }
  uint64_t NextSequence() const;
  uint64_t TakeSequence();
  void SetNextSequence(uint64_t sequence);

  Collection& collection_;
  const uint64_t now_ms_;
  Dictionary fields_;
};

}  // namespace kindred

#endif  // KINDRED_HASHES_HASH_H_
