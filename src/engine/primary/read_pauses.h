// Pauses the writes of keys for a transaction that only reads them
// (docs/internals/transactions.md, "Reads of busy keys"). A pause promises nothing. It only makes
// the reader's validation likely to succeed, so it may end at any time.
//
// Readers pass a paused write until the first of them has finished. The write then waits for those
// up to the latest ticket that is there, and later readers wait for the write. So readers and
// writes take turns in groups, and a reader waits only for earlier ones, at any primary.
//
// Part of a Primary, under its lock.
#ifndef KINDRED_PRIMARY_READ_PAUSES_H_
#define KINDRED_PRIMARY_READ_PAUSES_H_

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "primary/key_locks.h"
#include "primary/write_tracker.h"
#include "state/timeout_extension.h"

namespace kindred {

struct Share;

struct ReadPause {
  std::shared_ptr<const Share> share;
  uint64_t ticket = 0;   // see Part
  uint64_t request = 0;  // of `loop`; 0: it has been answered
  uint32_t loop = 0;
  uint64_t until_ms = 0;
};

class ReadPauses {
 public:
  // All of them outlive it.
  struct Deps {
    const Rules& rules;
    const TimeoutExtension& timeout_extension;
    Stripe& stripe;
    KeyLocks& locks;
    WriteTracker& tracker;
  };

  // kLater: a Handover follows, which is kDone when no write of the keys is in flight any more.
  enum class Paused : uint8_t { kNow, kLater, kRefused };

  explicit ReadPauses(const Deps& deps) : deps_(deps) {}

  // New writes of the share's keys wait until its reader resumes them, or for a short time.
  Paused Pause(ReadPause pause, const Turn& turn);
  // The next EndExpired ends the reader's pauses. False: it has none.
  bool Expire(uint64_t ticket);
  void EndExpired(const Turn& turn);
  void AnswerReaders(const Turn& turn);  // that no longer wait for a write

  bool IsPaused(std::span<CachedRecord* const> entries, uint64_t last_reader = UINT64_MAX) const;
  // True: the batch is paused, and its operations are queued again after the readers.
  bool AwaitsReaders(OperationBatch& batch, const Turn& turn);
  void MakeWayFor(const Operation& operation);

  bool empty() const { return pauses_.empty(); }

 private:
  Paused StateOf(const ReadPause& pause);
  bool IsOver(uint64_t pause_until_ms, const Turn& turn) const;

  const Deps deps_;
  std::vector<ReadPause> pauses_;
  std::vector<uint64_t> paused_batches_;  // by number; some may have ended
};

}  // namespace kindred

#endif  // KINDRED_PRIMARY_READ_PAUSES_H_
