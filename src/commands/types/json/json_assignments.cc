#include "json/json_assignments.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/splices.h"
#include "json/sorted_merge.h"

namespace kindred {
namespace {

std::string EncodedMember(std::string_view name, std::string_view value) {
  std::string member;
  JsonEncoder(&member).Name(name);
  return std::move(member.append(value));
}

void ApplyAlone(JsonAssignment& assignment, JsonDocument& document) {
  for (const JsonMatch& place : assignment.places) {
    if (assignment.new_member.has_value()) {
      if (!place.value.is_object()) return;
      document.edits().Insert(place.value, place.value.end(),
                              EncodedMember(*assignment.new_member, assignment.bytes), 1, 0);
    } else if (place.parent == nullptr) {
      document.Assign(std::move(assignment.bytes));
    } else {
      document.edits().Replace(place, assignment.bytes);
    }
    assignment.has_written = true;
  }
}

// Goes through the places of all assignments in the order of the old document, and knows for each
// place what it holds as time passes. Assignment i happens at time i + 1.
class AssignmentWalk {
 public:
  AssignmentWalk(std::span<JsonAssignment> assignments, JsonLookup& lookup)
      : assignments_(assignments), lookup_(lookup) {
    for (const JsonAssignment& assignment : assignments) places_.Add(assignment.places.begin());
  }

  void Apply(JsonDocument& document) {
    const JsonValue root = document.root();
    if (auto bytes = Visit(root, {{0, JsonMatch{root}}}, document.edits()))
      document.Assign(std::move(*bytes));
  }

 private:
  struct Version {
    size_t since = 0;
    std::optional<JsonMatch> match;  // nothing: the place does not exist
  };
  using Versions = std::vector<Version>;  // by time, from 0

  struct History {
    Versions versions;
    std::string added;  // members, to the last version
    size_t added_count = 0;
  };

  bool HasPlaceIn(const JsonValue& old) const {
    return !places_.done() && places_.item().value.begin() < old.end();
  }

  // `inherited` come from the assignments to places around `old`, and `edits` are those of the last
  // of them. Returns the value that replaces that one, if any does.
  std::optional<std::string> Visit(const JsonValue& old, const Versions& inherited,
                                   JsonEdits& edits) {
    const History history = TakeAssignmentsTo(old, inherited);
    const size_t since = history.versions.back().since;
    if (since == inherited.back().since) return EditWithin(old, history, edits), std::nullopt;
    const std::string& assigned = assignments_[since - 1].bytes;
    JsonEdits own_edits(JsonValue(assigned), lookup_.work());
    EditWithin(old, history, own_edits);
    if (own_edits.empty()) return assigned;
    JsonEdits::Result result = own_edits.Finish();
    if (result.is_whole) return std::move(result.bytes);
    std::string bytes = assigned;
    const bool fits = ApplySplices(result.bytes, &bytes);
    CHECK(fits);
    return bytes;
  }

  History TakeAssignmentsTo(const JsonValue& old, std::span<const Version> inherited) {
    History history;
    std::set<std::string_view> added_names;
    const auto begin_version = [&](const Version& version) {
      history.versions.push_back(version);
      history.added.clear();
      history.added_count = 0;
      added_names.clear();
    };
    for (; !places_.done() && places_.item().value.begin() == old.begin(); places_.Advance()) {
      const size_t now = places_.sequence() + 1;
      for (; !inherited.empty() && inherited[0].since < now; inherited = inherited.subspan(1))
        begin_version(inherited[0]);
      const std::optional<JsonMatch> current = history.versions.back().match;
      if (!current.has_value()) continue;
      JsonAssignment& assignment = assignments_[now - 1];
      if (const std::optional<std::string>& name = assignment.new_member; name.has_value()) {
        if (!current->value.is_object() || lookup_.Member(current->value, *name).has_value() ||
            !added_names.insert(*name).second)
          continue;
        history.added += EncodedMember(*name, assignment.bytes);
        ++history.added_count;
      } else {
        begin_version({now, JsonMatch{JsonValue(assignment.bytes)}});
      }
      assignment.has_written = true;
    }
    for (const Version& version : inherited) begin_version(version);
    return history;
  }

  void EditWithin(const JsonValue& old, const History& history, JsonEdits& edits) {
    if (const auto& last = history.versions.back().match;
        last.has_value() && history.added_count > 0)
      edits.Insert(last->value, last->value.end(), history.added, history.added_count, 0);
    Versions inherited;
    size_t index = 0;
    for (JsonChildren children(old); HasPlaceIn(old) && children.Next(); ++index) {
      lookup_.work().Visit();
      if (!HasPlaceIn(children->value)) continue;
      inherited = {{0, JsonMatch::Of(old, *children)}};
      for (const Version& version : std::span(history.versions).subspan(1))
        inherited.push_back({version.since, ChildOf(version, old.is_array() ? std::to_string(index)
                                                                            : children->name)});
      const std::optional<std::string> bytes = Visit(children->value, inherited, edits);
      if (const auto& last = inherited.back().match; last.has_value() && bytes.has_value())
        edits.Replace(*last, *bytes);
    }
  }

  // Redis keeps each step as text, so a position can name a member, and the reverse.
  std::optional<JsonMatch> ChildOf(const Version& version, std::string_view step) {
    lookup_.work().Visit();
    if (!version.match.has_value()) return std::nullopt;
    const JsonValue& parent = version.match->value;
    std::optional<JsonChild> child = lookup_.Member(parent, step);
    if (parent.is_array()) {
      lookup_.work().Visit(step.size() / kComparedBytesPerVisit);
      if (step.starts_with('+')) step.remove_prefix(1);
      size_t index = SIZE_MAX;
      if (std::from_chars(step.begin(), step.end(), index).ptr == step.end())
        child = lookup_.Element(parent, index);
    }
    return child.has_value() ? std::optional(JsonMatch::Of(parent, *child)) : std::nullopt;
  }

  const std::span<JsonAssignment> assignments_;
  JsonLookup& lookup_;
  SortedMerge<JsonMatches::Cursor> places_;
};

}  // namespace

JsonAssignment::JsonAssignment(JsonDocument& document, const JsonPath& path, JsonMatches matches,
                               ParsedJson value)
    : places(std::move(matches)), bytes(std::move(value.bytes)) {
  if (!document.exists()) {
    if (!path.is_root()) Fail("ERR new objects must be created at the root");
    places.Add({});
  } else if (places.empty()) {
    if (!path.IsDefinite()) Fail("ERR wrong static path");
    if (path.steps.back().names.empty()) Fail("ERR array index out of range");
    new_member = path.steps.back().names[0];
    places = SearchPath(document.root(), std::span(path.steps).first(path.steps.size() - 1),
                        document.lookup());
    ++value.depth;
  }
  places.KeepOutermost(document.lookup().work());
  if (value.depth == 0) return;
  for (const JsonMatch& place : places) {
    if (place.value.depth() + value.depth > kJsonDepthMax) Fail(kJsonTooDeep);
  }
}

void ApplyAssignments(std::span<JsonAssignment> assignments, JsonDocument& document) {
  if (assignments.size() > 1 && document.exists())
    return AssignmentWalk(assignments, document.lookup()).Apply(document);
  // A new document has no other place than its root.
  for (JsonAssignment& assignment : assignments) ApplyAlone(assignment, document);
}

}  // namespace kindred
