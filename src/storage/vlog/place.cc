#include "vlog/place.h"

#include "base/bytes.h"
#include "store/header.h"

namespace kindred {
namespace {

std::string KeyOfPlace(char prefix, uint64_t segment, uint64_t offset) {
  std::string key(1, prefix);
  ByteWriter out(&key);
  out.U64(segment);
  out.U32(static_cast<uint32_t>(offset));
  return key;
}

}  // namespace

void Locator::AppendTo(std::string* header) const {
  ByteWriter out(header);
  for (const uint64_t number : {place.segment, place.offset, place.bytes, value_bytes})
    out.Varint(number);
  if (patches == 0) return;
  for (const uint64_t number : {patches, patched_at.segment, patched_at.offset}) out.Varint(number);
}

std::string Locator::PatchesKey() const {
  return KeyOfPlace('p', patched_at.segment, patched_at.offset);
}

std::optional<Locator> TakeLocator(std::string* stored) {
  if (!HasHeader(*stored)) return {};
  const std::string_view bytes = WithoutHeader(*stored);
  if (bytes.empty()) return {};
  ByteReader in(bytes);
  Locator locator{.place = {in.Varint(), in.Varint(), in.Varint()}, .value_bytes = in.Varint()};
  if (in.remaining() != 0) {
    locator.patches = in.Varint();
    locator.patched_at = {in.Varint(), in.Varint()};
  }
  stored->resize(stored->size() - bytes.size());
  return in.AtEnd() ? locator : Locator();
}

std::string ListingKey(uint64_t segment, uint64_t offset) {
  return KeyOfPlace('s', segment, offset);
}

void AddToListing(std::string_view key, uint64_t stored_bytes, std::string* listing) {
  ByteWriter out(listing);
  out.Bytes(key);
  out.Varint(stored_bytes);
}

bool DecodeListing(std::string_view key, std::string_view listing,
                   std::vector<ListedBody>* bodies) {
  ByteReader name(key), in(listing);
  name.U8();
  BodyPlace place{name.U64(), name.U32()};
  while (in.remaining() != 0) {
    const std::string_view record_key = in.Bytes();
    place = {place.segment, place.end(), in.Varint()};
    bodies->push_back({std::string(record_key), place});
  }
  return name.ok() && in.ok();
}

}  // namespace kindred
