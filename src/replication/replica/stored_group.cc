#include "replica/stored_group.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "replica/stored_entries.h"
#include "replica/valid_messages.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr uint8_t kFormatWithDecision = 2;
constexpr uint8_t kFormatWithForms = 3;
constexpr uint8_t kFormatOfPart = 4;
constexpr size_t kStoredItemBytes = 128;  // enough for most, besides the key and the value

bool IsWhole(const Change& change) {
  return change.what == Change::What::kPut || change.what == Change::What::kDelete;
}

void EncodeItem(const Guarded::Item& item, Change change, bool has_form, ByteWriter& out) {
  if (has_form) out.U8(static_cast<uint8_t>(change.what));
  if (change.what == Change::What::kDelta) change.what = Change::What::kPut;
  if (item.is_marker()) change = Change::Delete();
  out.Bytes(item.key);
  item.base.Encode(out);
  VersionOf(item.dot, std::move(change), item.guarded, item.renamed, item.written).Encode(out);
  out.Varint(item.kept.size());
  for (const Version& kept : item.kept) kept.Encode(out);
  out.U64(item.flushed);
}

bool DecodeItem(ByteReader& in, bool has_form, Guarded::Item* item) {
  const auto form = has_form ? static_cast<Change::What>(in.U8()) : Change::What::kPut;
  item->key = in.Bytes();
  Version version;
  if (!Context::Decode(in, &item->base) || !Version::Decode(in, &version)) return false;
  item->dot = version.dot;
  item->guarded = version.guarded;
  item->renamed = version.renamed;
  item->written = version.written;
  item->change = ChangeOf(version);
  if (form == Change::What::kNone) item->change = Change::None();
  if (form == Change::What::kDelta && version.kind != Kind::kTombstone) item->change.what = form;
  if (has_form && item->change.what != form) return false;
  const uint64_t kept = in.Varint();
  for (uint64_t i = 0; i < kept && in.ok(); ++i) {
    if (!Version::Decode(in, &item->kept.emplace_back())) return false;
  }
  item->flushed = in.U64();
  return in.ok();
}

void AppendGroup(const Guarded& group, std::span<const Change> patches, std::string_view decision,
                 std::string* bytes) {
  const bool has_forms = !std::ranges::all_of(patches, IsWhole) ||
                         !std::ranges::all_of(group.items, IsWhole, &Guarded::Item::change);
  ByteWriter out(bytes);
  out.U8(has_forms ? kFormatWithForms : kFormatWithDecision);
  out.Varint(group.items.size());
  for (size_t i = 0; i < group.items.size(); ++i) {
    const Guarded::Item& item = group.items[i];
    EncodeItem(item, patches.empty() ? item.change : patches[i], has_forms, out);
  }
  out.Bytes(decision);
}

bool ReadGroup(ByteReader& in, Guarded* group) {
  const uint8_t format = in.U8();
  if (format == 0 || format > kFormatWithForms) return false;
  const uint64_t items = in.Varint();
  for (uint64_t i = 0; i < items && in.ok(); ++i) {
    if (!DecodeItem(in, format >= kFormatWithForms, &group->items.emplace_back())) return false;
  }
  if (format >= kFormatWithDecision) group->decision = in.Bytes();
  return in.ok() && HasValidItems(*group);
}

}  // namespace

std::string MetaKeyOfGroup(const Guarded& group) {
  const Dot& dot = group.items.front().dot;
  std::string key(kUndecidedGroupPrefix);
  ByteWriter out(&key);
  out.U64(dot.actor);
  out.U64(dot.time);
  return key;
}

std::string MetaKeyOfPart(uint64_t number) {
  std::string key(kUndecidedGroupPrefix);
  ByteWriter(&key).U64(number);
  return key;
}

size_t EstimatedBytesOf(const Guarded& group, std::span<const Change> patches) {
  size_t size = 0;
  for (size_t i = 0; i < group.items.size(); ++i) {
    const Guarded::Item& item = group.items[i];
    size += kStoredItemBytes + item.key.size() +
            (patches.empty() ? item.change : patches[i]).bytes.size();
    for (const Version& kept : item.kept) size += kept.payload.size();
  }
  return size;
}

std::string EncodeGroup(const Guarded& group, std::span<const Change> patches) {
  std::string bytes;
  bytes.reserve(EstimatedBytesOf(group, patches));
  AppendGroup(group, patches, group.decision, &bytes);
  return bytes;
}

void AppendPartHead(std::string_view decision, std::string* part) {
  ByteWriter out(part);
  out.U8(kFormatOfPart);
  out.Bytes(decision);
}

void AppendShare(const Guarded& share, std::span<const Change> patches, std::string* part) {
  AppendGroup(share, patches, {}, part);
}

bool IsPartRecord(std::string_view bytes) { return ByteReader(bytes).U8() == kFormatOfPart; }

bool DecodeGroup(std::string_view bytes, Guarded* group) {
  ByteReader in(bytes);
  return ReadGroup(in, group) && in.AtEnd();
}

std::vector<Guarded> DecodeGroups(std::string_view bytes) {
  std::vector<Guarded> groups;
  if (!IsPartRecord(bytes)) {
    if (!DecodeGroup(bytes, &groups.emplace_back())) return {};
    return groups;
  }
  ByteReader in(bytes.substr(1));
  const std::string_view decision = in.Bytes();
  if (!IsRecordKey(decision)) return {};
  while (in.remaining() > 0) {
    Guarded& share = groups.emplace_back();
    if (!ReadGroup(in, &share) || !share.decision.empty()) return {};
    share.decision = decision;
  }
  return groups;
}

bool CompleteStoredDelta(std::string_view stored_record, Guarded::Item* item) {
  const Record base = DropUpTo(DecodeStoredRecord(stored_record).value_or(Record()), item->flushed);
  return base.context == item->base && item->change.Complete(Newest(base));
}

}  // namespace kindred
