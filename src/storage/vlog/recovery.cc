#include "vlog/recovery.h"

#include <cstdint>
#include <set>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "vlog/body_reader.h"

namespace kindred {
namespace {

absl::Status CheckNote(SegmentFiles& files, const LogRules& rules, std::string_view note,
                       std::set<uint64_t>* segments) {
  std::vector<ListedBody> bodies;
  for (ByteReader in(note); in.remaining() != 0;) {
    const std::string_view key = in.Bytes();
    if (!DecodeListing(key, in.Bytes(), &bodies)) return absl::DataLossError("");
  }
  for (const ListedBody& body : bodies) {
    std::string stored;
    if (absl::Status status = ReadStored(files, rules, body.key, body.place, &stored); !status.ok())
      return status;
    segments->insert(body.place.segment);
  }
  return {};
}

}  // namespace

absl::StatusOr<size_t> CountWholeCommits(SegmentFiles& files, std::span<const std::string> notes,
                                         const LogRules& rules) {
  std::set<uint64_t> segments;
  size_t whole = 0;
  for (; whole < notes.size(); ++whole) {
    const absl::Status status = CheckNote(files, rules, notes[whole], &segments);
    if (status.ok()) continue;
    if (!absl::IsDataLoss(status)) return status;
    if (!Sabotaged(rules.cut_at_missing_body)) break;
  }
  for (const uint64_t segment : segments) {
    if (absl::Status status = files.Sync(segment); !status.ok()) return status;
  }
  return whole;
}

}  // namespace kindred
