// The formats, of which the cursor is in base64:
//
//   cursor := (node-id:bytes feed:u64 number:varint databases:u64 in-doubt-until:varint)*
//   answer := feed:u64 number:varint databases:u64 has-gap:u8 has-more:u8 (db:u8 key:bytes)*
#include "node/feed_reading.h"

#include <mutex>

#include "absl/strings/escaping.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "node/shared.h"
#include "store/keys.h"

namespace kindred {
namespace {

// From its first stored copy until its acknowledgement, at most.
uint64_t WriteLifetimeMs(Shared& shared, const FeedRead& read) {
  return read.request_timeout_ms * shared.settings().request_timeouts_max;
}

void EncodeFeedPlace(const FeedRead::Place& place, ByteWriter& out) {
  out.U64(place.position.feed);
  out.Varint(place.position.number);
  out.U64(place.databases);
}

void DecodeFeedPlace(ByteReader& in, FeedRead::Place* place) {
  place->position.feed = in.U64();
  place->position.number = in.Varint();
  place->databases = in.U64();
}

std::string CursorOfPlaces(const FeedRead::Places& places) {
  std::string bytes;
  ByteWriter out(&bytes);
  for (const auto& [node_id, place] : places) {
    out.Bytes(node_id);
    EncodeFeedPlace(place, out);
    out.Varint(place.in_doubt_until_ms);
  }
  return absl::WebSafeBase64Escape(bytes);
}

FeedRead::Place PlaceOfNode(const FeedRead& read, const std::string& node_id) {
  const auto found = read.places.find(node_id);
  return found != read.places.end() ? found->second : FeedRead::Place();
}

uint64_t HashOfDatabases(Shared& shared, const ClusterView& view) {
  std::string bytes;
  ByteWriter out(&bytes);
  view.topology().databases().Encode(out);
  for (const uint64_t flushed : shared.flushes().flushed()) out.U64(flushed);
  return Hash64(bytes);
}

// A transaction is acknowledged before its replicas show it.
std::vector<std::string> UndecidedKeys(Stripes& stripes) {
  std::vector<std::string> keys;
  for (uint32_t i = 0; i < stripes.size(); ++i) {
    const std::lock_guard lock(stripes[i].mutex());
    for (const UndecidedGroup& group : stripes[i].undecided().All()) {
      for (const Guarded::Item& item : group->items) {
        if (!item.is_marker() && FlaggedDbOf(item.key) < kDatabases) keys.push_back(item.key);
      }
    }
  }
  return keys;
}

bool AreMajorityOfAnyVnode(const std::vector<Peer>& peers, const ClusterView& view) {
  for (uint32_t vnode = 0; !peers.empty() && vnode < view.topology().vnode_count(); ++vnode) {
    if (view.ReplicasOf(vnode).IsMajority(peers)) return true;
  }
  return false;
}

}  // namespace

std::optional<FeedRead::Places> FeedRead::ParseCursor(std::string_view cursor) {
  Places places;
  std::string bytes;
  if (cursor != "0" && !absl::WebSafeBase64Unescape(std::string(cursor), &bytes)) return {};
  ByteReader in(bytes);
  while (in.ok() && in.remaining() > 0) {
    Place& place = places[std::string(in.Bytes())];
    DecodeFeedPlace(in, &place);
    place.in_doubt_until_ms = in.Varint();
  }
  return in.ok() ? std::optional(std::move(places)) : std::nullopt;
}

std::string ReadOwnFeed(Shared& shared, const FeedRead& read, uint64_t now_ms) {
  const Rules& rules = shared.settings().rules;
  // These come first: a group that is shown meanwhile is then in the feed.
  std::vector<std::string> keys;
  if (read.is_final && !Sabotaged(rules.feed_undecided)) keys = UndecidedKeys(shared.stripes());
  DotClock& clock = shared.clock();
  const uint64_t over = TimeOfMs(clock.TimeMs(now_ms) - WriteLifetimeMs(shared, read));
  const auto is_settled = [&](const Dot& dot) {
    return dot.time < over || clock.IsDecided(dot, shared.store().durable()) ||
           Sabotaged(rules.feed_until_settled);
  };
  const KeyFeed::Page page =
      shared.stripes().key_feed().Read(PlaceOfNode(read, shared.cluster().self_id()).position,
                                       read.is_final, is_settled, clock.Name(now_ms), now_ms);
  keys.insert(keys.end(), page.record_keys.begin(), page.record_keys.end());
  const auto view = shared.cluster().view();
  std::string answer;
  ByteWriter out(&answer);
  EncodeFeedPlace({page.next, HashOfDatabases(shared, *view)}, out);
  out.U8(page.has_gap ? 1 : 0);
  out.U8(page.has_more ? 1 : 0);
  for (const std::string_view key : keys) {
    out.U8(view->topology().databases().Named(DbOf(key)));
    out.Bytes(key.substr(kRecordKeyPrefixBytes));
  }
  return answer;
}

std::optional<FeedPage> JoinFeeds(Shared& shared, const FeedRead& read,
                                  const std::map<Peer, std::string>& answers, uint64_t now_ms) {
  const auto view = shared.cluster().view();
  const uint64_t time_ms = shared.clock().TimeMs(now_ms);
  FeedPage page;
  FeedRead::Places places;
  std::vector<Peer> silent, in_doubt;
  bool has_new_gap = false;
  for (const Peer peer : view->members()) {
    const std::string& node_id = view->topology().nodes()[view->NodeIndexOf(peer)].id;
    FeedRead::Place& place = places[node_id] = PlaceOfNode(read, node_id);
    if (const auto answer = answers.find(peer); answer != answers.end()) {
      const uint64_t databases = place.databases;
      ByteReader in(answer->second);
      DecodeFeedPlace(in, &place);
      if (databases != 0 && databases != place.databases) page.has_gap = true;
      if (in.U8() != 0) {
        has_new_gap = true;
        place.in_doubt_until_ms = time_ms + WriteLifetimeMs(shared, read);
      }
      if (in.U8() != 0) page.has_more = true;
      while (in.ok() && in.remaining() > 0) {
        const uint8_t db = in.U8();
        page.keys.emplace_back(db, in.Bytes());
      }
    } else {
      silent.push_back(peer);
    }
    if (!answers.contains(peer) || time_ms < place.in_doubt_until_ms) in_doubt.push_back(peer);
  }
  if (view->members().empty() || AreMajorityOfAnyVnode(silent, *view)) return std::nullopt;
  if ((has_new_gap || !silent.empty()) && AreMajorityOfAnyVnode(in_doubt, *view) &&
      !Sabotaged(shared.settings().rules.feed_majority)) {
    page.has_gap = true;
    page.is_gap_open = !silent.empty();
  }
  page.silent_nodes = static_cast<uint32_t>(silent.size());
  page.cursor = CursorOfPlaces(places);
  return page;
}

}  // namespace kindred
