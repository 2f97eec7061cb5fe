#include "replica/group_batch.h"

#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "replica/stored_group.h"
#include "tests/unit/replication/replica/stripe_fixture.h"

namespace kindred {
namespace {

class GroupBatchTest : public StripeFixture {
 protected:
  UndecidedGroup Keep(const std::string& key, const std::string& decision = "one",
                      std::span<const Change> patches = {}) {
    const auto share = std::make_shared<Guarded>();
    share->decision = Key(decision);
    Guarded::Item& item = share->items.emplace_back();
    item.key = Key(key);
    item.dot = {kOther, ++time_};
    item.change = Change::Put({Kind::kString, kNever, value_});
    stripe_.set_group_batch(&batch_);
    stripe_.Keep(std::array{&Entry(item.key)}, share, patches);
    return share;
  }
  void Show(const UndecidedGroup& share) {
    stripe_.ShowGroup(std::array{&Entry(share->items[0].key)}, *share);
  }
  uint64_t Commit() {
    stripe_.set_group_batch(nullptr);
    return batch_.Commit();
  }
  Page Records() {
    store_.Sync();
    return store_.Scan({Column::kMeta, "group/", "group0"});
  }
  // For each stored record, the keys of its shares.
  Strings Stored() {
    Strings stored;
    for (const auto& record : Records()) {
      std::string& keys = stored.emplace_back();
      for (const Guarded& share : DecodeGroups(record.value))
        keys += share.items[0].key.substr(kRecordKeyPrefixBytes);
    }
    return stored;
  }

  PartRecords parts_;
  GroupBatch batch_{store_, &parts_};
  uint64_t time_ = 0;
  std::string value_ = "v";
};

TEST_F(GroupBatchTest, TheSharesOfADecisionAreOneRecordAndEndInOneBatch) {
  const UndecidedGroup shares[] = {Keep("a"), Keep("b", "two"), Keep("c")};
  EXPECT_EQ(Commit(), 1u);
  EXPECT_EQ(stripe_.groups_sequence(), 1u);
  EXPECT_EQ(Stored(), (Strings{"ac", "b"}));
  EXPECT_EQ(DecodeGroups(Records()[0].value).at(1).decision, Key("one"));
  stripe_.set_group_batch(&batch_);
  for (const UndecidedGroup& share : shares) Show(share);
  EXPECT_FALSE(Entry(Key("a")).Evictable(store_.durable()));
  EXPECT_EQ(Commit(), 2u);
  EXPECT_EQ(Stored(), Strings{});
  EXPECT_TRUE(Entry(Key("a")).Evictable(store_.durable()));
}

TEST_F(GroupBatchTest, AShareThatEndsAloneRewritesTheRecordInItsBatch) {
  const UndecidedGroup a = Keep("a"), b = Keep("b"), c = Keep("c");
  Commit();
  Show(b);
  EXPECT_EQ(store_.last_sequence(), 2u);
  EXPECT_EQ(Stored(), Strings{"ac"});
  stripe_.DropGroup(*a);
  EXPECT_EQ(Stored(), Strings{"c"});
  stripe_.Flush(0, NameOf(*c).time);
  EXPECT_EQ(Stored(), Strings{});
}

TEST_F(GroupBatchTest, ARewriteKeepsAShareWhoseOwnBatchIsStillOpen) {
  const UndecidedGroup a = Keep("a"), b = Keep("b");
  batch_.Commit();
  Show(a);
  stripe_.set_group_batch(nullptr);  // as in another stripe
  Show(b);
  EXPECT_EQ(Stored(), Strings{"a"});
  Commit();
  EXPECT_EQ(Stored(), Strings{});
}

TEST_F(GroupBatchTest, ADeltaLeavesTheRecordBeforeItsKeyChanges) {
  const Change patches[] = {{Change::What::kDelta, Kind::kString, 9000, {}}};
  const UndecidedGroup a = Keep("a", "one", patches);
  Keep("b", "one", patches);
  Keep("c");
  stripe_.Write(Entry(Key("a")), RecordOf(StringAt({kMe, 9}, "within the pass")));
  EXPECT_EQ(Stored(), (Strings{"bc", "a"}));
  Commit();
  Guarded unpacked;
  ASSERT_TRUE(DecodeGroup(EncodeGroup(DecodeGroups(Records()[0].value).at(0)), &unpacked));
  EXPECT_EQ(unpacked.items[0].change, patches[0]);
  stripe_.Write(Entry(Key("b")), RecordOf(StringAt({kMe, 10}, "after it")));
  stripe_.DropGroup(*a);
  ASSERT_EQ(Stored(), (Strings{"c", "b"}));
  EXPECT_EQ(DecodeGroups(Records()[1].value)[0].items[0].change, a->items[0].change);
}

TEST_F(GroupBatchTest, RecordsAndBatchesAreBounded) {
  for (int i = 0; i < 200; ++i) Keep(std::to_string(i));
  Commit();
  EXPECT_EQ(Records().size(), 2u);
  value_.resize(size_t{1} << 20);
  Keep("a");
  Keep("b");
  EXPECT_EQ(Commit(), 3u);
  EXPECT_FALSE(IsPartRecord(Records().at(2).value));
}

TEST_F(GroupBatchTest, ADamagedRecordIsRefused) {
  Keep("a");
  Commit();
  const std::string bytes = Records().at(0).value;
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT_TRUE(DecodeGroups(bytes.substr(0, size)).empty()) << size;
  EXPECT_TRUE(DecodeGroups(bytes + "x").empty());
}

}  // namespace
}  // namespace kindred
