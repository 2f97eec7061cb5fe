#include "backup/page_tally.h"

#include <vector>

#include "absl/strings/str_join.h"
#include "base/quoted.h"
#include "causal/collection_head.h"
#include "causal/record.h"
#include "fmt/format.h"
#include "replica/stored_entries.h"
#include "replica/stripe.h"
#include "store/keys.h"
#include "value/pages.h"

namespace kindred {

void PageTally::Add(std::string_view record_key, std::string_view record, uint64_t time_ms) {
  if (IsPageKey(record_key)) {
    if (IsOwnerPage(SplitRecordKey(record_key)->key)) return;
    const auto tree = awaited_.find(TreePrefixOf(record_key));
    if (tree != awaited_.end() && --tree->second.pages == 0) awaited_.erase(tree);
    return;
  }
  const Record decoded = DecodeStoredRecord(record).value_or(Record());
  const Version* const value = NewestLive(decoded, time_ms);
  const CollectionHead head = value != nullptr ? CollectionHead::Of(*value) : CollectionHead();
  if (head.pages == 0) return;
  const RecordKeyFields owner = *SplitRecordKey(record_key);
  const auto db = static_cast<uint8_t>(owner.db | kPageFlag);
  const std::string page =
      RecordKeyOf({owner.slot, kPagePlace, db, PageName{head.tree, 0, {}}.Encode()});
  awaited_.emplace(TreePrefixOf(page), Awaited{std::string(owner.key), head.pages});
}

absl::Status PageTally::Check(const DatabaseMap& databases) const {
  constexpr size_t kNamesMax = 20;
  if (awaited_.empty()) return absl::OkStatus();
  std::vector<std::string> names;
  for (const auto& [tree, awaited] : awaited_) {
    if (names.size() == kNamesMax) {
      names.push_back(fmt::format("and {} more", awaited_.size() - kNamesMax));
      break;
    }
    names.push_back(fmt::format("the key {} of database {}", Quoted(awaited.owner),
                                databases.Named(DbOf(tree))));
  }
  return absl::DataLossError(fmt::format(
      "a copy could not be restored, because pages are missing in {}; delete each such key, or "
      "bring it back with `kindred restore --match KEY --replace`. --partial leaves them out",
      absl::StrJoin(names, ", ")));
}

}  // namespace kindred
