// A type of value that only this file knows: three nodes write it, send it, keep it and read it,
// and nothing in node/, replica/ or message/ has heard of it. It is a bag of words, which changes
// word by word.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "command/handler_tools.h"
#include "families/families.h"
#include "message/frame_messages.h"
#include "message/message_codec.h"
#include "tests/fixtures/message_describe.h"
#include "tests/golden/small_cluster.h"
#include "value/type.h"

namespace kindred {
namespace {

constexpr Kind kBag = Kind{13};

// An operation is '+' or '-', the word, and a line's end. The bag's bytes are its words, a line
// each.
bool ChangeBag(std::string_view operations, std::string* bag) {
  while (!operations.empty()) {
    const size_t end = operations.find('\n');
    if (end == std::string_view::npos) return false;
    const std::string word(operations.substr(1, end));
    if (operations.front() == '+') {
      *bag += word;
    } else if (const size_t at = bag->find(word); at != std::string::npos) {
      bag->erase(at, word.size());
    }
    operations.remove_prefix(end + 1);
  }
  return true;
}
constexpr ValueType kBagType = {"bag", ChangeBag};
const bool kAdded = (AddType(kBag, kBagType), true);

Change ChangeByWord(char how, const ValueView* value, Args args, ReplyWriter& reply) {
  if (value != nullptr && value->kind != kBag) {
    reply.Error(kWrongType);
    return Change::None();
  }
  reply.Simple("OK");
  const std::string operation = how + std::string(args[2]) + "\n";
  return value != nullptr ? Change::Elements(*value, operation)
                          : Change::Put({kBag, kNever, operation.substr(1)});
}
Change Add(const ValueView* value, Args args, const Call&, ReplyWriter& reply) {
  return ChangeByWord('+', value, args, reply);
}
Change Take(const ValueView* value, Args args, const Call&, ReplyWriter& reply) {
  return ChangeByWord('-', value, args, reply);
}
void Words(const ValueView* value, Args, const Call&, ReplyWriter& reply) {
  ReplyValue(value, reply);
}

constexpr CommandRow kRows[] = {
    {.name = "bag.add",
     .arity = 3,
     .flags = kFlagWrite,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite,
     .kind = RowKind::kWrite,
     .write = Add},
    {.name = "bag.take",
     .arity = 3,
     .flags = kFlagWrite,
     .keys = kFirstKey,
     .key_use = kKeyReadWrite,
     .kind = RowKind::kWrite,
     .write = Take},
    {.name = "bag.words",
     .arity = 2,
     .flags = kFlagReadonly,
     .keys = kFirstKey,
     .key_use = kKeyReadOnly,
     .kind = RowKind::kRead,
     .read = Words},
};

const CommandTable& CommandsWithBags() {
  static const CommandTable table([] {
    std::vector<std::span<const CommandRow>> families = DataCommandFamilies();
    families.push_back(InternalCommands());
    families.push_back(kRows);
    return families;
  }());
  return table;
}

class SecondType : public testing::Test {
 protected:
  std::string Run(size_t node, const std::vector<std::string_view>& args) {
    Request request;
    request.row = CommandsWithBags().Find(args[0]);
    request.args = args;
    request.consistency = &consistency_;
    request.deadline_ms = cluster_.now_ms() + 1000;
    const auto answer = std::make_shared<std::string>("none");  // it may come after the return
    cluster_.Submit(node, request, [answer](const std::string& reply) { *answer = reply; });
    cluster_.RunUntilQuiet();
    return *answer;
  }
  // The writes that have been sent since the last call.
  std::string Sent() { return std::exchange(sent_, {}); }
  void ExpectEqualReplicas() {
    const std::string stored = cluster_.node(0).StoredRecord("k");
    EXPECT_FALSE(stored.empty());
    EXPECT_EQ(cluster_.node(1).StoredRecord("k"), stored);
    EXPECT_EQ(cluster_.node(2).StoredRecord("k"), stored);
  }

  std::string sent_;
  Consistency consistency_;
  SmallCluster cluster_{{.commands = &CommandsWithBags()},
                        [this](const SmallCluster::Flying& flying, bool) {
                          if (flying.message.Is<Guarded, WriteFrame>()) {
                            sent_ += Describe(flying.message) + "\n";
                          }
                        }};
};

TEST_F(SecondType, IsWrittenByWordsAndReadAnywhere) {
  EXPECT_EQ(Run(0, {"bag.add", "k", "red"}), "+OK\r\n");
  EXPECT_NE(Sent().find(R"(bag "red\n")"), std::string::npos);
  EXPECT_EQ(Run(1, {"bag.add", "k", "blue"}), "+OK\r\n");
  const std::string sent = Sent();
  EXPECT_NE(sent.find(R"(elements="+blue\n")"), std::string::npos) << sent;
  EXPECT_EQ(sent.find("red"), std::string::npos) << "the rest of it stays where it is";
  Run(2, {"bag.take", "k", "red"});
  for (size_t node = 0; node < 3; ++node) {
    EXPECT_EQ(Run(node, {"bag.words", "k"}), "$5\r\nblue\n\r\n");
  }
  ExpectEqualReplicas();
}

TEST_F(SecondType, WhoHasMissedAChangeGetsTheWholeWithTheNext) {
  Run(0, {"bag.add", "k", "red"});
  cluster_.Cut(0, 1);
  cluster_.Cut(2, 1);
  Run(0, {"bag.add", "k", "green"});
  cluster_.Heal();
  for (int i = 0; i < 10; ++i) {
    cluster_.Tick(10);
    cluster_.RunUntilQuiet();
  }
  Sent();
  for (size_t node : {0, 2}) cluster_.HoldSync(node);  // a refusal is quicker than a sync
  Run(0, {"bag.add", "k", "blue"});
  for (size_t node : {0, 2}) cluster_.Sync(node);
  cluster_.RunUntilQuiet();
  EXPECT_NE(Sent().find(R"(bag "red\ngreen\nblue\n")"), std::string::npos);
  ExpectEqualReplicas();
}

TEST_F(SecondType, IsThereAfterACrash) {
  Run(0, {"bag.add", "k", "red"});
  Run(0, {"expire", "k", "100"});
  for (size_t node = 0; node < 3; ++node) cluster_.Crash(node);
  for (size_t node = 0; node < 3; ++node) cluster_.Restart(node);
  cluster_.RunUntilQuiet();
  cluster_.Tick(10);
  cluster_.RunUntilQuiet();
  EXPECT_EQ(Run(1, {"bag.words", "k"}), "$4\r\nred\n\r\n");
  EXPECT_EQ(Run(2, {"ttl", "k"}), ":100\r\n");
}

TEST_F(SecondType, CommandsOfOtherTypesKnowTheDifference) {
  Run(0, {"bag.add", "k", "red"});
  EXPECT_TRUE(Run(1, {"get", "k"}).starts_with("-WRONGTYPE"));
  EXPECT_EQ(Run(2, {"type", "k"}), "+bag\r\n");
  EXPECT_EQ(Run(0, {"rename", "k", "l"}), "+OK\r\n");
  EXPECT_EQ(Run(1, {"bag.words", "l"}), "$4\r\nred\n\r\n") << "also across slots";
  EXPECT_EQ(Run(1, {"set", "l", "v"}), "+OK\r\n");
  EXPECT_TRUE(Run(1, {"bag.add", "l", "red"}).starts_with("-WRONGTYPE"));
}

}  // namespace
}  // namespace kindred
