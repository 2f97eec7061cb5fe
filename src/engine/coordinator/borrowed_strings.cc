#include "coordinator/borrowed_strings.h"

#include <algorithm>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "state/stripes.h"
#include "store/keys.h"

namespace kindred {

BorrowedStrings::BorrowedStrings(const CoordinatorParts& parts, const ReadSet& reads,
                                 std::span<const size_t> keys, const Turn& turn)
    : parts_(parts), reads_(reads) {
  for (const size_t key : keys) {
    if (reads.detail(key) != Detail::kValue || IsPageKey(reads.keys()[key])) continue;
    std::vector<Version> own = OwnVersionsOf(key, turn);
    if (!own.empty()) versions_.emplace(key, std::move(own));
  }
}

// With those of undecided groups. None unless the key is cached and holds a long string.
std::vector<Version> BorrowedStrings::OwnVersionsOf(size_t key, const Turn& turn) const {
  const std::string& record_key = reads_.keys()[key];
  const uint32_t vnode = turn.view->VnodeOfRecordKey(record_key);
  if (!turn.view->IsReplica(vnode)) return {};
  Stripe& stripe = parts_.stripes.OfVnode(vnode);
  std::lock_guard lock(stripe.mutex());
  if (!stripe.cache().Has(record_key)) return {};
  CachedRecord& entry = *stripe.Borrow(record_key);
  if (StringBytesOf(entry.record) <= parts_.settings.fetched_string_bytes_max) return {};
  std::vector<Version> versions(entry.record.versions.begin(), entry.record.versions.end());
  for (const UndecidedGroup& group : stripe.UndecidedOf(entry)) {
    const Guarded::Item& item = stripe.undecided().WriteOf(group, record_key);
    if (!item.is_marker()) versions.push_back(VersionOf(item.dot, item.change, item.guarded));
  }
  return versions;
}

bool BorrowedStrings::Fill(size_t key, Record* record, const Turn& turn) const {
  const auto earlier = versions_.find(key);
  if (earlier == versions_.end()) return true;
  std::vector<Version> own = OwnVersionsOf(key, turn);
  own.insert(own.end(), earlier->second.begin(), earlier->second.end());
  for (Version& version : record->versions) {
    if (version.kind == Kind::kTombstone) continue;
    const auto same = std::ranges::find_if(own, [&version](const Version& each) {
      return each.dot == version.dot && each.kind == version.kind;
    });
    if (same == own.end()) return false;
    version.payload = same->payload;
  }
  return true;
}

}  // namespace kindred
