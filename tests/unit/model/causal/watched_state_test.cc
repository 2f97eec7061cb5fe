#include "causal/watched_state.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

Record WrittenOver(const Record& record, Dot dot, uint64_t written = 0, Kind kind = Kind::kString) {
  return Put(record, record.context, {dot, kNever, kind, true, false, {}, written});
}

TEST(WatchedState, OnlyAWriteChangesAKey) {
  const Record seen = WrittenOver({}, {1, 10});
  const WatchedState state = WatchedState::Of(seen, 0);
  Record marked = seen;
  marked.context.Add({2, 20});
  EXPECT_TRUE(state.IsUnchanged(marked, 0));
  EXPECT_TRUE(state.IsUnchanged(WrittenOver(marked, {2, 21}, 10), 0)) << "named anew";
  EXPECT_FALSE(state.IsUnchanged(WrittenOver(marked, {2, 21}), 0));
  EXPECT_FALSE(state.IsUnchanged(WrittenOver(marked, {2, 21}, 9), 0))
      << "another write, named anew";
  EXPECT_FALSE(state.IsUnchanged(Record(), 0));
}

TEST(WatchedState, AnAbsentKeyIsChangedByAWriteThatIsDeletedAgain) {
  const WatchedState state = WatchedState::Of({}, 0);
  EXPECT_TRUE(state.IsUnchanged(WrittenOver({}, {1, 10}, kNeverWritten, Kind::kTombstone), 0));
  EXPECT_FALSE(state.IsUnchanged(WrittenOver({}, {1, 10}, 0, Kind::kTombstone), 0));
}

}  // namespace
}  // namespace kindred
