#include "snapshot/recovery.h"

#include <gtest/gtest.h>

#include "replica/hints.h"
#include "state/boot.h"
#include "store/keys.h"
#include "store/memory_store.h"
#include "topology/planner.h"

namespace kindred {
namespace {

TEST(Recovery, HintsAreDeliveredUnlessAnyNodeKnowsOfALaterFlush) {
  const std::string kept = RecordKeyOf({1, 0, 0, "kept"}),
                    flushed = RecordKeyOf({1, 0, 1, "flushed"});
  const Record record =
      Put({}, {}, {.dot = {1, 5}, .kind = Kind::kString, .payload = std::string("v")});
  const std::string targets[] = {std::string(40, 'b')};
  MemoryStore store;
  Hints hints(store, {1 << 20, 1000});
  for (const std::string& key : {kept, flushed}) hints.Keep(targets, key, record, true, 1);
  store.Commit(FlushedBatch(1, 5));
  store.Sync();
  Recovery::Inputs inputs;
  inputs[0].hints = store.Scan({Column::kHints, "", ""});
  inputs[1].meta = store.Scan({Column::kMeta, "", ""});
  NodeInfo self;
  self.id = std::string(40, 'a');
  const ClusterView view(std::make_shared<Topology>(PlanFirst(self, 1, 1, {})),
                         [](const NodeInfo&) { return kSelf; }, {{true, true}});

  RecordsByKey records;
  Recovery(inputs, view, {}).ApplyTo("", "\xff", &records);
  EXPECT_EQ(records, (RecordsByKey{{kept, record}, {flushed, {}}}));
}

}  // namespace

}  // namespace kindred
