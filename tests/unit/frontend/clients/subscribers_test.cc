#include "clients/subscribers.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

TEST(Subscribers, WhoIsWokenFindsTheMessage) {
  Subscribers subscribers;
  Client client;
  int woken = 0;
  client.wake = [&] {
    ++woken;
    EXPECT_GT(client.message_bytes, 0u) << "its loop looks here at once, on another thread";
  };
  subscribers.Add(&client, ChannelKind::kChannel, "c");
  std::string heard;
  for (int i = 0; i < 2; ++i) {
    subscribers.Deliver({1, false, "c", "m"}, 0);
    subscribers.Take(&client, 2, &heard);
  }
  EXPECT_EQ(woken, 2);
  EXPECT_EQ(heard.size(), 2 * std::string("*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nm\r\n").size());
}

}  // namespace
}  // namespace kindred
