#include "network/send_queue.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

void Add(SendQueue& queue, std::string bytes) {
  queue.Add(&bytes);
  EXPECT_EQ(bytes, "");
}

TEST(SendQueue, GivesBackWhatWasAddedInItsOrder) {
  SendQueue queue;
  std::string wanted, sent;
  for (size_t i = 0; i < 500; ++i) {
    const std::string bytes(i * 977 % 200'000, static_cast<char>('a' + i % 26));
    wanted += bytes;
    Add(queue, bytes);
    if (i % 3 != 0 || queue.empty()) continue;
    const std::string_view next = queue.Next().substr(0, 1 + i * 7919 % 300'000);
    sent += next;
    queue.Sent(next.size());
    ASSERT_EQ(queue.bytes(), wanted.size() - sent.size());
  }
  while (!queue.empty()) {
    sent += queue.Next();
    queue.Sent(queue.Next().size());
  }
  EXPECT_TRUE(sent == wanted);
  EXPECT_EQ(queue.bytes(), 0u);
  EXPECT_EQ(queue.Next(), "");
}

TEST(SendQueue, WhatIsOnItsWayStaysWhereItIs) {
  SendQueue queue;
  Add(queue, "first");
  const char* place = queue.Next().data();
  for (int i = 0; i < 1000; ++i) Add(queue, "more");
  EXPECT_EQ(queue.Next().data(), place);
  EXPECT_EQ(queue.Next(), "first");
}

TEST(SendQueue, SmallOnesAreSentTogether) {
  SendQueue queue;
  Add(queue, "first");
  for (int i = 0; i < 1000; ++i) Add(queue, "more");
  queue.Sent(5);
  EXPECT_EQ(queue.Next().size(), 4000u);
}

TEST(SendQueue, ALargeOneIsNotCopied) {
  SendQueue queue;
  std::string large(5'000'000, 'x');
  const char* place = large.data();
  queue.Add(&large);
  EXPECT_EQ(queue.Next().data(), place);
  EXPECT_EQ(large, "");
}

TEST(SendQueue, MemoryBeyondTheBytesStaysWithTheCaller) {
  SendQueue queue;
  std::string roomy;
  roomy.reserve(1'000'000);
  roomy = "short";
  queue.Add(&roomy);
  EXPECT_GE(roomy.capacity(), 1'000'000u);
  EXPECT_EQ(queue.Next(), "short");
}

}  // namespace
}  // namespace kindred
