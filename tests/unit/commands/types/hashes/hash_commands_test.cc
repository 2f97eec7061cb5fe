#include <set>
#include <sstream>

#include "command/argument_docs.h"
#include "command/run_command.h"
#include "hashes/hash.h"
#include "hashes/hash_families.h"
#include "tests/fixtures/fake_keyspace.h"

namespace kindred {
namespace {

// Each test runs with pages as they are, and with tiny ones that have to be loaded.
class Hashes : public KeyspaceTest, public testing::WithParamInterface<bool> {
 protected:
  Hashes() {
    if (GetParam()) pages.bytes_of_page = 64;
    pages.is_cold = GetParam();
  }

  // Appends `count` fields whose names begin with `prefix`, and their values.
  void RunWithFields(std::vector<std::string> command, const std::string& prefix, int count) {
    for (int i = 0; i < count; ++i)
      command.insert(command.end(), {prefix + std::to_string(i), "v"});
    RunWords(command);
  }

  uint64_t DueMs() { return CollectionHead::Of(Kind::kHash, keys.at("h").payload).due_ms; }

  std::string EncodingOfHash() {
    const ValueView value = {Kind::kHash, kNever, keys.at("h").payload};
    const PageChanges none;
    Collection collection(Kind::kHash, &value, pages, "h", 0, none);
    return std::string(Hash(collection, now_ms).encoding());
  }

  // Runs `_trim h`, which is in no table. Returns its reply and its events.
  std::string Trim() {
    const Version held = {{1, 1}, kNever, keys.at("h").kind, false, false, keys.at("h").payload};
    const Record record = Put({}, {}, held);
    Draft draft(record, now_ms);
    Draft* const drafts[] = {&draft};
    const std::string_view args[] = {"_trim", "h"};
    KeyEvents told;
    const Call call = {.now_ms = now_ms, .lookups = &lookups, .events = &told, .pages = &pages};
    std::string out;
    pages.RunLoading([&] {
      out.clear();
      ReplyWriter reply(&out, 2);
      RunCommand(TrimRow(), args, drafts, call, reply);
    });
    pages.Apply(draft.pages());
    Change change = draft.TakeChange();
    if (change.what == Change::What::kDelete) {
      keys.erase("h");
    } else if (change.what != Change::What::kNone && change.Complete(&held)) {
      keys.at("h").payload = change.bytes;
    }
    out.resize(out.size() - 2);
    for (const KeyEvent& event : told) out += " " + event.name;
    return out;
  }

