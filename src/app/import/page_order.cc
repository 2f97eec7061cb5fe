#include "import/page_order.h"

#include <bit>
#include <utility>

#include "base/bytes.h"
#include "rdb/encoding.h"
#include "tree/dictionary.h"

namespace kindred {

namespace {

void AddSortedItem(const ExternalSort::Item& item, RdbObject* piece) {
  std::string name(item.name);
  if (piece->kind == Kind::kSet) return piece->elements.push_back(std::move(name));
  ByteReader in(item.value);
  const uint64_t number = in.U64();
  if (piece->kind == Kind::kHash) {
    piece->fields.push_back({std::move(name), std::string(in.Raw(in.remaining())), number});
  } else {
    piece->members.push_back({std::move(name), std::bit_cast<double>(number)});
  }
}

}  // namespace

size_t BytesOfPart(const RdbObject& part) {
  size_t bytes = RdbReader::kElementBytes * (part.ElementCount() + part.fields.size());
  for (const std::string& element : part.elements) bytes += element.size();
  for (const DumpedField& field : part.fields) bytes += field.name.size() + field.value.size();
  for (const ScoredMember& scored : part.members) bytes += scored.member.size();
  return bytes;
}

absl::Status PageOrder::Add(const RdbObject& part) {
  kind_ = part.kind;
  absl::Status status;
  for (const std::string& element : part.elements)
    status.Update(sort_.Add({Dictionary::OrderOf(element), element, {}}));
  for (const DumpedField& field : part.fields) {
    std::string value;
    ByteWriter(&value).U64(field.expires_ms);
    status.Update(
        sort_.Add({Dictionary::OrderOf(field.name), field.name, value.append(field.value)}));
  }
  for (const auto& [member, score] : part.members) {
    std::string value;
    ByteWriter(&value).U64(std::bit_cast<uint64_t>(score));
    const uint64_t order =
        order_ == Order::kByScore ? SortedSet::OrderOf(score) : Dictionary::OrderOf(member);
    status.Update(sort_.Add({order, member, value}));
  }
  return status;
}

absl::Status PageOrder::Drain(size_t elements_max, OnPiece on_piece) {
  RdbObject piece;
  size_t bytes = 0;
  absl::Status status = sort_.Drain([&](const ExternalSort::Item& item) {
    piece.kind = kind_;
    AddSortedItem(item, &piece);
    bytes += item.name.size() + item.value.size();
    if (piece.ElementCount() < elements_max && bytes < ObjectBuilder::kCollectionPartBytes)
      return absl::OkStatus();
    bytes = 0;
    return on_piece(std::exchange(piece, {}));
  });
  return status.ok() && piece.ElementCount() > 0 ? on_piece(piece) : status;
}

}  // namespace kindred
