#include <gtest/gtest.h>

#include "base/random.h"
#include "indexing/catalogs.h"
#include "indexing/index_builds.h"
#include "membership/roster.h"

namespace kindred {

namespace {

Catalogs TwoCatalogs() {
  const std::string_view create[] = {"FT.CREATE", "i", "SCHEMA", "n", "NUMERIC", "kind", "TAG"};
  Catalogs catalogs;
  EXPECT_TRUE(catalogs[0].Apply(create, 100).ok());
  EXPECT_TRUE(catalogs[1].Apply(create, 200).ok());
  return catalogs;
}

std::string Damaged(std::string bytes, Random& random) {
  bytes[random.Below(bytes.size())] = static_cast<char>(random.Next());
  if (random.Chance(0.3)) bytes.resize(random.Below(bytes.size()));
  return bytes;
}

TEST(Catalogs, AFlushDropsTheEarlierIndexesOfItsDatabase) {
  const uint64_t flushed[] = {100, 199};
  const std::vector<DbIndex> left = Catalogs::Decode(TwoCatalogs().Encode(), flushed).All();
  ASSERT_EQ(left.size(), 1u);
  EXPECT_EQ(left.front().db, 1);
}

TEST(Catalogs, StandBesideUsersAndFunctionsInTheRoster) {
  for (int has = 0; has < 8; ++has) {
    const RosterSections sections{has & 1 ? "user a" : "", has & 2 ? "\1f" : "",
                                  has & 4 ? TwoCatalogs().Encode() : ""};
    const Roster roster(1, Roster::Join(sections));
    EXPECT_EQ(roster.users(), sections.users);
    EXPECT_EQ(roster.functions(), sections.functions);
    EXPECT_EQ(roster.indexes(), sections.indexes);
  }
}

TEST(IndexFormats, WhatIsReadFromDamagedBytesIsStoredAndReadAlike) {
  Random random(1);
  const std::string catalogs = TwoCatalogs().Encode();
  const std::string builds = EncodeBuilds({{7, {1, 2, false, "next"}}, {9, {0, 3, true}}});
  EXPECT_EQ(DecodeBuilds(builds).value().at(7).next, "next");
  for (int i = 0; i < 2000; ++i) {
    const std::string stored = Catalogs::Decode(Damaged(catalogs, random), {}).Encode();
    EXPECT_EQ(Catalogs::Decode(stored, {}).Encode(), stored);
    const std::string again =
        EncodeBuilds(DecodeBuilds(Damaged(builds, random)).value_or(IndexBuilds()));
    EXPECT_EQ(EncodeBuilds(DecodeBuilds(again).value()), again);
  }
}

TEST(IndexBuild, AnAlteredIndexAnswersUnlessANewFieldIsNamed) {
  const auto index = TwoCatalogs()[0].FindById(100);
  const auto answers = [&](uint64_t built_fields, const std::string& query) {
    const std::string args[] = {"FT.SEARCH", "i", query};
    return IndexBuild{.built_fields = built_fields}.CanAnswer(*index, args);
  };
  EXPECT_FALSE(answers(0, "*"));
  EXPECT_TRUE(answers(1, "@n:[1 2]"));
  EXPECT_FALSE(answers(1, "-@kind:{a}"));
  EXPECT_TRUE(answers(2, "-@kind:{a}"));
}

}  // namespace

}  // namespace kindred
