// Computes the patch (store/patch.h) that is stored for a small change of a large record, whatever
// its type and the source of the change. A pure function.
#ifndef KINDRED_REPLICA_RECORD_PATCH_H_
#define KINDRED_REPLICA_RECORD_PATCH_H_

#include <optional>
#include <string>

#include "causal/record.h"
#include "value/change.h"

namespace kindred {

// The patch from the stored form of `before` to that of `after`. Nothing: write the whole record. A
// reader must apply all patches, so even a small change is sometimes written whole: on average when
// the patches add up to the record's size.
// `page_delta`, if any, turns the page of `before` into that of `after`.
std::optional<std::string> PatchBetween(const Record& before, const Record& after,
                                        const Change* page_delta = nullptr);

}  // namespace kindred

#endif  // KINDRED_REPLICA_RECORD_PATCH_H_
