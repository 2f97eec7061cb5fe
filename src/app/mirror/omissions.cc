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
  if (!hashes_.insert(HashOfOmission(db, name)).second) return;
  if (++counts_[what] > kOmissionsShownOfEachKind) return;
  display_.Say(db == kLibraries
                   ? fmt::format("the function library {} {}", Quoted(name), what)
                   : fmt::format("the key {} of database {} {}", Quoted(name), db, what));
}

bool Omissions::Contains(int64_t db, std::string_view name) const {
  const std::lock_guard lock(mutex_);
  return hashes_.contains(HashOfOmission(db, name));
}

size_t Omissions::size() const {
  const std::lock_guard lock(mutex_);
  return hashes_.size();
}

void Omissions::Clear() {
  const std::lock_guard lock(mutex_);
  hashes_.clear();
  counts_.clear();
}

}  // namespace kindred
