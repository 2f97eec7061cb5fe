#include "loop/borrowed_strings.h"

#include <algorithm>
#include <mutex>
#include <string>
#include <utility>

#include "store/keys.h"

namespace kindred {

void BorrowedStrings::Consider(const std::string& record_key, const ClusterView& view) {
  if (IsPageKey(record_key)) return;
  std::vector<Version> own = OwnVersionsOf(record_key, view);
  if (!own.empty()) versions_.emplace(record_key, std::move(own));
}

// With those of undecided groups. None unless the key is cached and holds a long string.
std::vector<Version> BorrowedStrings::OwnVersionsOf(const std::string& record_key,
                                                    const ClusterView& view) const {
  const uint32_t vnode = view.VnodeOfRecordKey(record_key);
  if (!view.IsReplica(vnode)) return {};
  Stripe& stripe = stripes_.OfVnode(vnode);
  std::lock_guard lock(stripe.mutex());
  const CachedRecord* const cached = stripe.Borrow(record_key);
  if (cached == nullptr) return {};
  const CachedRecord& entry = *cached;
  if (StringBytesOf(entry.record) <= settings_.fetched_string_bytes_max) return {};
  std::vector<Version> versions(entry.record.versions.begin(), entry.record.versions.end());
  for (const UndecidedGroup& group : stripe.UndecidedOf(entry)) {
    const Guarded::Item& item = stripe.undecided().WriteOf(group, record_key);
    if (!item.is_marker()) versions.push_back(VersionOf(item.dot, item.change, item.guarded));
  }
  return versions;
}

bool BorrowedStrings::Fill(const std::string& record_key, Record* record,
                           const ClusterView& view) const {
  const auto earlier = versions_.find(record_key);
  if (earlier == versions_.end()) return true;
  std::vector<Version> own = OwnVersionsOf(record_key, view);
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
