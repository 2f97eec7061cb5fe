#include "s3/s3_upload.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

TEST(S3Upload, PartsAreWithinTheLimitsOfS3AndHoldTerabytes) {
  uint64_t bytes = 0;
  for (size_t part = 0; part < S3Upload::kPartsMax; ++part) {
    ASSERT_GE(S3Upload::PartBytes({}, part), uint64_t{5} << 20);
    ASSERT_LE(S3Upload::PartBytes({}, part), uint64_t{5} << 30);
    bytes += S3Upload::PartBytes({}, part);
  }
  EXPECT_GT(bytes, 2'600'000'000'000);
}

TEST(S3Upload, PartsOfAFixedSizeNeverGrow) {
  S3Settings settings;
  settings.part_bytes = size_t{64} << 20;
  for (size_t part = 0; part < S3Upload::kPartsMax; ++part)
    ASSERT_EQ(S3Upload::PartBytes(settings, part), settings.part_bytes);
}

}  // namespace
}  // namespace kindred
