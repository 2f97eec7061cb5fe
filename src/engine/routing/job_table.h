// Jobs in flight, by their ids. They are walked in the order in which they came, which can be seen
// from outside. One that ends may take others with it, so whoever walks them notes ids, and finds
// each again.
//
// Owned by a part of one loop.
#ifndef KINDRED_ROUTING_JOB_TABLE_H_
#define KINDRED_ROUTING_JOB_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/container/btree_map.h"
#include "base/check.h"
#include "loop/job_ids.h"

namespace kindred {

template <typename Entry>
class JobTable {
 public:
  static constexpr size_t kSliceEntriesMax = 1024;

  explicit JobTable(JobIds& ids) : ids_(ids) {}

  // Makes an Entry(id, args...), which stays where it is.
  template <typename... Args>
  Entry& Add(Args&&... args) {
    return AddAs(ids_.Next(), std::forward<Args>(args)...);
  }
  template <typename... Args>
  Entry& AddAs(uint64_t id, Args&&... args) {
    SLOW_CHECK(!entries_.contains(id));
    auto entry = std::make_unique<Entry>(id, std::forward<Args>(args)...);
    return *entries_.try_emplace(entries_.end(), id, std::move(entry))->second;
  }
  // Null: it has ended.
  Entry* Find(uint64_t id) {
    const auto found = entries_.find(id);
    return found == entries_.end() ? nullptr : found->second.get();
  }
  Entry& At(uint64_t id) {
    Entry* const entry = Find(id);
    CHECK(entry != nullptr);
    return *entry;
  }
  std::unique_ptr<Entry> Take(uint64_t id) {
    auto taken = entries_.extract(id);
    CHECK(!taken.empty());
    return std::move(taken.mapped());
  }

  // For a tick, which must not take longer the more jobs there are: visits the next slice of a pass
  // over all entries. Those that are added during a pass belong to the next one. `visit` adds and
  // takes none.
  void ForNextSlice(const auto& visit) {
    if (entries_.empty()) return;
    if (next_id_ == 0) last_id_ = entries_.rbegin()->first;
    auto each = entries_.lower_bound(std::exchange(next_id_, 0));
    for (size_t count = 0; each != entries_.end() && each->first <= last_id_; ++each) {
      if (++count > kSliceEntriesMax) {
        next_id_ = each->first;
        return;
      }
      visit(each->first, *each->second);
    }
  }

  size_t size() const { return entries_.size(); }
  auto begin() const { return entries_.begin(); }
  auto end() const { return entries_.end(); }

 private:
  JobIds& ids_;
  absl::btree_map<uint64_t, std::unique_ptr<Entry>> entries_;
  uint64_t next_id_ = 0;  // of the pass that is under way; 0: none is
  uint64_t last_id_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_JOB_TABLE_H_
