#include "membership/roster.h"

#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"

namespace kindred {
namespace {

constexpr uint8_t kRosterFormat = 1;

std::pair<std::string_view, std::string_view> IndexesAndFunctionsOf(const Roster& roster) {
  std::string_view rest = roster.text();
  rest.remove_prefix(std::min(roster.users().size() + 1, rest.size()));
  if (!rest.starts_with('\0')) return {{}, rest};
  ByteReader in(rest.substr(1));
  const std::string_view indexes = in.Bytes();
  return {indexes, in.Raw(in.remaining())};
}

}  // namespace

Roster::Roster(uint64_t time, std::string text)
    : version_{time, Hash64(text)}, text_(std::move(text)) {
  CHECK(time > 0);
}

std::string_view Roster::indexes() const { return IndexesAndFunctionsOf(*this).first; }

std::string_view Roster::functions() const { return IndexesAndFunctionsOf(*this).second; }

std::string Roster::Join(const RosterSections& sections) {
  std::string text = sections.users;
  ByteWriter out(&text);
  if (!sections.indexes.empty() || !sections.functions.empty()) out.U8(0);
  if (!sections.indexes.empty()) {
    out.U8(0);
    out.Bytes(sections.indexes);
  }
  out.Raw(sections.functions);
  return text;
}

std::string Roster::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U8(kRosterFormat);
  out.U64(version_.time);
  out.Raw(text_);
  return bytes;
}

uint64_t Roster::TimeOf(std::string_view bytes) {
  ByteReader in(bytes);
  const bool known = in.U8() == kRosterFormat;
  const uint64_t time = in.U64();
  return known && in.ok() ? time : 0;
}

bool Roster::Decode(std::string_view bytes, Roster* roster) {
  ByteReader in(bytes);
  const bool known = in.U8() == kRosterFormat;
  const uint64_t time = in.U64();
  const std::string_view text = in.Raw(in.remaining());
  if (!known || !in.ok() || (time == 0 && !text.empty())) return false;
  *roster = time == 0 ? Roster() : Roster(time, std::string(text));
  return true;
}

}  // namespace kindred
