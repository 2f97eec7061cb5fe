// Nothing may expire while a log of commands is replayed: a later command may extend a time that
// has passed by now, or change the key and so create it again without a time. Expiry times are
// therefore held: moved about 1100 years ahead, which keeps their order, and moved back at the end.
//
// Times are Unix milliseconds. One thread.
#ifndef KINDRED_IMPORT_HELD_EXPIRY_H_
#define KINDRED_IMPORT_HELD_EXPIRY_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "import/target.h"

namespace kindred {

// Times after the year 2109 stay as they are.
uint64_t HeldExpiry(uint64_t expires_ms);

// Holds the absolute time in a command; its word becomes a view of `*text`. False: it has none.
bool HoldExpiryIn(std::span<std::string_view> words, std::string* text);

// Gives keys of the selected database their real times, and with `has_fields` also their fields.
absl::Status ReleaseExpiry(ImportTarget& target, ImportTarget::Words keys, bool has_fields);

}  // namespace kindred

#endif  // KINDRED_IMPORT_HELD_EXPIRY_H_
