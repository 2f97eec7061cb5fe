#include "index/index_writer.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "index/document_entries.h"
#include "index/index_keys.h"
#include "index/numbered_writer.h"
#include "index/stored_graph.h"
#include "schema/analyzer.h"
#include "schema/index_row.h"
#include "vectors/vector_set.h"

namespace kindred::search {

namespace {

class Updater {
 public:
  Updater(const IndexDefinition& index, IndexReader& reader, IndexBatch& batch,
          VectorCache& vectors)
      : index_(index),
        reader_(reader),
        batch_(batch),
        vectors_(vectors),
        keys_(index.data_id()),
        analyzer_(index) {}

  void Update(const KeyedDocument& keyed) {
    if (!reader_.Get(keys_.Row(keyed.key), &old_bytes_)) old_bytes_.clear();
    const Analysis analysis = analyzer_.Analyze(keyed.key, keyed.document).value_or(Analysis());
    old_.Read(index_, StoredRow::Decode(old_bytes_));
    new_.Read(index_, {.slot = keyed.slot, .row = analysis.row});
    lifetime_bytes_.clear();
    ByteWriter lifetime(&lifetime_bytes_);
    new_.lifetime.Write(lifetime);

    for (size_t i = 0; i < index_.fields.size(); ++i) {
      if (index_.fields[i].type == FieldType::kVector) UpdateVector(keyed.key, i, analysis);
    }
    if (analysis.row == old_.stored.row) return;
    if (!numbered_) numbered_.emplace(index_, reader_, batch_);
    numbered_->Replace(keyed.key, old_, new_);
    if (new_.exists) {
      batch_.Put(keys_.Row(keyed.key), new_.stored.Encode());
    } else {
      batch_.Delete(keys_.Row(keyed.key));
    }
    added_.rows += int{new_.exists} - int{old_.exists};
    added_.words += new_.row.words() - old_.row.words();
  }

  int64_t Finish() {
    if (!numbered_) return 0;
    const IndexTotals old = IndexTotals::Load(keys_, reader_);
    const IndexTotals totals = {old.rows + added_.rows, old.words + added_.words};
    if (totals != old) totals.Store(keys_, batch_);
    numbered_->Finish(totals);
    return static_cast<int64_t>(added_.rows);
  }

 private:
  bool KeepsOldEntries() const { return new_.lifetime.Includes(old_.lifetime); }

  // The set is told even if the row stays, as it may be ahead by a batch that was not stored.
  void UpdateVector(std::string_view key, size_t field, const Analysis& analysis) {
    const auto vector = analysis.vectors.find(field);
    if (vector == analysis.vectors.end()) {
      if (old_.row.ValueOf(field)) batch_.Delete(keys_.Vector(field, key));
      vectors_.SetOf(index_, field)->Erase(key);
    } else {
      if (!KeepsOldEntries() || old_.row.ValueOf(field) != new_.row.ValueOf(field))
        batch_.Put(keys_.Vector(field, key), lifetime_bytes_ + vector->second);
      vectors_.SetOf(index_, field)->Put(key, vector->second, new_.lifetime);
    }
    vectors_.Renew(index_, field);
  }

  const IndexDefinition& index_;
  IndexReader& reader_;
  IndexBatch& batch_;
  VectorCache& vectors_;
  IndexKeys keys_;
  Analyzer analyzer_;
  IndexTotals added_;                       // modulo 2^64
  std::optional<NumberedWriter> numbered_;  // from the first change on

  // Of the current key.
  std::string old_bytes_, lifetime_bytes_;
  DocumentEntries old_, new_;
};

}  // namespace

int64_t UpdateIndex(const IndexDefinition& index, std::span<const KeyedDocument> documents,
                    IndexReader& reader, IndexBatch& batch, VectorCache& vectors) {
  Updater updater(index, reader, batch, vectors);
  for (const KeyedDocument& keyed : documents) {
    if (index.Covers(keyed.key)) updater.Update(keyed);
  }
  return updater.Finish();
}

void LoadVectors(const IndexDefinition& index, size_t count_max, IndexReader& reader,
                 VectorCache& vectors) {
  IndexKeys keys(index.data_id());
  // Reading a vector that the graph already has costs a small part of an insertion.
  constexpr size_t kReadsPerInsertion = 16;
  size_t reads = 0;
  for (size_t field = 0; field < index.fields.size(); ++field) {
    if (index.fields[field].type != FieldType::kVector) continue;
    vectors.Renew(index, field);
    const std::shared_ptr<VectorSet> set = vectors.SetOf(index, field);
    if (!set->NeedsLoading()) continue;
    if (set->is_restoring() && RestoreGraphPart(index, field, reader, *set))
      return vectors.Renew(index, field);
    std::optional<std::string> next_key;
    const auto load = [&](std::string_view key, std::string_view value) {
      if (reads >= count_max * kReadsPerInsertion) {
        next_key = key;
        return false;
      }
      ByteReader in(value);
      const Lifetime lifetime = Lifetime::Read(in);
      const size_t inserted = set->Put(key, in.Raw(in.remaining()), lifetime);
      reads += std::max({size_t{1}, value.size() / index.fields[field].vector.bytes(),
                         inserted * kReadsPerInsertion});
      return true;
    };
    ScanPrefix(reader, keys.Vector(field, ""), load, set->ResumeLoading());
    set->PauseLoading(std::move(next_key));
    vectors.Renew(index, field);
  }
}

}  // namespace kindred::search
