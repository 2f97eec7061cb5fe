// Computes the patch (store/patch.h) that is stored for a small change of a large record, whatever
// its type and the source of the change. A pure function.
#ifndef KINDRED_REPLICA_RECORD_PATCH_H_
#define KINDRED_REPLICA_RECORD_PATCH_H_

#include <optional>
#include <string>

#include "causal/record.h"
#include "value/change.h"

namespace kindred {

// What makes the stored form of `after` of that of `before`. Nothing: it is to be written whole.
// That is also so now and then for a small change, as a reader of the record has to go through all
// patches since: on average when these are as large as the record.
// `page_delta`, if any, makes the page of `after` of that of `before`.
std::optional<std::string> PatchBetween(const Record& before, const Record& after,
                                        const Change* page_delta = nullptr);

}  // namespace kindred

#endif  // KINDRED_REPLICA_RECORD_PATCH_H_
