// What finalizing the upgrade to this release changes (cluster/members_finalize.cc).
#ifndef KINDRED_BASE_UPGRADE_H_
#define KINDRED_BASE_UPGRADE_H_

#include <cstdint>
#include <string_view>

namespace kindred {

// The highest data format that a node may store. The previous release opens the first.
inline constexpr uint8_t kFormatBeforeFinalize = 5;
inline constexpr uint8_t kFormatAfterFinalize = 6;

inline constexpr std::string_view kFinalizeEnables =
    "data format 6 (headers beside large records so that scans and repair do not read values, "
    "and faster search indexes)";

}  // namespace kindred

#endif  // KINDRED_BASE_UPGRADE_H_
