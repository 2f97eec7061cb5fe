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

}  // namespace
}  // namespace kindred
