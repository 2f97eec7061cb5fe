#include "loop/read_page.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/keys.h"

namespace kindred {
namespace {

ScanRequest RequestOfScan(const Outbox::Scan& scan) {
  ScanRequest request;
  request.column = scan.expiry ? Column::kExpiry : Column::kRecords;
  request.from = scan.from;
  request.until = scan.until;
  request.entries_max = scan.entries_max;
  request.bytes_max = scan.bytes_max;
  request.skip_to = scan.skip_to;
  request.takes = scan.takes;
  request.omits_bodies = !scan.wants_bodies;
  return request;
}

// These are what is left of patches whose record a damaged log has lost.
Page WithoutEmptyRecords(Page page) {
  std::erase_if(page, [](const Entry& entry) { return entry.value.empty(); });
  return page;
}

}  // namespace

std::optional<Page> TryReadPage(const TryScan& try_scan, const Outbox::Scan& scan) {
  if (!scan.is_for_client || scan.entries_max > kEntriesOnLoopMax) return std::nullopt;
  std::optional<Page> page = try_scan(RequestOfScan(scan));
  if (!page.has_value()) return std::nullopt;
  return WithoutEmptyRecords(*std::move(page));
}

Page ReadPage(Store& store, const Outbox::Scan& scan) {
  Page page = store.Scan(RequestOfScan(scan));
  if (!scan.expiry) return WithoutEmptyRecords(std::move(page));
  if (scan.omits_records) return page;
  std::vector<std::string_view> keys;
  for (const Entry& entry : page) {
    const auto fields = SplitExpiryKey(entry.key);
    keys.push_back(fields.has_value() ? fields->record_key : std::string_view());
  }
  std::vector<std::string> records = store.LoadHeaders(keys);
  for (size_t i = 0; i < page.size(); ++i) page[i].value = std::move(records[i]);
  return page;
}

}  // namespace kindred
