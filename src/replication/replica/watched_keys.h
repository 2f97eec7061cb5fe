// What a stripe has seen happen to keys that clients of this node watch (session/absence_watch.h).
//
// Guarded by the stripe's lock.
#ifndef KINDRED_REPLICA_WATCHED_KEYS_H_
#define KINDRED_REPLICA_WATCHED_KEYS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "causal/record.h"
#include "message/record_messages.h"

namespace kindred {

class WatchedKeys {
 public:
  struct Seen {
    Version last;            // the latest write, without its value; of time 0: there was none
    uint64_t tombstone = 0;  // the digest of the last one that other nodes were about to collect
  };
  using Table = std::multimap<std::string, Seen, std::less<>>;  // by record key

  Table::iterator Add(std::string key);
  void Remove(Table::iterator watch);
  bool empty() const { return table_.empty(); }

  void OnRecord(std::string_view key, const Record& record) {
    if (empty()) return;
    for (const Version& version : record.versions) OnWrite(key, version.dot, version.written);
  }
  // It may be committed and flushed again before this replica shows it.
  void OnProposed(const Guarded& guarded) {
    if (empty()) return;
    for (const Guarded::Item& item : guarded.items) {
      if (!item.is_marker()) OnWrite(item.key, item.dot, item.written);
    }
  }
  // Of a key that this node does not hold.
  void OnTombstone(std::string_view key, uint64_t digest);

 private:
  void OnWrite(std::string_view key, const Dot& dot, uint64_t written);

  Table table_;
};

}  // namespace kindred

#endif  // KINDRED_REPLICA_WATCHED_KEYS_H_
