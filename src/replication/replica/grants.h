// What this replica has granted: for each vnode, which actor may name guarded dots, without a break
// since when, and below which time. Whoever takes over names later dots than all before, because a
// grant is given only from where the previous holder's ends (rule 1 in primary/primary.h).
//
// A grant is logged for longer than it is given, so that most renewals change nothing on the disk:
// no promise is forgotten, and a crash only makes the next holder begin a little later. How much
// longer is bounded by how long the vnode has been held; crash after crash cannot push the clocks
// ahead. Clocks are believed that much beyond max-clock-drift-ms.
//
// Part of a stripe; guarded by its lock. The stripe logs what it has to before the answer leaves.
#ifndef KINDRED_REPLICA_GRANTS_H_
#define KINDRED_REPLICA_GRANTS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "base/prefetch.h"
#include "message/outbox.h"

namespace kindred {

struct Grant {
  uint64_t holder = 0;  // actor; 0: nobody yet
  uint64_t since = 0;   // the holder has held it without a break since this time
  uint64_t until = 0;   // the holder's dots are below this time

  bool Allows(uint64_t actor, uint64_t time) const { return holder == actor && time < until; }
  bool operator==(const Grant&) const = default;
  std::string Encode() const;
  static bool Decode(std::string_view bytes, Grant* grant);
};

class Grants {
 public:
  struct Answer {
    bool granted = false;
    uint64_t since = 0;          // if granted
    uint64_t refused_below = 0;  // if refused
    bool taken_over = false;     // another has held it until now
    std::optional<Grant> log;    // what has to be durable before the answer leaves
  };
  // So many times as far ahead as it is given is a grant logged, at most.
  static constexpr uint64_t kLoggedMax = 4;

  // `actor` wants to name dots in [from, until).
  Answer OnPrepare(uint32_t vnode, uint64_t actor, uint64_t from, uint64_t until);

  // Another replica has granted the vnode up to this time, and this one may have done so before it
  // lost its disk: from now on it has, and nobody else gets it below. Returns what has to be
  // durable, if anything.
  std::optional<Grant> Heed(uint32_t vnode, uint64_t holder, uint64_t until);

  const Grant& Of(uint32_t vnode) const;
  void Fetch(uint32_t vnode) const { PrefetchKey(grants_, vnode); }  // a hint that Of follows

  // Which peer the holder is; nothing if it has not asked for time since this node has started.
  void HeldBy(uint32_t vnode, Peer peer);
  std::optional<Peer> HolderOf(uint32_t vnode) const;

  void Restore(uint32_t vnode, const Grant& grant);

  static std::string MetaKey(uint32_t vnode);  // "grant/" and the vnode
  static constexpr std::string_view kMetaPrefix = "grant/";
  static bool VnodeOfMetaKey(std::string_view key, uint32_t* vnode);

 private:
  struct Given {
    Grant grant;
    uint64_t logged_until = 0;
    std::optional<Peer> peer = {};  // the holder
  };
  absl::flat_hash_map<uint32_t, Given> grants_;
};

}  // namespace kindred

#endif  // KINDRED_REPLICA_GRANTS_H_
