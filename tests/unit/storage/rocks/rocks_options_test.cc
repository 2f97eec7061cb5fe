#include "rocks/rocks_options.h"

#include <gtest/gtest.h>

#include <memory>

#include "rocks/background_pace.h"

namespace kindred {
namespace {

TEST(RocksOptions, TheFirstLevelIsAsLargeAsWhatItIsWrittenAnewWith) {
  for (const size_t memtable_bytes : {size_t{4} << 20, size_t{64} << 20}) {
    RocksSettings settings;
    settings.memtable_bytes = memtable_bytes;
    const auto pace = std::make_shared<BackgroundPace>(memtable_bytes);
    for (const rocksdb::ColumnFamilyDescriptor& family : MakeColumnFamilies(settings, pace)) {
      const uint64_t gathers =
          family.options.level0_file_num_compaction_trigger * family.options.write_buffer_size;
      EXPECT_EQ(family.options.max_bytes_for_level_base, gathers) << family.name;
      EXPECT_LE(family.options.target_file_size_base, gathers) << family.name;
    }
  }
}

}  // namespace
}  // namespace kindred
