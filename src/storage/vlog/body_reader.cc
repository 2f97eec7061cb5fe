#include "vlog/body_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "base/bytes.h"
#include "store/patch.h"
#include "vlog/body_format.h"

namespace kindred {
namespace {

// Bodies with less than a page between them are fetched by one request.
constexpr uint64_t kGapBytesMax = 4096;
// Linux reads no more ahead for one request, by default.
constexpr uint64_t kPrefetchBytesMax = 128u << 10;

absl::Status DamagedBody(const BodyPlace& place, std::string_view what) {
  return absl::DataLossError(
      fmt::format("the value at byte {} of {:06}.vlog {}", place.offset, place.segment, what));
}

// A commit that is written twice, as after a failed sync, repeats its patches. Returns how many
// there were up to the first gap.
uint64_t ApplyList(std::string_view list, uint64_t patches, PatchedValue* value) {
  uint64_t applied = 0;
  for (ByteReader in(list); applied < patches && in.remaining() != 0;) {
    const uint64_t index = in.Varint();
    const std::string_view patch = in.Bytes();
    if (index != applied) continue;
    value->Apply(patch);
    ++applied;
  }
  return applied;
}

}  // namespace

bool CheckStored(const LogRules& rules, std::string_view key, const BodyPlace& place,
                 std::span<char> stored) {
  TogglePlace(place, rules, stored);
  return IsWholeBody(key, {stored.data(), stored.size()});
}

absl::Status ReadStored(SegmentFiles& files, const LogRules& rules, std::string_view key,
                        const BodyPlace& place, std::string* out) {
  const size_t from = out->size();
  out->resize(from + place.bytes);
  if (absl::Status status = files.Read(place, out->data() + from); !status.ok()) return status;
  if (CheckStored(rules, key, place, std::span(*out).subspan(from))) return {};
  return DamagedBody(place, "has a wrong checksum");
}

absl::Status BodyReader::Read(std::string_view key, const Locator& locator, std::string* out,
                              bool takes_older) {
  std::string list, unpatched;
  absl::Status status;
  if (locator.patches != 0) status = index_.Get(kLogColumn, locator.PatchesKey(), &list);
  std::string* const body = locator.patches == 0 ? out : &unpatched;
  const size_t from = body->size();
  if (status.ok()) status = ReadStored(files_, rules_, key, locator.place, body);
  if (status.ok() && !DecodeBody(key, locator.value_bytes, from, body))
    return DamagedBody(locator.place, "has another size than its header says");
  if (!status.ok() || locator.patches == 0) return status;
  PatchedValue value(std::move(unpatched));
  if (ApplyList(list, locator.patches, &value) != locator.patches && !takes_older)
    return DamagedBody(locator.place, "has lost a patch");
  out->append(std::move(value).Finish());
  return {};
}

void BodyReader::Prefetch(std::vector<BodyPlace> places) {
  std::ranges::sort(places);
  for (auto next = places.begin(); next != places.end();) {
    BodyPlace run = *next;
    while (++next != places.end() && next->segment == run.segment &&
           next->offset < run.end() + kGapBytesMax && next->end() - run.offset <= kPrefetchBytesMax)
      run.bytes = next->end() - run.offset;
    files_.Prefetch(run);
  }
}

absl::Status BodyReader::ListLive(std::string* from, const std::string& until,
                                  std::vector<ListedBody>* live) {
  Page listings;
  if (absl::Status status = index_.ScanListings(*from, until, &listings); !status.ok())
    return status;
  std::vector<ListedBody> listed;
  for (const Entry& listing : listings) {
    if (!DecodeListing(listing.key, listing.value, &listed))
      return absl::DataLossError("a listing of the value log does not decode");
  }
  for (ListedBody& body : listed) {
    bool is_live = false;
    if (absl::Status status = IsLive(body, &is_live); !status.ok()) return status;
    if (is_live) live->push_back(std::move(body));
  }
  *from = std::move(listings.next);
  return {};
}

absl::Status BodyReader::IsLive(const ListedBody& body, bool* is_live) {
  std::string stored;
  absl::Status status = index_.Get(Column::kRecords, body.key, &stored);
  const std::optional<Locator> locator = TakeLocator(&stored);
  *is_live = locator.has_value() && locator->place == body.place;
  return status;
}

}  // namespace kindred
