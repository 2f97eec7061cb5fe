// The keyspace as one run of a script sees it: the listings that the coordinator has read
// (script_queries.h), with the script's own writes, and those of its transaction, laid over them.
//
// Where a listing does not reach far enough the query is recorded, the run does not count, and the
// command answers as if there were no more keys, so that the script ends soon.
//
// Owned by its ScriptRun.
#ifndef KINDRED_SCRIPT_SCRIPT_KEYSPACE_H_
#define KINDRED_SCRIPT_SCRIPT_KEYSPACE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_set.h"
#include "base/random.h"
#include "command/scan_options.h"
#include "script/pattern_index.h"
#include "script/script_context.h"
#include "script/script_queries.h"

namespace kindred {

class ScriptKeyspace {
 public:
  // Views that are good until the run ends.
  using Names = std::vector<std::string_view>;
  struct Page {
    uint64_t cursor = 0;
    Names keys;
  };

  // `context` outlives it. REQUIRES: it has queries, and the call a topology.
  ScriptKeyspace(ScriptContext& context, const Call& call, uint64_t seed);

  // A command has run on the key.
  void OnCommand(const KeyDraft& key);

  Names Keys(uint8_t db, std::string_view pattern);
  Names KeysInSlot(uint8_t db, uint16_t slot, size_t count);
  Page Scan(uint8_t db, const ScanOptions& options);
  const std::string_view* RandomKey(uint8_t db);  // null: there is none
  int64_t Size(uint8_t db);

 private:
  // The live keys that pass a filter.
  struct View {
    const KeyFilter* filter = nullptr;
    const KeyListing* listing = nullptr;
    absl::btree_set<std::pair<uint64_t, std::string_view>> keys;
    // RANDOMKEY draws from these. A deleted key stays here until it is drawn.
    std::vector<std::pair<uint64_t, std::string_view>> pool;
    size_t draws = 0;
  };

  View& ViewOf(KeyFilter filter);
  bool NeedsAllKeysFor(const KeyFilter& filter);
  // Without the script's writes. Nothing: it is an open query now.
  std::optional<int64_t> StoredSize(uint8_t db);
  void Update(View& view, const KeyDraft& key);
  void Want(const View& view, uint64_t from, uint64_t examine);
  bool MayExamine(size_t keys);
  template <typename Act>
  void ForDrafts(const Act& act);

  ScriptContext& context_;
  ScriptQueries& queries_;
  const Topology& topology_;
  const uint64_t now_ms_;
  Random random_;
  const uint64_t random_from_;  // the cursor at which keys are read for RANDOMKEY
  std::map<KeyFilter, View> views_;
  PatternIndex<View*> views_by_pattern_;
  size_t listed_views_ = 0;                    // those whose listing an earlier run has asked for
  absl::flat_hash_set<const Draft*> counted_;  // keys that were created or deleted
  std::array<int64_t, kDatabases> added_{};    // keys created less keys deleted, by database
  size_t examined_ = 0;
};

}  // namespace kindred

#endif  // KINDRED_SCRIPT_SCRIPT_KEYSPACE_H_
