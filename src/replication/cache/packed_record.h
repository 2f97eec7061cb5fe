// The compact form of an idle cached record: its key, versions and metadata in one allocation. With
// a key of 16 bytes and a value of 100 it takes 160 bytes, where the unpacked form
// (cache/cached_record.h) takes 368.
//
//   packed := header key record
//   record := actor:u64 time:u64 [expires_ms:u64] payload    one version, which is all it has seen
//           | as it is stored                                any other
//
// It lies in memory only, and its numbers are those of the machine.
//
// Owned by a stripe; guarded by its lock.
#ifndef KINDRED_CACHE_PACKED_RECORD_H_
#define KINDRED_CACHE_PACKED_RECORD_H_

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "cache/cached_record.h"

namespace kindred {

// Numbers that many records share, by shorter names. Once there are no more names it forgets new
// ones. A node counts its grants in them: there is a new one for each vnode whose primary it
// becomes.
class SharedNumbers {
 public:
  uint16_t NameOf(uint64_t number);  // 0 for 0, and for what is forgotten
  uint64_t Of(uint16_t name) const { return numbers_[name]; }

 private:
  std::vector<uint64_t> numbers_{0};
  absl::flat_hash_map<uint64_t, uint16_t> names_;
};

class [[gnu::packed]] PackedRecord {
 public:
  // Null if it is so large that it would hardly take less. REQUIRES: the entry is evictable.
  static PackedRecord* Make(const CachedRecord& entry, SharedNumbers& grants);
  static void Delete(PackedRecord* packed);
  PackedRecord(const PackedRecord&) = delete;
  PackedRecord& operator=(const PackedRecord&) = delete;

  std::string_view key() const { return {begin(), key_size_}; }
  // Of the last batch that touched the key.
  uint64_t sequence() const { return sequence_; }
  size_t size() const { return size_; }

  // Makes `entry` what was packed, whatever it was; its key, too.
  void Open(const SharedNumbers& grants, CachedRecord* entry) const;

  bool used() const { return used_; }
  void set_used(bool used) { used_ = used; }
  bool settled() const { return settled_; }
  void set_settled(bool settled) { settled_ = settled; }

 private:
  PackedRecord() = default;
  const char* begin() const { return reinterpret_cast<const char*>(this) + sizeof(*this); }

  uint64_t sequence_ : 56;
  bool used_ : 1;
  bool settled_ : 1;
  bool is_plain_ : 1;  // the first form
  bool guarded_ : 1;   // of that, as the next three
  bool renamed_ : 1;
  bool expires_ : 1;
  bool has_body_ : 1;
  uint64_t : 1;
  uint8_t kind_;
  uint32_t generation_;  // 0 also where the number is longer
  uint16_t grant_;       // the name of fresh_since
  uint16_t size_;        // of all
  uint8_t key_size_;
};
static_assert(sizeof(PackedRecord) == 18);

}  // namespace kindred

#endif  // KINDRED_CACHE_PACKED_RECORD_H_
