// Counts the documents of a numbered index without visiting them. It stores their count for each
// slot, as a node answers only for some. Those that expire are also listed by that time, so that
// the expired ones can be subtracted until they are deleted. Failed documents do not count.
#ifndef KINDRED_INDEX_DOCUMENT_COUNTS_H_
#define KINDRED_INDEX_DOCUMENT_COUNTS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "index/document_entries.h"
#include "index/index_view.h"
#include "schema/deadline.h"

namespace kindred::search {

// Of the visible documents that the view accepts, without its marked keys. Nothing: they have to be
// visited, as the view splits a slot, or some may be flushed.
std::optional<uint64_t> CountBySlots(const IndexDefinition& index, const IndexView& view,
                                     Deadline& deadline);

// A value on the stack of one thread, which its arguments outlive.
class CountChanges {
 public:
  static constexpr size_t kSlotsPerBlock = 256;

  CountChanges(IndexKeys& keys, IndexReader& reader, IndexBatch& batch)
      : keys_(keys), reader_(reader), batch_(batch) {}

  void Replace(const DocumentEntries& before, const DocumentEntries& after);
  // It also updates the bounds in `state`.
  void Store(NumberedState& state);

 private:
  void Add(const DocumentEntries& document, int count);

  IndexKeys& keys_;
  IndexReader& reader_;
  IndexBatch& batch_;
  std::map<uint32_t, std::array<int32_t, kSlotsPerBlock>> added_;
  Lifetime earliest_ = {UINT64_MAX, Lifetime::kForever};  // of what was added
  bool has_erased_expiry_ = false;
};

}  // namespace kindred::search

#endif  // KINDRED_INDEX_DOCUMENT_COUNTS_H_
