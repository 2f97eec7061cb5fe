// Copies one value of any size from page to page (follow/page_reader.h, import/part_writer.h). It
// is built under a scratch name, and replaces the key in one step. A value that changes meanwhile
// may get pages of different moments, until its next copy. One thread.
#ifndef KINDRED_MIRROR_PAGED_COPY_H_
#define KINDRED_MIRROR_PAGED_COPY_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "mirror/redis_target.h"

namespace kindred {

inline constexpr const char* kLosesFieldExpiry =
    "loses the expiry of its fields, which needs Redis 7.4 or Valkey 9";
inline constexpr const char* kLosesStreamState =
    "loses its idempotent producers and XNACK marks, which need Redis 8.8 and a value that fits "
    "one RESTORE";

struct PagedCopy {
  RetryingClient& source;
  RedisTarget& target;
  int64_t db;
  std::string key;
  std::string scratch_key;
  std::function<void(size_t)> on_bytes;  // of each page; it may wait
};

// Returns what the copy loses, or an empty text. NotFound: the key is no longer of that type.
// InvalidArgument: the target rejects the value. After an error, the scratch key may remain.
absl::StatusOr<std::string> CopyInPages(const PagedCopy& copy, std::string_view type);

}  // namespace kindred

#endif  // KINDRED_MIRROR_PAGED_COPY_H_
