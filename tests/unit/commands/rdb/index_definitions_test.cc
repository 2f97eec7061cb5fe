#include "rdb/index_definitions.h"

#include <gtest/gtest.h>

#include <bit>
#include <variant>

#include "absl/strings/str_join.h"
#include "base/random.h"
#include "rdb/module_values.h"

namespace kindred {

namespace {

using SavedValue = std::variant<int, double, const char*>;
using SavedValues = std::vector<SavedValue>;

// It has to consume them all.
RdbIndexes ParseSaved(uint64_t version, const SavedValues& values) {
  std::string bytes;
  RdbWriter out(&bytes);
  for (const SavedValue& value : values) {
    constexpr ModuleTag kTags[] = {ModuleTag::kUnsigned, ModuleTag::kDouble, ModuleTag::kString};
    out.Length(static_cast<uint64_t>(kTags[value.index()]));
    if (const auto* number = std::get_if<int>(&value)) out.Length(*number);
    if (const auto* real = std::get_if<double>(&value)) out.Fixed64(std::bit_cast<uint64_t>(*real));
    if (const auto* text = std::get_if<const char*>(&value)) out.String(std::string(*text) + '\0');
  }
  out.Length(0);
  RdbReader in(bytes, SIZE_MAX);
  RdbIndexes indexes = ParseIndexDefinitions(version, in);
  EXPECT_TRUE(in.AtEnd());
  return indexes;
}

SavedValues SavedIndex() {
  // clang-format off
  return {1, 1, "books", 0, 3,
          "title", 1, "$.title", 1, 0x3, 0, 0, 2.5,
          "$.kind", 0, 8, 0x200, -1, 3, "",
          "$.v", 0, 16, 0, -1, 16, 2, 1, 0, 0, 4, 2, 0, 16, 200, 10, 0.01,
          "JSON", 1, "book:", 0, 0, 0, 0, 1.0, 9, 0,
          0, 1, "alias"};
  // clang-format on
}

TEST(IndexDefinitions, BecomeCommands) {
  const RdbIndexes indexes = ParseSaved(25, SavedIndex());
  ASSERT_EQ(indexes.commands.size(), 2u);
  EXPECT_EQ(
      absl::StrJoin(indexes.commands[0], " "),
      "FT.CREATE books ON JSON PREFIX 1 book: SCORE 1 LANGUAGE german SCHEMA $.title AS title TEXT "
      "WEIGHT 2.5 NOSTEM SORTABLE $.kind TAG CASESENSITIVE INDEXMISSING $.v VECTOR HNSW 14 TYPE "
      "FLOAT32 DIM 4 DISTANCE_METRIC COSINE M 16 EF_CONSTRUCTION 200 EF_RUNTIME 10 EPSILON 0.01");
  EXPECT_EQ(absl::StrJoin(indexes.commands[1], " "), "FT.ALIASUPDATE alias books");
  EXPECT_TRUE(indexes.left_out.empty());
}

TEST(IndexDefinitions, OfAnUnknownVersionAreReportedIfThereAreAny) {
  EXPECT_TRUE(ParseSaved(99, SavedIndex()).commands.empty());
  EXPECT_EQ(ParseSaved(99, SavedIndex()).left_out.size(), 1u);
  EXPECT_TRUE(ParseSaved(99, {1, 0}).left_out.empty());
}

TEST(IndexDefinitions, AreReadOrReportedWhateverTheirValues) {
  Random random(1);
  for (int i = 0; i < 2000; ++i) {
    SavedValues values = SavedIndex();
    values[2 + random.Below(values.size() - 2)] = SavedValue(values[random.Below(values.size())]);
    if (random.Chance(0.3)) values.resize(random.Below(values.size()));
    const RdbIndexes indexes = ParseSaved(22 + random.Below(6), values);
    EXPECT_FALSE(indexes.commands.empty() && indexes.left_out.empty());
  }
}

}  // namespace

}  // namespace kindred
