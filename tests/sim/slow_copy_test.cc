// A copy of a collection runs out of time as one transaction, and is staged in its place
// (coordinator/staged_run.h).
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "message/message_codec.h"
#include "tests/sim/world.h"

namespace kindred {
namespace {

constexpr size_t kMembersOfSlowCopy = 10'000;  // of 100 bytes: several hundred pages
constexpr size_t kStallingBytes = 200'000;     // the first write with so much is lost

std::string ReplyTo(World& world, size_t node, std::vector<std::string> args) {
  std::string reply;
  world.Command(node, std::move(args), {}, 1000,
                [&reply](const std::string& text) { reply = text; });
  while (reply.empty()) world.RunUntil(world.now_us() + 10'000);
  return reply;
}

void CutAllLinks(World& world, bool is_cut) {
  for (size_t from = 0; from < world.size(); ++from) {
    for (size_t to = 0; to < world.size(); ++to) {
      if (from != to) world.SetLinkFault(from, to, {.drops = is_cut});
    }
  }
}

// The copy has to succeed, though all messages are lost for so long.
uint64_t PagesStagedAfterACut(uint64_t cut_us) {
  WorldOptions options;
  options.calm = options.as_server = true;
  options.nodes = 3;
  World world(1, options);
  world.RunUntil(1'000'000);
  for (size_t added = 0; added < kMembersOfSlowCopy;) {
    std::vector<std::string> args = {"rpush", "source"};
    while (args.size() < 1002) args.push_back(std::string(100, 'v') + std::to_string(added++));
    EXPECT_EQ(ReplyTo(world, 0, args), ":" + std::to_string(added) + "\r\n");
  }
  bool has_stalled = false;
  world.on_message = [&](const Message& message) {
    if (has_stalled || !message.Is<Guarded>()) return;
    std::string bytes;
    EncodeMessage(message, &bytes);
    has_stalled = bytes.size() > kStallingBytes;
    if (!has_stalled) return;
    CutAllLinks(world, true);
    world.After(cut_us, [&world] { CutAllLinks(world, false); });
  };
  EXPECT_EQ(ReplyTo(world, 0, {"copy", "source", "copy"}), ":1\r\n") << cut_us;
  const std::string copy = ReplyTo(world, 1, {"lrange", "copy", "0", "-1"});
  EXPECT_TRUE(copy.starts_with("*" + std::to_string(kMembersOfSlowCopy) + "\r\n"));
  EXPECT_TRUE(copy == ReplyTo(world, 1, {"lrange", "source", "0", "-1"}));
  return world.node(0).shared().counters().staged_pages();
}

// The transaction outlasts a short cut. The first one that it does not outlast has it staged.
TEST(SlowCopy, IsStagedInsteadOfRefused) {
  uint64_t cut_us = 2'500'000;
  ASSERT_EQ(PagesStagedAfterACut(cut_us), 0u);
  while (PagesStagedAfterACut(cut_us += 200'000) == 0) {
    ASSERT_FALSE(HasFailure());
    ASSERT_LT(cut_us, 20'000'000u) << "it is never staged";
  }
}

}  // namespace
}  // namespace kindred
