#include "message/write_bundle.h"

#include <algorithm>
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

// A merged ack leaves when the last of its writes is durable.
void MergeAcks(LinkId link, size_t from, std::vector<Outbox::Answer>* answers) {
  std::vector<std::pair<Acks, uint64_t>> merged;
  const auto merge = [&](const Outbox::Answer& answer) {
    const Ack* ack = answer.message.GetIf<Ack>();
    if (ack == nullptr || answer.link != link) return false;
    auto same = std::ranges::find_if(merged, [ack](const auto& each) {
      return each.first.heard == ack->heard && each.first.standing == ack->standing;
    });
    if (same == merged.end()) same = merged.insert(same, {Acks{{}, ack->standing, ack->heard}, 0});
    same->first.ids.push_back(ack->id);
    same->second = std::max(same->second, answer.after);
    return true;
  };
  const auto first = answers->begin() + static_cast<std::ptrdiff_t>(from);
  answers->erase(std::remove_if(first, answers->end(), merge), answers->end());
  for (auto& [acks, after] : merged) answers->push_back({link, after, std::move(acks)});
}

}  // namespace kindred
