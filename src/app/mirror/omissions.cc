#include "mirror/omissions.h"

#include "base/hash.h"
#include "base/quoted.h"
#include "fmt/format.h"

namespace kindred {
namespace {

constexpr uint64_t kOmissionsShownOfEachKind = 20;

uint64_t HashOfOmission(int64_t db, std::string_view name) {
  return Hash64(fmt::format("{} {}", db, name));
}

}  // namespace

void Omissions::Add(int64_t db, std::string_view name, const std::string& what) {
  const std::lock_guard lock(mutex_);
  const uint64_t hash = HashOfOmission(db, name);
  (db == kLibraries ? libraries_ : keys_).insert(hash);
  if (counts_[what] == kOmissionsShownOfEachKind || !shown_.insert(hash).second) return;
  ++counts_[what];
  display_.Say(db == kLibraries
                   ? fmt::format("the function library {} {}", Quoted(name), what)
                   : fmt::format("the key {} of database {} {}", Quoted(name), db, what));
}

bool Omissions::Contains(int64_t db, std::string_view name) const {
  const std::lock_guard lock(mutex_);
  return (db == kLibraries ? libraries_ : keys_).contains(HashOfOmission(db, name));
}

size_t Omissions::size() const {
  const std::lock_guard lock(mutex_);
  return keys_.size() + libraries_.size();
}

void Omissions::Remove(int64_t db, std::string_view name) {
  const std::lock_guard lock(mutex_);
  if (!keys_.empty()) keys_.erase(HashOfOmission(db, name));
}

void Omissions::ClearLibraries() {
  const std::lock_guard lock(mutex_);
  libraries_.clear();
}

void Omissions::ClearKeys() {
  const std::lock_guard lock(mutex_);
  keys_.clear();
}

}  // namespace kindred
