#include "tree/page_set.h"

#include <memory>
#include <utility>

#include "base/hash.h"
#include "resp/errors.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr uint64_t kFuelToFindPage = 24;
constexpr uint64_t kFuelToWritePage = 2;
constexpr uint64_t kReadBytesPerFuel = 1024;

}  // namespace

// No PageMissing, behind which commands go on. The run is void, so nobody sees the error.
void PageSet::Spend(uint64_t fuel) {
  if (!source_.Spend(fuel)) Fail("ERR the command takes too long");
}

std::string_view PageSet::Read(const PageLink& link) {
  const std::optional<std::string_view> bytes = TryRead(link);
  if (!bytes.has_value()) throw PageMissing();
  return *bytes;
}

std::optional<std::string_view> PageSet::TryRead(const PageLink& link) {
  Spend(1);
  for (const PageChanges* changes : {&std::as_const(changes_), &earlier_}) {
    if (changes == &earlier_ && earlier_.tree != head_.tree) break;
    const auto found = changes->pages.find(link.number);
    if (found == changes->pages.end()) continue;
    if (found->second == nullptr) FailAsDamaged();
    return *found->second;
  }
  const auto [page, is_new] = read_.try_emplace(link.number);
  if (is_new) {
    if (read_.size() > kReadMax) Fail(kTooManyPagesRead);
    const PageSource::Found found =
        source_.Read({head_.tree, link.number, owner_}, db_, link.hash, &page->second);
    if (found == PageSource::Found::kDamaged) FailAsDamaged();
    if (found == PageSource::Found::kMissed) page->second = {};
    has_missed_ = has_missed_ || page->second.empty();
    Spend(kFuelToFindPage + page->second.size() / kReadBytesPerFuel);
  }
  if (page->second.empty()) return std::nullopt;
  return page->second;
}

PageLink PageSet::Write(uint64_t number, std::string bytes) {
  Spend(number != 0 ? kFuelToWritePage : kFuelToFindPage);
  NameTree();
  const PageLink link{number != 0 ? number : head_.next_page++, 0, Hash64(bytes)};
  ++head_.pages;
  head_.page_bytes += bytes.size();
  changes_.pages[link.number] = std::make_shared<const std::string>(std::move(bytes));
  CheckChanged(changes_.pages.size());
  return link;
}

void PageSet::Free(uint64_t number, size_t bytes) {
  --head_.pages;
  head_.page_bytes -= bytes;
  if (number >= first_new_page_) {
    changes_.pages.erase(number);
  } else {
    changes_.pages[number] = nullptr;
    CheckChanged(changes_.pages.size());
  }
}

void PageSet::CheckChanged(size_t pages) const {
  if (pages <= changed_max_) return;
  // It counts as long, so that it leaves a pipeline's segment. By itself it can be staged.
  source_.Spend(pages * kFuelToWritePage);
  Fail(std::string(kTooManyPagesChanged) + std::to_string(changed_max_) +
       " pages of a collection; nothing was done");
}

void PageSet::NameTree() {
  if (owner_.size() > kOwnerBytesMax) Fail(kOwnerTooLong);
  if (head_.tree.time == 0) head_.tree = source_.NameTree();
}

bool PageSet::LeaveCopyToSource(const PageSet& other, std::span<const std::string_view> nodes) {
  if (!source_.CopyPages({other.head_.tree, 0, other.owner_}, other.db_, nodes)) return false;
  NameTree();
  head_.pages = other.head_.pages;
  head_.page_bytes = other.head_.page_bytes;
  return true;
}

PageChanges PageSet::TakeChanges() {
  changes_.tree = head_.tree;
  if (!changes_.pages.empty()) changes_.owner = owner_;
  return std::exchange(changes_, {});
}

}  // namespace kindred
