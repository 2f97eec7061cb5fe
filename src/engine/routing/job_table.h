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
#include "loop/job_ids.h"

namespace kindred {

template <typename Entry>
class JobTable {
 public:
  explicit JobTable(JobIds& ids) : ids_(ids) {}

  // Makes an Entry(id, args...), which stays where it is.
  template <typename... Args>
  Entry& Add(Args&&... args) {
    return AddAs(ids_.Next(), std::forward<Args>(args)...);
  }
  template <typename... Args>
  Entry& AddAs(uint64_t id, Args&&... args) {
    auto entry = std::make_unique<Entry>(id, std::forward<Args>(args)...);
    return *entries_.try_emplace(entries_.end(), id, std::move(entry))->second;
  }
  // Null: it has ended.
  Entry* Find(uint64_t id) {
    const auto found = entries_.find(id);
    return found == entries_.end() ? nullptr : found->second.get();
  }
  // These two: REQUIRES: it is there
  Entry& At(uint64_t id) { return *entries_.at(id); }
  std::unique_ptr<Entry> Take(uint64_t id) { return std::move(entries_.extract(id).mapped()); }

  size_t size() const { return entries_.size(); }
  auto begin() const { return entries_.begin(); }
  auto end() const { return entries_.end(); }

 private:
  JobIds& ids_;
  absl::btree_map<uint64_t, std::unique_ptr<Entry>> entries_;
};

}  // namespace kindred

#endif  // KINDRED_ROUTING_JOB_TABLE_H_
