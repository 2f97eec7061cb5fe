#include "rdb/object_parser.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>

#include "absl/strings/numbers.h"
#include "rdb/module_values.h"
#include "rdb/packed.h"
#include "rdb/stream_parser.h"
#include "resp/errors.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr uint64_t kFieldExpiryMax = (uint64_t{1} << 48) - 1;
constexpr uint64_t kQuicklistPlainNode = 1;
constexpr uint64_t kQuicklistPackedNode = 2;

using Unpack = std::vector<std::string> (*)(RdbReader&);

void ParseString(RdbReader& in, ObjectBuilder& out) {
  in.StringInPieces([&](std::string_view piece) { out.AddBytes(piece); });
}

void ParseElement(RdbReader& in, ObjectBuilder& out) { out.Add(in.Element()); }

template <auto ParseOne>
void ParseCounted(RdbReader& in, ObjectBuilder& out) {
  for (uint64_t left = in.Length(); left > 0; --left) ParseOne(in, out);
}

template <Unpack Read>
void ParsePackedElements(RdbReader& in, ObjectBuilder& out) {
  in.TryValid([&] {
    for (std::string& element : Read(in)) out.Add(std::move(element));
  });
}

void ParseQuicklistNode(RdbReader& in, ObjectBuilder& out) {
  const uint64_t container = in.Length();
  if (container == kQuicklistPlainNode) return ParseElement(in, out);
  ExpectWellFormed(container == kQuicklistPackedNode);
  ParsePackedElements<ReadListpack>(in, out);
}

void ParseField(RdbReader& in, ObjectBuilder& out) {
  out.Add(DumpedField{in.Element(), in.Element()});
}

template <Unpack Read>
void ParsePackedFields(RdbReader& in, ObjectBuilder& out) {
  in.TryValid([&] {
    std::vector<std::string> words = Read(in);
    ExpectWellFormed(words.size() % 2 == 0);
    for (size_t i = 0; i < words.size(); i += 2)
      out.Add(DumpedField{std::move(words[i]), std::move(words[i + 1])});
  });
}

template <bool kHasFirstTime>
void ParseExpiringFields(RdbReader& in, ObjectBuilder& out) {
  const uint64_t first_ms = kHasFirstTime ? in.Fixed64() : 1;
  for (uint64_t left = in.Length(); left > 0; --left) {
    const uint64_t expiry = in.Length();
    const uint64_t expires_ms = expiry == 0 ? kNever : first_ms + expiry - 1;
    in.ExpectValid(expires_ms <= kFieldExpiryMax);
    out.Add(DumpedField{in.Element(), in.Element(), expires_ms});
  }
}

template <bool kHasFirstTime>
void ParsePackedExpiringFields(RdbReader& in, ObjectBuilder& out) {
  if (kHasFirstTime) in.Fixed64();
  in.TryValid([&] {
    std::vector<std::string> words = ReadListpack(in);
    ExpectWellFormed(words.size() % 3 == 0);
    for (size_t i = 0; i < words.size(); i += 3) {
      const auto expires_ms = static_cast<uint64_t>(PackedInteger(words[i + 2]));
      ExpectWellFormed(expires_ms <= kFieldExpiryMax);
      out.Add(DumpedField{std::move(words[i]), std::move(words[i + 1]), expires_ms});
    }
  });
}

// Valkey allows later times than Redis, whose last one is in the year 10889.
void ParseValkeyField(RdbReader& in, ObjectBuilder& out) {
  DumpedField field = {in.Element(), in.Element()};
  const auto expires_ms = static_cast<int64_t>(in.Fixed64());
  in.ExpectValid(expires_ms >= -1);
  if (expires_ms >= 0) field.expires_ms = std::clamp<uint64_t>(expires_ms, 1, kFieldExpiryMax);
  out.Add(std::move(field));
}

double ScoreOfText(std::string_view text, RdbReader& in) {
  double score = 0;
  in.ExpectValid(absl::SimpleAtod({text.data(), text.size()}, &score) && !std::isnan(score));
  return score;
}

double ReadTextScore(RdbReader& in) {
  const uint8_t size = in.Byte();
  if (!in.ExpectValid(size != 0xfd)) return 0;
  if (size == 0xfe) return std::numeric_limits<double>::infinity();
  if (size == 0xff) return -std::numeric_limits<double>::infinity();
  return ScoreOfText(in.Raw(size), in);
}

double ReadBinaryScore(RdbReader& in) {
  const auto score = std::bit_cast<double>(in.Fixed64());
  in.ExpectValid(!std::isnan(score));
  return score;
}

template <auto ReadScore>
void ParseMember(RdbReader& in, ObjectBuilder& out) {
  out.Add(ScoredMember{in.Element(), ReadScore(in)});
}

