// Reads bodies, and finds out which of a segment's are live.
//
// A reader without a pin (vlog/value_log.h) may get DataLoss for a body that has just moved or been
// replaced, but never other bytes. It then asks again, with a pin and a snapshot.
//
// A value on the stack of any thread. Blocks on the disk.
#ifndef KINDRED_VLOG_BODY_READER_H_
#define KINDRED_VLOG_BODY_READER_H_

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "vlog/log_disk.h"
#include "vlog/place.h"

namespace kindred {

class BodyReader {
 public:
  BodyReader(SegmentFiles& files, BodyIndex& index, LogRules rules = {})
      : files_(files), index_(index), rules_(rules) {}

  // Appends the body with its patches. If some are lost that is DataLoss, unless it `takes_older`.
  absl::Status Read(std::string_view key, const Locator& locator, std::string* out,
                    bool takes_older = false);
  // Has the device begin to read them all, in their order on the disk.
  void Prefetch(std::vector<BodyPlace> places);

  // Appends the live bodies of the next few listings before `until`, and advances `*from`. That is
  // empty at the end.
  absl::Status ListLive(std::string* from, const std::string& until, std::vector<ListedBody>* live);
  // Whether its header still has that place.
  absl::Status IsLive(const ListedBody& body, bool* is_live);

 private:
  SegmentFiles& files_;
  BodyIndex& index_;
  const LogRules rules_;
};

// Takes the place out of the checksum of a stored body, and checks it.
bool CheckStored(const LogRules& rules, std::string_view key, const BodyPlace& place,
                 std::span<char> stored);
// Appends it as it is stored, checked, and with the place taken out of its checksum.
absl::Status ReadStored(SegmentFiles& files, const LogRules& rules, std::string_view key,
                        const BodyPlace& place, std::string* out);

}  // namespace kindred

#endif  // KINDRED_VLOG_BODY_READER_H_
