#include "history/history_entry.h"

#include <algorithm>

#include "base/bytes.h"

namespace kindred {
namespace {

void WriteDot(const Dot& dot, ByteWriter& out) {
  out.U64(dot.actor);
  out.U64(dot.time);
}

Dot ReadDot(ByteReader& in) { return {in.U64(), in.U64()}; }

}  // namespace

std::string HistoryEntry::Encode() const {
  std::string bytes;
  bytes.reserve(links.size() * sizeof(Link) + completions.size() * sizeof(Completion));
  AppendTo(&bytes);
  return bytes;
}

void HistoryEntry::AppendTo(std::string* bytes) const {
  ByteWriter out(bytes);
  out.Varint(links.size());
  for (const Link& link : links) {
    WriteDot(link.version, out);
    WriteDot(link.parent, out);
  }
  for (const Completion& completion : completions) {
    const bool fits = completion.reply.size() <= kRecordedReplyBytesMax;
    WriteDot(completion.request, out);
    out.U8(static_cast<uint8_t>(fits ? completion.outcome : Outcome::kUnknown));
    out.Bytes(fits ? completion.reply : std::string_view());
  }
}

bool HistoryEntry::Decode(std::string_view bytes, HistoryEntry* entry) {
  entry->links.clear();
  entry->completions.clear();
  ByteReader in(bytes);
  for (uint64_t left = in.Varint(); left > 0; --left) {
    const Link link{ReadDot(in), ReadDot(in)};
    if (!in.ok() || link.parent.time >= link.version.time) return false;
    entry->links.push_back(link);
  }
  while (in.ok() && !in.AtEnd()) {
    const Completion completion{ReadDot(in), static_cast<Outcome>(in.U8()), in.Bytes()};
    if (completion.outcome > Outcome::kWants) return false;
    entry->completions.push_back(completion);
  }
  return in.ok() && !entry->links.empty();
}

Dot HeadOf(const Record& record, uint64_t forgotten) {
  if (record.versions.empty()) return {0, forgotten};
  const Dot& newest = record.versions.front().dot;
  return std::ranges::all_of(record.versions, &Version::guarded) ? newest : Dot{0, newest.time};
}

}  // namespace kindred
