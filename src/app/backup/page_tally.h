// Finds the collections of a snapshot that lack pages, which could not be restored. It compares the
// number of pages in each collection's head with those that follow, and reads no page.
//
// Memory holds the collections whose pages have not all come yet. One thread.
#ifndef KINDRED_BACKUP_PAGE_TALLY_H_
#define KINDRED_BACKUP_PAGE_TALLY_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "topology/database_map.h"

namespace kindred {

class PageTally {
 public:
  // In the order of the keys, so that an owner comes before its pages. `record` may be an outline.
  // REQUIRES: IsRecordKey(record_key)
  void Add(std::string_view record_key, std::string_view record, uint64_t time_ms);

  // After the last record. The error is a sentence for the user, with the keys and what to do.
  absl::Status Check(const DatabaseMap& databases) const;

 private:
  struct Awaited {
    std::string owner;
    uint64_t pages = 0;
  };

  std::map<std::string, Awaited, std::less<>> awaited_;  // by TreePrefixOf
};

}  // namespace kindred

#endif  // KINDRED_BACKUP_PAGE_TALLY_H_
