#include "json/json_lookup.h"

#include "absl/hash/hash.h"

namespace kindred {
namespace {

constexpr size_t kShortSearchMax = 64;
// An index costs about as much as so many passes through its container.
constexpr size_t kPassesPerIndex = 3;
constexpr size_t kElementsPerIndexEntry = 16;

}  // namespace

MemberIndex::MemberIndex(const JsonValue& object) : object_(object) {
  const size_t count = object.size();
  if (count > object.bytes().size()) FailAsDamaged();
  offsets_.resize(count + count / 2 + 1);
  for (JsonChildren members(object); members.Next();) {
    uint32_t& offset = offsets_[SlotOf(members->name)];
    if (offset == 0 && ++names_ > count) FailAsDamaged();
    offset = static_cast<uint32_t>(members->begin - object.begin());
  }
}

size_t MemberIndex::SlotOf(std::string_view name) const {
  size_t slot = absl::Hash<std::string_view>()(name) % offsets_.size();
  while (offsets_[slot] != 0) {
    std::string_view member = object_.bytes().substr(offsets_[slot]);
    if (TakeBytes(TakeVarint(&member), &member) == name) break;
    if (++slot == offsets_.size()) slot = 0;
  }
  return slot;
}

std::optional<JsonChild> MemberIndex::Find(std::string_view name) const {
  const uint32_t offset = offsets_[SlotOf(name)];
  if (offset == 0) return std::nullopt;
  JsonChildren members(object_);
  members.SkipTo(object_.begin() + offset);
  members.Next();
  return *members;
}

const JsonLookup::Searched* JsonLookup::IndexOf(const JsonValue& container) {
  if (searched_.empty()) return nullptr;
  const auto found = searched_.find(container.begin());
  if (found == searched_.end()) return nullptr;
  Searched& searched = found->second;
  if (searched.members.has_value() || !searched.elements.empty()) return &searched;
  if (searched.passed < kPassesPerIndex * container.size()) return nullptr;
  work_.Visit(kPassesPerIndex * container.size());
  if (container.is_object()) return searched.members.emplace(container), &searched;
  size_t count = 0;
  for (JsonChildren elements(container); elements.Next(); ++count) {
    if (count % kElementsPerIndexEntry == 0) searched.elements.push_back(elements->begin);
  }
  if (count != container.size()) FailAsDamaged();
  return &searched;
}

void JsonLookup::CountSearch(const JsonValue& container, size_t passed) {
  if (passed > kShortSearchMax) searched_[container.begin()].passed += passed;
}

std::optional<JsonChild> JsonLookup::Member(const JsonValue& object, std::string_view name) {
  work_.Visit();
  if (!object.is_object()) return std::nullopt;
  if (const Searched* const searched = IndexOf(object);
      searched != nullptr && searched->members.has_value()) {
    work_.Visit(1 + name.size() / kComparedBytesPerVisit);
    return searched->members->Find(name);
  }
  size_t passed = 0;
  for (JsonChildren members(object); members.Next(); ++passed, work_.Visit()) {
    if (SameText(members->name, name, work_)) return CountSearch(object, passed), *members;
  }
  CountSearch(object, passed);
  return std::nullopt;
}

std::optional<JsonChild> JsonLookup::Element(const JsonValue& array, size_t index) {
  work_.Visit();
  if (!array.is_array() || index >= array.size()) return std::nullopt;
  JsonChildren elements(array);
  if (const Searched* const searched = IndexOf(array)) {
    elements.SkipTo(searched->elements[index / kElementsPerIndexEntry]);
    index %= kElementsPerIndexEntry;
  }
  work_.Visit(index);
  CountSearch(array, index);
  for (size_t i = 0; i <= index; ++i) {
    if (!elements.Next()) FailAsDamaged();
  }
  return *elements;
}

const char* JsonLookup::ElementBegin(const JsonValue& array, size_t index) {
  const std::optional<JsonChild> element = Element(array, index);
  return element.has_value() ? element->begin : array.end();
}

}  // namespace kindred
