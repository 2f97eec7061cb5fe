// Makes keys in the target what they are in the source now. A copy replaces the whole key, so it
// can be repeated at any time. A key that the target rejects is deleted there, and noted as an
// omission. The keys of one call belong to one master of the target. One thread.
#ifndef KINDRED_MIRROR_KEY_COPIER_H_
#define KINDRED_MIRROR_KEY_COPIER_H_

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "mirror/omissions.h"
#include "mirror/redis_target.h"

namespace kindred {

// A larger key is copied in pages.
inline constexpr uint64_t kWholeKeyBytesMax = uint64_t{4} << 20;

struct MeasuredKey {
  std::string name;
  std::string type = "none";
  uint64_t bytes = 0;

  bool exists() const { return type != "none"; }
};

class KeyCopier {
 public:
  // All of them outlive it.
  KeyCopier(RetryingClient& source, RedisTarget& target, Omissions& omissions)
      : source_(source), target_(target), omissions_(omissions) {}

  absl::StatusOr<std::vector<MeasuredKey>> Measure(int64_t db,
                                                   const std::vector<std::string>& names);

  // Drops the keys whose fingerprints (follow/fingerprint.h) prove them equal on both sides.
  // Returns the bytes that it has read from the source.
  absl::StatusOr<uint64_t> DropEqual(int64_t db, std::vector<MeasuredKey>& keys);

  // With DUMP and RESTORE, in one pipeline. Returns the keys that need CopyOne instead.
  absl::StatusOr<std::vector<MeasuredKey>> CopyWhole(int64_t db, std::span<const MeasuredKey> keys);

  // For a key of any size. `on_bytes` may wait. NotFound: the key has changed so that the copy must
  // be repeated.
  absl::Status CopyOne(int64_t db, const std::string& name, size_t lane,
                       const std::function<void(size_t)>& on_bytes);

 private:
  // An empty command: the key cannot be restored whole.
  absl::StatusOr<CommandWords> RestoreOf(int64_t db, const std::string& name,
                                         const redisReply& dump, int64_t expiry_ms);
  absl::Status LeaveOut(int64_t db, const MeasuredKey& key, std::string_view why);

  RetryingClient& source_;
  RedisTarget& target_;
  Omissions& omissions_;
};

}  // namespace kindred

#endif  // KINDRED_MIRROR_KEY_COPIER_H_
