#include "coordinator/staged_pages.h"

#include <algorithm>

#include "base/hash.h"
#include "tree/node.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

// A batch ends with the page that reaches one of these.
constexpr size_t kStagedBatchPages = 255;
constexpr size_t kStagedBatchBytes = size_t{1} << 20;

}  // namespace

PageSource::Found StagedPages::Read(const PageName& name, uint8_t db, uint64_t hash,
                                    SharedBytes* bytes) {
  const auto [page, is_new] = read_.try_emplace(name.Encode());
  if (is_new) {
    Wanted wanted{page->first, db, hash, page_bytes_};
    if (!OnFetched(wanted, own_page_(wanted.name, db))) wanted_.push_back(std::move(wanted));
  }
  *bytes = page->second;
  if (!bytes->empty()) return Found::kYes;
  ++missed_;
  return Found::kMissed;
}

bool StagedPages::CopyPages(const PageName& from, uint8_t db,
                            std::span<const std::string_view> nodes) {
  for (std::string_view node : nodes) WantChildren(from, db, node);
  return true;
}

void StagedPages::WantChildren(PageName tree, uint8_t db, std::string_view node) {
  const bool is_leaf = LevelOf(node) == 0;
  for (EntryReader in(EntriesOf(node)); !in.AtEnd();) {
    const NodeEntry entry = in.Next();
    if (!entry.is_link) continue;
    const PageLink link = entry.link();
    tree.number = link.number;
    wanted_.push_back({tree.Encode(), db, link.hash, is_leaf ? link.size : page_bytes_,
                       is_leaf ? Wanted::Use::kCopiedValue : Wanted::Use::kCopiedNode});
  }
}

std::vector<StagedPages::Wanted> StagedPages::TakeWanted() {
  std::vector<Wanted> next;
  for (size_t bytes = 0;
       !wanted_.empty() && next.size() < kStagedBatchPages && bytes < kStagedBatchBytes;) {
    const bool is_of_same_owner = next.empty() || PageName::Decode(wanted_.back().name)->owner ==
                                                      PageName::Decode(next.front().name)->owner;
    if (!is_of_same_owner) break;  // one primary answers for all
    bytes += wanted_.back().bytes;
    next.push_back(std::move(wanted_.back()));
    wanted_.pop_back();
  }
  return next;
}

bool StagedPages::OnFetched(const Wanted& page, const Record& record) {
  const auto found = std::ranges::find_if(record.versions, [&](const Version& version) {
    return version.kind == Kind::kPage && Hash64(version.payload) == page.hash;
  });
  if (found == record.versions.end()) return false;
  if (page.use == Wanted::Use::kRead) {
    read_[page.name] = found->payload;
    return true;
  }
  const PageName name = *PageName::Decode(page.name);
  copied_.emplace_back(name.number, found->payload);
  try {
    if (page.use == Wanted::Use::kCopiedNode) WantChildren(name, page.db, found->payload);
  } catch (const CommandError&) {
    return false;
  }
  return true;
}

void StagedPages::EndRuns(PageChanges made) {
  read_.clear();
  made_ = std::move(made);
}

StagedPages::Batch StagedPages::TakeBatch() {
  Batch batch = std::exchange(copied_, {});
  for (size_t bytes = 0;
       !made_.pages.empty() && batch.size() < kStagedBatchPages && bytes < kStagedBatchBytes;) {
    const auto page = made_.pages.extract(made_.pages.begin());
    bytes += page.mapped()->size();
    batch.emplace_back(page.key(), std::string(*page.mapped()));
  }
  return batch;
}

}  // namespace kindred
