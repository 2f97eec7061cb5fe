// What finalizing an upgrade changes (cluster/members_finalize.cc). A feature asks whether the
// cluster's data format has reached its own, because a cluster may be finalized at an earlier one.
#ifndef KINDRED_BASE_UPGRADE_H_
#define KINDRED_BASE_UPGRADE_H_

#include <cstdint>
#include <string>

namespace kindred {

// Of a cluster that was never finalized.
inline constexpr uint8_t kFormatBeforeFinalize = 5;
// What release 0.4.0 finalizes: kFormatOfHeaders (store/keys.h). A rolling upgrade starts here.
inline constexpr uint8_t kFormatOfPreviousRelease = 6;
// What this release finalizes.
inline constexpr uint8_t kFormatAfterFinalize = 7;
inline constexpr uint8_t kFormatOfKeyedTokens = 7;
inline constexpr uint8_t kFormatOfTlsOnlyLinks = 7;
inline constexpr uint8_t kFormatOfSuspendedExpiry = 7;
inline constexpr uint8_t kFormatOfDatabaseRules = 7;
inline constexpr uint8_t kFormatOfOwnerPages = 7;
inline constexpr uint8_t kFormatOfRefusedWrites = 7;

// What a cluster of this format gains by being finalized. Empty: it is finalized.
inline std::string FinalizeEnables(uint8_t format) {
  if (format >= kFormatAfterFinalize) return {};
  std::string text = "data format 7 (";
  if (format < kFormatOfPreviousRelease) text += "headers beside large records, ";
  return text +
         "the value log, RENAME within a slot without a copy, imports that suspend expiry, ACL "
         "rules by database, context tokens that "
         "are tied to their key, and the refusal of plain links between nodes that have TLS)";
}

}  // namespace kindred

#endif  // KINDRED_BASE_UPGRADE_H_
