// What keys hold while the operations of a batch run on them, one after the other, each on what
// those before it have left. Primaries and coordinators both compute with it; nothing is written by
// that.
//
// An operation may touch a key that it has not declared. If that key has a draft here it gets that
// one. Otherwise the owner is asked to *discover* the key, and may add it on the spot. If it does
// not, the operation's run is void and says what it has missed (script/script_context.h).
//
// A value on the stack of one thread. Record keys and records outlive it.
#ifndef KINDRED_REQUEST_SHARED_DRAFTS_H_
#define KINDRED_REQUEST_SHARED_DRAFTS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "request/commands.h"
#include "request/long_run.h"
#include "request/rules.h"
#include "script/script_context.h"
#include "value/change.h"

namespace kindred {

class SharedDrafts {
 public:
  struct How {
    bool buries = false;     // to delete what is dead counts, as it has siblings
    bool may_undo = false;   // Undo may follow
    bool may_weigh = false;  // and so may Weigh
    Dot unguarded_dot = {};  // see Call
    bool is_replica_away = false;
    const LongRun* computed = nullptr;  // its result is taken in place of running the commands
  };

  SharedDrafts(const Rules& rules, uint64_t now_ms);

  // Keys are numbered in this order. REQUIRES: it is not here yet.
  void Add(std::string_view record_key, const Record& record);
  void Reserve(size_t keys) { given_.reserve(keys); }
  size_t size() const { return given_.size() + discovered_.size(); }
  Draft& operator[](size_t place) { return At(place).draft; }
  std::string_view KeyAt(size_t place) { return At(place).record_key; }
  // `hint`: where it may be. REQUIRES: it is here.
  size_t PlaceOf(std::string_view record_key, size_t hint);

  // May call Add for the key.
  std::function<void(std::string_view key, uint8_t db)> discover;

  // Runs the commands and writes the reply. False: a script has wanted more than it got, and
  // `call.script` says what. The drafts then have what it did with its guesses.
  // REQUIRES: their keys are here.
  bool Run(const Commands& commands, Call call, How how, std::string* reply);
  // The places of the keys of the last run: the declared ones in their order, then the others.
  std::span<const size_t> touched() const { return touched_; }
  // Takes back what the last run has done.
  void Undo();
  // By how much the last run has made keys larger, and others smaller. Zeros without `may_weigh`.
  struct Balance {
    size_t added_bytes = 0;
    size_t freed_bytes = 0;
  };
  Balance Weigh();

  // Visits the pages that the drafts' collections have changed; null: it is deleted. `visit` may
  // add keys.
  void ForChangedPages(
      absl::FunctionRef<void(std::string_view key, uint8_t db, const std::string* bytes)> visit);
  std::optional<size_t> Find(std::string_view key, uint8_t db);

  bool AnyChanged();
  std::vector<Change> TakeChanges();  // by key

 private:
  struct Slot {
    std::string_view record_key;
    Draft draft;
    uint32_t run = 0;  // that has touched it last
  };

  Slot& At(size_t place) {
    return place < given_.size() ? given_[place] : *discovered_[place - given_.size()];
  }
  KeyDraft KeyDraftAt(size_t place);
  void Touch(size_t place);
  size_t BytesAt(size_t place);
  bool SeeMerged(const Commands& commands) const;
  void Merge(size_t place, const Commands& commands, const Call& call);
  void Offer(const Commands& commands, const Call& call);
  void TakeComputed(const LongRun& run, const Call& call, ReplyWriter& reply);
  bool WatchesHold(const Commands& commands, const Call& call);
  bool RunEach(const Commands& commands, Call call, std::string* bytes);

  const Rules& rules_;
  const uint64_t now_ms_;
  absl::InlinedVector<Slot, 1> given_;  // before the first run
  std::vector<std::unique_ptr<Slot>> discovered_;
  // Of the first so many keys; it grows when it is needed.
  absl::flat_hash_map<std::pair<std::string_view, uint8_t>, size_t> places_;
  size_t indexed_ = 0;

  uint32_t run_ = 0;
  How how_;
  absl::InlinedVector<size_t, 2> touched_;
  std::vector<Draft> before_;         // of those, if the run may be undone
  std::vector<size_t> bytes_before_;  // and if it may be weighed
};

}  // namespace kindred

#endif  // KINDRED_REQUEST_SHARED_DRAFTS_H_
