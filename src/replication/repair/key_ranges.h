// The lowest level of anti-entropy: finds the few keys on which two replicas differ without
// exchanging all keys. One replica splits its keys into ranges and sends a digest of each. The
// other answers with its keys in the ranges that differ.
//
//     asker holds    a b c | d e f | g h i      RangeAsk:  digests of 3 ranges
//     the other      a b c | d e'f | g h i      RangeTell: range 1: d e' f
//     so e differs
//
// Pure functions. All lists are in the order of their keys.
#ifndef KINDRED_REPAIR_KEY_RANGES_H_
#define KINDRED_REPAIR_KEY_RANGES_H_

#include <string>
#include <vector>

#include "message/repair_messages.h"

namespace kindred {

// What one replica holds.
using KeyHashes = std::vector<RangeTell::Item>;

// The ranges of what the asker holds from `from` on; at least one.
std::vector<RangeAsk::Range> CutIntoRanges(const std::string& from, const KeyHashes& ours);

// A short text that is above the last key of `ours` and not above `next`, which comes after it.
std::string EndOfPage(const KeyHashes& ours, const std::string& next);

// The answer of a replica that holds `ours` of what was asked; it has not read on from `next`,
// unless that is empty.
RangeTell TellRanges(const RangeAsk& ask, const KeyHashes& ours, const std::string& next);

// What the asker, which holds `ours`, finds to differ: as the other has it.
KeyHashes DifferencesOf(const RangeAsk& ask, const KeyHashes& ours, const RangeTell& tell);

}  // namespace kindred

#endif  // KINDRED_REPAIR_KEY_RANGES_H_
