#ifndef KINDRED_STORE_FILES_H_
#define KINDRED_STORE_FILES_H_

// Small files beside the store, which are read and replaced as a whole: the configuration, the
// users.
//
// Any thread. Blocks on the disk.

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace kindred {

class Files {
 public:
  virtual ~Files() = default;

  // The statuses say why in the system's words. NotFound: there is no such file.
  virtual absl::StatusOr<std::string> ReadFile(const std::string& path) = 0;
  // After a crash in the middle the file holds the old text or the new one.
  virtual absl::Status ReplaceFile(const std::string& path, const std::string& text) = 0;
};

}  // namespace kindred

#endif  // KINDRED_STORE_FILES_H_
