// Nothing may expire while a log of commands is replayed: a later command may extend a time that
// has passed by now, or change the key and so create it again without a time. Expiry times are
// therefore held: moved about 1100 years ahead, which keeps their order, and moved back at the end.
//
// Times are Unix milliseconds. One thread.
#ifndef KINDRED_IMPORT_HELD_EXPIRY_H_
#define KINDRED_IMPORT_HELD_EXPIRY_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "import/retrying_client.h"

namespace kindred {

// The latest time at which a field can expire in Redis and Kindred. Valkey allows later ones.
inline constexpr int64_t kLastFieldExpiryMs = (int64_t{1} << 46) - 1;

// Times after the year 2109 stay as they are.
uint64_t HeldExpiry(uint64_t expires_ms);

// Holds the absolute time in a translated command; its word becomes a view of `*text`. False: the
// command is unchanged.
bool HoldExpiryIn(std::vector<std::string_view>& words, std::string* text);

// Holds the times of a hash's fields in a payload of DUMP. Any other payload stays as it is.
void HoldExpiryInPayload(std::string& payload);

// Gives keys of the selected database their real times, and with `has_fields` also their fields.
absl::Status ReleaseExpiry(RetryingClient& target, RetryingClient::Words keys, bool has_fields);

}  // namespace kindred

#endif  // KINDRED_IMPORT_HELD_EXPIRY_H_
