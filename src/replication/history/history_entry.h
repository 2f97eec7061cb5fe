// What one guarded write adds to the history of its keys: the version that each of its versions was
// computed from, and the requests that it completes. A plain value.
#ifndef KINDRED_HISTORY_HISTORY_ENTRY_H_
#define KINDRED_HISTORY_HISTORY_ENTRY_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "message/forward_messages.h"
#include "message/record_messages.h"

namespace kindred {

// A longer reply is not recorded, as every replica would be sent it. Its record says kUnknown.
inline constexpr size_t kRecordedReplyBytesMax = size_t{1} << 20;

struct Completion {
  Dot request;
  Outcome outcome = Outcome::kDone;
  std::string_view reply;

  bool operator==(const Completion&) const = default;
};

struct HistoryEntry {
  struct Link {
    Dot version;
    Dot parent;  // see HeadOf

    bool operator==(const Link&) const = default;
  };
  OfKeys<Link> links;
  OfKeys<Completion> completions;

  //   entry      := count:varint (version:dot parent:dot)* completion*
  //   completion := request:dot outcome:u8 reply:bytes
  //   dot        := actor:u64 time:u64
  std::string Encode() const;
  void AppendTo(std::string* bytes) const;
  // The replies point into `bytes`. False also if a parent is not older than its version.
  static bool Decode(std::string_view bytes, HistoryEntry* entry);
};

// Where the history of a record starts: at its newest version. A dot without an actor is a horizon
// instead: nothing is known of the writes up to its time. That is `forgotten` for a record without
// versions, and the newest time for a record that an unguarded write has a part in.
Dot HeadOf(const Record& record, uint64_t forgotten);

}  // namespace kindred

#endif  // KINDRED_HISTORY_HISTORY_ENTRY_H_
