#include "rdb/object.h"

#include "rdb/encoding.h"

namespace kindred {

void ObjectBuilder::AddBytes(std::string_view bytes) {
  MakeRoom(bytes.size(), part_.kind == Kind::kString ? kStringPartBytes : kCollectionPartBytes);
  part_.string += bytes;
}

void ObjectBuilder::Add(std::string element) {
  MakeRoom(RdbReader::kElementBytes + element.size());
  part_.elements.push_back(std::move(element));
}

void ObjectBuilder::Add(DumpedField field) {
  MakeRoom(RdbReader::kElementBytes + field.name.size() + field.value.size());
  part_.fields.push_back(std::move(field));
}

void ObjectBuilder::Add(ScoredMember member) {
  MakeRoom(RdbReader::kElementBytes + member.member.size());
  part_.members.push_back(std::move(member));
}

void ObjectBuilder::Add(DumpedEntry entry) {
  size_t bytes = RdbReader::kElementBytes;
  for (const std::string& word : entry.words) bytes += RdbReader::kElementBytes + word.size();
  MakeRoom(bytes);
  part_.entries.push_back(std::move(entry));
}

// A part ends before the next element, so that the last one is never empty.
void ObjectBuilder::MakeRoom(size_t bytes, size_t part_bytes) {
  if (on_part_ && bytes_ >= part_bytes) {
    RdbObject next;
    next.kind = part_.kind;
    bytes_ = 0;
    on_part_(std::exchange(part_, std::move(next)));
  }
  bytes_ += bytes;
}

}  // namespace kindred
