#include "message/write_bundle.h"

#include <iterator>
#include <utility>

namespace kindred {

bool WriteBundle::Add(Message& message) {
  auto* write = message.GetIf<Guarded>();
  if (write == nullptr || !write->concluded.empty()) return false;
  size_t bytes = write->history.size() + write->decision.size();
  for (const Guarded::Item& item : write->items) {
    bytes += item.key.size() + item.change.bytes.size();
    if (!item.kept.empty() || bytes > kWriteBytesMax) return false;
  }
  writes_.push_back(std::move(*write));
  return true;
}

Message WriteBundle::Take() {
  Message message = writes_.size() == 1 ? Message(std::move(writes_.front()))
                                        : Message(Writes{{std::make_move_iterator(writes_.begin()),
                                                          std::make_move_iterator(writes_.end())}});
  writes_.clear();
  return message;
}

}  // namespace kindred
