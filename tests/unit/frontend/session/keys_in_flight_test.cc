#include "session/keys_in_flight.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

using Touch = KeysInFlight::Touch;

Touch Read(std::string_view key) { return {.keys = {{KeysInFlight::HashOf(key, 0), 0}}}; }
Touch Write(std::string_view key, uint32_t route) {
  return {.write = true, .keys = {{KeysInFlight::HashOf(key, 0), route}}};
}
Touch Everything() { return {.everything = true, .write = true, .keys = {}}; }

TEST(KeysInFlight, OtherKeysDoNotWait) {
  KeysInFlight flight;
  flight.Add(1, Write("a", 2));
  EXPECT_EQ(flight.BlockerOf(Read("b")), 0u);
  EXPECT_EQ(flight.BlockerOf(Write("b", 2)), 0u);
}

TEST(KeysInFlight, TheSameKeyInAnotherDatabaseIsAnotherKey) {
  EXPECT_NE(KeysInFlight::HashOf("a", 0), KeysInFlight::HashOf("a", 1));
}

TEST(KeysInFlight, ReadsOfOneKeyRunSideBySide) {
  KeysInFlight flight;
  flight.Add(1, Read("a"));
  EXPECT_EQ(flight.BlockerOf(Read("a")), 0u);
  EXPECT_EQ(flight.BlockerOf(Write("a", 0)), 1u);
}

TEST(KeysInFlight, WritesOnOneRouteFollowEachOther) {
  KeysInFlight flight;
  flight.Add(1, Write("a", 2));
  EXPECT_EQ(flight.BlockerOf(Write("a", 2)), 0u);
  EXPECT_EQ(flight.BlockerOf(Write("a", 1)), 1u);
  EXPECT_EQ(flight.BlockerOf(Read("a")), 1u);
  flight.Remove(1);
  EXPECT_EQ(flight.BlockerOf(Read("a")), 0u);
  EXPECT_TRUE(flight.empty());
}

TEST(KeysInFlight, OnlyScriptsFollowAScript) {
  Touch script = Write("a", 2), other = Write("b", 2);
  script.is_script = other.is_script = true;
  KeysInFlight flight;
  flight.Add(1, script);
  flight.Add(2, script);
  flight.Add(3, other);
  EXPECT_EQ(flight.BlockerOf(Write("a", 2)), 1u);
  EXPECT_EQ(flight.BlockerOf(Read("c")), 0u);
  EXPECT_EQ(flight.BlockerOf(script), 0u);
}

TEST(KeysInFlight, NoWriteFollowsATransactionAtOnce) {
  KeysInFlight flight;
  flight.Add(1, Write("a", KeysInFlight::kNoRoute));
  EXPECT_EQ(flight.BlockerOf(Write("a", KeysInFlight::kNoRoute)), 1u);
  EXPECT_EQ(flight.BlockerOf(Write("b", KeysInFlight::kNoRoute)), 0u);
}

TEST(KeysInFlight, AScriptThatMayTouchAnyKeyGoesOnlyWithScriptsOnItsOwn) {
  Touch script = Write("a", 2), other = Write("b", 2);
  script.is_script = script.any_key = other.is_script = true;
  KeysInFlight flight;
  flight.Add(1, Read("c"));
  EXPECT_EQ(flight.BlockerOf(script), 1u);
  flight.Remove(1);
  flight.Add(2, script);
  EXPECT_EQ(flight.BlockerOf(Read("c")), 2u);
  EXPECT_EQ(flight.BlockerOf(other), 2u);
  EXPECT_EQ(flight.BlockerOf(script), 0u);
}

TEST(KeysInFlight, EverythingWaitsForAllAndAllForIt) {
  KeysInFlight flight;
  flight.Add(1, Read("a"));
  EXPECT_EQ(flight.BlockerOf(Everything()), 1u);
  flight.Remove(1);
  EXPECT_EQ(flight.BlockerOf(Everything()), 0u);
  flight.Add(2, Everything());
  EXPECT_EQ(flight.BlockerOf(Read("b")), 2u);
}

TEST(KeysInFlight, WhatIsPublishedWaitsForWritesAndHoldsUpNothing) {
  KeysInFlight flight;
  const KeysInFlight::Touch publish{.after_writes = true, .keys = {}};
  flight.Add(1, publish);
  flight.Add(2, Read("a"));
  EXPECT_EQ(flight.BlockerOf(publish), 0u);
  EXPECT_EQ(flight.BlockerOf(Write("b", 1)), 0u);
  flight.Add(3, Write("b", 1));
  EXPECT_EQ(flight.BlockerOf(publish), 3u);
}

TEST(KeysInFlight, IsBounded) {
  KeysInFlight flight;
  for (size_t i = 0; i < kKeysInFlightMax; ++i) flight.Add(i + 1, Read(std::to_string(i)));
  EXPECT_EQ(flight.BlockerOf(Read("other")), 1u);
}

}  // namespace
}  // namespace kindred
