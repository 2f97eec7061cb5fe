#include "message/write_bundle.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace kindred {
namespace {

Message WriteToBundle(uint64_t id, size_t bytes = 1, size_t keys = 1) {
  Guarded write;
  write.id = id;
  write.items.resize(keys);
  write.items[0].change = Change::Put({Kind::kString, kNever, std::string(bytes, 'v')});
  return write;
}

TEST(WriteBundle, TakesSmallWritesAndGroupsInTheirOrder) {
  WriteBundle bundle;
  std::vector<bool> taken;
  for (Message message : {WriteToBundle(1), WriteToBundle(2, 5000), WriteToBundle(3, 1, 2),
                          Message(Ack()), WriteToBundle(4)}) {
    taken.push_back(bundle.Add(message));
  }
  EXPECT_EQ(taken, (std::vector{true, false, true, false, true}));
  const auto writes = bundle.Take().Get<Writes>().writes;
  ASSERT_EQ(writes.size(), 3u);
  EXPECT_EQ(writes[0].id, 1u);
  EXPECT_EQ(writes[1].id, 3u);
  EXPECT_EQ(writes[2].id, 4u);
  EXPECT_TRUE(bundle.empty());
}

TEST(WriteBundle, OneAckWaitsForTheLastWriteAndLeavesOutTheRefused) {
  Nack refusal;
  refusal.id = 2;
  std::vector<Outbox::Answer> answers = {{7, 0, Ack{9}},  {7, 0, Ack{1, {}, true}},
                                         {7, 31, Ack{1}}, {7, 0, refusal},
                                         {8, 0, Ack{5}},  {7, 30, Ack{3}}};
  MergeAcks(7, 1, &answers);
  ASSERT_EQ(answers.size(), 5u);
  EXPECT_EQ(answers[1].message.Get<Nack>().id, 2u);
  EXPECT_EQ(answers[2].link, 8u);
  EXPECT_TRUE(answers[3].message.Get<Acks>().heard);
  EXPECT_EQ(answers[3].after, 0u);
  EXPECT_EQ(answers[4].message.Get<Acks>().ids, (std::vector<uint64_t>{1, 3}));
  EXPECT_EQ(answers[4].after, 31u);
}

}  // namespace
}  // namespace kindred
