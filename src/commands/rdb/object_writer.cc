#include "rdb/object_writer.h"

#include <algorithm>
#include <bit>

#include "lists/list.h"
#include "sets/set.h"
#include "sorted_sets/sorted_set.h"

namespace kindred {

ObjectWriter::ObjectWriter(absl::FunctionRef<Collection&()> open, const Options& options,
                           RdbWriter& out)
    : open_(open), options_(options), out_(out), kind_(open().kind()) {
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

}  // namespace kindred
