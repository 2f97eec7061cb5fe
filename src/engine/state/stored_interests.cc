#include "state/stored_interests.h"

#include <string>
#include <utility>

#include "base/bytes.h"
#include "value/key_event.h"

namespace kindred {
namespace {

constexpr uint8_t kInterestsFormat = 1;

std::string KeyOfInterests(std::string_view node_id) { return "wishes/" + std::string(node_id); }

// Client tracking and blocking end with the connections of the node that wants them.
uint64_t LastingInterestsOf(const ChannelDirectory& channels, Peer peer) {
  return channels.InterestsOf(peer).events & ~uint64_t{kInterestsOfClients};
}

}  // namespace

void RestoreInterests(ChannelDirectory& channels, ClusterState& cluster, Store& store) {
  const auto view = cluster.view();
  for (const NodeInfo& node : view->topology().nodes()) {
    std::string bytes;
    if (store.Load(Column::kMeta, KeyOfInterests(node.id), &bytes) != Found::kFound) continue;
    ByteReader in(bytes);
    const bool is_known = in.U8() == kInterestsFormat;
    // Of life 0, so that any news of the member replaces it.
    const Audience kept{.interests = {.version = 1, .events = in.U64()}};
    if (is_known && in.AtEnd()) channels.OnNews(cluster.PeerOf(node.id), kept);
  }
}

void TakeAudience(ChannelDirectory& channels, ClusterState& cluster, Store& store, Peer from,
                  const Audience& news) {
  const uint64_t before = LastingInterestsOf(channels, from);
  channels.OnNews(from, news);
  // Another loop may store older interests at this moment, so check again after each commit.
  for (uint64_t stored = before, now = 0; (now = LastingInterestsOf(channels, from)) != stored;
       stored = now) {
    std::string bytes;
    ByteWriter out(&bytes);
    out.U8(kInterestsFormat);
    out.U64(now);
    Batch batch;
    batch.Put(Column::kMeta, KeyOfInterests(cluster.IdOf(from).value_or("")), std::move(bytes));
    store.Commit(std::move(batch));
  }
}

}  // namespace kindred
