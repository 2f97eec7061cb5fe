// Random documents, paths and edits, beside a slow and obvious model on nlohmann-json's tree.
#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdlib>
#include <functional>
#include <nlohmann/json.hpp>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/random.h"
#include "base/splices.h"
#include "json/json_edits.h"
#include "json/json_numbers.h"
#include "tests/unit/commands/types/json/json_test.h"

namespace kindred {
namespace {

using Model = nlohmann::ordered_json;
using Selection = std::vector<Model*>;

Selection ChildrenOf(Model& value) {
  Selection children;
  for (auto it = value.begin(); value.is_structured() && it != value.end(); ++it)
    children.push_back(&*it);
  return children;
}

void AddDescendants(Model& value, Selection* out) {
  out->push_back(&value);
  for (Model* child : ChildrenOf(value)) AddDescendants(*child, out);
}

// Children first, since a change of their parent moves them. `change` may discard a value.
void ChangeSelected(Model& value, const std::set<Model*>& selected,
                    const std::function<void(Model&)>& change) {
  for (Model* child : ChildrenOf(value)) ChangeSelected(*child, selected, change);
  for (auto it = value.begin(); value.is_structured() && it != value.end();)
    it = it->is_discarded() ? value.erase(it) : std::next(it);
  if (selected.contains(&value)) change(value);
}

using Place = std::vector<std::string>;

void AddOutermostPlaces(Model& value, const Selection& selected, Place place,
                        std::vector<Place>* out) {
  if (std::ranges::count(selected, &value) > 0) return out->push_back(place);
  if (!value.is_structured()) return;
  place.emplace_back();
  for (const auto& child : value.items()) {
    place.back() = child.key();
    AddOutermostPlaces(child.value(), selected, place, out);
  }
}

Model* ValueAt(Model& value, std::span<const std::string> place) {
  if (place.empty()) return &value;
  for (const auto& child : value.items()) {
    if (child.key() == place[0]) return ValueAt(child.value(), place.subspan(1));
  }
  return nullptr;
}

class JsonModel : public JsonFixture {
 protected:
  std::string Name() { return {static_cast<char>('a' + random_.Below(4))}; }

  Model Value(int depth) {
    const uint64_t sort = random_.Below(depth > 0 ? 9 : 4);
    if (sort == 0) return nullptr;
    if (sort == 1) return random_.Chance(0.5);
    if (sort == 2) return static_cast<int>(random_.Below(200)) - 100;
    if (sort == 3) return std::string(random_.Below(2) * 120 + random_.Below(9), 's');
    Model container = sort % 2 == 0 ? Model::object() : Model::array();
    for (uint64_t left = random_.Below(6); left > 0; --left)
      (sort % 2 == 0 ? container[Name()] : container.emplace_back()) = Value(depth - 1);
    return container;
  }

  // Extends `path` by a step, and returns what that selects.
  Selection Step(Selection from, std::string* path) {
    if (random_.Chance(0.3)) {
      *path += "..";
      for (Model* value : std::exchange(from, {})) AddDescendants(*value, &from);
    }
    const std::string name = Name();
    const size_t index = random_.Below(3), sort = random_.Below(5);
    const std::string texts[] = {"[*]", "['" + name + "']", "[" + std::to_string(index) + "]",
                                 "[" + std::to_string(index) + "::2]",
                                 "[?(@ > 0 || @." + name + ")]"};
    *path += texts[sort];
    Selection to;
    for (Model* value : from) {
      size_t i = 0;
      for (Model* child : ChildrenOf(*value)) {
        const bool fits[] = {true, value->contains(name) && &(*value)[name] == child,
                             value->is_array() && i == index,
                             value->is_array() && i >= index && (i - index) % 2 == 0,
                             child->is_number() ? *child > 0 : child->contains(name)};
        if (fits[sort]) to.push_back(child);
        ++i;
      }
    }
    return to;
  }

  // Runs a write on the key, and returns what it does to one selected value.
  std::function<void(Model&)> Write(const std::string& path) {
    const Model value = Value(2);
    switch (random_.Below(8)) {
      case 0:
        Do({"json.set", "d", path, value.dump(), "xx"});
        return [=](Model& at) { at = value; };
      case 1:
        Do({"json.del", "d", path});
        return [](Model& at) { at = Model::value_t::discarded; };
      case 2:
        Do({"json.arrappend", "d", path, value.dump()});
        return [=](Model& at) { at.is_array() ? at.push_back(value) : void(); };
      case 3:
        Do({"json.arrinsert", "d", path, "0", value.dump()});
        return [=](Model& at) { at.is_array() ? void(at.insert(at.begin(), value)) : void(); };
      case 4:
        Do({"json.arrpop", "d", path});
        return [](Model& at) { at.is_array() && !at.empty() ? at.erase(at.size() - 1) : void(); };
      case 5:
        Do({"json.strappend", "d", path, R"("more")"});
        return
            [](Model& at) { at.is_string() ? void(at = at.get<std::string>() + "more") : void(); };
      case 6:
        Do({"json.numincrby", "d", path, "50"});
        return [](Model& at) { at.is_number() ? void(at = at.get<int>() + 50) : void(); };
      default:
        Do({"json.arrtrim", "d", path, "1", "1"});
        return [](Model& at) {
          if (at.is_array()) at = at.size() > 1 ? Model::array({at[1]}) : Model::array();
        };
    }
  }

