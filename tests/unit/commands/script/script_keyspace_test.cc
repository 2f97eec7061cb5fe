#include "script/script_keyspace.h"

#include "tests/unit/commands/script/script_fixture.h"

namespace kindred {
namespace {

class ScriptKeyspaceTest : public ScriptFixture {
 protected:
  void SetUp() override { Eval("for i = 1, 100 do redis.call('set', 'old' .. i, i) end"); }
  int64_t Number(const std::string& source) {
    const ReplyNode reply = Eval("local call = redis.call " + source);
    EXPECT_EQ(reply.type, ReplyNode::Type::kInteger) << reply.text;
    return reply.integer;
  }
};

TEST_F(ScriptKeyspaceTest, KeysAndDbsizeFollowEachWrite) {
  EXPECT_EQ(Number("call('set', 'a', 1) return #call('keys', 'a')"), 1);
  EXPECT_EQ(Number("call('keys', 'old1*') call('del', 'old1') return #call('keys', 'old1*')"), 11);
  EXPECT_EQ(Number("call('del', 'a') call('dbsize') call('mset', 'b', 1, 'b', 2, 'old2', 3) "
                   "call('set', 'c', 1) call('del', 'c') return call('dbsize')"),
            100);
}

TEST_F(ScriptKeyspaceTest, AScanThatDeletesMeetsEachKeyOnce) {
  EXPECT_EQ(Number("local cursor, met = '0', 0 repeat local page = call('scan', cursor) "
                   "cursor = page[1] met = met + #page[2] "
                   "for _, key in ipairs(page[2]) do call('del', key) end "
                   "until cursor == '0' return met"),
            100);
  EXPECT_EQ(Number("return call('dbsize')"), 0);
}

TEST_F(ScriptKeyspaceTest, RandomKeyDrawsOnlyLiveKeysAndAllOfThem) {
  EXPECT_EQ(Number("call('flushdb') call('mset', '{t}1', 1, '{t}2', 2, '{t}3', 4) "
                   "local seen, sum = {}, 0 for i = 1, 100 do seen[call('randomkey')] = true end "
                   "for key in pairs(seen) do sum = sum + call('get', key) end return sum"),
            7);
}

TEST_F(ScriptKeyspaceTest, AFlushEndsWhatCameBeforeItInItsDatabase) {
  EXPECT_EQ(Number("call('move', 'old1', 2) call('set', 'a', 1) call('flushdb') "
                   "call('set', 'old2', 'new') return call('dbsize')"),
            1);
  EXPECT_EQ(Get("a") + Get("old3") + Get("old2") + Get("old1", 2), "(nil)(nil)new1");
  Eval("redis.call('flushall')");
  EXPECT_EQ(Get("old1", 2), "(nil)");
}

TEST(KeyListing, JoinsRangesThatTouchOrOverlap) {
  KeyListing listing;
  listing.AddRange(10, 20, 1);
  listing.AddRange(30, 40, 1);
  EXPECT_EQ(listing.KnownUntil(5), 5u);
  EXPECT_EQ(listing.KnownUntil(10), 20u);
  EXPECT_EQ(listing.KnownUntil(25), 25u);
  listing.AddRange(20, 35, 1);
  EXPECT_EQ(listing.KnownUntil(10), 40u);
  listing.AddRange(15, kCursorEnd, 1);
  EXPECT_FALSE(listing.is_complete());
  listing.AddRange(0, 10, 1);
  EXPECT_TRUE(listing.is_complete());
}

TEST(MissingInputs, QueriesTravelAsPeerProtocol22ReadsThem) {
  MissingInputs missing_inputs;
  missing_inputs.queries = true;
  // No keys; one question, DBSIZE of database 0; no source; time.
  EXPECT_EQ(missing_inputs.Encode(), std::string("\0\0\1\1\6dbsize\0\0\1", 14));
  MissingInputs read;
  ASSERT_TRUE(MissingInputs::Decode(missing_inputs.Encode(), &read));
  EXPECT_TRUE(read.queries);
  EXPECT_FALSE(read.time);
}

}  // namespace
}  // namespace kindred
