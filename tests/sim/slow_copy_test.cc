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
constexpr size_t kStallingBytes = 200'000;     // the first write with so much is late
constexpr uint64_t kStallUs = 2'500'000;

std::string ReplyTo(World& world, size_t node, std::vector<std::string> args) {
  std::string reply;
  world.Command(node, std::move(args), {}, 1000,
                [&reply](const std::string& text) { reply = text; });
  while (reply.empty()) world.RunUntil(world.now_us() + 10'000);
  return reply;
}

void DelayAllLinks(World& world, uint64_t delay_us) {
  for (size_t from = 0; from < world.size(); ++from) {
    for (size_t to = 0; to < world.size(); ++to) {
      if (from != to) world.SetLinkFault(from, to, {.delay_us = delay_us});
    }
  }
}

TEST(SlowCopy, IsStagedInsteadOfRefused) {
  WorldOptions options;
  options.calm = options.as_server = true;
  options.nodes = 3;
  World world(1, options);
  world.RunUntil(1'000'000);
  for (size_t added = 0; added < kMembersOfSlowCopy;) {
    std::vector<std::string> args = {"rpush", "source"};
    while (args.size() < 1002) args.push_back(std::string(100, 'v') + std::to_string(added++));
    ASSERT_TRUE(ReplyTo(world, 0, args).starts_with(':'));
  }
  bool has_stalled = false;
  world.on_message = [&](const Message& message) {
    if (has_stalled || !message.Is<Guarded>()) return;
    std::string bytes;
    EncodeMessage(message, &bytes);
    has_stalled = bytes.size() > kStallingBytes;
    if (!has_stalled) return;
    DelayAllLinks(world, kStallUs);
    world.After(1000, [&world] { DelayAllLinks(world, 0); });
  };
  EXPECT_EQ(ReplyTo(world, 0, {"copy", "source", "copy"}), ":1\r\n");
  EXPECT_TRUE(has_stalled);
  EXPECT_EQ(ReplyTo(world, 1, {"lrange", "copy", "0", "-1"}),
            ReplyTo(world, 1, {"lrange", "source", "0", "-1"}));
}

}  // namespace
}  // namespace kindred
