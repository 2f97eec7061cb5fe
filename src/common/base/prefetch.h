// Asks the processor for memory that is needed soon. The address need not be valid.
#ifndef KINDRED_BASE_PREFETCH_H_
#define KINDRED_BASE_PREFETCH_H_

#include <cstddef>

namespace kindred {

inline void Prefetch(const void* begin, size_t bytes = 1) {
  constexpr size_t kLine = 64;
  for (size_t at = 0; at < bytes; at += kLine)
    __builtin_prefetch(static_cast<const char*>(begin) + at);
  asm volatile("");  // or g++ takes its callers for functions without effect, and drops their calls
}

// Where an Abseil hash table has the key. g++ drops a plain call of prefetch() in the same way.
[[gnu::flatten]] void PrefetchKey(const auto& table, const auto& key) {
  table.prefetch(key);
  asm volatile("");
}

}  // namespace kindred

#endif  // KINDRED_BASE_PREFETCH_H_
