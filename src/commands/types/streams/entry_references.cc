#include "streams/entry_references.h"

#include <algorithm>

#include "command/handler_tools.h"
#include "tree/tree_stop.h"

namespace kindred {

std::optional<ReferencePolicy> ReferencePolicyNamed(std::string_view word) {
  if (SameWord(word, "keepref")) return ReferencePolicy::kKeep;
  if (SameWord(word, "delref")) return ReferencePolicy::kDelete;
  if (SameWord(word, "acked")) return ReferencePolicy::kAcked;
  return std::nullopt;
}

EntryReferences::EntryReferences(Stream stream, ReferencePolicy policy)
    : stream_(stream), policy_(policy) {
  if (policy != ReferencePolicy::kKeep) groups_ = ConsumerGroup::All(stream);
  if (policy != ReferencePolicy::kAcked) return;
  for (const ConsumerGroup& group : groups_)
    deletable_max_ = std::min(deletable_max_, group.position().last_delivered_id);
}

bool EntryReferences::IsProtected(StreamId id) const {
  if (policy_ != ReferencePolicy::kAcked) return false;
  const auto has_it = [&](const ConsumerGroup& group) {
    return group.pending().Find(id).has_value();
  };
  return id > deletable_max_ || std::ranges::any_of(groups_, has_it);
}

bool EntryReferences::Release(StreamId id) {
  if (policy_ == ReferencePolicy::kDelete)
    ForEachElement(groups_.size(), [&](size_t i) { groups_[i].pending().Erase(id); });
  return !IsProtected(id);
}

// Choose stops at the first page that it misses. This asks for most of its pages at once.
void EntryReferences::Preload(uint64_t entries) const {
  std::vector<StreamId> ids;
  stream_.Scan(stream_.Ranks({{}, deletable_max_}, entries), Tree::Order::kAscending,
               [&](const StreamEntry& entry) { ids.push_back(entry.id); });
  ForEachElement(ids.size(), [&](size_t rank) {
    if (rank % StreamBlocks::kBlockEntries == 0) stream_.BlockAt(rank);
    IsProtected(ids[rank]);
  });
}

EntryReferences::Victims EntryReferences::Choose(const StreamTrim& trim) const {
  Victims victims;
  const auto is_beyond = [&](StreamId id, uint64_t count) {
    return trim.id_min.has_value() ? id < *trim.id_min : victims.ids.size() + count <= trim.excess;
  };
  for (uint64_t rank = 0; rank < stream_.size() && victims.ids.size() < trim.excess;) {
    const StreamBlocks::Extent block = stream_.BlockAt(rank);
    if (block.size > trim.limit - victims.ids.size()) break;
    const bool is_last = !is_beyond(block.last, block.size) || block.last >= deletable_max_;
    stream_.Scan({rank, rank + block.size}, Tree::Order::kAscending, [&](const StreamEntry& entry) {
      const bool is_oldest = victims.ids.size() == rank++;
      if (!is_beyond(entry.id, 1) || IsProtected(entry.id)) return;
      victims.ids.push_back(entry.id);
      if (is_oldest) ++victims.oldest;
    });
    if (is_last) break;
  }
  return victims;
}

uint64_t EntryReferences::Trim(const StreamTrim& trim) {
  if (policy_ == ReferencePolicy::kKeep) return stream_.Trim(trim);
  Victims victims;
  try {
    victims = Choose(trim);
  } catch (const PageMissing&) {
    Preload(std::min(trim.excess, trim.limit));
    throw;
  }
  ForEachElement(victims.ids.size(), [&](size_t i) {
    if (policy_ == ReferencePolicy::kDelete) Release(victims.ids[i]);
    if (i >= victims.oldest) stream_.Remove(victims.ids[i]);
  });
  stream_.Trim({.excess = victims.oldest, .id_min = std::nullopt});
  return victims.ids.size();
}

}  // namespace kindred
