#include "vlog/log_reclaimer.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kindred {
namespace {

// A step ends after so many pages of listings, however little of them is live.
constexpr int kListingPagesMax = 8;
// A larger read would hold up those of clients, and a larger gap costs more than another read.
constexpr uint64_t kWindowBytesMax = 512u << 10, kWindowGapMax = 64u << 10;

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
  if (!log_.files().bypasses_cache()) reader.Prefetch(std::move(places));
  return {};
}

// One read for the next bodies, of about `live_bytes`, with the dead ones between them.
LogReclaimer::Window LogReclaimer::ReadWindow(uint64_t live_bytes) {
  BodyPlace span = live_.front().place;
  uint64_t taken = span.bytes;
  for (size_t i = 1; i < fetched_ && taken < live_bytes; taken += live_[i++].place.bytes) {
    const BodyPlace& next = live_[i].place;
    if (next.offset > span.end() + kWindowGapMax || next.end() > span.offset + kWindowBytesMax)
      break;
    span.bytes = next.end() - span.offset;
  }
  return {span.offset, log_.files().ReadDirectly(span)};
}

// Only a read of the body alone says that it is damaged.
absl::Status LogReclaimer::ReadNext(uint64_t live_bytes, Window* window, std::string* stored) {
  const auto& [key, place] = live_.front();
  const auto is_in_window = [&, end = place.end()] {
    return end <= window->offset + window->bytes.size();
  };
  if (log_.files().bypasses_cache() && !is_in_window()) *window = ReadWindow(live_bytes);
  if (is_in_window()) {
    stored->assign(window->bytes.substr(place.offset - window->offset, place.bytes));
    if (CheckStored(log_.rules(), key, place, *stored)) return {};
  }
  stored->clear();
  return ReadStored(log_.files(), log_.rules(), key, place, stored);
}

absl::Status LogReclaimer::MoveSome(BodyReader& reader, uint64_t bytes, LogWork* work) {
  appender_.Expect(bytes + bytes / 8);
  std::string stored;
  Window window;
  for (uint64_t moved = 0; moved < bytes && fetched_ > 0; --fetched_, live_.pop_front()) {
    ListedBody& body = live_.front();
    absl::Status status = ReadNext(bytes - moved, &window, &stored);
    moved += body.place.bytes;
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
