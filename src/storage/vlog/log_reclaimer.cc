#include "vlog/log_reclaimer.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kindred {
namespace {

// A step ends after so many pages of listings, however little of them is live.
constexpr int kListingPagesMax = 8;

}  // namespace

void LogReclaimer::Begin(const ValueLog::Segment& victim) {
  victim_ = victim.number;
  mendings_ = log_.mendings();
  from_ = victim.live == 0 && Sabotaged(log_.rules().ask_headers) ? "" : ListingKey(victim_);
  live_.clear();
  fetched_ = 0;
  damage_ = {};
}

absl::Status LogReclaimer::Step(BodyIndex& index, uint64_t bytes, LogWork* work) {
  BodyReader reader(log_.files(), index, log_.rules());
  absl::Status status = ListAhead(reader, 2 * bytes);
  if (status.ok()) status = MoveSome(reader, bytes, work);
  work->appended = appender_.TakeAppended();
  if (status.ok()) status = appender_.Write(/*sync=*/true);
  if (!status.ok()) {
    appender_.Abandon();
    std::vector<uint64_t> sealed = std::move(work->appended.sealed);
    std::ranges::copy(appender_.TakeAppended().sealed, std::back_inserter(sealed));
    *work = {};
    work->appended.sealed = std::move(sealed);
    victim_ = 0;
    return status;
  }
  if (!from_.empty() || !live_.empty()) return {};
  if (damage_.ok()) work->emptied = {victim_};
  work->mendings = mendings_;
  victim_ = 0;
  return damage_;
}

// The device reads the bodies of the next step while this one is written.
absl::Status LogReclaimer::ListAhead(BodyReader& reader, uint64_t bytes) {
  std::vector<BodyPlace> places;
  uint64_t ahead = 0;
  int pages = 0;
  for (size_t i = 0; ahead < bytes;) {
    if (i < live_.size()) {
      if (i >= fetched_) places.push_back(live_[i].place);
      ahead += live_[i++].place.bytes;
      continue;
    }
    if (from_.empty() || ++pages > kListingPagesMax) break;
    std::vector<ListedBody> more;
    if (absl::Status status = reader.ListLive(&from_, ListingKey(victim_ + 1), &more); !status.ok())
      return status;
    std::ranges::move(more, std::back_inserter(live_));
  }
  fetched_ += places.size();
  reader.Prefetch(std::move(places));
  return {};
}

absl::Status LogReclaimer::MoveSome(BodyReader& reader, uint64_t bytes, LogWork* work) {
  appender_.Expect(bytes + bytes / 8);
  std::string stored;
  for (uint64_t moved = 0; moved < bytes && fetched_ > 0; --fetched_, live_.pop_front()) {
    ListedBody& body = live_.front();
    moved += body.place.bytes;
    stored.clear();
    absl::Status status = ReadStored(log_.files(), log_.rules(), body.key, body.place, &stored);
    if (absl::IsDataLoss(status)) {
      bool is_live = true;
      if (!reader.IsLive(body, &is_live).ok() || is_live) damage_ = status;
      continue;
    }
    if (!status.ok()) return status;
    const BodyPlace to =
        appender_.Add(body.key, stored.size(), [&](std::string* out) { out->append(stored); });
    work->moves.push_back({std::move(body.key), body.place, to});
  }
  return {};
}

LogWork LogReclaimer::SealAll() {
  appender_.Seal();
  return {.moves = {}, .appended = appender_.TakeAppended(), .emptied = {}, .seals = true};
}

}  // namespace kindred
