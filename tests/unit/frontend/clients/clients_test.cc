#include "clients/clients.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

namespace kindred {
namespace {

constexpr uint64_t kMiB = 1 << 20;

// Some clients, each with so many MiB of replies that it does not take.
class ClientMemoryTest : public testing::Test {
 protected:
  ClientMemoryTest() {
    for (uint64_t held : {10, 40, 20, 30}) {
      each_.push_back(std::make_unique<Client>());
      clients_.Add(each_.back().get());
      Hold(each_.size() - 1, held * kMiB);
    }
  }
  ~ClientMemoryTest() override {
    for (const auto& client : each_) clients_.Remove(client.get());
  }

  void Hold(size_t which, uint64_t bytes) {
    each_[which]->unsent_bytes = bytes;
    clients_.NoteMemory(*each_[which]);
  }
  std::vector<size_t> Evicted() const {
    std::vector<size_t> evicted;
    for (size_t i = 0; i < each_.size(); ++i) {
      if (each_[i]->evicted) evicted.push_back(i);
      EXPECT_EQ(each_[i]->evicted, each_[i]->kill);
    }
    return evicted;
  }

  Clients clients_;
  std::vector<std::unique_ptr<Client>> each_;
};

TEST_F(ClientMemoryTest, WithoutALimitAllMayHoldWhatTheyLike) {
  Hold(0, 1000'000 * kMiB);
  EXPECT_FALSE(clients_.short_of_memory());
  EXPECT_TRUE(Evicted().empty());
}

TEST_F(ClientMemoryTest, AtTheLimitTheOneThatHoldsMostGoesWhoeverHasPassedIt) {
  clients_.set_memory_bytes_max(101 * kMiB);
  EXPECT_TRUE(Evicted().empty());
  int woken = 0;
  each_[1]->wake = [&woken] { ++woken; };
  Hold(0, 12 * kMiB);
  EXPECT_EQ(Evicted(), std::vector<size_t>{1});
  EXPECT_EQ(woken, 1);
}

TEST_F(ClientMemoryTest, WhoeverIsGoingIsNotCountedAgain) {
  clients_.set_memory_bytes_max(101 * kMiB);
  Hold(0, 12 * kMiB);
  Hold(3, 45 * kMiB);
  EXPECT_EQ(Evicted(), std::vector<size_t>{1});
}

TEST_F(ClientMemoryTest, ALowerLimitHoldsAtOnceAndSparesAsManyAsItCan) {
  clients_.set_memory_bytes_max(31 * kMiB);
  EXPECT_EQ(Evicted(), (std::vector<size_t>{1, 3}));
}

TEST_F(ClientMemoryTest, WhoeverIsNotToBeEvictedDoesNotCount) {
  each_[1]->no_evict = true;
  Hold(1, 50 * kMiB);
  clients_.set_memory_bytes_max(61 * kMiB);
  EXPECT_TRUE(Evicted().empty());
  Hold(0, 12 * kMiB);
  EXPECT_EQ(Evicted(), std::vector<size_t>{3});
}

TEST_F(ClientMemoryTest, MemoryIsShortFromHalfOfTheLimitOnUntilItIsGivenBack) {
  clients_.set_memory_bytes_max(190 * kMiB);
  EXPECT_TRUE(clients_.short_of_memory());
  Hold(1, 0);
  EXPECT_FALSE(clients_.short_of_memory());
  Hold(1, 40 * kMiB);
  EXPECT_TRUE(clients_.short_of_memory());
  clients_.Remove(each_[1].get());
  EXPECT_FALSE(clients_.short_of_memory());
}

TEST(ClientGrowth, TheNextWaitsAsLongAsTheLastNeeds) {
  constexpr uint64_t kNow = 1'700'000'000'000;
  Clients clients;
  EXPECT_TRUE(clients.MayGrow(kNow));
  clients.NoteGrowth(kMiB, kNow);
  EXPECT_FALSE(clients.MayGrow(kNow));
  EXPECT_FALSE(clients.MayGrow(kNow + 3));
  EXPECT_TRUE(clients.MayGrow(kNow + 4));
}

TEST(ClientGrowth, NobodyWaitsForLongWhateverCameBeforeOrTheClockDoes) {
  constexpr uint64_t kNow = 1'700'000'000'000;
  Clients clients;
  clients.NoteGrowth(100'000 * kMiB, kNow);
  clients.NoteGrowth(100'000 * kMiB, kNow);
  EXPECT_FALSE(clients.MayGrow(kNow + 63));
  EXPECT_TRUE(clients.MayGrow(kNow + 64));
  EXPECT_TRUE(clients.MayGrow(kNow - 3'600'000));
}

}  // namespace
}  // namespace kindred
