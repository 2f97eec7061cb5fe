#ifndef KINDRED_BASE_QUORUM_WARNING_H_
#define KINDRED_BASE_QUORUM_WARNING_H_

// What the log and the tools say about quorums below a majority. A pure function.

#include <string>
#include <string_view>

namespace kindred {

// `settings` is the INFO field below_majority: "write-quorum=2,read-quorum=2,replicas=5".
inline std::string QuorumWarning(std::string_view settings) {
  std::string text = "a quorum is below a majority of the replicas (";
  for (const char letter : settings) {
    text += letter == ',' ? ", " : letter == '=' ? " " : std::string(1, letter);
  }
  return text + "): reads can return old values; set it to auto for a majority";
}

}  // namespace kindred

#endif  // KINDRED_BASE_QUORUM_WARNING_H_
