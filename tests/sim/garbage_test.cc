// Three nodes remove dead data as fast as writers make it, or slow the writers of all nodes down
// (maintenance/garbage_throttle.h).
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "replica/stored_entries.h"
#include "store/keys.h"
#include "tests/sim/operator.h"

namespace kindred {
namespace {

class Garbage : public testing::Test {
 protected:
  void Send(std::vector<std::string> args) {
    op_.world().Command(sent_++ % 3, std::move(args), {}, 1000, [this](const std::string& reply) {
      EXPECT_FALSE(reply.starts_with('-')) << reply;
      ++answered_;
    });
  }
  void TearDown() override { EXPECT_EQ(answered_, sent_); }

  size_t LivePages(size_t node) {
    const auto is_live_page = [](const Entry& entry) {
      return IsPageKey(entry.key) && StoredBytesOf(entry.key, RecordOfEntry(entry)) > 0;
    };
    return std::ranges::count_if(
        op_.world().node(node).store().Scan({Column::kRecords, {}, {}, SIZE_MAX, SIZE_MAX}),
        is_live_page);
  }

  uint64_t SumOf(uint64_t (InfoCounters::*counter)() const) {
    uint64_t sum = 0;
    for (size_t node = 0; node < 3; ++node)
      sum += (op_.world().node(node).shared().counters().*counter)();
    return sum;
  }

  Operator op_{1, Operator::Servers(3)};
  size_t sent_ = 0, answered_ = 0;
};

TEST_F(Garbage, TheReaperKeepsUpWithCollectionsThatExpire) {
  for (int i = 0; i < 600; ++i) {
    std::vector<std::string> hset = {"hset", std::to_string(i)};
    for (int field = 0; field < 16; ++field)
      hset.insert(hset.end(), {std::to_string(field), std::string(500, 'v')});
    op_.world().CompoundCommand(i % 3, {hset, {"pexpire", hset[1], "100"}}, {}, 1000,
                                [](const std::string&) {});
    op_.Wait(0.001);
  }
  op_.Wait(0.5);
  EXPECT_GT(SumOf(&InfoCounters::reaped_pages), 600 * 4u);
  for (size_t node = 0; node < 3; ++node) EXPECT_EQ(LivePages(node), 0u);
}

TEST_F(Garbage, AHashIsTrimmedUntilNoExpiredFieldIsLeft) {
  for (int first = 0; first < 15'000; first += 1000) {
    std::vector<std::string> hsetex = {"hsetex", "hash", "px", "1000", "fields", "1000"};
    for (int field = first; field < first + 1000; ++field)
      hsetex.insert(hsetex.end(), {std::to_string(field), "v"});
    Send(hsetex);
  }
  op_.Wait(1.7);
  EXPECT_EQ(SumOf(&InfoCounters::expired_fields), 15'000u);
}

TEST_F(Garbage, ANodeThatIsBehindHoldsUpTheWritersOfAllNodes) {
  Eviction& behind = op_.world().node(0).shared().eviction();
  behind.set_active_expiry(false);
  for (int i = 0; i < 30'000; ++i) {
    Send({"set", std::to_string(i), "v", "px", "1"});
    if (i % 1000 == 0) op_.Wait(0.01);
  }
  op_.Wait(1);
  behind.set_active_expiry(true);
  for (int i = 0; i < 400 && op_.world().node(0).shared().counters().expired_keys() == 0; ++i)
    op_.Wait(0.0005);
  for (int i = 0; i < 150; ++i) {
    for (int j = 0; j < 20; ++j) Send({"set", std::to_string(sent_), std::string(4000, 'v')});
    op_.Wait(0.0005);
  }
  op_.Wait(1);
  for (size_t node = 0; node < 3; ++node) {
    EXPECT_GT(op_.world().node(node).shared().counters().throttled_ms(), 0u) << node;
    EXPECT_FALSE(op_.world().node(node).shared().eviction().holds_writers()) << node;
  }
}

}  // namespace
}  // namespace kindred
