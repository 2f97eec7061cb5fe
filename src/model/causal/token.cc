#include "causal/token.h"

#include <algorithm>
#include <optional>

#include "absl/status/status.h"
#include "base/base64url.h"
#include "base/bytes.h"
#include "base/hash.h"

namespace kindred {
namespace {

// token := base64url(format:u8 context checksum:u32)      checksum: of all bytes before it
constexpr uint8_t kTokenFormat = 1;
constexpr size_t kChecksumBytes = 4;

// If no entry of the context has the time of the newest write, the token has one more, under an
// actor that no node has. To an older release that is an entry which covers nothing.
constexpr uint64_t kWriteTimeActor = 0;

bool HasTime(const Context& context, uint64_t time) {
  return std::ranges::find(context, time, &Dot::time) != context.end();
}

std::optional<Context> EntriesOfToken(std::string_view token) {
  Context entries;
  if (token.empty()) return entries;
  const std::optional<std::string> bytes = Base64UrlDecode(token);
  if (!bytes || bytes->size() <= kChecksumBytes) return std::nullopt;
  ByteReader in(*bytes);
  if (in.U8() != kTokenFormat || !Context::Decode(in, &entries)) return std::nullopt;
  if (entries.empty() || in.remaining() != kChecksumBytes) return std::nullopt;
  const std::string_view checked =
      std::string_view(*bytes).substr(0, bytes->size() - kChecksumBytes);
  if (in.U32() != Hash32(checked)) return std::nullopt;
  return entries;
}

// Two actors may name the same time. The record's context tells them apart while it has both.
bool NamesWriteAt(const Context& entries, uint64_t time, const Record& record) {
  const auto is_other_write = [&](const Dot& dot) {
    return dot.time == time && !entries.Covers(dot);
  };
  return HasTime(entries, time) && std::ranges::none_of(record.context, is_other_write);
}

}  // namespace

std::string EncodeToken(const Context& context) {
  if (context.empty()) return "";
  std::string bytes;
  ByteWriter out(&bytes);
  out.U8(kTokenFormat);
  context.Encode(out);
  out.U32(Hash32(bytes));
  return Base64UrlEncode(bytes);
}

absl::StatusOr<Context> DecodeToken(std::string_view token) {
  const std::optional<Context> entries = EntriesOfToken(token);
  if (!entries) return absl::InvalidArgumentError("invalid context token");
  Context context;
  for (const Dot& dot : *entries) {
    if (dot.actor != kWriteTimeActor) context.Add(dot);
  }
  return context;
}

// A record without versions looks like a key that was never written: nobody needs its context, as
// there is nothing that a write with it could replace.
std::string TokenOfRecord(const Record& record) {
  const Version* const newest = Newest(record);
  if (newest == nullptr) return "";
  Context entries = record.context;
  if (!HasTime(entries, newest->WrittenAt())) entries.Add({kWriteTimeActor, newest->WrittenAt()});
  return EncodeToken(entries);
}

// Contexts are not compared whole, as they also change without a write: by a marker, by a
// confirmation, and when old entries are collected.
bool IsCurrentToken(std::string_view token, const Record& record) {
  const std::optional<Context> entries = EntriesOfToken(token);
  const Version* const newest = Newest(record);
  if (!entries || newest == nullptr) return false;
  const bool names_newest = NamesWriteAt(*entries, newest->WrittenAt(), record);
  return std::ranges::all_of(record.versions, [&](const Version& version) {
    const Dot& dot = version.dot;
    if (names_newest) return entries->Covers(dot) || (&version == newest && version.written != 0);
    // A token that is ahead of the key may be that of another key.
    return entries->Covers(dot) && entries->TimeOf(dot.actor) <= record.context.TimeOf(dot.actor);
  });
}

}  // namespace kindred
