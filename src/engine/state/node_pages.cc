#include "state/node_pages.h"

#include <algorithm>

#include "base/hash.h"
#include "base/splices.h"
#include "request/locate.h"
#include "store/keys.h"

namespace kindred {

PageSource::Found NodePages::Read(const PageName& name, uint8_t db, uint64_t hash,
                                  SharedBytes* bytes) {
  std::string record_key;
  const uint32_t vnode = LocateKey(topology_, name.Encode(), db | kPageFlag, &record_key);
  const Lookup lookup = finder_(record_key, vnode);
  for (size_t i = 0; lookup.record != nullptr && i < lookup.record->versions.size(); ++i) {
    const Version& version = lookup.record->versions[i];
    if (version.kind != Kind::kPage) continue;
    if (Hash64(version.payload) != hash && !Sabotaged(deps_.settings.rules.check_pages)) continue;
    *bytes = version.payload;
    return Found::kYes;
  }
  has_met_wrong_ = has_met_wrong_ || lookup.is_final;
  if (lookup.is_final) return Found::kDamaged;
  missed_.push_back(std::move(record_key));
  return Found::kMissed;
}

bool NodePages::Spend(uint64_t fuel) {
  fuel_ += fuel;
  if (fuel_ > fuel_max_) ++refusals_;
  return !is_long();
}

// A name from before a flush would make the collection absent.
Dot NodePages::NameTree() {
  if (named_ == choices_.trees.size()) choices_.trees.emplace_back();
  Dot& tree = choices_.trees[named_++];
  uint64_t flushed = 0;
  for (uint8_t db = 0; db < kDatabases; ++db)
    flushed = std::max(flushed, deps_.flushes.flushed(db));
  if (tree.time <= flushed) tree = {deps_.clock.actor(), deps_.clock.Name(now_ms_)};
  if (Sabotaged(deps_.settings.rules.flush_trees)) tree.time |= uint64_t{1} << 63;
  return tree;
}

Change WholePageChange(const std::string* bytes) {
  Change change;  // Add lets the readers of a page share its bytes
  change.Add(bytes == nullptr ? Change::Delete() : Change::Put({Kind::kPage, kNever, *bytes}));
  return change;
}

// A value's page is freed without being read, so this node may lack it.
void TakePage(const std::string* bytes, Draft& draft) {
  if (bytes == nullptr) return draft.Take(Change::Delete(), /*buries=*/true);
  const ValueView* before = draft.value();
  if (before == nullptr || before->kind != Kind::kPage) return draft.Take(WholePageChange(bytes));
  std::string splices = SplicesOfPage(before->payload, *bytes);
  constexpr size_t kLargeSpliceBytes = 512;
  // It would save little, and every node would hold both it and the page.
  if (splices.size() > std::max(kLargeSpliceBytes, bytes->size() * 2 / 3))
    return draft.Take(WholePageChange(bytes));
  draft.Take(Change::Elements(*before, std::move(splices)));
}

}  // namespace kindred
