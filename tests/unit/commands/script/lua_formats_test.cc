// The libraries cmsgpack and struct.

#include "base/hex.h"
#include "tests/unit/commands/script/script_fixture.h"

namespace kindred {
namespace {

class LuaFormatsTest : public ScriptFixture {
 protected:
  std::string Hex(const std::string& expression) {
    const ReplyNode reply = Eval("return " + expression);
    return reply.type == ReplyNode::Type::kError ? reply.text : HexEncode(reply.text);
  }
};

TEST_F(LuaFormatsTest, MessagePackIsAsShortAsCanBe) {
  EXPECT_EQ(Hex("cmsgpack.pack(1, -1, 200, -200, 70000, 2^40)"),
            "01ffccc8d1ff38ce00011170cf0000010000000000");
  EXPECT_EQ(Hex("cmsgpack.pack(0.1, 0.5, 'hi', true, nil)"),
            "cb3fb999999999999aca3f000000a26869c3c0");
  EXPECT_EQ(Hex("cmsgpack.pack({1, 2, {a = 5}}, {})"), "93010281a1610590");
}

TEST_F(LuaFormatsTest, MessagePackIsReadBack) {
  EXPECT_EQ(Eval("local v = {1, 'two', {x = {-3, 4.25}}, false} "
                 "local w = cmsgpack.unpack(cmsgpack.pack(v)) "
                 "return {w[1], w[2], w[3].x[1], tostring(w[3].x[2]), tostring(w[4])}")
                .items.size(),
            5u);
  const ReplyNode one = Eval("return {cmsgpack.unpack_one(cmsgpack.pack(7, 8), 1)}");
  EXPECT_EQ(one.items.at(0).integer, -1) << "that was the last";
  EXPECT_EQ(one.items.at(1).integer, 8);
  EXPECT_NE(Eval("return cmsgpack.unpack('\\147\\1')").text.find("Bad data format"),
            std::string::npos);
}

TEST_F(LuaFormatsTest, StructHasBytesInEitherOrder) {
  EXPECT_EQ(Hex("struct.pack('>hBl', 1, 2, 3)"), "0001020000000000000003");
  EXPECT_EQ(Hex("struct.pack('<i3c2s', -2, 'abc', 'x')"), "feffff61627800");
  EXPECT_EQ(Hex("struct.pack('>!4Bi4', 1, 2)"), "0100000000000002") << "at a multiple of four";
  EXPECT_EQ(Eval("return struct.size('>!4Bi4')").integer, 8);
  const ReplyNode read = Eval("return {struct.unpack('>hBc0s', '\\255\\254\\2abxy\\0')}");
  ASSERT_EQ(read.items.size(), 4u);
  EXPECT_EQ(read.items[0].integer, -2);
  EXPECT_EQ(read.items[1].text, "ab");
  EXPECT_EQ(read.items[2].text, "xy");
  EXPECT_EQ(read.items[3].integer, 9);
  EXPECT_NE(Eval("return struct.unpack('>i4', 'abc')").text.find("data string too short"),
            std::string::npos);
}

}  // namespace
}  // namespace kindred
