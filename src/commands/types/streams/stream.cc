#include "streams/stream.h"

#include <algorithm>
#include <string>

#include "base/bytes.h"
#include "tree/node.h"

namespace kindred {
namespace {

std::string EntryKey(StreamId id) { return OrderedKey({id.ms, id.sequence}); }

}  // namespace

absl::InlinedVector<std::string_view, 16> StreamEntry::Words() const {
  absl::InlinedVector<std::string_view, 16> words;
  ByteReader in(encoded);
  do {
    words.push_back(in.Bytes());
    words.push_back(in.Bytes());
  } while (in.remaining() > 0);
  if (!in.ok()) FailAsDamaged();
  return words;
}

Stream::Counters Stream::counters() const {
  if (collection_->header().empty()) return {};
  ByteReader in(collection_->header());
  const Counters stored = {StreamId::Decode(in), StreamId::Decode(in), in.Varint(), in.Varint()};
  if (!in.AtEnd()) FailAsDamaged();
  return stored;
}

StreamBlocks Stream::OpenBlocks() const {
  return {*collection_, tree(StreamTree::kOlderBlocks), tree(StreamTree::kNewestBlock), Totals()};
}

void Stream::SetCounters(const Counters& counters) {
  StreamBlocks blocks = OpenBlocks();
  StoreCounters(counters);
  blocks.Save(Totals());
}

void Stream::StoreCounters(const Counters& counters) {
  collection_->header().clear();
  ByteWriter out(&collection_->header());
  counters.last_id.Encode(out);
  counters.max_deleted_id.Encode(out);
  out.Varint(counters.entries_added);
  out.Varint(counters.last_number);
}

uint64_t Stream::NewNumber() {
  Counters changed = counters();
  ++changed.last_number;
  StoreCounters(changed);
  return changed.last_number;
}

StreamId Stream::FirstId() const { return size() == 0 ? StreamId() : IdOfKey(entries().KeyAt(0)); }

StreamId Stream::TopId() const {
  return size() == 0 ? StreamId() : IdOfKey(entries().KeyAt(size() - 1));
}

std::optional<uint64_t> Stream::RankOf(StreamId id) const {
  const std::string key = EntryKey(id);
  const uint64_t rank = entries().LowerBound(key);
  if (rank == size() || entries().KeyAt(rank) != key) return std::nullopt;
  return rank;
}

std::optional<StreamEntry> Stream::Find(StreamId id) const {
  const std::optional<uint64_t> rank = RankOf(id);
  if (!rank.has_value()) return std::nullopt;
  return StreamEntry{id, entries().At(*rank).value};
}

uint64_t Stream::CountBefore(StreamId id) const {
  if (id == StreamId()) return 0;
  return id > counters().last_id ? size() : entries().LowerBound(EntryKey(id));
}

RankRange Stream::Ranks(StreamIdRange range, uint64_t count, Tree::Order order) const {
  if (range.first > range.last) return {};
  const uint64_t from = CountBefore(range.first);
  const uint64_t to = range.last == kStreamIdMax ? size() : CountBefore(*range.last.Next());
  if (from > to) FailAsDamaged();
  count = std::min(count, to - from);
  if (order == Tree::Order::kAscending) return {from, from + count};
  return {to - count, to};
}

void Stream::Scan(RankRange ranks, Tree::Order order,
                  absl::FunctionRef<void(const StreamEntry&)> visit) const {
  entries().Scan(ranks.from, ranks.to, order, [&](const Tree::Entry& entry) {
    visit({IdOfKey(entry.key), entry.value});
  });
}

void Stream::AppendTo(StreamBlocks& blocks, StreamId id, std::span<const std::string_view> words,
                      std::string* encoded) {
  encoded->clear();
  ByteWriter out(encoded);
  for (const std::string_view word : words) out.Bytes(word);
  blocks.Append(id, words);
  entries().Append(EntryKey(id), *encoded);
}

void Stream::Fill(size_t count, EntryAt entry_at, const Counters& counters) {
  StreamBlocks blocks = OpenBlocks();
  std::vector<std::string_view> words;
  std::string encoded;
  for (size_t i = 0; i < count; ++i) {
    const StreamId id = entry_at(i, &words);
    AppendTo(blocks, id, words, &encoded);
  }
  StoreCounters(counters);
  blocks.Save(Totals());
}

void Stream::Append(StreamId id, std::span<const std::string_view> words) {
  StreamBlocks blocks = OpenBlocks();
  std::string encoded;
  AppendTo(blocks, id, words, &encoded);
  Counters changed = counters();
  changed.last_id = id;
  ++changed.entries_added;
  StoreCounters(changed);
  blocks.Save(Totals());
}

bool Stream::Remove(StreamId id) {
  const std::optional<uint64_t> rank = RankOf(id);
  if (!rank.has_value()) return false;
  StreamBlocks blocks = OpenBlocks();
  blocks.Delete(id, *rank);
  entries().Erase(*rank);
  blocks.Save(Totals());
  return true;
}

bool Stream::Delete(StreamId id) {
  if (!Remove(id)) return false;
  Counters changed = counters();
  changed.max_deleted_id = std::max(changed.max_deleted_id, id);
  StoreCounters(changed);
  return true;
}

uint64_t Stream::Trim(const StreamTrim& trim) {
  if (trim.excess == 0 && !trim.id_min.has_value()) return 0;
  StreamBlocks blocks = OpenBlocks();
  const uint64_t count = blocks.Trim(trim);
  collection_->Trim(entries(), 0, count);
  blocks.Save(Totals());
  return count;
}

uint64_t Stream::BlockCount() const { return OpenBlocks().Count(); }

StreamBlocks::Extent Stream::BlockAt(uint64_t rank) const {
  const StreamBlocks::Extent block = OpenBlocks().BlockOf(IdOfKey(entries().KeyAt(rank)), rank);
  return {block.last, std::min(block.size, size() - rank)};
}

}  // namespace kindred
