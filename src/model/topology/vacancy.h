// A member that the operator has given up leaves a *vacancy*: it is replaced by a node that does
// not exist. So the old node is no member any more, and the rules for a lost disk apply. The
// vacancy keeps the old node's vnodes, zone and address until a real node replaces it, or it
// leaves.
//
// Its id is the old one with a fixed ending, so that operators go on using the same prefix, and the
// topology needs no new format.
//
// Pure functions.
#ifndef KINDRED_TOPOLOGY_VACANCY_H_
#define KINDRED_TOPOLOGY_VACANCY_H_

#include <string>
#include <string_view>

#include "topology/topology.h"

namespace kindred {

inline constexpr std::string_view kVacancyEnding = "deaddeaddeaddead";
inline constexpr size_t kVacancyKeptDigits = 24;

inline std::string VacancyIdOf(std::string_view node_id) {
  return std::string(node_id.substr(0, kVacancyKeptDigits)).append(kVacancyEnding);
}

inline bool IsVacancy(const NodeInfo& node) { return node.id.ends_with(kVacancyEnding); }

inline bool HasVacancyOf(const Topology& topology, std::string_view node_id) {
  return topology.IndexOf(VacancyIdOf(node_id)).has_value();
}

// Whether `prefix` begins the node's id, or that of the node whose vacancy it is.
inline bool IsNamedBy(const NodeInfo& node, std::string_view prefix) {
  return node.id.starts_with(IsVacancy(node) ? prefix.substr(0, kVacancyKeptDigits) : prefix);
}

}  // namespace kindred

#endif  // KINDRED_TOPOLOGY_VACANCY_H_
