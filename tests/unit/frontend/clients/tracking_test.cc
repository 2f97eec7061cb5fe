#include "clients/tracking.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "channels/writer_tag.h"

namespace kindred {
namespace {

class TrackerTest : public testing::Test {
 protected:
  std::string Heard() {
    std::string bytes;
    subscribers_.Take(&client_, 3, &bytes);
    return bytes;
  }
  // One message, with a key for each letter.
  static std::string Invalid(std::string_view letters) {
    std::string bytes = ">2\r\n$10\r\ninvalidate\r\n*" + std::to_string(letters.size()) + "\r\n";
    for (char key : letters) bytes.append("$1\r\n").append(1, key).append("\r\n");
    return bytes;
  }

  Clients clients_;
  Subscribers subscribers_;
  ChannelDirectory directory_;
  Tracking tracking_{clients_, subscribers_, directory_};
  Client client_;
};

TEST_F(TrackerTest, AChangeThatOvertakesTheReplyOfAScriptIsNotLost) {
  tracking_.Begin(&client_, {.on = true}, ClientTag(1));
  tracking_.OnChanged({.keys = {"a"}});
  const uint64_t since = tracking_.changes();
  tracking_.OnChanged({.keys = {"b"}});
  tracking_.RememberSince(client_, {"a", "b"}, since);
  EXPECT_EQ(Heard(), Invalid("b"));
  tracking_.OnChanged({.keys = {"a", "b"}});
  EXPECT_EQ(Heard(), Invalid("a"));
}

TEST_F(TrackerTest, ThePartsOfACommandAreOneBroadcastInAnyOrder) {
  tracking_.Begin(&client_, {.on = true, .broadcast = true, .prefixes = {""}}, ClientTag(1));
  size_t order[] = {0, 1, 2, 3, 4, 5};
  uint64_t number = 0;
  do {
    const uint64_t dropped = PartTag(0, ++number), tag = PartTag(0, ++number);
    const KeysChanged messages[] = {{dropped, false, {"c"}}, {EndTag(dropped, kPartsDropped)},
                                    {tag, false, {"b"}},     {tag, false, {"a"}},
                                    {tag, false, {"a"}},     {EndTag(tag, 3)}};
    for (size_t i : order) tracking_.OnChanged(messages[i]);
    EXPECT_EQ(Heard(), Invalid("ab"));
  } while (std::ranges::next_permutation(order).found);
  tracking_.OnSecond();
  tracking_.OnSecond();
  EXPECT_EQ(Heard(), "");
}

TEST_F(TrackerTest, APartIsBroadcastAlthoughTheOthersAreLost) {
  tracking_.Begin(&client_, {.on = true, .broadcast = true, .prefixes = {""}}, ClientTag(1));
  tracking_.OnChanged({PartTag(0, 4), false, {"a"}});
  tracking_.OnSecond();
  EXPECT_EQ(Heard(), "");
  tracking_.OnSecond();
  EXPECT_EQ(Heard(), Invalid("a"));
}

}  // namespace
}  // namespace kindred
