// Which keys have changed in the cluster, from the feeds of its nodes (cache/key_feed.h). Each
// member answers with ReadOwnFeed, and the client's node joins the answers. The reader keeps a
// cursor with its position in every feed.
//
// An acknowledged write is stored at a majority, so one feed of that majority is enough to tell of
// it. A feed is *in doubt* while its node is silent, and after a gap for as long as a write from
// within that gap can still be acknowledged. There is a gap for the reader only if the feeds of a
// majority of some vnode are in doubt, and after a flush or a swap of databases.
//
// So a reader that reads each key by quorum when it is told, and all keys after a gap, has every
// acknowledged write once writes have stopped and a final read has no more to tell.
//
// Any thread. REQUIRES: no stripe's lock is held
#ifndef KINDRED_NODE_FEED_READING_H_
#define KINDRED_NODE_FEED_READING_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cache/key_feed.h"
#include "message/outbox.h"

namespace kindred {

class Shared;

struct FeedRead {
  struct Place {
    KeyFeed::Position position;
    uint64_t databases = 0;  // a hash of the node's flushes and swaps
    uint64_t in_doubt_until_ms = 0;
  };
  using Places = std::map<std::string, Place>;  // by node id

  // "0" begins. Nothing: it is no cursor.
  static std::optional<Places> ParseCursor(std::string_view cursor);

  Places places;
  bool is_final = false;  // It also tells the keys of all writes that are not settled.
  uint64_t request_timeout_ms = 0;
};

struct FeedPage {
  std::string cursor;
  std::vector<std::pair<uint8_t, std::string>> keys;  // with their databases; maybe several times
  bool has_gap = false;
  bool is_gap_open = false;  // the next page will have one, too
  bool has_more = false;
  uint32_t silent_nodes = 0;
};

std::string ReadOwnFeed(Shared& shared, const FeedRead& read, uint64_t now_ms);
// Nothing: a majority of some vnode has not answered.
std::optional<FeedPage> JoinFeeds(Shared& shared, const FeedRead& read,
                                  const std::map<Peer, std::string>& answers, uint64_t now_ms);

}  // namespace kindred

#endif  // KINDRED_NODE_FEED_READING_H_
