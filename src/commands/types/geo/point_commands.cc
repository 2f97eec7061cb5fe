#include <optional>
#include <vector>

#include "command/handler_tools.h"
#include "geo/geo_families.h"
#include "geo/geo_text.h"
#include "sorted_sets/sorted_set_tools.h"

namespace kindred {
namespace {

void Geoadd(CommandKeys& keys, Args args, ReplyWriter& reply) {
  ZaddOptions options;
  Args rest = args.subspan(2);
  for (; !rest.empty(); rest = rest.subspan(1)) {
    if (SameWord(rest.front(), "nx")) {
      options.only_new = true;
    } else if (SameWord(rest.front(), "xx")) {
      options.only_existing = true;
    } else if (SameWord(rest.front(), "ch")) {
      options.counts_changed = true;
    } else {
      break;
    }
  }
  if (rest.empty() || rest.size() % 3 != 0) Fail(kSyntax);
  if (options.only_new && options.only_existing) Fail(kSyntax);
  std::vector<ZaddPair> pairs;
  pairs.reserve(rest.size() / 3);
  for (size_t i = 0; i < rest.size(); i += 3)
    pairs.push_back({GeoPointArgument(rest[i], rest[i + 1]).Score(), rest[i + 2]});
  AddToSortedSet(keys[0], options, pairs, reply);
}

// Visits the position of each of `members`; nothing for one that is not there.
void ForEachPoint(CommandKey& key, Args members,
                  absl::FunctionRef<void(const std::optional<GeoPoint>&)> visit) {
  std::optional<SortedSet> set = ReadSortedSet(key);
  ForEachElement(members.size(), [&](size_t i) {
    const std::optional<double> score = set.has_value() ? set->ScoreOf(members[i]) : std::nullopt;
    score.has_value() ? visit(GeoPoint::OfScore(*score)) : visit(std::nullopt);
  });
}

void Geopos(CommandKeys& keys, Args args, ReplyWriter& reply) {
  reply.Array(args.size() - 2);
  ForEachPoint(keys[0], args.subspan(2), [&](const std::optional<GeoPoint>& point) {
    point.has_value() ? ReplyGeoPoint(*point, reply) : reply.NilArray();
  });
}

void Geohash(CommandKeys& keys, Args args, ReplyWriter& reply) {
  reply.Array(args.size() - 2);
  ForEachPoint(keys[0], args.subspan(2), [&](const std::optional<GeoPoint>& point) {
    point.has_value() ? reply.Bulk(point->Geohash()) : reply.Nil();
  });
}

void Geodist(CommandKeys& keys, Args args, ReplyWriter& reply) {
  if (args.size() > 5) Fail(kSyntax);
  const double unit_m = args.size() == 5 ? GeoUnitArgument(args[4]) : 1;
  std::vector<GeoPoint> points;
  ForEachPoint(keys[0], args.subspan(2, 2), [&](const std::optional<GeoPoint>& point) {
    if (point.has_value()) points.push_back(*point);
  });
  if (points.size() < 2) return reply.Nil();
  ReplyGeoDistance(points[0].MetersTo(points[1]) / unit_m, reply);
}

constexpr CommandRow kPointRows[] = {
    {.name = "geoadd",
     .arity = -5,
     .flags = kFlagWrite | kFlagDenyOom | kFlagCollection,
     .acl = kAclGeo,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite | kKeyUpdate,
     .kind = RowKind::kWrite,
     .run = Run<Geoadd>,
     .summary = "Adds members with their positions to a geospatial index, or moves them.",
     .since = "3.2.0",
     .group = "geo",
     .complexity = "O(M*log(N)) for M members in a sorted set of N",
     .arguments =
         "key [condition=NX|XX] [change=CH] data={longitude:double latitude:double member}..."},
    {.name = "geopos",
     .arity = -2,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclGeo,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Geopos>,
     .summary = "Tells the coordinates at which members are stored.",
     .since = "3.2.0",
     .group = "geo",
     .complexity = "O(M*log(N)) for M members in a sorted set of N",
     .arguments = "key [member]..."},
    {.name = "geohash",
     .arity = -2,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclGeo,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Geohash>,
     .summary = "Encodes where members are, in a geohash for each.",
     .since = "3.2.0",
     .group = "geo",
     .complexity = "O(M*log(N)) for M members in a sorted set of N",
     .arguments = "key [member]..."},
    {.name = "geodist",
     .arity = -4,
     .flags = kFlagReadonly | kFlagCollection,
     .acl = kAclGeo,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly | kKeyAccess,
     .kind = RowKind::kRead,
     .run = Run<Geodist>,
     .summary = "Measures how far apart two members are.",
     .since = "3.2.0",
     .group = "geo",
     .complexity = "O(log(N)) for a sorted set of N members",
     .arguments = "key member1 member2 [unit=M|KM|FT|MI]"},
};

}  // namespace

std::span<const CommandRow> GeoPointCommands() { return kPointRows; }

}  // namespace kindred
