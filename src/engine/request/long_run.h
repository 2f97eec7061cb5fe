// Commands on collections that take longer than an event loop may be held up. Their first run is
// stopped after Settings::loop_fuel_max. A worker then runs them on copies of their records, with
// this node's pages (primary/worker_run.h). The records name each page by its hash, so the result
// is right wherever the keys still have those records.
//
// The worker alone has it from when it is started until `is_done`.
#ifndef KINDRED_REQUEST_LONG_RUN_H_
#define KINDRED_REQUEST_LONG_RUN_H_

#include <absl/container/flat_hash_map.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "cache/awaited_keys.h"
#include "request/cluster_view.h"
#include "request/commands.h"
#include "request/run_choices.h"

namespace kindred {

struct LongRun {
  struct Input {
    std::string record_key;
    Record record;
    uint64_t flushed = 0;  // the watermark of its database
  };

  // What makes a changed page of the version `base`.
  struct PageEdit {
    Dot base;
    Change change;
  };

  std::shared_ptr<const Commands> commands;  // without scripts
  std::vector<Input> inputs;  // their keys, then pages for which this node's copy will not do
  std::shared_ptr<const ClusterView> view;
  Call call;
  RunChoices choices;
  uint64_t now_ms = 0;  // see Turn

  std::atomic<bool> is_done = false;
  std::vector<std::string> missed;  // record keys of pages; if there are any the rest is void
  std::string reply;
  Lookups lookups;
  KeyEvents events;
  // By key.
  std::vector<Change> changes;
  std::vector<PageChanges> pages;
  AwaitedKeys::Hold cached;                                 // the records of those pages
  absl::flat_hash_map<const std::string*, PageEdit> edits;  // by their bytes in `pages`
};

}  // namespace kindred

#endif  // KINDRED_REQUEST_LONG_RUN_H_
