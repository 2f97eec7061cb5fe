// Compares some slots with one peer, by the key ranges of anti-entropy (repair/key_ranges.h). Each
// indexed key that differs is read at a quorum with that peer, which repairs it or has it
// confirmed, until this node shows what was read. Unlike anti-entropy it therefore ends with a
// guarantee: this node has every committed write that the peer had, and shows none that may still
// be lost.
//
// It never fails. Its owner drops it if it makes no progress. Of one loop.
#ifndef KINDRED_SCATTER_SLOT_COMPARISON_H_
#define KINDRED_SCATTER_SLOT_COMPARISON_H_

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "indexing/indexes.h"
#include "repair/key_ranges.h"
#include "scatter/search_deps.h"

namespace kindred {

class SlotComparison : public std::enable_shared_from_this<SlotComparison> {
 public:
  // In the ids of its questions, and in none of anti-entropy's.
  static constexpr uint64_t kIdBit = uint64_t{1} << 63;

  // `slots` are in order. `keys` are read in any case. `deps` outlives it.
  SlotComparison(const SearchDeps& deps, std::shared_ptr<const Indexes::Snapshot> indexes,
                 Peer peer, const std::vector<uint16_t>& slots,
                 const std::vector<std::string>& keys);

  // `on_done` may run at once.
  void Begin(Waits::Then on_done, const Turn& turn);
  bool Awaits(Peer from, uint64_t id) const {
    return from == peer_ && ask_.has_value() && ask_->id == id;
  }
  void OnTell(const RangeTell& tell, const Turn& turn);  // REQUIRES: Awaits

  Peer peer() const { return peer_; }
  uint64_t progress_ms() const { return progress_ms_; }

 private:
  struct Range {
    std::string from, until;
  };

  void GoOn(const Turn& turn);
  void OnPage(const Page& page, const Turn& turn);
  void Read(const std::string& key, const Turn& turn);
  void Verify(const std::string& key, const Record& read, const Turn& turn);
  void ReadLater(const std::string& key);

  const SearchDeps& deps_;
  const std::shared_ptr<const Indexes::Snapshot> indexes_;
  const Peer peer_;
  Waits::Then on_done_;
  uint64_t progress_ms_ = 0;
  std::deque<Range> ranges_;  // that are left
  KeyHashes ours_;            // of the page that is asked about
  std::optional<RangeAsk> ask_;
  std::deque<std::string> keys_;  // to be read before the next page
  size_t reading_ = 0;
  bool is_starting_ = false;  // GoOn runs
};

}  // namespace kindred

#endif  // KINDRED_SCATTER_SLOT_COMPARISON_H_
