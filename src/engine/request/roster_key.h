// The key that orders changes of the roster (cluster/roster_changes.h), and the command on it.
//
//   value    := ticket:u64 until_ms:u64 roster            roster: Roster::Encode, or nothing
//   proposal := base_time:u64 base_digest:u64 ticket:u64
//
// A proposer that has lost a round draws a ticket, and with it reserves the next change. Earlier
// tickets go first, so a slow or distant node is not starved by quick ones. A reservation ends with
// its proposer's next success, or by itself.
//
// Pure functions.
#ifndef KINDRED_REQUEST_ROSTER_KEY_H_
#define KINDRED_REQUEST_ROSTER_KEY_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "command/row.h"
#include "membership/roster.h"

namespace kindred {

inline constexpr std::string_view kKeyOfRoster = "roster";  // in the own database
inline constexpr uint64_t kNoTicket = UINT64_MAX;
inline constexpr uint64_t kRosterReservedMs = 400;

// `ticket`: a hybrid clock time, or kNoTicket.
std::string EncodeProposal(const RosterVersion& base, uint64_t ticket);

// _roster key proposal next. The reply is
//   +OK      no later roster than the base stands there; `next`, unless empty, does from now on
//   +WAIT    the next change is reserved for an earlier ticket
//   a bulk   the roster that stands there, which is later than the base
Change SwapRoster(const ValueView* value, Args args, const Call& call, ReplyWriter& reply);

// Of the roster in the key's value, without reading its text; 0 if there is none.
uint64_t RosterTimeInKey(std::string_view value);

}  // namespace kindred

#endif  // KINDRED_REQUEST_ROSTER_KEY_H_
