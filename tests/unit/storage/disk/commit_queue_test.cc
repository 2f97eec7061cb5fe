#include "disk/commit_queue.h"

#include <gtest/gtest.h>

#include <atomic>
#include <string>
#include <thread>

#include "store/commit_plug.h"

namespace kindred {
namespace {

constexpr auto kNever = CommitQueue::TimePoint::max();
constexpr auto kAtOnce = CommitQueue::TimePoint::min();

Batch BatchOf(const std::string& key) {
  Batch batch;
  batch.Put(Column::kRecords, key, "value");
  return batch;
}

TEST(CommitQueue, GivesAllThatIsQueuedInOrder) {
  CommitQueue queue(1 << 20);
  EXPECT_EQ(queue.Push(BatchOf("a")), 1u);
  EXPECT_EQ(queue.Push(BatchOf("b")), 2u);
  PendingCommit commit = queue.Take(kNever);
  ASSERT_EQ(commit.batches.size(), 2u);
  EXPECT_EQ(commit.batches[0][0].key, "a");
  EXPECT_EQ(commit.last_sequence, 2u);
  EXPECT_TRUE(queue.Take(kAtOnce).batches.empty());
}

TEST(CommitQueue, APlugKeepsNobodyWaitingBeyondItsEndOrTheBound) {
  constexpr size_t kBatches = 3000;
  for (const size_t bytes_max : {size_t{0}, size_t{1} << 20}) {
    CommitQueue queue(bytes_max);
    std::atomic<size_t> taken{0};
    std::thread consumer([&] {
      while (taken < kBatches) {
        const PendingCommit commit = queue.Take(kNever);
        queue.Done(commit);
        taken += commit.batches.size();
      }
    });
    for (size_t pushed = 0; pushed < kBatches;) {
      while (taken < pushed) std::this_thread::yield();
      const CommitPlug plug;
      for (int i = 0; i < 10; ++i) pushed = queue.Push(BatchOf("a"));
    }
    consumer.join();
    EXPECT_EQ(taken, kBatches);
  }
}

TEST(CommitQueue, WhatIsTakenCountsUntilItIsDone) {
  CommitQueue queue(0);  // takes one batch at a time
  queue.Push(BatchOf("a"));
  PendingCommit commit = queue.Take(kNever);
  std::atomic<bool> pushed{false};
  std::thread writer([&] {
    queue.Push(BatchOf("b"));
    pushed = true;
  });
  std::this_thread::sleep_for(std::chrono::milliseconds(20));
  EXPECT_FALSE(pushed);
  queue.Done(commit);
  writer.join();
  EXPECT_TRUE(pushed);
}

TEST(CommitQueue, NobodyWaitsBehindOneLargeBatch) {
  CommitQueue queue(1 << 20);
  Batch large;
  large.Put(Column::kRecords, "large", std::string(8 << 20, 'x'));
  queue.Push(std::move(large));
  const PendingCommit commit = queue.Take(kNever);
  EXPECT_EQ(queue.Push(BatchOf("small")), 2u);  // or the test would stand still
  queue.Done(commit);
}

TEST(CommitQueue, GathersAsManyAsItIsToldOrUntilItIsTime) {
  CommitQueue queue(1 << 20);
  size_t gathered = 0;
  std::thread consumer([&] {
    queue.Gather(3, kNever);
    gathered = queue.Take(kNever).batches.size();
  });
  for (const char* key : {"a", "b", "c"}) queue.Push(BatchOf(key));
  consumer.join();
  EXPECT_EQ(gathered, 3u);

  queue.Push(BatchOf("d"));
  queue.Gather(3, std::chrono::steady_clock::now());
  EXPECT_EQ(queue.Take(kNever).batches.size(), 1u);
  queue.Close();
  queue.Gather(3, kNever);
}

TEST(CommitQueue, AfterGatheringTheFirstBatchWakesAgain) {
  CommitQueue queue(1 << 20);
  queue.Gather(3, std::chrono::steady_clock::now());
  std::thread consumer([&] { EXPECT_EQ(queue.Take(kNever).batches.size(), 1u); });
  queue.Push(BatchOf("a"));
  consumer.join();
}

TEST(CommitQueue, WhatComesAfterCloseIsDroppedWithItsSequence) {
  CommitQueue queue(1 << 20);
  queue.Push(BatchOf("before"));
  queue.Close();
  EXPECT_TRUE(queue.closed());
  EXPECT_EQ(queue.Push(BatchOf("after")), 2u);
  PendingCommit commit = queue.Take(kNever);
  EXPECT_EQ(commit.batches.size(), 1u);
  EXPECT_EQ(commit.last_sequence, 1u);
  EXPECT_TRUE(queue.WaitForClose(kNever));
}

Batch DeferrableBatch() {
  Batch batch = BatchOf("verdict");
  batch.is_deferrable = true;
  return batch;
}

TEST(CommitQueue, ADeferrableBatchGoesWithTheNextWriter) {
  CommitQueue queue(1 << 20, std::chrono::hours(1));
  queue.Push(DeferrableBatch());
  EXPECT_EQ(queue.waiting(), 0u);
  std::thread writer([&] { queue.Push(BatchOf("a")); });
  const PendingCommit commit = queue.Take(kNever);
  writer.join();
  EXPECT_EQ(commit.batches.size(), 2u);
  EXPECT_EQ(commit.writers, 1u);
}

TEST(CommitQueue, ADeferrableBatchGoesAloneWhenItsTimeIsOver) {
  CommitQueue queue(1 << 20, {});
  std::thread writer([&] { queue.Push(DeferrableBatch()); });
  EXPECT_EQ(queue.Take(kNever).last_sequence, 1u);
  writer.join();
}

}  // namespace
}  // namespace kindred
