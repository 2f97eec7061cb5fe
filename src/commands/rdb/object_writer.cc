#include "rdb/object_writer.h"

#include <algorithm>
#include <bit>

#include "bloom/bloom_chain.h"
#include "json/json_text.h"
#include "lists/list.h"
#include "rdb/module_values.h"
#include "sets/set.h"
#include "sorted_sets/sorted_set.h"
#include "tree/tree_stop.h"

namespace kindred {

ObjectWriter::ObjectWriter(absl::FunctionRef<Collection&()> open, const Options& options,
                           RdbWriter& out)
    : open_(open), options_(options), out_(out), kind_(open().kind()) {
  uses_stream_state_ = kind_ == Kind::kStream && UsesStreamState();
  if (kind_ != Kind::kHash) return;
  ForEachField([this](const Hash::Field& field) {
    ++fields_;
    if (field.expires_ms == kNever) return;
    if (first_expiry_ms_ == kNever || field.expires_ms < first_expiry_ms_)
      first_expiry_ms_ = field.expires_ms;
  });
}

RdbType ObjectWriter::type() const {
  if (kind_ == Kind::kList) return RdbType::kList;
  if (kind_ == Kind::kSet) return RdbType::kSet;
  if (kind_ == Kind::kSortedSet) return RdbType::kSortedSet;
  if (kind_ == Kind::kBloom) return RdbType::kModule;
  if (uses_stream_state_ && options_.has_stream_state) return RdbType::kStream5;
  if (kind_ == Kind::kStream)
    return options_.has_active_times ? RdbType::kStream3 : RdbType::kStream2;
  return first_expiry_ms_ != kNever && options_.has_field_expiry ? RdbType::kHashWithExpiry
                                                                 : RdbType::kHash;
}

void ObjectWriter::Write() {
  if (kind_ == Kind::kList) return WriteList();
  if (kind_ == Kind::kSet) return WriteSet();
  if (kind_ == Kind::kSortedSet) return WriteSortedSet();
  if (kind_ == Kind::kStream) return WriteStream();
  if (kind_ == Kind::kBloom) return WriteBloomFilter();
  WriteHash();
}

void ObjectWriter::ForEachSlice(uint64_t size,
                                absl::FunctionRef<void(uint64_t from, uint64_t to)> visit) const {
  for (uint64_t from = 0; from < size;) {
    const uint64_t to = from + std::min(size - from, options_.slice_elements);
    visit(from, to);
    from = to;
  }
}

void ObjectWriter::ForEachField(Hash::Visit visit) {
  uint64_t cursor = 0;
  do {
    cursor = Hash(open_(), options_.now_ms).Scan(cursor, options_.slice_elements, visit);
  } while (cursor != 0);
}

void ObjectWriter::WriteHash() {
  const bool has_expiry = type() == RdbType::kHashWithExpiry;
  if (has_expiry) out_.Fixed64(first_expiry_ms_ - options_.epoch_ms);
  out_.Length(fields_);
  ForEachField([&](const Hash::Field& field) {
    if (has_expiry)
      out_.Length(field.expires_ms == kNever ? 0 : field.expires_ms - first_expiry_ms_ + 1);
    out_.String(field.name);
    out_.String(field.value);
  });
}

void ObjectWriter::WriteList() {
  const uint64_t size = List(open_()).size();
  out_.Length(size);
  ForEachSlice(size, [this](uint64_t from, uint64_t to) {
    List(open_()).Scan(from, to, Tree::Order::kAscending,
                       [this](std::string_view element) { out_.String(element); });
  });
}

void ObjectWriter::WriteSet() {
  const uint64_t size = Set(open_()).size();
  out_.Length(size);
  uint64_t cursor = 0;
  do {
    cursor = Set(open_()).Scan(cursor, options_.slice_elements,
                               [this](std::string_view member) { out_.String(member); });
  } while (cursor != 0);
}

// Redis builds its skiplist quickest from the greatest member down.
void ObjectWriter::WriteSortedSet() {
  const uint64_t size = SortedSet(open_()).size();
  out_.Length(size);
  const auto write = [this](std::string_view member, double score) {
    out_.String(member);
    out_.Fixed64(std::bit_cast<uint64_t>(score));
  };
  ForEachSlice(size, [&](uint64_t from, uint64_t to) {
    SortedSet(open_()).Scan(size - to, size - from, Tree::Order::kDescending, write);
  });
}

// Its zeros are written too, so a filter that stores next to nothing can be too large for DUMP.
void ObjectWriter::WriteBloomFilter() {
  constexpr uint64_t kBytesPerStep = 128;
  const BloomLayout layout = BloomChain(open_()).layout();
  if (options_.slice_elements == UINT64_MAX &&
      layout.Sum(&BloomLink::bytes) > RdbReader::kUnpackedBytesMax)
    Fail("ERR the filter has more than 512 MiB; use BF.SCANDUMP");
  open_().Spend(layout.Sum(&BloomLink::bytes) / kBytesPerStep);
  const auto write = [this](uint64_t offset, uint64_t size) {
    constexpr uint64_t kSlice = ObjectBuilder::kCollectionPartBytes;
    ForEachElement((size + kSlice - 1) / kSlice, [&](uint64_t i) {
      std::string bytes;
      BloomBits(open_().tree())
          .Read(offset + i * kSlice, std::min(kSlice, size - i * kSlice), &bytes);
      out_.Raw(bytes);
    });
  };
  WriteBloomObject(layout, write, out_);
}

RdbType PlainRdbType(Kind kind) {
  return kind == Kind::kJson ? RdbType::kModule : RdbType::kString;
}

void WritePlainObject(const ValueView& value, RdbWriter& out) {
  if (value.kind != Kind::kJson) return out.String(value.payload);
  WriteJsonObject(JsonText(JsonValue(value.payload)), out);
}

}  // namespace kindred
