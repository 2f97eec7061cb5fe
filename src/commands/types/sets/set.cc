#include "sets/set.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/number.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

// `sequence` 0: it has none.
std::string EncodeMember(const Stamp& stamp, uint64_t sequence) {
  std::string bytes;
  ByteWriter out(&bytes);
  EncodeStamp(stamp, out);
  if (sequence != 0) out.Varint(sequence);
  return bytes;
}

uint64_t SequenceOf(std::string_view value) {
  ByteReader in(value);
  DecodeStamp(in);
  const uint64_t sequence = in.remaining() > 0 ? in.Varint() : 0;
  if (!in.AtEnd()) FailAsDamaged();
  return sequence;
}

// Where a member of a small set is told: by its sequence number, then by its own value.
std::pair<uint64_t, int64_t> PositionOf(const Dictionary::Item& item) {
  const uint64_t sequence = SequenceOf(item.value);
  return {sequence, sequence == 0 ? ParseInt64(item.name).value_or(0) : 0};
}

bool IsInteger(std::string_view member) { return ParseInt64(member).has_value(); }
bool IsShort(std::string_view member) { return member.size() <= Set::kListpackMemberBytesMax; }

}  // namespace

Set::Set(Collection& collection) : collection_(collection), members_(collection.tree()) {}

std::string_view Set::encoding() const {
  const Encoding encoding = ReadHeader().encoding;
  if (encoding == Encoding::kIntset) return "intset";
  return encoding == Encoding::kListpack ? "listpack" : "hashtable";
}

void Set::ForEach(Visit visit) {
  if (ReadHeader().encoding == Encoding::kHashtable)
    return members_.ForEach([&](const Dictionary::Item& item) { visit(item.name); });
  std::vector<std::pair<std::pair<uint64_t, int64_t>, std::string_view>> ordered;
  members_.ForEach(
      [&](const Dictionary::Item& item) { ordered.emplace_back(PositionOf(item), item.name); });
  std::ranges::sort(ordered);
  ForEachElement(ordered.size(), [&](size_t i) { visit(ordered[i].second); });
}

uint64_t Set::Scan(uint64_t cursor, uint64_t count, Visit visit) {
  if (ReadHeader().encoding == Encoding::kHashtable)
    return members_.Scan(cursor, count, [&](const Dictionary::Item& item) { visit(item.name); });
  ForEach(visit);
  return 0;
}

bool Set::Add(std::string_view member) {
  const Dictionary::Place place = members_.Find(member);
  if (!place.value.has_value()) Insert(place, member);
  return !place.value.has_value();
}

bool Set::Renew(std::string_view member) {
  const Dictionary::Place place = members_.Find(member);
  if (place.value.has_value()) {
    members_.Put(place, member, EncodeMember(collection_.stamp(), SequenceOf(*place.value)));
  } else {
    Insert(place, member);
  }
  return !place.value.has_value();
}

void Set::Insert(const Dictionary::Place& place, std::string_view member) {
  Header header = ReadHeader();
  header.encoding = EncodingWith(header.encoding, member, size() + 1);
  const bool is_numbered = header.encoding == Encoding::kListpack;
  members_.Put(place, member,
               EncodeMember(collection_.stamp(), is_numbered ? header.next_sequence++ : 0));
  WriteHeader(header);
}

bool Set::Remove(std::string_view member) {
  const Dictionary::Place place = members_.Find(member);
  if (place.value.has_value()) members_.Erase(place.rank);
  return place.value.has_value();
}

void Set::Fill(std::span<const std::string_view> members) {
  Header header = {.encoding = Encoding::kHashtable};
  if (members.size() <= kIntsetMembersMax && std::ranges::all_of(members, IsInteger)) {
    header.encoding = Encoding::kIntset;
  } else if (members.size() <= kListpackMembersMax && std::ranges::all_of(members, IsShort)) {
    header.encoding = Encoding::kListpack;
  }
  std::vector<std::string> numbered(header.encoding == Encoding::kListpack ? members.size() : 0);
  for (std::string& value : numbered)
    value = EncodeMember(collection_.stamp(), header.next_sequence++);
  const std::string unnumbered = EncodeMember(collection_.stamp(), 0);
  std::vector<Dictionary::Item> items(members.size());
  for (size_t i = 0; i < members.size(); ++i) {
    items[i] = {members[i], numbered.empty() ? unnumbered : numbered[i]};
  }
  members_.Fill(items);
  WriteHeader(header);
}

Set::Encoding Set::EncodingWith(Encoding encoding, std::string_view member, uint64_t new_size) {
  if (encoding == Encoding::kHashtable) return encoding;
  if (encoding == Encoding::kIntset && IsInteger(member))
    return new_size <= kIntsetMembersMax ? encoding : Encoding::kHashtable;
  const bool fits = new_size <= kListpackMembersMax && IsShort(member);
  return fits ? Encoding::kListpack : Encoding::kHashtable;
}

Set::Header Set::ReadHeader() const {
  if (collection_.header().empty()) return {};
  ByteReader in(collection_.header());
  const Header header = {static_cast<Encoding>(in.U8()), in.Varint()};
  if (!in.AtEnd() || header.encoding > Encoding::kHashtable) FailAsDamaged();
  return header;
}

void Set::WriteHeader(const Header& header) {
  collection_.header().clear();
  if (header.encoding == Encoding::kIntset) return;
  ByteWriter out(&collection_.header());
  out.U8(static_cast<uint8_t>(header.encoding));
  out.Varint(header.next_sequence);
}

}  // namespace kindred
