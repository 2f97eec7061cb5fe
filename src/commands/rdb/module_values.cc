#include "rdb/module_values.h"

#include <bit>
#include <cmath>

#include "json/json_numbers.h"
#include "json/json_text.h"
#include "rdb/cbor_text.h"
#include "value/type.h"

namespace kindred {
namespace {

constexpr std::string_view kModuleLetters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
constexpr int kModuleVersionBits = 10;
constexpr uint64_t kJsonVersionOfText = 3, kJsonVersionOfCbor = 4;
constexpr uint64_t kBloomVersionWithOptions = 2, kBloomVersionWithExpansion = 4;

constexpr uint64_t ModuleIdOf(std::string_view name, uint64_t version) {
  uint64_t id = 0;
  for (const char letter : name) id = id << 6 | kModuleLetters.find(letter);
  return id << kModuleVersionBits | version;
}

RdbReader& Tagged(ModuleTag tag, RdbReader& in) {
  in.ExpectFraming(in.Length() == static_cast<uint64_t>(tag));
  return in;
}

// Redis gives signed numbers either tag.
uint64_t ReadModuleNumber(RdbReader& in) {
  const auto tag = in.Length();
  in.ExpectFraming(tag == static_cast<uint64_t>(ModuleTag::kSigned) ||
                   tag == static_cast<uint64_t>(ModuleTag::kUnsigned));
  return in.Length();
}

double ReadModuleDouble(RdbReader& in) {
  return std::bit_cast<double>(Tagged(ModuleTag::kDouble, in).Fixed64());
}

std::string ReadModuleString(RdbReader& in) { return Tagged(ModuleTag::kString, in).Packed(); }

enum class JsonNode : uint8_t {
  kNull = 1,
  kString = 2,
  kFloat = 4,
  kInteger = 8,
  kBool = 16,
  kObject = 32,
  kArray = 64,
  kMember = 128,
};

void ReadJsonNode(RdbReader& in, size_t depth, std::string* text) {
  CheckJsonTextBytes(text->size());
  const auto is = [type = ReadModuleNumber(in)](JsonNode node) {
    return type == static_cast<uint64_t>(node);
  };
  if (is(JsonNode::kNull)) {
    *text += "null";
  } else if (is(JsonNode::kString)) {
    AppendJsonString(ReadModuleString(in), text);
  } else if (is(JsonNode::kFloat)) {
    const double number = ReadModuleDouble(in);
    ExpectWellFormed(std::isfinite(number));
    AppendJsonFloat(number, text);
  } else if (is(JsonNode::kInteger)) {
    *text += std::to_string(static_cast<int64_t>(ReadModuleNumber(in)));
  } else if (is(JsonNode::kBool)) {
    *text += ReadModuleString(in).starts_with('1') ? "true" : "false";
  } else {
    const bool is_object = is(JsonNode::kObject);
    ExpectWellFormed((is_object || is(JsonNode::kArray)) && depth < kJsonDepthMax);
    *text += is_object ? '{' : '[';
    for (uint64_t left = ReadModuleNumber(in); left > 0; --left) {
      if (is_object) {
        ExpectWellFormed(ReadModuleNumber(in) == static_cast<uint64_t>(JsonNode::kMember));
        AppendJsonString(ReadModuleString(in), text);
        *text += ':';
      }
      ReadJsonNode(in, depth + 1, text);
      if (left > 1) *text += ',';
    }
    *text += is_object ? '}' : ']';
  }
}

std::string ReadJsonText(uint64_t version, RdbReader& in) {
  std::string text;
  if (version == 0) return ReadJsonNode(in, 0, &text), text;
  text = ReadModuleString(in);
  if (version == kJsonVersionOfCbor) return JsonTextOfCbor(text);
  if (version < kJsonVersionOfText && ReadModuleNumber(in) > 0) {
    for (int i = 0; i < 2; ++i) Tagged(ModuleTag::kString, in).SkipString();  // a search index
  }
  return text;
}

void ParseBloomLink(RdbReader& in, BloomLayout& layout, ObjectBuilder& out) {
  BloomLink link;
  link.capacity = ReadModuleNumber(in);
  link.error = ReadModuleDouble(in);
  const uint64_t hashes = ReadModuleNumber(in);
  link.bits_per_item = ReadModuleDouble(in);
  const uint64_t bits = ReadModuleNumber(in), log2_bits = ReadModuleNumber(in);
  ExpectWellFormed(hashes <= UINT32_MAX && log2_bits <= UINT8_MAX);
  link.hashes = static_cast<uint32_t>(hashes);
  link.log2_bits = static_cast<uint8_t>(log2_bits);
  Tagged(ModuleTag::kString, in).StringInPieces([&](std::string_view piece) {
    link.bytes += piece.size();
    out.AddBytes(piece);
    in.ExpectFraming(out.part().string.size() <= RdbReader::kUnpackedBytesMax);
  });
  ExpectWellFormed(link.AgreesWith(bits));
  link.items = ReadModuleNumber(in);
  layout.links.push_back(link);
}

void ParseBloomFilter(uint64_t version, RdbReader& in, ObjectBuilder& out) {
  BloomLayout layout;
  ReadModuleNumber(in);  // The links tell their items.
  const uint64_t links = ReadModuleNumber(in);
  const uint64_t options = version >= kBloomVersionWithOptions ? ReadModuleNumber(in) : 0;
  const uint64_t expansion = version >= kBloomVersionWithExpansion ? ReadModuleNumber(in) : 2;
  ExpectWellFormed(links <= BloomLayout::kLinksMax && (options | expansion) <= UINT32_MAX);
  layout.options = static_cast<uint32_t>(options);
  layout.expansion = static_cast<uint32_t>(expansion);
  for (uint64_t i = 0; i < links; ++i) ParseBloomLink(in, layout, out);
  ExpectWellFormed(layout.IsValid());
  out.part().bloom = std::move(layout);
}

void WriteTag(ModuleTag tag, RdbWriter& out) { out.Length(static_cast<uint64_t>(tag)); }

void WriteModuleNumber(uint64_t number, RdbWriter& out) {
  WriteTag(ModuleTag::kUnsigned, out);
  out.Length(number);
}

void WriteModuleDouble(double number, RdbWriter& out) {
  WriteTag(ModuleTag::kDouble, out);
  out.Fixed64(std::bit_cast<uint64_t>(number));
}

}  // namespace

std::string ModuleTypeName(uint64_t id) {
  std::string name;
  for (int shift = 58; shift >= kModuleVersionBits; shift -= 6)
    name += kModuleLetters[id >> shift & 63];
  return name;
}

std::optional<Kind> KindOfModule(uint64_t id) {
  const uint64_t version = VersionOfModule(id);
  if (id == ModuleIdOf(kJsonTypeName, version) && version != 1 && version <= kJsonVersionOfCbor)
    return Kind::kJson;
  if (id == ModuleIdOf(kBloomTypeName, version) && version >= 1 &&
      version <= kBloomVersionWithExpansion)
    return Kind::kBloom;
  return std::nullopt;
}

RdbObject ParseModuleObject(uint64_t id, RdbReader& in, const ObjectBuilder::OnPart& on_part) {
  const Kind kind = KindOfModule(id).value_or(Kind::kTombstone);
  ExpectWellFormed(kind != Kind::kTombstone);
  ObjectBuilder out(kind, on_part);
  const bool is_valid = in.TryValid([&] {
    if (kind == Kind::kJson) {
      out.part().string = ReadJsonText(VersionOfModule(id), in);
    } else {
      ParseBloomFilter(VersionOfModule(id), in, out);
    }
  });
  if (is_valid) {
    Tagged(ModuleTag::kEnd, in);
  } else {
    SkipModuleValues(in);
  }
  return std::move(out.part());
}

uint64_t VersionOfModule(uint64_t id) { return id & ((1 << kModuleVersionBits) - 1); }

bool SkipModuleValue(uint64_t number, RdbReader& in) {
  ExpectWellFormed(number <= static_cast<uint64_t>(ModuleTag::kString));
  const auto tag = static_cast<ModuleTag>(number);
  if (tag == ModuleTag::kSigned || tag == ModuleTag::kUnsigned) in.Length();
  if (tag == ModuleTag::kFloat) in.Raw(sizeof(float));
  if (tag == ModuleTag::kDouble) in.Raw(sizeof(double));
  if (tag == ModuleTag::kString) in.SkipString();
  return tag != ModuleTag::kEnd;
}

void SkipModuleValues(RdbReader& in) {
  while (SkipModuleValue(in.Length(), in)) {
  }
}

void WriteJsonObject(std::string_view text, RdbWriter& out) {
  out.Length(ModuleIdOf(kJsonTypeName, kJsonVersionOfText));
  WriteTag(ModuleTag::kString, out);
  out.String(text);
  WriteTag(ModuleTag::kEnd, out);
}

void WriteBloomObject(const BloomLayout& layout, WriteBloomBytes write_bytes, RdbWriter& out) {
  out.Length(ModuleIdOf(kBloomTypeName, kBloomVersionWithExpansion));
  WriteModuleNumber(layout.Sum(&BloomLink::items), out);
  WriteModuleNumber(layout.links.size(), out);
  WriteModuleNumber(layout.options, out);
  WriteModuleNumber(layout.expansion, out);
  uint64_t offset = 0;
  for (const BloomLink& link : layout.links) {
    WriteModuleNumber(link.capacity, out);
    WriteModuleDouble(link.error, out);
    WriteModuleNumber(link.hashes, out);
    WriteModuleDouble(link.bits_per_item, out);
    WriteModuleNumber(8 * link.bytes, out);
    WriteModuleNumber(link.log2_bits, out);
    WriteTag(ModuleTag::kString, out);
    out.Length(link.bytes);
    write_bytes(offset, link.bytes);
    offset += link.bytes;
    WriteModuleNumber(link.items, out);
  }
  WriteTag(ModuleTag::kEnd, out);
}

}  // namespace kindred
