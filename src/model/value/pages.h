// The pages of large collections (tree/tree.h). A page is an ordinary guarded record in the slot of
// the key that owns it. Its parent holds the hash of its bytes, so a page with the right hash is
// right wherever it came from, and reading one takes no lock, lease or quorum. Every change of a
// page changes the owner's value too, and both are written as one group.
//
//   name := tree_actor:u64 tree_time:u64 number:u64 owner        in the owner's database, flagged
//
// A RENAME within a slot *hands the pages over*: they keep the name of their first owner. The
// collection's value then has that name, and the tree's *owner page* has the present one, so that
// the reaper finds the root (maintenance/tree_reaper.h). That needs data format 7.
//
//   renamed := renames:varint key                                in both places
#ifndef KINDRED_VALUE_PAGES_H_
#define KINDRED_VALUE_PAGES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/random.h"
#include "causal/dot.h"
#include "causal/shared_bytes.h"

namespace kindred {

struct PageName {
  Dot tree;
  uint64_t number = 0;
  std::string_view owner;

  std::string Encode() const;
  // `owner` is a view into `name`.
  static std::optional<PageName> Decode(std::string_view name);
};

// No parent links to it, and the collection's head does not count it.
inline constexpr uint64_t kOwnerPage = uint64_t{1} << 63;
bool IsOwnerPage(std::string_view name);

struct Renamed {
  uint64_t renames = 0;  // so far, so that an owner page never has the same bytes again
  std::string_view key;

  std::string Encode() const;
  // `key` is a view into `bytes`.
  static std::optional<Renamed> Decode(std::string_view bytes);
};

// What one command may change of one collection, in one group or transaction.
inline constexpr size_t kChangedPagesMax = 50'000;
// What one write deletes of the pages that a trim has detached (tree/detached.h).
inline constexpr size_t kPrunedPagesMax = 512;
// With this the anchor of a staged tree begins (request/staged_trees.h).
inline constexpr std::string_view kAnchorPrefix = "\xffstaged until ";

// What commands have done to the pages of one tree, by number. Null: it is deleted.
struct PageChanges {
  Dot tree;
  std::string owner;  // as in their names
  std::map<uint64_t, std::shared_ptr<const std::string>> pages;
};

// What a command on collections needs of the node that runs it. Of one thread.
class PageSource {
 public:
  enum class Found : uint8_t {
    kYes,
    kMissed,   // the source has noted that: the run is void, and is repeated with the page
    kDamaged,  // no replica has it
  };

  virtual ~PageSource() = default;

  // `db` is the owner's.
  virtual Found Read(const PageName& name, uint8_t db, uint64_t hash, SharedBytes* bytes) = 0;
  // How often it has answered kMissed.
  virtual size_t missed() const = 0;
  // Spends *fuel*, of which a unit is up to about a microsecond. False: the run takes too long for
  // this thread. That counts as a miss, and the run is repeated on a worker (request/long_run.h).
  virtual bool Spend(uint64_t /*fuel*/) { return true; }
  virtual Dot NameTree() = 0;
  // The size at which a page is split.
  virtual size_t page_bytes() const = 0;
  // The same numbers in every run of a command, so that a repeated run wants the same pages.
  virtual Random& random() = 0;
  // True: the source itself gives the new tree all pages below these nodes of the tree `from`.
  virtual bool CopyPages(const PageName& /*from*/, uint8_t /*db*/,
                         std::span<const std::string_view> /*nodes*/) {
    return false;
  }
};

// For a collection that has to stay in one value. It misses every page that is read or made.
class NoPages final : public PageSource {
 public:
  static constexpr size_t kPageBytes = 8192;  // a root may have twice that

  Found Read(const PageName&, uint8_t, uint64_t, SharedBytes*) override {
    ++missed_;
    return Found::kMissed;
  }
  size_t missed() const override { return missed_; }
  Dot NameTree() override { return {0, ++missed_}; }
  size_t page_bytes() const override { return kPageBytes; }
  Random& random() override { return random_; }

 private:
  size_t missed_ = 0;
  Random random_{0};
};

}  // namespace kindred

#endif  // KINDRED_VALUE_PAGES_H_
