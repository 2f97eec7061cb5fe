#include "streams/stream_id.h"

#include <gtest/gtest.h>

#include <vector>

#include "tree/tree_stop.h"

namespace kindred {
namespace {

TEST(StreamId, ParsesWhatRedisParses) {
  EXPECT_EQ(StreamId::Parse("5-3"), (StreamId{5, 3}));
  EXPECT_EQ(StreamId::Parse("005", 7), (StreamId{5, 7}));
  EXPECT_EQ(StreamId::Parse(kStreamIdMax.ToString()), kStreamIdMax);
  for (const char* text :
       {"", "-", "+", "5-", "-5", "5--1", "5-1-1", "5 ", "18446744073709551616"}) {
    EXPECT_EQ(StreamId::Parse(text), std::nullopt) << text;
  }
}

TEST(StreamId, NeighboursCarryAndEnd) {
  EXPECT_EQ((StreamId{1, UINT64_MAX}.Next()), (StreamId{2, 0}));
  EXPECT_EQ((StreamId{2, 0}.Previous()), (StreamId{1, UINT64_MAX}));
  EXPECT_EQ(kStreamIdMax.Next(), std::nullopt);
  EXPECT_EQ(StreamId().Previous(), std::nullopt);
}

TEST(StreamId, KeysAreInTheOrderOfIds) {
  const std::vector<uint64_t> numbers = {0, 1, 127, 128, 255, 256, 65536, 1ULL << 56, UINT64_MAX};
  std::string previous;
  for (const uint64_t ms : numbers) {
    for (const uint64_t sequence : numbers) {
      const std::string key = OrderedKey({ms, sequence});
      EXPECT_LT(previous, key);
      EXPECT_EQ(IdOfKey(key), (StreamId{ms, sequence}));
      previous = key;
    }
  }
}

TEST(StreamId, TheStoredFormIsFixed) {
  EXPECT_EQ(OrderedKey({0x1234, 0, 7}), std::string("\x02\x12\x34\x00\x01\x07", 6));
}

TEST(StreamId, AMalformedKeyFailsTheCommand) {
  EXPECT_THROW(IdOfKey("\x01"), CommandError);
  EXPECT_THROW(IdOfKey(OrderedKey({1, 2, 3})), CommandError);
}

}  // namespace
}  // namespace kindred
