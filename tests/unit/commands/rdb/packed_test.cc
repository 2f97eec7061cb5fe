#include "rdb/packed.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

std::vector<std::string> ElementsOfListpack(std::string_view listpack) {
  std::string object;
  RdbWriter(&object).String(listpack);
  RdbReader in(object, SIZE_MAX);
  return ReadListpack(in);
}

TEST(Listpack, IsReadAsItWasWritten) {
  ListpackWriter writer;
  std::vector<std::string> written;
  for (int bits = 0; bits < 63; ++bits) {
    const int64_t power = int64_t{1} << bits;
    for (const int64_t number : {power - 1, power, -power, -power - 1}) {
      writer.Integer(number);
      written.push_back(std::to_string(number));
    }
  }
  for (const size_t size : {0, 63, 64, 125, 126, 4095, 4096, 16377, 16378, 16379})
    writer.String(written.emplace_back(size, 'x'));
  EXPECT_EQ(ElementsOfListpack(writer.Finish()), written);
}

TEST(Listpack, MayHaveMoreElementsThanItsHeadCanTell) {
  ListpackWriter writer;
  for (int i = 0; i < 70'000; ++i) writer.Integer(1);
  EXPECT_EQ(ElementsOfListpack(writer.Finish()).size(), 70'000u);
}

TEST(Listpack, AnElementOf16383BytesHasTwoBackLengths) {
  const std::vector<std::string> elements = {std::string(16378, 'x')};
  ListpackWriter writer;
  writer.String(elements[0]);
  std::string listpack = writer.Finish();
  ASSERT_TRUE(listpack.ends_with(std::string_view("x\0\xff\xff\xff", 5)));
  listpack.replace(listpack.size() - 4, 2, "\x7f");
  --listpack[0];
  EXPECT_EQ(ElementsOfListpack(listpack), elements);
}

}  // namespace
}  // namespace kindred
