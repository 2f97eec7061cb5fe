#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "command/handler_tools.h"
#include "geo/geo_families.h"
#include "geo/geo_query.h"
#include "geo/geo_text.h"
#include "sorted_sets/sorted_set_tools.h"

namespace kindred {
namespace {

struct GeoHit {
  ScoredMember scored;
  double distance_m = 0;
};

// In the order of the cells, and of the scores in each. With ANY it stops once it has enough.
std::vector<GeoHit> HitsIn(SortedSet& set, const GeoQuery& query) {
  std::vector<GeoHit> hits;
  const auto wants_more = [&] { return !query.takes_any || hits.size() < query.count; };
  const auto visit = [&](std::string_view member, double score) {
    const std::optional<double> distance_m = query.area.MetersIfInside(GeoPoint::OfScore(score));
    if (distance_m.has_value()) hits.push_back({{std::string(member), score}, *distance_m});
    return wants_more();
  };
  const std::vector<GeoCell> cells = query.area.Cells();
  ForEachElement(cells.size(), [&](size_t i) {
    if (!wants_more()) return;
    const uint64_t from = set.ScoreBound(cells[i].FirstScore(), false);
    const uint64_t to = set.ScoreBound(cells[i].EndScore(), false);
    if (query.takes_any) return set.ScanWhile(from, to, visit);
    set.Scan(from, to, Tree::Order::kAscending, visit);
  });
  return hits;
}

void SortAndCut(const GeoQuery& query, std::vector<GeoHit>* hits) {
  if (query.order == Tree::Order::kAscending)
    std::ranges::stable_sort(*hits, std::less(), &GeoHit::distance_m);
  if (query.order == Tree::Order::kDescending)
    std::ranges::stable_sort(*hits, std::greater(), &GeoHit::distance_m);
  if (query.count != 0 && query.count < hits->size()) hits->resize(query.count);
}

void ReplyHits(const GeoQuery& query, const std::vector<GeoHit>& hits, ReplyWriter& reply) {
  reply.Array(hits.size());
  for (const GeoHit& hit : hits) {
    if (query.extras() > 0) reply.Array(1 + query.extras());
    reply.Bulk(hit.scored.member);
    if (query.with_distance) ReplyGeoDistance(hit.distance_m / query.unit_m, reply);
    if (query.with_hash) reply.Integer(static_cast<int64_t>(hit.scored.score));
    if (query.with_point) ReplyGeoPoint(GeoPoint::OfScore(hit.scored.score), reply);
  }
}

std::vector<ScoredMember> MembersToStore(const GeoQuery& query, std::vector<GeoHit> hits) {
  std::vector<ScoredMember> members;
  members.reserve(hits.size());
  for (GeoHit& hit : hits) {
    if (query.stores_distance) hit.scored.score = hit.distance_m / query.unit_m;
    members.push_back(std::move(hit.scored));
  }
  return members;
}

template <GeoQuery::Form kForm, bool kMayStore>
void Search(CommandKeys& keys, Args args, ReplyWriter& reply) {
  constexpr bool kIsSearchStore = kForm == GeoQuery::Form::kSearch && kMayStore;
  std::optional<SortedSet> set = ReadSortedSet(keys[kIsSearchStore ? 1 : 0]);
  const GeoQuery query = GeoQuery::Parse(kForm, kMayStore, args, set ? &*set : nullptr);
  std::vector<GeoHit> hits;
  if (set.has_value()) hits = HitsIn(*set, query);
  SortAndCut(query, &hits);
  if (!query.stores) return ReplyHits(query, hits, reply);
  StoreSortedSet(keys[kIsSearchStore ? 0 : 1], MembersToStore(query, std::move(hits)),
                 kIsSearchStore ? "geosearchstore" : "georadiusstore", reply);
}

// The source, and the key behind the last STORE or STOREDIST if there is one.
template <size_t kFirstOption>
KeyRange RadiusKeys(Args args) {
  KeyRange keys = {.first = 1, .count = 1};
  for (size_t i = kFirstOption; i + 1 < args.size(); ++i) {
    if (SameWord(args[i], "store") || SameWord(args[i], "storedist"))
      keys = {.first = ++i, .count = 2, .lead = 1};
  }
  return keys;
}

constexpr CommandRow kSearchRows[] = {
    {.name = "geosearch",
     .arity = -7,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclGeo,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Search<GeoQuery::Form::kSearch, false>>,
     .summary = "Returns the members that are inside a circle, a box or a polygon.",
     .since = "6.2.0",
     .group = "geo",
     .complexity = "O(log(N)+M*log(M)) for M members near the area in an index of N",
     .arguments =
         "key "
         "[from=FROMMEMBER member|fromlonlat=FROMLONLAT {longitude:double latitude:double}] "
         "by=circle={BYRADIUS radius:double unit=M|KM|FT|MI}|"
         "box={BYBOX width:double height:double unit=M|KM|FT|MI}|"
         "polygon={BYPOLYGON num-vertices:integer "
         "vertices={longitude:double latitude:double}...} [order=ASC|DESC] "
         "[count-block={COUNT count [ANY]}] [WITHCOORD] [WITHDIST] [WITHHASH]"},
    {.name = "geosearchstore",
     .arity = -8,
     .flags = kFlagWrite | kFlagDenyOom | kFlagCollection,
     .acl = kAclGeo,
     .keys = {1, 2, 1},
     .key_use = kKeyOverwrite | kKeyUpdate,
     .rest_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kManyKeys,
     .run = Run<Search<GeoQuery::Form::kSearch, true>>,
     .summary = "Stores the members that are inside a circle, a box or a polygon in a key.",
     .since = "6.2.0",
     .group = "geo",
     .complexity = "O(log(N)+M*log(M)) for M members near the area in an index of N",
     .arguments =
         "destination:key source:key "
         "[from=FROMMEMBER member|fromlonlat=FROMLONLAT {longitude:double latitude:double}] "
         "by=circle={BYRADIUS radius:double unit=M|KM|FT|MI}|"
         "box={BYBOX width:double height:double unit=M|KM|FT|MI}|"
         "polygon={BYPOLYGON num-vertices:integer "
         "vertices={longitude:double latitude:double}...} [order=ASC|DESC] "
         "[count-block={COUNT count [ANY]}] [STOREDIST]"},
    {.name = "georadius",
     .arity = -6,
     .flags = kFlagWrite | kFlagDenyOom | kFlagMovableKeys | kFlagCollection,
     .acl = kAclGeo,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .rest_use = kKeyOverwrite | kKeyUpdate,
     .kind = RowKind::kManyKeys,
     .run = Run<Search<GeoQuery::Form::kRadius, true>>,
     .find_keys = RadiusKeys<6>,
     .summary = "Returns or stores the members within a distance of a position.",
     .since = "3.2.0",
     .group = "geo",
     .complexity = "O(log(N)+M*log(M)) for M members near the area in an index of N",
     .arguments = "key longitude:double latitude:double radius:double unit=M|KM|FT|MI [WITHCOORD] "
                  "[WITHDIST] [WITHHASH] [count-block={COUNT count [ANY]}] [order=ASC|DESC] "
                  "[store=storekey=STORE key|storedistkey=STOREDIST key]",
     .deprecated_since = "6.2.0",
     .replaced_by = "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` argument"},
    {.name = "georadius_ro",
     .arity = -6,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclGeo,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Search<GeoQuery::Form::kRadius, false>>,
     .summary = "Returns the members within a distance of a position.",
     .since = "3.2.10",
     .group = "geo",
     .complexity = "O(log(N)+M*log(M)) for M members near the area in an index of N",
     .arguments = "key longitude:double latitude:double radius:double unit=M|KM|FT|MI [WITHCOORD] "
                  "[WITHDIST] [WITHHASH] [count-block={COUNT count [ANY]}] [order=ASC|DESC]",
     .deprecated_since = "6.2.0",
     .replaced_by = "`GEOSEARCH` with the `BYRADIUS` argument"},
    {.name = "georadiusbymember",
     .arity = -5,
     .flags = kFlagWrite | kFlagDenyOom | kFlagMovableKeys | kFlagCollection,
     .acl = kAclGeo,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .rest_use = kKeyOverwrite | kKeyUpdate,
     .kind = RowKind::kManyKeys,
     .run = Run<Search<GeoQuery::Form::kRadiusByMember, true>>,
     .find_keys = RadiusKeys<5>,
     .summary = "Returns or stores the members within a distance of a member.",
     .since = "3.2.0",
     .group = "geo",
     .complexity = "O(log(N)+M*log(M)) for M members near the area in an index of N",
     .arguments = "key member radius:double unit=M|KM|FT|MI [WITHCOORD] [WITHDIST] [WITHHASH] "
                  "[count-block={COUNT count [ANY]}] [order=ASC|DESC] [store=storekey=STORE "
                  "key|storedistkey=STOREDIST key]",
     .deprecated_since = "6.2.0",
     .replaced_by =
         "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` and `FROMMEMBER` arguments"},
    {.name = "georadiusbymember_ro",
     .arity = -5,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclGeo,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Search<GeoQuery::Form::kRadiusByMember, false>>,
     .summary = "Like GEORADIUSBYMEMBER, but cannot store its result.",
     .since = "3.2.10",
     .group = "geo",
     .complexity = "O(log(N)+M*log(M)) for M members near the area in an index of N",
     .arguments = "key member radius:double unit=M|KM|FT|MI [WITHCOORD] [WITHDIST] [WITHHASH] "
                  "[count-block={COUNT count [ANY]}] [order=ASC|DESC]",
     .deprecated_since = "6.2.0",
     .replaced_by = "`GEOSEARCH` with the `BYRADIUS` and `FROMMEMBER` arguments"},
};

}  // namespace

std::span<const CommandRow> GeoSearchCommands() { return kSearchRows; }

}  // namespace kindred
