#include "membership/roster.h"

#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"

namespace kindred {
namespace {

constexpr uint8_t kRosterFormat = 1;

struct RosterRest {
  std::string_view indexes, suspensions, refusal, functions;
};

RosterRest RestOf(const Roster& roster) {
  std::string_view rest = roster.text();
  rest.remove_prefix(std::min(roster.users().size() + 1, rest.size()));
  const auto take_section = [&rest] {
    if (!rest.starts_with('\0')) return std::string_view();
    ByteReader in(rest.substr(1));
    const std::string_view section = in.Bytes();
    rest = in.Raw(in.remaining());
    return section;
  };
  const std::string_view indexes = take_section();
  const std::string_view suspensions = take_section();
  const std::string_view refusal = take_section();
  return {indexes, suspensions, refusal, rest};
}

}  // namespace

Roster::Roster(uint64_t time, std::string text)
    : version_{time, Hash64(text)}, text_(std::move(text)) {
  CHECK(time > 0);
}

std::string_view Roster::indexes() const { return RestOf(*this).indexes; }

std::string_view Roster::functions() const { return RestOf(*this).functions; }

bool Roster::refuses_writes() const { return !RestOf(*this).refusal.empty(); }

ExpirySuspensions Roster::suspensions() const {
  ExpirySuspensions all;
  for (ByteReader in(RestOf(*this).suspensions); in.ok() && in.remaining() > 0;) {
    const std::string name(in.Bytes());
    all[name] = in.U64();
  }
  return all;
}

std::string Roster::Join(const RosterSections& sections) {
  std::string text = sections.users;
  ByteWriter out(&text);
  const bool has_suspensions = !sections.suspensions.empty() || sections.refuses_writes;
  const bool has_indexes = !sections.indexes.empty() || has_suspensions;
  if (has_indexes || !sections.functions.empty()) out.U8(0);
  if (has_indexes) {
    out.U8(0);
    out.Bytes(sections.indexes);
  }
  if (has_suspensions) {
    std::string bytes;
    ByteWriter each(&bytes);
    for (const auto& [name, until_ms] : sections.suspensions) {
      each.Bytes(name);
      each.U64(until_ms);
    }
    out.U8(0);
    out.Bytes(bytes);
  }
  if (sections.refuses_writes) {
    out.U8(0);
    out.Bytes("w");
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
