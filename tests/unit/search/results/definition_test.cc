#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "tests/unit/search/results/search_world.h"

namespace kindred::search {

namespace {

std::string Apply(Catalog& catalog, const std::string& line, uint64_t id = 9) {
  return std::string(catalog.Apply(Views(Split(line)), id).message());
}

TEST(Catalog, NamesWhatItRefusesAndStaysAsItWas) {
  SearchWorld world("SCHEMA t TAG");
  const std::string before = world.catalog.Encode();
  for (const auto& [line, error] : Cases{
           {"FT.CREATE i SCHEMA t TAG", "Index already exists"},
           {"FT.CREATE j", "No schema found"},
           {"FT.CREATE j SCHEMA t TAG t TEXT", "Duplicate field in schema - t"},
           {"FT.CREATE j SCHEMA t BLOB", "Invalid field type for field `t`, or a misplaced option"},
           {"FT.CREATE j FILTER a>1 SCHEMA t TAG", "Unknown symbol 'a'"},
           {"FT.CREATE j SCHEMA t TEXT PHONETIC dm:en", "ERR PHONETIC is not supported"},
           {"FT.CREATE j LANGUAGE chinese SCHEMA t TEXT", "ERR LANGUAGE chinese is not supported"},
           {"FT.CREATE j SCHEMA v VECTOR FLAT 2 TYPE INT8",
            "ERR the vector type INT8 is not supported"},
           {"FT.ALTER i SCHEMA ADD t TEXT", "Duplicate field in schema - t"},
           {"FT.ALTER i SCHEMA ADD CASESENSITIVE u TAG",
            "Invalid field type for field `CASESENSITIVE`, or a misplaced option"},
           {"FT.ALIASADD i i", "Alias conflicts with an existing index name"},
           {"FT.ALIASDEL a", "Alias does not exist"},
           {"FT.DROPINDEX j", "Unknown index name"}}) {
    EXPECT_EQ(Apply(world.catalog, line), error);
  }
  EXPECT_EQ(world.catalog.Encode(), before);
}

TEST(Catalog, AliasesSurviveTheCodecAndGoWithTheirIndex) {
  Catalog catalog = SearchWorld("SCHEMA t TAG").catalog;
  for (const char* line : {"FT.CREATE j SCHEMA n NUMERIC", "FT.ALIASADD a i", "FT.ALIASUPDATE a j",
                           "FT.ALTER a SCHEMA ADD x TEXT"})
    ASSERT_EQ(Apply(catalog, line), "");
  catalog = Catalog::Decode(catalog.Encode()).value_or(Catalog());
  const Catalog::Definition index = catalog.Find("a").value();
  EXPECT_EQ(index->id, 9);
  EXPECT_EQ(index->revision, 1);
  EXPECT_EQ(index->FindField("x"), 1);
  EXPECT_EQ(Apply(catalog, "FT.DROPINDEX j DD"), "");
  EXPECT_TRUE(catalog.aliases().empty());
}

TEST(Catalog, AnAlteredIndexAnswersBeforeAndAfterItsKeysAreIndexedAgain) {
  SearchWorld world("SCHEMA t TAG");
  world.Hash("a", {"t", "x", "n", "1"});
  world.Hash("b", {"t", "x"});
  world.Index();
  ASSERT_EQ(Apply(world.catalog, "FT.ALTER i SCHEMA ADD n NUMERIC INDEXMISSING s TEXT"), "");
  EXPECT_EQ(world.Find("*"), "[2 a b]");
  world.marks = {"a", "b"};
  world.Index();
  EXPECT_EQ(world.Find("@n:[1]"), "[1 a]");
  EXPECT_EQ(world.Find("ismissing(@n)"), "[1 b]");
}

TEST(IndexInfo, CountsDocumentsAndTellsTheLastFailure) {
  SearchWorld world("PREFIX 1 k SCHEMA n NUMERIC SORTABLE");
  world.Hash("k1", {"n", "1"});
  world.Hash("k2", {"n", "two"});
  world.Hash("other", {"n", "1"});
  world.Json("k3", "{}");
  for (int round = 0; round < 2; ++round, world.Index()) {
    EXPECT_EQ(
        world.Run({"FT.INFO", "i"}),
        "[index_name i index_options [] index_definition [key_type HASH prefixes [k] default_score "
        "1 indexes_all false] attributes [[identifier n attribute n type NUMERIC SORTABLE UNF]] "
        "num_docs 1 vector_index_sz_mb 0 vectors_in_memory 1 hash_indexing_failures 1 indexing 0 "
        "percent_indexed 1 Index Errors [indexing failures 1 last indexing error n: Invalid "
        "numeric value: 'two' last indexing error key k2] index_format 2]");
    EXPECT_EQ(world.Find("-@n:[5]"), "[1 k1]");
  }
}

}  // namespace

}  // namespace kindred::search
