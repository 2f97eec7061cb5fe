// Which writes a full disk takes: those that cannot add data, such as DEL, LPOP and EXPIRE, and
// others if they free much more than they add. A script is judged by the commands that it has run.
//
// The node that runs the commands decides. While a replica's disk is in trouble, a coordinator
// passes that on to the primaries (Share::Key), and a primary to the replicas (Guarded).
//
// Pure functions, any thread.
#ifndef KINDRED_PRIMARY_FULL_DISK_H_
#define KINDRED_PRIMARY_FULL_DISK_H_

#include <algorithm>
#include <cstdint>
#include <span>

#include "cache/cached_record.h"
#include "message/record_messages.h"
#include "request/cluster_view.h"
#include "request/commands.h"
#include "request/shared_drafts.h"
#include "script/script_context.h"

namespace kindred {

// The version of the peer protocol that passes it on.
inline constexpr uint8_t kFreeingVersion = 32;

bool HasDiskTrouble(const ClusterView& view, const auto& peers) {
  return std::ranges::any_of(peers, [&view](Peer peer) { return view.has_disk_trouble(peer); });
}

// It is refused at maxmemory, or it copies data.
bool TakesRoom(const CommandRow& row);

// They cannot write, whatever the data.
bool OnlyReads(const Commands& commands);
// Before the commands run on these records. False: they cannot fit, whatever they do.
bool MayFitFullDisk(const Commands& commands, std::span<CachedRecord* const> entries);
// After they have run on `drafts`. `script` may be null.
bool FitsFullDisk(const Commands& commands, const ScriptContext* script, SharedDrafts& drafts);

// Such a write fits without anybody's word.
bool OnlyDeletes(const Guarded& write);

}  // namespace kindred

#endif  // KINDRED_PRIMARY_FULL_DISK_H_
