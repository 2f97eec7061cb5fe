// Merges the edits of a hash or a set (causal/collection_head.h) into the key's newest version,
// element by element:
//
//   - an element that an edit has removed goes, unless it was added again concurrently;
//   - an element that an edit has added comes, unless the newest version has removed it since;
//   - of two concurrent values of a field the later one stays.
//
// Every command sees the merged value, and the next write stores it. Pure functions, any thread.
#ifndef KINDRED_MERGING_MERGE_SIBLINGS_H_
#define KINDRED_MERGING_MERGE_SIBLINGS_H_

#include <cstdint>

#include "command/row.h"

namespace kindred {

// The draft gets the merged value, if it is unchanged and its record NeedsMerge. Like a command, it
// changes nothing if `call.pages` misses a page. If the value is damaged, commands on its elements
// fail from then on.
void MergeSiblings(const KeyDraft& key, Call call);

// Whether the value has been made from the edit, or has been merged with it.
bool HasAbsorbed(const ValueView& value, const Version& edit);

// For SIBLINGS: the members of a small set, the fields and values of a small hash, else the name of
// the type. REQUIRES: it is a collection
void ReplyWithSibling(const Version& version, uint64_t now_ms, ReplyWriter& reply);

}  // namespace kindred

#endif  // KINDRED_MERGING_MERGE_SIBLINGS_H_
