#include "loop/key_prefetcher.h"
#include "node/node.h"
#include "request/locate.h"

namespace kindred {

void Node::LookAhead(std::span<const std::string_view> keys, uint8_t db) {
  const ClusterView& now = view();
  KeyPrefetcher ahead(shared_.stripes(), now);
  db = now.topology().databases().Stored(db);
  for (std::string_view key : keys.first(std::min(keys.size(), kKeysAheadMax))) {
    const uint32_t vnode = LocateKey(now.topology(), key, db, &key_ahead_);
    ahead.Add(vnode, key_ahead_);
  }
  ahead.FetchRecords();
}

// Nobody has looked at them yet: they may say anything.
void Node::LookAhead(std::span<const Message> messages) {
  const ClusterView& now = view();
  KeyPrefetcher ahead(shared_.stripes(), now);
  const auto add_first = [&](const auto* about) {
    if (about == nullptr || about->items.empty()) return;
    const std::string& key = about->items.front().key;
    if (SplitRecordKey(key).has_value()) ahead.Add(now.VnodeOfRecordKey(key), key);
  };
  for (const Message& message : messages) {
    add_first(message.GetIf<Guarded>());
    add_first(message.GetIf<Ask>());
    const auto* forward = message.GetIf<Forward>();
    if (forward == nullptr || forward->commands.empty()) continue;
    const Forward::Command& command = forward->commands.front();
    if (command.args.size() < 2) continue;
    const uint32_t vnode = LocateKey(now.topology(), command.args[1], command.db, &key_ahead_);
    ahead.Add(vnode, key_ahead_);
  }
  ahead.FetchRecords();
}

}  // namespace kindred
