#include "import/scan.h"

namespace kindred {
namespace {

constexpr std::string_view kScanPageSize = "1000";

absl::Status ScanPages(RetryingClient& target, std::vector<std::string_view> words,
                       size_t cursor_at, OnScannedNames on_page) {
  std::string cursor = "0";
  do {
    words[cursor_at] = cursor;
    const auto reply = target.Ask(words);
    if (!reply.ok()) return reply.status();
    if ((*reply)->elements != 2) return absl::InternalError("the reply to a scan is malformed");
    cursor.assign((*reply)->element[0]->str, (*reply)->element[0]->len);
    const redisReply& page = *(*reply)->element[1];
    std::vector<std::string_view> names(page.elements);
    for (size_t i = 0; i < names.size(); ++i)
      names[i] = {page.element[i]->str, page.element[i]->len};
    if (names.empty()) continue;
    if (absl::Status status = on_page(std::move(names)); !status.ok()) return status;
  } while (cursor != "0");
  return absl::OkStatus();
}

}  // namespace

absl::Status ScanTargetKeys(RetryingClient& target, OnScannedNames on_page) {
  return ScanPages(target, {"SCAN", "", "COUNT", kScanPageSize}, 1, on_page);
}

absl::Status ScanTargetFields(RetryingClient& target, std::string_view key,
                              OnScannedNames on_page) {
  return ScanPages(target, {"HSCAN", key, "", "COUNT", kScanPageSize, "NOVALUES"}, 2, on_page);
}

}  // namespace kindred
