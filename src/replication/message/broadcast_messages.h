// The messages that spread users, functions and scripts to all members, and that collect CLIENT
// LIST and KINDRED REPORT from them. Plain values; message/message.h has
// the conventions.
#ifndef KINDRED_MESSAGE_BROADCAST_MESSAGES_H_
#define KINDRED_MESSAGE_BROADCAST_MESSAGES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "message/message.h"

namespace kindred {

// Asks a member for its roster, which is later than ours; and the roster.
struct RosterAsk {
  uint64_t id = 0;
};
struct RosterTell {
  uint64_t id = 0;
  std::string roster;  // Roster::Encode
};
// Broadcasts a load, flush or kill of scripts, or a change of the users or functions. For the
// latter, the text is the roster.
struct ScriptNews {
  enum class What : uint8_t { kLoaded = 0, kFlushed = 1, kKilled = 2, kRoster = 3 };
  uint64_t id = 0;
  What what = What::kLoaded;
  std::vector<std::string> texts;
};
struct ScriptNewsHeard {
  uint64_t id = 0;
  bool killed = false;
};

struct ReportAsk {
  uint64_t id = 0;
  std::string question;  // see Shared::report
};

struct ReportTell {
  uint64_t id = 0;
  std::string text;
};

KINDRED_MESSAGE_TYPE(RosterAsk, 27);
KINDRED_MESSAGE_TYPE(RosterTell, 28);
KINDRED_MESSAGE_TYPE(ScriptNews, 43);
KINDRED_MESSAGE_TYPE(ScriptNewsHeard, 44);
KINDRED_MESSAGE_TYPE(ReportAsk, 67);
KINDRED_MESSAGE_TYPE(ReportTell, 68);

}  // namespace kindred

#endif  // KINDRED_MESSAGE_BROADCAST_MESSAGES_H_
