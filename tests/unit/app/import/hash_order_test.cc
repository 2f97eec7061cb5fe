#include "import/hash_order.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "base/hash.h"
#include "base/random.h"

namespace kindred {
namespace {

using FieldsByName = std::map<std::string, std::pair<std::string, uint64_t>>;

FieldsByName AddRandomFields(HashOrder& order) {
  Random random(1);
  FieldsByName fields;
  for (int part = 0; part < 5; ++part) {
    RdbObject hash;
    hash.kind = Kind::kHash;
    for (int i = 0; i < 400; ++i) {
      const DumpedField field{std::to_string(random.Next()), std::string(random.Below(300), '\x8b'),
                              random.Chance(0.5) ? kNever : random.Next() >> 20};
      fields[field.name] = {field.value, field.expires_ms};
      hash.fields.push_back(field);
    }
    EXPECT_TRUE(order.Add(hash).ok());
  }
  return fields;
}

TEST(HashOrder, GivesBackAllFieldsAndInOrderIfItsPiecesAreLargeEnough) {
  for (const size_t piece_bytes : {1000, 1'000'000}) {
    HashOrder order;
    const FieldsByName added = AddRandomFields(order);
    FieldsByName drained;
    std::vector<uint64_t> hashes;
    const auto take = [&](const RdbObject& piece) {
      for (const DumpedField& field : piece.fields) {
        drained[field.name] = {field.value, field.expires_ms};
        hashes.push_back(Hash64(field.name));
      }
      return absl::OkStatus();
    };
    ASSERT_TRUE(order.Drain(piece_bytes, take).ok());
    EXPECT_EQ(drained, added);
    EXPECT_EQ(hashes.size(), added.size());
    EXPECT_EQ(std::ranges::is_sorted(hashes), piece_bytes > 1000);
  }
}

}  // namespace
}  // namespace kindred
