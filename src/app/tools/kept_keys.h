#ifndef KINDRED_TOOLS_KEPT_KEYS_H_
#define KINDRED_TOOLS_KEPT_KEYS_H_

// Says for `kindred status` why deleted keys do not go, and what is kept for nodes that are away.
// Pure functions.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace kindred {

// `held_by` is what INFO tells, "id=...,addr=HOST:PORT"; `state` is that of the node in the table.
std::string KeptKeysText(int64_t age_s, const std::string& held_by, std::string_view state);

// A line for each node for which others keep writes. `told` are their `hints_for` fields in INFO:
// "id=...,addr=HOST:PORT,hints=...,bytes=...,age_sec=...".
std::string KeptHintsText(const std::vector<std::string>& told);

}  // namespace kindred

#endif  // KINDRED_TOOLS_KEPT_KEYS_H_
