#include "channels/channel_directory.h"

#include <gtest/gtest.h>

#include <map>

#include "tests/unit/replication/channels/two_peers.h"

namespace kindred {
namespace {

constexpr ChannelKind kPattern = ChannelKind::kPattern, kShard = ChannelKind::kShard;
using Reached = std::map<Peer, uint64_t>;

bool Everybody(Peer) { return true; }

Audience News(uint64_t life, uint32_t loop, std::vector<Audience::Item> items) {
  return {.life = life, .loop = loop, .items = std::move(items)};
}

TEST(ChannelDirectory, AMessageReachesThoseOfItsChannelAndOfPatternsThatFit) {
  ChannelDirectory directory;
  directory.SetOwn(0, kChannel, "news", 2);
  directory.OnNews(kA, News(1, 0, {{kPattern, "n*", 3}, {kChannel, "other", 1}}));
  directory.OnNews(kB, News(1, 0, {{kShard, "news", 5}}));
  EXPECT_EQ(directory.Reached(false, "news"), (Reached{{kSelf, 2}, {kA, 3}}));
  EXPECT_EQ(directory.Reached(true, "news"), (Reached{{kB, 5}}));
  EXPECT_EQ(directory.Reached(false, "weather"), Reached());
}

TEST(ChannelDirectory, TheLoopsOfANodeAddUpAndEachTellsOfItself) {
  ChannelDirectory directory;
  directory.OnNews(kA, News(1, 0, {{kChannel, "c", 1}}));
  directory.OnNews(kA, News(1, 1, {{kChannel, "c", 2}}));
  EXPECT_EQ(directory.Reached(false, "c"), (Reached{{kA, 3}}));
  Audience anew = News(1, 1, {{kChannel, "d", 1}});
  anew.anew = true;
  directory.OnNews(kA, anew);
  EXPECT_EQ(directory.Reached(false, "c"), (Reached{{kA, 1}}));
  EXPECT_EQ(directory.Reached(false, "d"), (Reached{{kA, 1}}));
}

TEST(ChannelDirectory, WhatANodeHasToldBeforeItsRestartIsVoid) {
  ChannelDirectory directory;
  directory.OnNews(kA, News(1, 3, {{kChannel, "c", 1}}));
  directory.OnNews(kA, News(2, 0, {}));
  EXPECT_TRUE(directory.empty());
  directory.OnNews(kA, News(1, 3, {{kChannel, "c", 1}}));  // late
  EXPECT_TRUE(directory.empty());
}

TEST(ChannelDirectory, WhoHasNoClientsLeftIsForgotten) {
  ChannelDirectory directory;
  EXPECT_TRUE(directory.empty());
  directory.SetOwn(0, kPattern, "*", 1);
  directory.OnNews(kA, News(1, 0, {{kPattern, "*", 1}}));
  EXPECT_FALSE(directory.empty());
  directory.SetOwn(0, kPattern, "*", 0);
  EXPECT_EQ(directory.Reached(false, "c"), (Reached{{kA, 1}}));
  directory.OnNews(kA, News(1, 0, {{kPattern, "*", 0}}));
  EXPECT_TRUE(directory.empty());
  directory.SetOwn(0, kPattern, "never", 0);
  EXPECT_TRUE(directory.empty());
}

TEST(ChannelDirectory, PubsubHearsOfTheNodesThatCount) {
  ChannelDirectory directory;
  directory.SetOwn(0, kChannel, "b1", 1);
  directory.OnNews(kA, News(1, 0, {{kChannel, "b1", 2}, {kChannel, "b2", 1}, {kChannel, "a", 1}}));
  const auto self = [](Peer peer) { return peer == kSelf; };
  using NameList = std::vector<std::string>;
  EXPECT_EQ(directory.NamesOf(kChannel, "b*", Everybody), (NameList{"b1", "b2"}));
  EXPECT_EQ(directory.NamesOf(kChannel, "*", self), (NameList{"b1"}));
  EXPECT_EQ(directory.CountNames(kChannel, Everybody), 3);
  EXPECT_EQ(directory.CountNames(kPattern, Everybody), 0);
  EXPECT_EQ(directory.ClientsOf(kChannel, "b1", Everybody), 3);
  EXPECT_EQ(directory.ClientsOf(kChannel, "b1", self), 1);
  EXPECT_EQ(directory.ClientsOf(kChannel, "b3", Everybody), 0);
}

}  // namespace
}  // namespace kindred
