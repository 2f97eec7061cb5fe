#ifndef KINDRED_MEMBERSHIP_ROSTER_H_
#define KINDRED_MEMBERSHIP_ROSTER_H_

// Who may do what in the cluster (its users, their passwords and permissions), and the functions
// and search indexes that it knows, as one versioned value that the core carries without reading
// it; acl/acl_users.h and script/function_libraries.h know what the text says. It also says
// whether expiry is suspended, and whether writes are refused.
//
// Every member keeps a copy, and takes any later version that it hears of. cluster/roster_changes.h
// says how versions are made.
//
// A plain value.

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "message/gossip_messages.h"

namespace kindred {

// Of the users and the functions together; a change that would exceed it is refused.
inline constexpr size_t kRosterBytesMax = size_t{16} << 20;

// While an import replays the writes of a Redis, no key or field expires, because a later write may
// extend a time that has passed by now. Each import has a name, and a lease until a time of the
// cluster. A node never ends a lease by its own clock, as it may have missed a renewal: only a
// change of the roster does. So an import that still finds its name knows that nothing has expired.
using ExpirySuspensions = std::map<std::string, uint64_t>;

// The parts of a roster's text, while it is edited.
struct RosterSections {
  std::string users;
  std::string functions;
  std::string indexes = {};
  ExpirySuspensions suspensions = {};
  bool refuses_writes = false;  // of clients, as after a switch-over to another server
  // Not a part of the text. An edit sets it if its reply has to be an error unless every member has
  // stored the result.
  bool needs_all_members = false;
};

class Roster {
 public:
  // The first version, which every node begins with: nobody has said anything.
  Roster() = default;
  // `time`: a hybrid clock time above 0.
  Roster(uint64_t time, std::string text);

  const RosterVersion& version() const { return version_; }
  uint64_t time() const { return version_.time; }
  const std::string& text() const { return text_; }

  //   text        := users [0x00 [0x00 indexes:bytes [0x00 suspensions:bytes [refusal]]] functions]
  //   suspensions := (name:bytes until_ms:u64)*              needs kFormatOfSuspendedExpiry
  //   refusal     := 0x00 "w":bytes                          needs kFormatOfRefusedWrites
  // See indexing/catalogs.h and script/function_libraries.h. Release 0.2.0 takes the indexes for
  // two malformed libraries, and skips them.
  std::string_view users() const { return std::string_view(text_).substr(0, text_.find('\0')); }
  std::string_view indexes() const;
  std::string_view functions() const;
  ExpirySuspensions suspensions() const;
  bool refuses_writes() const;
  static std::string Join(const RosterSections& sections);

  // [1][time u64][text]
  std::string Encode() const;
  static bool Decode(std::string_view bytes, Roster* roster);
  // The time of an encoded roster, without reading its text; 0 if it is none.
  static uint64_t TimeOf(std::string_view bytes);

  bool operator==(const Roster&) const = default;

 private:
  RosterVersion version_;
  std::string text_;
};

}  // namespace kindred

#endif  // KINDRED_MEMBERSHIP_ROSTER_H_
