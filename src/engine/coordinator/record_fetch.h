// Reads the records of keys and pages for a coordinator. Requests are batched by primary, with a
// bounded number in flight (routing/part_sender.h). Each record is read from a majority, but
// together they are not a snapshot, and no key is locked.
//
// Of one loop.
#ifndef KINDRED_COORDINATOR_RECORD_FETCH_H_
#define KINDRED_COORDINATOR_RECORD_FETCH_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "request/job.h"
#include "request/time_limit.h"

namespace kindred {

class KeyReader;
class Router;
struct Settings;

struct RecordFetch {
  struct Deps {
    const Settings& settings;
    Router& router;
    KeyReader& reader;
  };

  std::vector<std::string> record_keys;  // each once
  bool in_site = false;       // from a majority of this site, and not from the keys' primaries
  bool when_durable = false;  // see RouteOptions
  std::optional<RequestCost> each = {};  // see PartSender::Plan
  size_t bytes_max = SIZE_MAX;
};

struct FetchedRecords {
  std::vector<Record> records;  // in the order of the keys; good only without `failure`
  uint64_t after = 0;           // see JobResult
  size_t bytes = 0;             // above `bytes_max` not all were read
  std::optional<JobResult> failure;
  std::vector<size_t> failed_keys;  // of the read that has failed
};

// Reads with the consistency and deadline of `whole`, and calls `then` once, maybe at once.
void FetchRecords(const RecordFetch::Deps& deps, const Job& whole, RecordFetch fetch,
                  std::function<void(FetchedRecords&&, const Turn&)> then, const Turn& turn);

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_RECORD_FETCH_H_
