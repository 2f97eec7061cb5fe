#include "node/kept_wishes.h"

#include <string>
#include <utility>

#include "base/bytes.h"
#include "value/key_event.h"

namespace kindred {
namespace {

constexpr uint8_t kWishesFormat = 1;

std::string KeyOfWishes(std::string_view node_id) { return "wishes/" + std::string(node_id); }

// Client tracking ends with the connections of the node that wants it.
uint64_t LastingWishesOf(Shared& shared, Peer peer) {
  return shared.channels().WishesOf(peer).events & ~uint64_t{kWantsChanges};
}

}  // namespace

void RestoreWishes(Shared& shared) {
  const auto view = shared.view();
  for (const NodeInfo& node : view->topology().nodes()) {
    std::string bytes;
    if (shared.store().Load(Column::kMeta, KeyOfWishes(node.id), &bytes) != Found::kFound) continue;
    ByteReader in(bytes);
    const bool is_known = in.U8() == kWishesFormat;
    // Of life 0, so that any news of the member replaces it.
    const Audience kept{.wishes = {.version = 1, .events = in.U64()}};
    if (is_known && in.AtEnd()) shared.channels().OnNews(shared.PeerOf(node.id), kept);
  }
}

void TakeAudience(Shared& shared, Peer from, const Audience& news) {
  const uint64_t before = LastingWishesOf(shared, from);
  shared.channels().OnNews(from, news);
  // Another loop may store older wishes at this moment: who commits looks once more afterwards.
  for (uint64_t stored = before, now = 0; (now = LastingWishesOf(shared, from)) != stored;
       stored = now) {
    std::string bytes;
    ByteWriter out(&bytes);
    out.U8(kWishesFormat);
    out.U64(now);
    Batch batch;
    batch.Put(Column::kMeta, KeyOfWishes(shared.IdOf(from).value_or("")), std::move(bytes));
    shared.store().Commit(std::move(batch));
  }
}

}  // namespace kindred
