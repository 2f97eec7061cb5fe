#ifndef KINDRED_SESSION_LOADING_H_
#define KINDRED_SESSION_LOADING_H_

// Whether the node is importing the files of a Redis at its start, and how far it is. Meanwhile
// clients get -LOADING for the commands that Redis refuses while it loads. Any thread.

#include <atomic>
#include <cstdint>

namespace kindred {

class Loading {
 public:
  struct Figures {
    uint64_t started_us = 0;  // wall time; 0: nothing is loading
    uint64_t total_bytes = 0;
    uint64_t loaded_bytes = 0;
  };

  void Begin(uint64_t wall_us) { started_us_ = wall_us; }
  void SetProgress(uint64_t loaded_bytes, uint64_t total_bytes) {
    total_bytes_ = total_bytes;
    loaded_bytes_ = loaded_bytes;
  }
  void End() { started_us_ = 0; }

  bool is_active() const { return started_us_ != 0; }
  Figures figures() const { return {started_us_, total_bytes_, loaded_bytes_}; }

 private:
  std::atomic<uint64_t> started_us_{0};
  std::atomic<uint64_t> total_bytes_{0};
  std::atomic<uint64_t> loaded_bytes_{0};
};

}  // namespace kindred

#endif  // KINDRED_SESSION_LOADING_H_
