#include "value/pages.h"

#include "base/bytes.h"

namespace kindred {

std::string PageName::Encode() const {
  std::string name;
  name.reserve(3 * sizeof(uint64_t) + owner.size());
  ByteWriter out(&name);
  out.U64(tree.actor);
  out.U64(tree.time);
  out.U64(number);
  out.Raw(owner);
  return name;
}

std::optional<PageName> PageName::Decode(std::string_view name) {
  ByteReader in(name);
  PageName page;
  page.tree.actor = in.U64();
  page.tree.time = in.U64();
  page.number = in.U64();
  page.owner = in.Raw(in.remaining());
  return in.ok() ? std::optional(page) : std::nullopt;
}

bool IsOwnerPage(std::string_view name) {
  return PageName::Decode(name).value_or(PageName()).number == kOwnerPage;
}

std::string Renamed::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Varint(renames);
  out.Raw(key);
  return bytes;
}

std::optional<Renamed> Renamed::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  const Renamed renamed = {in.Varint(), in.Raw(in.remaining())};
  return in.ok() ? std::optional(renamed) : std::nullopt;
}

}  // namespace kindred
