// A *staged* tree gets its pages before any root names it (coordinator/staged_run.h). Meanwhile its
// *anchor*, which is its page 0, keeps the reaper away. The anchor is made once, before all other
// pages. It holds a deadline that each write of pages moves on.
//
//   anchor := kAnchorPrefix until_ms                           in decimal
//
//   _stage anchor until_ms (page bytes)*   writes these if the anchor is there: :1; else :0
//   _unstage anchor                        deletes it if it is overdue. :1: it is gone; else :0
//
// The root is written only in one group with the anchor's deletion, and the pages are reaped only
// after that deletion. So a wrong clock can end a copy early, but cannot take the pages of one that
// has been committed.
//
// Pure functions, any thread.
#ifndef KINDRED_REQUEST_STAGED_TREES_H_
#define KINDRED_REQUEST_STAGED_TREES_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "command/row.h"

namespace kindred {

inline std::string AnchorOf(const Dot& tree, std::string_view owner) {
  return PageName{tree, 0, owner}.Encode();
}
Change AnchorUntil(uint64_t until_ms);

std::span<const CommandRow> StagingCommands();
const CommandRow& StageRow();
const CommandRow& UnstageRow();

}  // namespace kindred

#endif  // KINDRED_REQUEST_STAGED_TREES_H_
