// Changes the postings, columns and counts of a numbered index, for one batch.
//
// New documents get neighboring numbers, so they share the blocks that are written. A small change
// is made in place. To delete or replace a text in place would rewrite a block for each word, so
// its number is *retired* instead: the postings of its words stay, and the new text gets another
// number. Retired numbers are purged in their order, and so again many to a block, whenever they
// have more than half as many words as the documents. Then they are free again.
//
// A value on the stack of one thread, which its arguments outlive.
#ifndef KINDRED_INDEX_NUMBERED_WRITER_H_
#define KINDRED_INDEX_NUMBERED_WRITER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "index/block.h"
#include "index/document_counts.h"
#include "index/document_entries.h"
#include "index/number_set.h"

namespace kindred::search {

class NumberedWriter {
 public:
  NumberedWriter(const IndexDefinition& index, IndexReader& reader, IndexBatch& batch);

  // It gives `after` its number. The row is left to the caller.
  void Replace(std::string_view key, DocumentEntries& before, DocumentEntries& after);
  // `totals`: with this batch.
  void Finish(const IndexTotals& totals);

 private:
  bool IsOfType(const Posting& posting, FieldType type) const {
    return posting.list < index_.fields.size() && index_.fields[posting.list].type == type;
  }
  bool ChangesManyWords(size_t postings) const;
  void Post(const Posting& posting, uint64_t number, bool is_added);
  void UpdateCells(std::string_view key, uint64_t number, DocumentEntries& before,
                   DocumentEntries& after);

  uint64_t TakeNumber();
  void Retire(const DocumentEntries& document);
  void PurgeDownTo(uint64_t weight_max);
  void Purge(uint64_t number, std::string_view entry);

  const IndexDefinition& index_;
  IndexReader& reader_;
  IndexBatch& batch_;
  IndexKeys keys_;
  const NumberedState stored_state_;
  NumberedState state_;
  BlockChanges postings_{kPostingBlockSize}, cells_{kColumnBlockSize};
  CountChanges counts_;
  std::map<uint64_t, std::string> retired_;     // by this batch
  std::map<uint32_t, NumberSet::Bitmap> used_;  // before this batch, where it has taken numbers
  std::vector<Posting> erased_, added_;         // of the current key
};

}  // namespace kindred::search

#endif  // KINDRED_INDEX_NUMBERED_WRITER_H_
