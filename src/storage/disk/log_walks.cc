#include "disk/log_walks.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "disk/page_reader.h"
#include "vlog/body_reader.h"

namespace kindred {
namespace {

constexpr uint64_t kFirstPiece = uint64_t{1} << 62;
constexpr uint64_t kPieceBytes = 8u << 20;
constexpr uint64_t kPiecesOfSegment = (uint64_t{1} << 32) / kPieceBytes;

absl::Status VerifyListed(ValueLog& log, BodyIndex& index, std::string from,
                          const std::string& until, uint64_t* bytes) {
  BodyReader reader(log.files(), index);
  while (!from.empty()) {
    std::vector<ListedBody> live;
    absl::Status status = reader.ListLive(&from, until, &live);
    std::vector<BodyPlace> places;
    places.reserve(live.size());
    for (const ListedBody& body : live) places.push_back(body.place);
    reader.Prefetch(std::move(places));
    for (auto body = live.begin(); body != live.end() && status.ok(); ++body) {
      std::string stored;
      status = ReadStored(log.files(), log.rules(), body->key, body->place, &stored);
      *bytes += stored.size();
      bool is_live = true;  // it may have moved meanwhile
      if (!status.ok() && reader.IsLive(*body, &is_live).ok() && !is_live) status = {};
    }
    if (!status.ok()) return status;
  }
  return {};
}

}  // namespace

absl::Status VerifyBodies(ValueLog& log, BodyIndex& index, SegmentShare share, uint64_t after,
                          VerifiedFile* next) {
  *next = {};
  for (const ValueLog::Segment& segment : log.Look().segments) {
    const uint64_t first = kFirstPiece + segment.number * kPiecesOfSegment;
    const uint64_t number = std::max(first, after + 1), offset = (number - first) * kPieceBytes;
    if (segment.number % share.of != share.index || offset >= std::max<uint64_t>(segment.bytes, 1))
      continue;
    next->number = number;
    return VerifyListed(log, index, ListingKey(segment.number, offset),
                        ListingKey(segment.number, offset + kPieceBytes), &next->bytes);
  }
  return {};
}

rocksdb::Status RecountSegments(const Database& database, ValueLog& log, Appended* counted) {
  *counted = {};
  std::map<uint64_t, SegmentTable::Usage> usage;
  ScanRequest request;
  do {
    Page page;
    rocksdb::Status status =
        PageReader(*database.db(), database.HandleOf(Column::kRecords), request).Read(&page);
    if (!status.ok()) return status;
    for (Entry& entry : page) {
      const std::optional<Locator> locator = TakeLocator(&entry.value);
      if (!locator.has_value()) continue;
      const BodyPlace& place = locator->place;
      usage[place.segment].used = std::max(usage[place.segment].used, place.end());
      usage[place.segment].live += place.bytes;
      if (locator->patches == 0) continue;
      // Beside the listing that may begin at the same offset.
      counted->listings.push_back({ListingKey(place.segment, place.offset) + '+', {}});
      AddToListing(entry.key, place.bytes, &counted->listings.back().value);
    }
    request.from = std::move(page.next);
  } while (!request.from.empty());
  for (const ValueLog::Segment& each : log.Look().segments)
    counted->changes.push_back({SegmentChange::What::kDead, each.number, each.live});
  for (const auto& [segment, each] : usage) {
    counted->changes.push_back({SegmentChange::What::kUse, segment, each.used});
    counted->changes.push_back({SegmentChange::What::kLive, segment, each.live});
  }
  return {};
}

}  // namespace kindred
