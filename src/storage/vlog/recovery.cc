#include "vlog/recovery.h"

#include <cstdint>
#include <set>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "vlog/body_reader.h"

namespace kindred {
namespace {

// A failed sync leaves pages in the cache that count as written, and are not.
absl::Status SyncAndUncache(SegmentFiles& files, const LogRules& rules, uint64_t segment) {
  absl::Status status = files.Sync(segment);
  if (!Sabotaged(rules.check_on_device)) files.Uncache(segment);
  return status;
}

absl::Status CheckNote(SegmentFiles& files, const LogRules& rules, std::string_view note,
                       std::set<uint64_t>* synced) {
  std::vector<ListedBody> bodies;
  for (ByteReader in(note); in.remaining() != 0;) {
    const std::string_view key = in.Bytes();
    if (!DecodeListing(key, in.Bytes(), &bodies)) return absl::DataLossError("");
  }
  for (const auto& [key, place] : bodies) {
    absl::Status status;
    if (synced->insert(place.segment).second) status = SyncAndUncache(files, rules, place.segment);
    std::string stored;
    if (status.ok()) status = ReadStored(files, rules, key, place, &stored);
    if (!status.ok()) return status;
  }
  return {};
}

}  // namespace

absl::StatusOr<size_t> CountWholeCommits(SegmentFiles& files, std::span<const std::string> notes,
                                         const LogRules& rules) {
  std::set<uint64_t> synced;
  for (size_t whole = 0; whole < notes.size(); ++whole) {
    const absl::Status status = CheckNote(files, rules, notes[whole], &synced);
    if (status.ok()) continue;
    if (!absl::IsDataLoss(status)) return status;
    if (!Sabotaged(rules.cut_at_missing_body)) return whole;
  }
  return notes.size();
}

}  // namespace kindred
