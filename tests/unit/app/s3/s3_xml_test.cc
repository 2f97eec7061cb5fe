#include "s3/s3_xml.h"

#include <gtest/gtest.h>

#include "base/random.h"

namespace kindred {
namespace {

constexpr std::string_view kPage =
    R"(<?xml version="1.0"?><ListBucketResult xmlns="x"><IsTruncated>true</IsTruncated>)"
    "<Contents><Key>a&amp;b&#34;</Key></Contents><Contents><Key> </Key></Contents>"
    "<NextContinuationToken>1/+=</NextContinuationToken></ListBucketResult>";

TEST(S3Xml, AListingHasItsKeysAndTheWayToTheNextPage) {
  const S3Listing page = ParseS3Listing(kPage).value();
  ASSERT_EQ(page.entries.size(), 2);
  EXPECT_EQ(page.entries[0].key, "a&b\"");
  EXPECT_EQ(page.entries[1].key, " ");
  EXPECT_EQ(page.next, (S3Query{{"continuation-token", "1/+="}}));
}

TEST(S3Xml, AnIncompleteListingIsNotTakenForAShortOne) {
  for (size_t size = 0; size < kPage.size(); ++size)
    EXPECT_FALSE(ParseS3Listing(kPage.substr(0, size)).has_value()) << size;
  EXPECT_FALSE(
      ParseS3Listing("<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"));
}

TEST(S3Xml, ADamagedListingGainsNoEntriesAndIsNoOtherDocument) {
  Random random(1);
  for (int round = 0; round < 20'000; ++round) {
    std::string xml(kPage);
    for (uint64_t edits = 1 + random.Below(3); edits > 0; --edits)
      xml.replace(random.Below(xml.size()), random.Below(3), 1, static_cast<char>(random.Next()));
    ASSERT_LE(ParseS3Listing(xml).value_or(S3Listing()).entries.size(), 2) << xml;
    ASSERT_FALSE(ParseS3Error(xml) || ParseUploadId(xml) || IsUploadResult(xml)) << xml;
  }
}

TEST(S3Xml, AnErrorMayFollowTheSpacesThatKeepAConnectionAlive) {
  EXPECT_EQ(ParseS3Error(" \n<?xml version='1.0'?> <Error><Code>X</Code></Error>").value().code,
            "X");
}

}  // namespace
}  // namespace kindred
