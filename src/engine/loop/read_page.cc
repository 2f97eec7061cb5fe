#include "loop/read_page.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/keys.h"

namespace kindred {

Page ReadPage(Store& store, const Outbox::Scan& scan) {
  ScanRequest request;
  request.column = scan.expiry ? Column::kExpiry : Column::kRecords;
  request.from = scan.from;
  request.until = scan.until;
  request.entries_max = scan.entries_max;
  request.bytes_max = scan.bytes_max;
  request.skip_to = scan.skip_to;
  request.takes = scan.takes;
  request.omits_bodies = !scan.wants_bodies;
  Page page = store.Scan(request);
  if (!scan.expiry) {
    // What is left of patches whose record a damaged log has lost.
    std::erase_if(page, [](const Entry& entry) { return entry.value.empty(); });
    return page;
  }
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
