// Whether to look for a record in memory before the disk is asked. Where data is much larger than
// memory that is mostly in vain, and costs a loop as much as the rest of the command.
//
// Threads: any. Two that meet lose a note, which does no harm.
#ifndef KINDRED_DISK_MEMORY_ODDS_H_
#define KINDRED_DISK_MEMORY_ODDS_H_

#include <atomic>
#include <cstdint>

namespace kindred {

class MemoryOdds {
 public:
  // One look in so many is taken all the same, as the odds may have changed.
  static constexpr uint32_t kLooksApart = 16;

  bool IsWorthALook() {
    return found_.load(std::memory_order_relaxed) >= kWorth ||
           passed_over_.fetch_add(1, std::memory_order_relaxed) % kLooksApart == 0;
  }
  void Note(bool found) {
    const int32_t before = found_.load(std::memory_order_relaxed);
    found_.store(before + ((found ? kAll : 0) - before) / kLooks, std::memory_order_relaxed);
  }

 private:
  static constexpr int32_t kAll = 1 << 20;
  static constexpr int32_t kWorth = kAll / 4;
  static constexpr int32_t kLooks = 64;  // that count, more or less

  std::atomic<int32_t> found_{kAll};  // this fraction of them
  std::atomic<uint32_t> passed_over_{0};
};

}  // namespace kindred

#endif  // KINDRED_DISK_MEMORY_ODDS_H_
