// The key and value of a transaction's commit record (state/decisions.h). Pure functions.
#ifndef KINDRED_REQUEST_DECISION_KEY_H_
#define KINDRED_REQUEST_DECISION_KEY_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "causal/dot.h"
#include "request/settings.h"

namespace kindred {

// A unique key, which contains the commit deadline in cluster time. `since` has the coordinator's
// actor, and `time` is a timestamp of its HLC.
std::string NameOfDecision(uint64_t until_ms, Dot since, uint64_t time);
uint64_t DecideUntilMs(std::string_view name);  // the commit deadline; 0: not such a key
// A large transaction gets a later deadline. Until only the usual time is left, its parts may be in
// flight, and recovery does not abort it. `decision` is the record key.
bool HasExtraTime(std::string_view decision, const Settings& settings, uint64_t time_ms);
// The `since` of every transaction. A share that release 0.2.0 has left on disk may have another,
// and has then taken its keys in no order.
inline constexpr uint64_t kSinceOfQueueing = UINT64_MAX;
bool IsOfQueueing(std::string_view decision);
// The `time` in a decision's record key; 0 if it has none.
uint64_t TimeOfDecision(std::string_view decision);

// What a decision holds after a commit. It may *excuse* members, by their NumberOfNode: in that
// dealt epoch they are no replica of any share, so its collection does not wait for them.
//
// That of a flush has its watermark.
//
//   done := "done" [" " epoch ":" (" " member)+ " "] | "done@" watermark
std::string DoneWithWatermark(uint64_t watermark);
uint64_t WatermarkOfDecision(std::string_view value);  // 0: it has none
std::string DoneExcusing(uint64_t epoch, std::span<const uint64_t> members);
inline bool SaysDone(std::string_view value) { return value.starts_with("done"); }
bool Excuses(std::string_view value, uint64_t epoch, uint64_t member);

// A commit record's expiry lists it in the column `expiry`. "Done" gets a time that is never
// reached, and is removed when no share needs it any more (maintenance/sweeper.h).
uint64_t ExpiryOfDecision(uint64_t until_ms, bool done);
inline constexpr uint64_t kExpiryOfDone = uint64_t{1} << 47;  // and more

}  // namespace kindred

#endif  // KINDRED_REQUEST_DECISION_KEY_H_
