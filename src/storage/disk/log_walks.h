// Walks over the bodies of the value log, for scrubbing and for salvage. Within a Database::Read.
// They block on the disk.
#ifndef KINDRED_DISK_LOG_WALKS_H_
#define KINDRED_DISK_LOG_WALKS_H_

#include <cstdint>

#include "absl/status/status.h"
#include "disk/database.h"
#include "store/store.h"
#include "vlog/appender.h"
#include "vlog/value_log.h"

namespace kindred {

// The segments whose number is `index` modulo `of`.
struct SegmentShare {
  uint32_t index;
  uint32_t of;
};

// As Store::VerifyFile, of the live bodies. Its "files" are pieces of segments, whose numbers are
// above those of all tables.
absl::Status VerifyBodies(ValueLog& log, BodyIndex& index, SegmentShare share, uint64_t after,
                          VerifiedFile* next);

// What sets the live bytes of each segment to those that headers refer to. It also lists patched
// bodies again, as only their headers can outlive a lost listing.
rocksdb::Status RecountSegments(const Database& database, ValueLog& log, Appended* counted);

}  // namespace kindred

#endif  // KINDRED_DISK_LOG_WALKS_H_
