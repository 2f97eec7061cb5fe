// Answers the reads of another node's range stream (maintenance/range_stream.h) from the disk. It
// keeps nothing between two frames, so either end may die and the stream go on.
//
// Each loop's Node has one.
#ifndef KINDRED_MAINTENANCE_RANGE_SOURCE_H_
#define KINDRED_MAINTENANCE_RANGE_SOURCE_H_

#include <cstdint>
#include <string>

#include "loop/waits.h"
#include "message/range_messages.h"
#include "repair/pacer.h"
#include "request/settings.h"
#include "state/dot_clock.h"
#include "state/flush_watermarks.h"
#include "state/stripes.h"
#include "store/store.h"

namespace kindred {

class RangeSource {
 public:
  // All of them outlive it.
  struct Deps {
    const Settings& settings;
    Store& store;
    Stripes& stripes;
    DotClock& clock;
    const FlushWatermarks& flushes;
    Pacer& pacer;
    Waits& waits;
  };
  explicit RangeSource(const Deps& deps) : deps_(deps) {}

  void OnRangeRead(LinkId link, const RangeRead& read, const Turn& turn);

 private:
  // `page` was read when `sequence` was durable.
  void AddPage(const RangeRead& read, uint64_t sequence, Page&& page, RangeFrame* frame);
  bool IsShown(uint32_t vnode, uint64_t sequence, const std::string& key, const Record& stored);

  const Deps deps_;
};

}  // namespace kindred

#endif  // KINDRED_MAINTENANCE_RANGE_SOURCE_H_
