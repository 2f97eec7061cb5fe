#include "geo/geo_query.h"

#include "command/handler_tools.h"
#include "fmt/format.h"
#include "geo/geo_text.h"
#include "sorted_sets/sorted_set_tools.h"

namespace kindred {
namespace {

// Every member near a polygon is tested against each of its edges.
constexpr int64_t kPolygonVerticesMax = 10'000;

// Takes the arguments from left to right, so the first one that is wrong names the error.
class QueryParser {
 public:
  QueryParser(GeoQuery::Form form, bool may_store, Args args, SortedSet* set)
      : form_(form), may_store_(may_store), command_(args[0]), set_(set), rest_(args.subspan(2)) {}

  GeoQuery Parse() {
    TakeFixedArguments();
    while (!rest_.empty()) {
      if (TakeReplyOption()) continue;
      if (may_store_ && TakeStoreOption()) continue;
      if (!is_search() || !TakeAreaOption()) Fail(kSyntax);
    }
    CheckCombination();
    if (query_.count != 0 && !query_.takes_any && !query_.order.has_value())
      query_.order = Tree::Order::kAscending;
    return query_;
  }

 private:
  bool is_search() const { return form_ == GeoQuery::Form::kSearch; }

  std::string_view Next() {
    const std::string_view word = rest_.front();
    rest_ = rest_.subspan(1);
    return word;
  }

  // Takes the next word if it is `option`, and if that many values follow it.
  bool Take(std::string_view option, size_t values = 0) {
    if (rest_.size() <= values || !SameWord(rest_.front(), option)) return false;
    Next();
    return true;
  }

  void TakeFixedArguments() {
    switch (form_) {
      case GeoQuery::Form::kRadius:
        TakePoint();
        return TakeRadius();
      case GeoQuery::Form::kRadiusByMember:
        TakeMember();
        if (set_ != nullptr) return TakeRadius();
        rest_ = rest_.subspan(2);  // Redis does not look at them then
        return;
      case GeoQuery::Form::kSearch:
        query_.stores = may_store_;
        if (may_store_) Next();
        return;
    }
  }

  bool TakeReplyOption() {
    if (Take("withdist")) {
      query_.with_distance = true;
    } else if (Take("withhash")) {
      query_.with_hash = true;
    } else if (Take("withcoord")) {
      query_.with_point = true;
    } else if (Take("any")) {
      query_.takes_any = true;
    } else if (Take("asc")) {
      query_.order = Tree::Order::kAscending;
    } else if (Take("desc")) {
      query_.order = Tree::Order::kDescending;
    } else if (Take("count", 1)) {
      const int64_t count = IntegerArgument(Next());
      if (count <= 0) Fail("ERR COUNT must be > 0");
      query_.count = static_cast<uint64_t>(count);
    } else {
      return false;
    }
    return true;
  }

  bool TakeStoreOption() {
    const bool names_key = !is_search();
    const bool stores_distance = Take("storedist", names_key ? 1 : 0);
    if (!stores_distance && !(names_key && Take("store", 1))) return false;
    if (names_key) Next();
    query_.stores = true;
    query_.stores_distance = stores_distance;
    return true;
  }

  bool is_polygon() const { return !query_.area.vertices.empty(); }

  bool TakeAreaOption() {
    const bool has_other = has_point_ || has_member_ || has_radius_ || query_.area.is_box;
    if (!has_other && Take("bypolygon", 2)) {
      TakePolygon();
      return true;
    }
    if (is_polygon()) return false;
    if (!has_point_ && Take("frommember", 1)) {
      TakeMember();
    } else if (!has_member_ && Take("fromlonlat", 2)) {
      TakePoint();
    } else if (!query_.area.is_box && Take("byradius", 2)) {
      TakeRadius();
    } else if (!has_radius_ && Take("bybox", 3)) {
      TakeBox();
    } else {
      return false;
    }
    return true;
  }

  void TakePoint() {
    const std::string_view longitude = Next();
    query_.area.center = GeoPointArgument(longitude, Next());
    has_point_ = true;
  }

  void TakeMember() {
    const std::string_view member = Next();
    has_member_ = true;
    if (set_ == nullptr) return;
    const std::optional<double> score = set_->ScoreOf(member);
    if (!score.has_value()) Fail("ERR could not decode requested zset member");
    query_.area.center = GeoPoint::OfScore(*score);
  }

  void TakeRadius() {
    const double radius = ScoreArgument(Next(), "ERR need numeric radius");
    if (radius < 0) Fail("ERR radius cannot be negative");
    query_.unit_m = GeoUnitArgument(Next());
    query_.area.half_width_m = query_.area.half_height_m = radius * query_.unit_m;
    has_radius_ = true;
  }

  void TakeBox() {
    const double width = ScoreArgument(Next(), "ERR need numeric width");
    const double height = ScoreArgument(Next(), "ERR need numeric height");
    if (width < 0 || height < 0) Fail("ERR height or width cannot be negative");
    query_.unit_m = GeoUnitArgument(Next());
    query_.area.half_width_m = width * query_.unit_m / 2;
    query_.area.half_height_m = height * query_.unit_m / 2;
    query_.area.is_box = true;
  }

  void TakePolygon() {
    const int64_t count = IntegerArgument(Next(), "ERR invalid number of vertices");
    if (count < 3 || static_cast<uint64_t>(count) > rest_.size() / 2)
      Fail("ERR GEOSEARCH BYPOLYGON must have at least 3 vertices");
    if (count > kPolygonVerticesMax)
      Fail(fmt::format("ERR a polygon can have at most {} vertices", kPolygonVerticesMax));
    std::vector<GeoPoint> vertices(static_cast<size_t>(count));
    for (GeoPoint& vertex : vertices) {
      const std::string_view longitude = Next();
      vertex = GeoPointArgument(longitude, Next());
    }
    query_.area = GeoArea::Polygon(std::move(vertices));
  }

  void CheckCombination() const {
    if (query_.stores && query_.extras() > 0) {
      Fail(fmt::format("ERR {} is not compatible with WITHDIST, WITHHASH and WITHCOORD options",
                       is_search() ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS"));
    }
    if (is_search() && !is_polygon() && !has_member_ && !has_point_) {
      Fail(fmt::format("ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for {}",
                       command_));
    }
    if (is_search() && !is_polygon() && !has_radius_ && !query_.area.is_box)
      Fail(fmt::format("ERR exactly one of BYRADIUS and BYBOX can be specified for {}", command_));
    if (query_.takes_any && query_.count == 0) Fail("ERR the ANY argument requires COUNT argument");
  }

  const GeoQuery::Form form_;
  const bool may_store_;
  const std::string_view command_;
  SortedSet* const set_;
  Args rest_;
  GeoQuery query_;
  bool has_point_ = false, has_member_ = false, has_radius_ = false;
};

}  // namespace

GeoQuery GeoQuery::Parse(Form form, bool may_store, Args args, SortedSet* set) {
  return QueryParser(form, may_store, args, set).Parse();
}

}  // namespace kindred
