// A SCAN of one database of a Redis or a Kindred. A page that fails is asked for again, as its
// client retries any command. One thread at a time.
#ifndef KINDRED_IMPORT_KEY_SCAN_H_
#define KINDRED_IMPORT_KEY_SCAN_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "import/retrying_client.h"

namespace kindred {

class KeyScan {
 public:
  // `client` outlives it, and may be used for other commands between two pages.
  KeyScan(RetryingClient& client, int64_t db) : client_(client), db_(db) {}

  // A page may be empty. REQUIRES: !has_ended()
  absl::StatusOr<std::vector<std::string>> Next();
  bool has_ended() const { return has_ended_; }

 private:
  RetryingClient& client_;
  const int64_t db_;
  std::string cursor_ = "0";
  bool has_ended_ = false;
};

// All pages. An error of `on_keys` ends the scan.
using OnScannedKeys = std::function<absl::Status(std::vector<std::string>& keys)>;
absl::Status ScanDatabase(RetryingClient& client, int64_t db, const OnScannedKeys& on_keys);

}  // namespace kindred

#endif  // KINDRED_IMPORT_KEY_SCAN_H_