  static std::set<std::string> NamesIn(const std::string& reply) {
    std::istringstream in(reply);
    std::set<std::string> names;
    for (std::string word; in >> word;) {
      if (word[0] == '$' && in >> word) names.insert(word);
    }
    return names;
  }
};
INSTANTIATE_TEST_SUITE_P(Pages, Hashes, testing::Bool());

TEST_P(Hashes, TheKeyComesWithTheFirstFieldAndGoesWithTheLast) {
  EXPECT_EQ(Run({"hset", "h", "a", "1", "b", "2", "a", "3"}), ":2");
  EXPECT_EQ(events, "new:h hset:h");
  EXPECT_EQ(Run({"hsetnx", "h", "a", "4"}), ":0");
  EXPECT_EQ(Run({"hmget", "h", "a", "c"}), "*2 $1 3 $-1");
  EXPECT_EQ(Run({"hdel", "h", "a", "b", "c"}), ":2");
  EXPECT_EQ(events, "hdel:h del:h");
  EXPECT_TRUE(keys.empty());
}

TEST_P(Hashes, SmallOnesAreToldInTheOrderOfInsertion) {
  Run({"hset", "h", "z", "1", "y", "2", "x", "3"});
  Run({"hdel", "h", "y"});
  Run({"hset", "h", "y", "4", "z", "5"});
  EXPECT_EQ(Run({"hscan", "h", "0", "count", "1", "novalues"}), "*2 $1 0 *3 $1 z $1 x $1 y");
  protocol = 3;
  EXPECT_EQ(Run({"hgetall", "h"}), "%3 $1 z $1 5 $1 x $1 3 $1 y $1 4");
}

TEST_P(Hashes, TheEncodingChangesAtRedisLimitsAndNeverBack) {
  RunWithFields({"hset", "h"}, "f", 512);
  EXPECT_EQ(EncodingOfHash(), "listpack");
  Run({"hset", "h", "x", "v"});
  Run({"hdel", "h", "x", "f0"});
  EXPECT_EQ(EncodingOfHash(), "hashtable");
}

TEST_P(Hashes, CountingKeepsTheExpiryAndSettingDropsIt) {
  Run({"hsetex", "h", "px", "1500", "fields", "2", "a", "1", "b", "1"});
  EXPECT_EQ(events, "new:h hset:h hexpire:h");
  EXPECT_EQ(Run({"hincrby", "h", "a", "2"}), ":3");
  EXPECT_EQ(Run({"hincrbyfloat", "h", "a", "0.5"}), "$3 3.5");
  Run({"hset", "h", "b", "2"});
  EXPECT_EQ(Run({"httl", "h", "fields", "3", "a", "b", "c"}), "*3 :2 :-1 :-2");
}

TEST_P(Hashes, AnExpiredFieldIsHiddenBeforeItIsTrimmed) {
  Run({"hset", "h", "a", "1", "b", "2"});
  Run({"hpexpire", "h", "10", "fields", "1", "a"});
  now_ms += 10;
  EXPECT_EQ(Run({"hget", "h", "a"}), "$-1");
  EXPECT_EQ(Run({"hlen", "h"}), ":1");
  EXPECT_EQ(Run({"hkeys", "h"}), "*1 $1 b");
  EXPECT_EQ(Run({"hdel", "h", "a"}), ":0");
  EXPECT_EQ(Run({"hincrby", "h", "a", "5"}), ":5");
  EXPECT_EQ(DueMs(), kNever);
}

TEST_P(Hashes, TheHashIsDueWhenItsFirstFieldExpires) {
  Run({"hsetex", "h", "px", "30", "fields", "2", "a", "1", "b", "2"});
  Run({"hpexpire", "h", "10", "lt", "fields", "1", "b"});
  EXPECT_EQ(DueMs(), now_ms + 10);
  EXPECT_EQ(Run({"hgetdel", "h", "fields", "1", "b"}), "*1 $1 2");
  EXPECT_EQ(DueMs(), now_ms + 30);
  EXPECT_EQ(Run({"hgetex", "h", "persist", "fields", "1", "a"}), "*1 $1 1");
  EXPECT_EQ(events, "hpersist:h");
  EXPECT_EQ(DueMs(), kNever);
}

TEST_P(Hashes, ATimeThatHasPassedRemovesTheField) {
  Run({"hset", "h", "a", "1"});
  EXPECT_EQ(Run({"hexpireat", "h", "0", "fields", "1", "a"}), "*1 :2");
  EXPECT_EQ(events, "hdel:h del:h");
}

TEST_P(Hashes, AbsoluteTimesCountFromTheEpoch) {
  epoch_ms = 5000;
  Run({"hsetex", "h", "pxat", "1700000000000", "fields", "1", "a", "1"});
  EXPECT_EQ(Run({"hpttl", "h", "fields", "1", "a"}), "*1 :5000");
  EXPECT_EQ(Run({"hexpiretime", "h", "fields", "1", "a"}), "*1 :1700000000");
}

TEST_P(Hashes, TrimmingTakesAThousandFieldsAtATime) {
  RunWithFields({"hsetex", "h", "px", "10", "fields", "1010"}, "f", 1010);
  Run({"hsetex", "h", "px", "20", "fields", "1", "last", "v"});
  EXPECT_EQ(Trim(), ":0");
  now_ms += 10;
  EXPECT_EQ(Trim(), ":1000 hexpired");
  EXPECT_EQ(Trim(), ":10 hexpired");
  EXPECT_EQ(DueMs(), now_ms + 10);
  now_ms += 10;
  EXPECT_EQ(Trim(), ":1 hexpired del");
  Run({"set", "h", "string"});
  EXPECT_EQ(Trim(), ":0");
}

TEST_P(Hashes, RandomFieldsAreNeverExpiredOnes) {
  RunWithFields({"hset", "h"}, "live", 40);
  RunWithFields({"hsetex", "h", "px", "1", "fields", "100"}, "dead", 100);
  ++now_ms;
  for (const size_t count : {1u, 15u, 30u, 40u}) {
    const std::set<std::string> names = NamesIn(Run({"hrandfield", "h", std::to_string(count)}));
    EXPECT_EQ(names.size(), count);
    EXPECT_TRUE(names.begin()->starts_with("live"));
  }
  EXPECT_EQ(Run({"hrandfield", "h", "-10000001"}), "-ERR value is out of range");
}

TEST(HashRows, AllAreDocumented) {
  for (const auto family : HashFamilies()) {
    for (const CommandRow& row : family) EXPECT_FALSE(ParseArgumentDocs(row.arguments).empty());
  }
}

}  // namespace
}  // namespace kindred
