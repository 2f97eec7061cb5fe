// What other loops have posted for one client, until the client's own loop takes it.
//
// Guarded by its owner's lock.
#ifndef KINDRED_CLIENTS_MAILBOX_H_
#define KINDRED_CLIENTS_MAILBOX_H_

#include <atomic>
#include <cstdint>
#include <utility>
#include <vector>

#include "clients/clients.h"

namespace kindred {

template <typename Item>
class Mailbox {
 public:
  // If more than `bytes_max` lie here already the client is disconnected instead; 0: there is no
  // limit. `gauge`, unless null, is told how much lies here.
  void Post(Client& client, Item item, uint64_t bytes, uint64_t bytes_max,
            std::atomic<uint64_t>* gauge) {
    const bool was_empty = items_.empty();
    const bool is_full = bytes_max > 0 && bytes_ > bytes_max;
    if (is_full) {
      client.is_over_output_limit.store(true, std::memory_order_relaxed);
      client.kill.store(true, std::memory_order_relaxed);
    } else {
      items_.push_back(std::move(item));
      bytes_ += bytes;
      if (gauge != nullptr) gauge->store(bytes_, std::memory_order_relaxed);
    }
    // Last: whoever is woken looks at once, and without the lock.
    if ((is_full || was_empty) && client.wake) client.wake();
  }

  std::vector<Item> Take() {
    bytes_ = 0;
    return std::exchange(items_, {});
  }

 private:
  std::vector<Item> items_;
  uint64_t bytes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_CLIENTS_MAILBOX_H_