  Random random_{1};
};

TEST_F(JsonModel, PathsSelectAndWritesChangeTheSameValues) {
  for (int round = 0; round < 1500; ++round) {
    Model model = {{"kept", std::string(random_.Below(2) * 2000, 'k')}, {"v", Value(4)}};
    Put(model.dump());
    std::string path = "$.v";
    Selection selection = {&model["v"]};
    for (uint64_t left = random_.Below(3); left > 0; --left) selection = Step(selection, &path);
    Model selected = Model::array();
    for (const Model* value : selection) selected.push_back(*value);
    ASSERT_EQ(Get(path), selected.dump()) << path << " of " << model;
    ChangeSelected(model, {selection.begin(), selection.end()}, Write(path));
    ASSERT_EQ(Get(), model.dump()) << "round " << round << ", " << path;
    const std::string stored = keys["d"].payload;
    Put(model.dump());
    ASSERT_EQ(stored, keys["d"].payload) << "round " << round;
  }
}

TEST_F(JsonModel, MsetWritesInOrderToThePlacesOfTheOldDocument) {
  for (int round = 0; round < 2000; ++round) {
    Model old = {{"a", Value(3)}, {"b", Value(3)}}, model = old;
    Put(old.dump());
    std::vector<std::string> command = {"json.mset"};
    int written = 0;
    while (command.size() < 16) {
      std::string path = "$";
      Selection selection = {&old};
      for (uint64_t left = random_.Below(4); left > 0; --left) selection = Step(selection, &path);
      if (selection.empty()) continue;
      const std::string name = Name();
      const bool adds = JsonPath::Parse(path).IsDefinite() && !selection[0]->contains(name);
      const Model value = Value(3);
      command.insert(command.end(),
                     {"d", adds ? path.append(".").append(name) : path, value.dump()});
      std::vector<Place> places;
      AddOutermostPlaces(old, selection, {}, &places);
      bool writes = false;
      for (const Place& place : places) {
        Model* const at = ValueAt(model, place);
        if (at == nullptr || (adds && (!at->is_object() || at->contains(name)))) continue;
        (adds ? (*at)[name] : *at) = value;
        writes = true;
      }
      written += writes ? 1 : 0;
    }
    ASSERT_EQ(RunWords(command), "+OK");
    ASSERT_EQ(std::ranges::count(events, ':'), written) << old << Model(command);
    ASSERT_EQ(Get(), model.dump()) << old << Model(command);
    const std::string stored = keys["d"].payload;
    Put(model.dump());
    ASSERT_EQ(stored, keys["d"].payload) << "round " << round;
  }
}

TEST_F(JsonModel, MergeIsTheMergePatchOfTheRfc) {
  for (int round = 0; round < 1000; ++round) {
    Model model = Value(3);
    const Model patch = Value(3);
    Put(model.dump());
    ASSERT_EQ(Do({"json.merge", "d", "$", patch.dump()}), "+OK");
    model.merge_patch(patch);
    ASSERT_EQ(Get(), model.dump()) << patch;
  }
}

TEST_F(JsonModel, EveryFloatComesBackAsItself) {
  for (int round = 0; round < 20'000; ++round) {
    const double value = round % 2 == 0
                             ? std::bit_cast<double>(random_.Next())
                             : static_cast<double>(random_.Below(9999)) *
                                   std::pow(10, static_cast<int>(random_.Below(30)) - 12);
    if (!std::isfinite(value)) continue;
    std::string text;
    AppendJsonFloat(value, &text);
    ASSERT_EQ(std::strtod(text.c_str(), nullptr), value) << text;
    ASSERT_TRUE(Model::parse(text).is_number_float()) << text;
  }
}

TEST_F(JsonModel, ASmallChangeOfALargeDocumentIsAFewBytes) {
  const Model large = {{"a", {{"text", std::string(100'000, 'x')}, {"z", 1}}}, {"b", 2}};
  Put(large.dump());
  std::string& stored = keys["d"].payload;
  JsonWork work(nullptr);
  JsonLookup lookup(work);
  JsonEdits edits(JsonValue(stored), work);
  edits.AppendToString(
      SearchPath(JsonValue(stored), JsonPath::Parse("a.text").steps, lookup).front(), "!");
  const JsonEdits::Result result = edits.Finish();
  ASSERT_FALSE(result.is_whole);
  EXPECT_LT(result.bytes.size(), 30u);
  ASSERT_TRUE(ApplySplices(result.bytes, &stored));
  EXPECT_EQ(Do({"json.strlen", "d", "a.text"}), ":100001");
  EXPECT_EQ(Get("$..['z','b']"), "[2,1]");
}

TEST_F(JsonModel, DamagedBytesFailTheCommandAndNotTheProcess) {
  int damaged = 0;
  for (int round = 0; round < 3000; ++round) {
    Run({"del", "d"});
    Put(Value(3).dump());
    std::string& stored = keys["d"].payload;
    stored[random_.Below(stored.size())] = static_cast<char>(random_.Below(12));
    damaged += Get("$..*").starts_with('-') ? 1 : 0;
    Write("$..[*]");
  }
  EXPECT_GT(damaged, 500);
}

}  // namespace

}  // namespace kindred
