#ifndef KINDRED_FOLLOW_LARGE_COPIES_H_
#define KINDRED_FOLLOW_LARGE_COPIES_H_

// The target can copy a large collection only outside a transaction, where it stages the pages.
// This finds out whether a batch has such a command, with one round trip for each database. One
// thread.

#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "follow/pipeline.h"

namespace kindred {

// RENAME, COPY, MOVE, RESTORE, and the commands that store a result. The name is in upper case.
bool CopiesValue(const CommandWords& command);

class CopiedValues {
 public:
  // REQUIRES: CopiesValue(command)
  void Add(int64_t db, const CommandWords& command);
  absl::StatusOr<bool> AreLarge(RetryingClient& target) const;

 private:
  std::map<int64_t, std::set<std::string>> keys_;  // by database
  int64_t payload_bytes_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_FOLLOW_LARGE_COPIES_H_
