// Reads the store in the background, one page at a time. After each page it rests as the pacer says
// (repair/pacer.h). Its owner says where each page begins.
//
// Owned by a background job of one loop.
#ifndef KINDRED_LOOP_PACED_WALK_H_
#define KINDRED_LOOP_PACED_WALK_H_

#include <cstdint>
#include <utility>

#include "loop/waits.h"
#include "repair/pacer.h"

namespace kindred {

class PacedWalk {
 public:
  // Both outlive it. Without a pacer it does not rest: for a job that has to keep up with clients.
  PacedWalk(Waits& waits, Pacer* pacer, Waits::ThenWithPage on_page);
  PacedWalk(const PacedWalk&) = delete;

  bool is_reading() const { return is_reading_; }
  bool MayRead(const Turn& turn) const { return !is_reading_ && turn.now_ms >= read_at_ms_; }
  // REQUIRES: !is_reading()
  void Read(Outbox::Scan scan, const Turn& turn);
  // In the place of the rest that the last page has asked for.
  void RestUntil(uint64_t at_ms) { read_at_ms_ = at_ms; }
  // The page that is being read, if any, is of no use any more: the owner does not get it.
  void Discard() { is_discarded_ = is_reading_; }

 private:
  void OnPage(Page&& page, const Turn& turn);

  Waits& waits_;
  Pacer* const pacer_;
  const Waits::ThenWithPage on_page_;
  bool is_reading_ = false;
  bool is_discarded_ = false;
  uint64_t read_at_ms_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_LOOP_PACED_WALK_H_
