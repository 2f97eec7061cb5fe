// The folders by which a damaged store is exchanged for a new one (process/succession.h).
//
//   DIR/successor     the new store, as long as the cluster may not take it
//   DIR/damaged.tmp   it has been taken, and the files of the old one are being moved here
//   DIR/damaged       they all are; then those of the new one go to DIR
//   DIR/outdated      takes its place afterwards if the old files were whole, but out of date;
//                     `outdated.2` and so on if that exists
//   DIR/outdated.tmp  an empty folder that says so until then
//
// So each step can be seen, and what a crash has interrupted goes on. No data is ever deleted.
//
// Blocks on the disk. One thread, while neither store is open. An error is a sentence for the user.
#ifndef KINDRED_DIRECTORY_SUCCESSOR_H_
#define KINDRED_DIRECTORY_SUCCESSOR_H_

#include <string>

#include "absl/status/status.h"

namespace kindred {

inline std::string SuccessorDir(const std::string& dir) { return dir + "/successor"; }
inline std::string DamagedDir(const std::string& dir) { return dir + "/damaged"; }

bool HasSuccessor(const std::string& dir);
// A disk that has damaged one store is not given a third, and needs room for the second. Any time.
absl::Status CheckRoomForSuccessor(const std::string& dir);

// Before a successor begins: whether the old files are out of date, and not damaged.
void SetOutdated(const std::string& dir, bool is_outdated);
bool IsOutdated(const std::string& dir);

absl::Status PromoteSuccessor(const std::string& dir);
// Nothing if none has begun.
absl::Status ResumePromotion(const std::string& dir);
// After a promotion. Returns where the old files are.
std::string KeepAsOutdated(const std::string& dir);
// REQUIRES: the cluster has not taken it, so it holds nothing
void DiscardSuccessor(const std::string& dir);

}  // namespace kindred

#endif  // KINDRED_DIRECTORY_SUCCESSOR_H_
