#include "rdb/collection_objects.h"

#include <bit>
#include <cmath>
#include <functional>
#include <limits>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "collection/arguments.h"
#include "rdb/packed.h"
#include "resp/errors.h"
#include "sorted_sets/sorted_set_tools.h"

namespace kindred {
namespace {

constexpr uint64_t kFieldExpiryMax = (uint64_t{1} << 48) - 1;
constexpr uint64_t kQuicklistPlainNode = 1;
constexpr uint64_t kQuicklistPackedNode = 2;

struct DumpedField {
  std::string name;
  std::string value;
  uint64_t expires_ms = kNever;  // a Unix time
};

// Fails unless there are elements, and their names differ.
template <typename Element, typename NameOf>
void ExpectDistinct(const std::vector<Element>& elements, NameOf name_of) {
  ExpectWellFormed(!elements.empty());
  absl::flat_hash_set<std::string_view> names;
  names.reserve(elements.size());
  for (const Element& element : elements)
    ExpectWellFormed(names.insert(std::invoke(name_of, element)).second);
}

std::vector<std::string> ReadPlainElements(RdbReader& in) {
  std::vector<std::string> elements;
  for (uint64_t left = in.Length(); left > 0; --left) elements.push_back(in.Element());
  return elements;
}

std::vector<DumpedField> ReadPlainFields(RdbReader& in, bool has_expiry) {
  const uint64_t first_ms = has_expiry ? in.Fixed64() : 0;
  std::vector<DumpedField> fields;
  for (uint64_t left = in.Length(); left > 0; --left) {
    const uint64_t expiry = has_expiry ? in.Length() : 0;
    fields.push_back({in.Element(), in.Element(), expiry == 0 ? kNever : first_ms + expiry - 1});
  }
  return fields;
}

std::vector<DumpedField> ReadPackedFields(RdbType type, RdbReader& in) {
  const bool has_expiry = type == RdbType::kHashListpackWithExpiry;
  if (has_expiry) in.Fixed64();
  std::vector<std::string> words =
      type == RdbType::kHashZiplist ? ReadZiplist(in) : ReadListpack(in);
  const size_t step = has_expiry ? 3 : 2;
  ExpectWellFormed(words.size() % step == 0);
  std::vector<DumpedField> fields;
  for (size_t i = 0; i < words.size(); i += step) {
    const uint64_t expires_ms = has_expiry ? CountArgument(words[i + 2], kDumpFormat) : kNever;
    fields.push_back({std::move(words[i]), std::move(words[i + 1]), expires_ms});
  }
  return fields;
}

double ReadTextScore(RdbReader& in) {
  const uint8_t size = in.Byte();
  if (size == 0xfd) return std::numeric_limits<double>::quiet_NaN();
  if (size == 0xfe) return std::numeric_limits<double>::infinity();
  if (size == 0xff) return -std::numeric_limits<double>::infinity();
  return ScoreArgument(in.Raw(size), kDumpFormat);
}

std::vector<ScoredMember> ReadPlainMembers(RdbType type, RdbReader& in) {
  std::vector<ScoredMember> members;
  for (uint64_t left = in.Length(); left > 0; --left) {
    std::string member = in.Element();
    const double score =
        type == RdbType::kSortedSet ? std::bit_cast<double>(in.Fixed64()) : ReadTextScore(in);
    ExpectWellFormed(!std::isnan(score));
    members.push_back({std::move(member), score});
  }
  return members;
}

std::vector<ScoredMember> ReadPackedMembers(RdbType type, RdbReader& in) {
  std::vector<std::string> words =
      type == RdbType::kSortedSetZiplist ? ReadZiplist(in) : ReadListpack(in);
  ExpectWellFormed(words.size() % 2 == 0);
  std::vector<ScoredMember> members;
  for (size_t i = 0; i < words.size(); i += 2)
    members.push_back({std::move(words[i]), ScoreArgument(words[i + 1], kDumpFormat)});
  return members;
}

std::vector<std::string> ReadListNode(RdbType type, RdbReader& in) {
  if (type == RdbType::kList) return {in.Element()};
  if (type != RdbType::kListQuicklist2) return ReadZiplist(in);
  const uint64_t container = in.Length();
  if (container == kQuicklistPlainNode) return {in.Element()};
  ExpectWellFormed(container == kQuicklistPackedNode);
  return ReadListpack(in);
}

}  // namespace

void WriteHashObject(Hash hash, const Call& call, RdbWriter& out) {
  uint64_t first_ms = kNever;
  hash.ForEach([&](const Hash::Field& field) {
    if (field.expires_ms != kNever && (first_ms == kNever || field.expires_ms < first_ms))
      first_ms = field.expires_ms;
  });
  const bool has_expiry = first_ms != kNever;
  out.Type(has_expiry ? RdbType::kHashWithExpiry : RdbType::kHash);
  if (has_expiry) out.Fixed64(first_ms - call.epoch_ms);
  out.Length(hash.size());
  hash.ForEach([&](const Hash::Field& field) {
    if (has_expiry) out.Length(field.expires_ms == kNever ? 0 : field.expires_ms - first_ms + 1);
    out.String(field.name);
    out.String(field.value);
  });
}

void WriteListObject(List list, RdbWriter& out) {
  out.Type(RdbType::kList);
  out.Length(list.size());
  list.Scan(0, list.size(), Tree::Order::kAscending,
            [&](std::string_view element) { out.String(element); });
}

void WriteSetObject(Set set, RdbWriter& out) {
  out.Type(RdbType::kSet);
  out.Length(set.size());
  set.ForEach([&](std::string_view member) { out.String(member); });
}

// Redis builds its skiplist quickest from the greatest member down.
void WriteSortedSetObject(SortedSet set, RdbWriter& out) {
  out.Type(RdbType::kSortedSet);
  out.Length(set.size());
  set.Scan(0, set.size(), Tree::Order::kDescending, [&](std::string_view member, double score) {
    out.String(member);
    out.Fixed64(std::bit_cast<uint64_t>(score));
  });
}

bool ReadHashObject(RdbType type, RdbReader& in, const Call& call, Hash hash) {
  const bool is_plain = type == RdbType::kHash || type == RdbType::kHashWithExpiry;
  const std::vector<DumpedField> dumped =
      is_plain ? ReadPlainFields(in, type == RdbType::kHashWithExpiry) : ReadPackedFields(type, in);
  ExpectDistinct(dumped, &DumpedField::name);
  std::vector<Hash::Field> fields;
  for (const DumpedField& field : dumped) {
    ExpectWellFormed(field.expires_ms <= kFieldExpiryMax);
    const uint64_t expires_ms =
        field.expires_ms == kNever ? kNever : field.expires_ms + call.epoch_ms;
    if (expires_ms == kNever || expires_ms > call.now_ms)
      fields.push_back({field.name, field.value, expires_ms});
  }
  hash.Fill(fields);
  return !fields.empty();
}

void ReadListObject(RdbType type, RdbReader& in, List list) {
  for (uint64_t left = type == RdbType::kListZiplist ? 1 : in.Length(); left > 0; --left) {
    for (const std::string& element : ReadListNode(type, in)) list.Push(List::End::kRight, element);
  }
  ExpectWellFormed(list.size() > 0);
}

void ReadSetObject(RdbType type, RdbReader& in, Set set) {
  const std::vector<std::string> members = type == RdbType::kSet         ? ReadPlainElements(in)
                                           : type == RdbType::kSetIntset ? ReadIntset(in)
                                                                         : ReadListpack(in);
  ExpectDistinct(members, std::identity());
  set.Fill(std::vector<std::string_view>(members.begin(), members.end()));
}

void ReadSortedSetObject(RdbType type, RdbReader& in, SortedSet set) {
  const bool is_plain = type == RdbType::kSortedSet || type == RdbType::kSortedSetOfText;
  std::vector<ScoredMember> members =
      is_plain ? ReadPlainMembers(type, in) : ReadPackedMembers(type, in);
  ExpectDistinct(members, &ScoredMember::member);
  set.Fill(std::move(members));
}

}  // namespace kindred
