// The pages of a staged tree (coordinator/staged_run.h), and where they come from. It is the page
// source of the one command that makes the tree.
//
// A command that computes its result reads this node's pages, or those that have been fetched. They
// and its result stay in memory. One that copies a collection reads none: its tree is walked
// afterwards, so that only a batch of pages and the links to their neighbours are in memory at a
// time.
//
// Of one thread at a time.
#ifndef KINDRED_COORDINATOR_STAGED_PAGES_H_
#define KINDRED_COORDINATOR_STAGED_PAGES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "causal/record.h"
#include "value/pages.h"

namespace kindred {

class StagedPages final : public PageSource {
 public:
  // A page that has to be fetched.
  struct Wanted {
    std::string name;
    uint8_t db = 0;  // its owner's
    uint64_t hash = 0;
    size_t bytes = 0;  // about
    enum class Use : uint8_t { kRead, kCopiedNode, kCopiedValue } use = Use::kRead;
  };
  // Page numbers with their contents.
  using Batch = std::vector<std::pair<uint64_t, SharedBytes>>;

  // This node's copy of a page, if it has one. `db` is the owner's.
  using OwnPage = std::function<Record(std::string_view name, uint8_t db)>;

  StagedPages(const Dot& tree, size_t page_bytes, OwnPage own_page)
      : tree_(tree), page_bytes_(page_bytes), own_page_(std::move(own_page)) {}

  Found Read(const PageName& name, uint8_t db, uint64_t hash, SharedBytes* bytes) override;
  size_t missed() const override { return missed_; }
  Dot NameTree() override { return tree_; }
  size_t page_bytes() const override { return page_bytes_; }
  Random& random() override { return random_; }
  bool CopyPages(const PageName& from, uint8_t db,
                 std::span<const std::string_view> nodes) override;

  // What the last run has missed, or what is copied next; empty: there is no more.
  std::vector<Wanted> TakeWanted();
  // False: the record is not that page.
  bool OnFetched(const Wanted& page, const Record& record);

  void BeginRun() { missed_ = 0; }
  // The command has run, and has written these.
  void EndRuns(PageChanges made);
  // The next pages to write. Empty if none is in memory.
  Batch TakeBatch();

 private:
  void WantChildren(PageName tree, uint8_t db, std::string_view node);

  const Dot tree_;
  const size_t page_bytes_;
  const OwnPage own_page_;
  Random random_{0};
  size_t missed_ = 0;
  absl::flat_hash_map<std::string, SharedBytes> read_;  // by name; empty: it is wanted
  std::vector<Wanted> wanted_;                          // a stack, so the walk is depth first
  Batch copied_;
  PageChanges made_;
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_STAGED_PAGES_H_
