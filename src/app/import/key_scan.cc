#include "import/key_scan.h"

namespace kindred {

absl::StatusOr<std::vector<std::string>> KeyScan::Next() {
  const auto page = client_.Ask(db_, {"SCAN", cursor_, "COUNT", "500"});
  if (!page.ok()) return page.status();
  cursor_ = StringIn(ElementAt(**page, 0));
  if (cursor_.empty()) return absl::DataLossError("a reply to SCAN has no cursor");
  has_ended_ = cursor_ == "0";
  std::vector<std::string> keys;
  for (const redisReply* key : ElementsIn(ElementAt(**page, 1))) keys.emplace_back(StringIn(*key));
  return keys;
}

absl::Status ScanDatabase(RetryingClient& client, int64_t db, const OnScannedKeys& on_keys) {
  absl::Status status;
  for (KeyScan scan(client, db); status.ok() && !scan.has_ended();) {
    auto keys = scan.Next();
    status = keys.ok() ? on_keys(*keys) : keys.status();
  }
  return status;
}

}  // namespace kindred
