#include "history/write_history.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <string>

namespace kindred {
namespace {

std::string EntryAt(uint64_t time, uint64_t parent, std::string_view reply) {
  return HistoryEntry{{{{1, time}, {1, parent}}}, {{{2, time}, Outcome::kDone, reply}}}.Encode();
}

// The replies on the way, and where it ends.
std::string WalkFrom(const WriteHistory& history, uint64_t head, uint64_t since) {
  std::string replies;
  const Dot end = history.Walk({1, head}, since, [&](const HistoryEntry& entry, std::string_view) {
    replies += entry.completions.front().reply.substr(0, 1);
  });
  return replies + std::to_string(end.time);
}

TEST(WriteHistory, FollowsAncestorsAndLeavesOutWhatWasOvertaken) {
  WriteHistory history(1 << 20);
  for (const auto& entry : {EntryAt(2, 1, "a"), EntryAt(3, 2, "b"), EntryAt(4, 2, "c")})
    history.Add(entry, 0);
  EXPECT_EQ(WalkFrom(history, 4, 1), "ca1");
  EXPECT_EQ(WalkFrom(history, 4, 2), "c2");
}

TEST(WriteHistory, AnotherReplicaFillsAGap) {
  WriteHistory own(1 << 20), other(1 << 20);
  other.Add(EntryAt(2, 1, "a"), 0);
  own.Add(EntryAt(3, 2, "b"), 0);
  EXPECT_EQ(WalkFrom(own, 3, 1), "b2");
  own.OnTell(other.OnAsk({{1, 2}, 1}), 0);
  EXPECT_EQ(WalkFrom(own, 3, 1), "ba1");
}

TEST(WriteHistory, ForgetsBySizeAndByAge) {
  WriteHistory history(250'000);
  for (uint64_t time = 1; time <= 4; ++time)
    history.Add(EntryAt(time, time - 1, std::string(100'000, 'x')), time);
  EXPECT_EQ(WalkFrom(history, 4, 0), "xx2");
  history.ForgetOld(4 + WriteHistory::kKeptMs);
  EXPECT_EQ(WalkFrom(history, 4, 0), "x3");
}

TEST(WriteHistory, ForgetsSoonerWhileItIsLarge) {
  WriteHistory history(256 << 20);
  for (uint64_t time = 1; time <= 20; ++time)
    history.Add(EntryAt(time, time - 1, std::string(1'000'000, 'x')), 0);
  history.ForgetOld(4000);
  EXPECT_EQ(WalkFrom(history, 20, 0), std::string(20, 'x') + "0");
  history.ForgetOld(6000);
  EXPECT_EQ(WalkFrom(history, 20, 0), std::string(16, 'x') + "4");
}

TEST(HistoryEntry, AVersionIsNotItsOwnAncestor) {
  HistoryEntry entry;
  EXPECT_FALSE(HistoryEntry::Decode(EntryAt(2, 2, "a"), &entry));
}

RC_GTEST_PROP(HistoryEntry, DecodesOnlyWhatItWouldEncode,
              (const std::string& reply, size_t at, char byte)) {
  std::string bytes = EntryAt(2, 1, reply);
  HistoryEntry entry;
  RC_ASSERT(HistoryEntry::Decode(bytes, &entry));
  RC_ASSERT(std::string(entry.completions.front().reply) == reply);
  bytes[at % bytes.size()] = byte;
  if (HistoryEntry::Decode(bytes, &entry)) RC_ASSERT(entry.Encode() == bytes);
}

}  // namespace
}  // namespace kindred
