#include "store/stored_digests.h"

#include <algorithm>
#include <iterator>

#include "base/bytes.h"

namespace kindred {
namespace {

constexpr uint8_t kDigestsVersion = 1;
constexpr size_t kDigestSlots = 16384;

}  // namespace

void StoredDigests::Apply(const DigestChange& change) {
  switch (change.what) {
    case DigestChange::What::kAdd:
      if (by_slot_.empty()) return;
      by_slot_[change.slot].sum += change.sum;
      by_slot_[change.slot].dead += change.dead;
      return;
    case DigestChange::What::kSet:
      by_slot_.resize(kDigestSlots);
      by_slot_[change.slot] = change;
      return;
    case DigestChange::What::kForgetAll:
      return by_slot_.clear();
  }
}

std::vector<DigestChange> StoredDigests::Known() const {
  std::vector<DigestChange> known;
  std::ranges::copy_if(by_slot_, std::back_inserter(known), [](const DigestChange& each) {
    return each.what == DigestChange::What::kSet;
  });
  return known;
}

std::string StoredDigests::Encode() const { return EncodeDigestChanges(Known()); }

bool StoredDigests::Decode(std::string_view bytes, StoredDigests* digests) {
  *digests = {};
  std::vector<DigestChange> changes;
  if (!DecodeDigestChanges(bytes, &changes)) return false;
  for (const DigestChange& change : changes) digests->Apply(change);
  return true;
}

std::string EncodeDigestChanges(const std::vector<DigestChange>& changes) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.U8(kDigestsVersion);
  writer.Varint(changes.size());
  for (const DigestChange& change : changes) {
    writer.U8(static_cast<uint8_t>(change.what));
    writer.U16(change.slot);
    writer.U64(change.sum);
    writer.Varint(change.dead);
  }
  return bytes;
}

bool DecodeDigestChanges(std::string_view bytes, std::vector<DigestChange>* changes) {
  changes->clear();
  ByteReader reader(bytes);
  if (reader.U8() != kDigestsVersion) return false;
  const uint64_t size = reader.Varint();
  for (uint64_t i = 0; i < size && reader.ok(); ++i) {
    DigestChange& change = changes->emplace_back();
    change.what = static_cast<DigestChange::What>(reader.U8());
    change.slot = reader.U16();
    change.sum = reader.U64();
    change.dead = static_cast<uint32_t>(reader.Varint());
    if (change.what > DigestChange::What::kForgetAll || change.slot >= kDigestSlots) return false;
  }
  return reader.AtEnd();
}

}  // namespace kindred