template <Unpack Read>
void ParsePackedMembers(RdbReader& in, ObjectBuilder& out) {
  in.TryValid([&] {
    std::vector<std::string> words = Read(in);
    ExpectWellFormed(words.size() % 2 == 0);
    for (size_t i = 0; i < words.size(); i += 2)
      out.Add(ScoredMember{std::move(words[i]), ScoreOfText(words[i + 1], in)});
  });
}

template <RdbType kType>
void ParseStreamOf(RdbReader& in, ObjectBuilder& out) {
  ParseStream(kType, in, out);
}

struct ObjectFormat {
  RdbType type;
  Kind kind;
  void (*parse)(RdbReader&, ObjectBuilder&);
};

constexpr ObjectFormat kObjectFormats[] = {
    {RdbType::kString, Kind::kString, ParseString},
    {RdbType::kList, Kind::kList, ParseCounted<ParseElement>},
    {RdbType::kListZiplist, Kind::kList, ParsePackedElements<ReadZiplist>},
    {RdbType::kListQuicklist, Kind::kList, ParseCounted<ParsePackedElements<ReadZiplist>>},
    {RdbType::kListQuicklist2, Kind::kList, ParseCounted<ParseQuicklistNode>},
    {RdbType::kSet, Kind::kSet, ParseCounted<ParseElement>},
    {RdbType::kSetIntset, Kind::kSet, ParsePackedElements<ReadIntset>},
    {RdbType::kSetListpack, Kind::kSet, ParsePackedElements<ReadListpack>},
    {RdbType::kSortedSetOfText, Kind::kSortedSet, ParseCounted<ParseMember<ReadTextScore>>},
    {RdbType::kSortedSet, Kind::kSortedSet, ParseCounted<ParseMember<ReadBinaryScore>>},
    {RdbType::kSortedSetZiplist, Kind::kSortedSet, ParsePackedMembers<ReadZiplist>},
    {RdbType::kSortedSetListpack, Kind::kSortedSet, ParsePackedMembers<ReadListpack>},
    {RdbType::kHash, Kind::kHash, ParseCounted<ParseField>},
    {RdbType::kHashZipmap, Kind::kHash, ParsePackedFields<ReadZipmap>},
    {RdbType::kHashZiplist, Kind::kHash, ParsePackedFields<ReadZiplist>},
    {RdbType::kHashListpack, Kind::kHash, ParsePackedFields<ReadListpack>},
    {RdbType::kHashWithExpiryRc, Kind::kHash, ParseExpiringFields<false>},
    {RdbType::kHashWithExpiry, Kind::kHash, ParseExpiringFields<true>},
    {RdbType::kHashListpackWithExpiryRc, Kind::kHash, ParsePackedExpiringFields<false>},
    {RdbType::kHashListpackWithExpiry, Kind::kHash, ParsePackedExpiringFields<true>},
    {RdbType::kStream1, Kind::kStream, ParseStreamOf<RdbType::kStream1>},
    {RdbType::kStream2, Kind::kStream, ParseStreamOf<RdbType::kStream2>},
    {RdbType::kStream3, Kind::kStream, ParseStreamOf<RdbType::kStream3>},
    {RdbType::kStream4, Kind::kStream, ParseStreamOf<RdbType::kStream4>},
    {RdbType::kStream5, Kind::kStream, ParseStreamOf<RdbType::kStream5>},
};
constexpr ObjectFormat kValkeyHashFormat = {RdbType::kValkeyHash, Kind::kHash,
                                            ParseCounted<ParseValkeyField>};

const ObjectFormat* FindObjectFormat(RdbType type, uint64_t version) {
  if (version == kRdbVersionOfValkey9 && type >= RdbType::kValkeyHash)
    return type == RdbType::kValkeyHash ? &kValkeyHashFormat : nullptr;
  const ObjectFormat* format = std::ranges::find(kObjectFormats, type, &ObjectFormat::type);
  return format == std::end(kObjectFormats) ? nullptr : format;
}

}  // namespace

std::optional<Kind> KindOfRdbType(RdbType type, uint64_t version) {
  const ObjectFormat* format = FindObjectFormat(type, version);
  return format == nullptr ? std::nullopt : std::optional(format->kind);
}

RdbObject ParseObject(RdbType type, uint64_t version, RdbReader& in,
                      const ObjectBuilder::OnPart& on_part) {
  if (type == RdbType::kModule) return ParseModuleObject(in.Length(), in, on_part);
  const ObjectFormat* format = FindObjectFormat(type, version);
  if (format == nullptr) Fail(kDumpFormat);
  ObjectBuilder builder(format->kind, on_part);
  format->parse(in, builder);
  return std::move(builder.part());
}

}  // namespace kindred
