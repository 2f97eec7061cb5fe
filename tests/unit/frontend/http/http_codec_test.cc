#include "http/http_codec.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <string>
#include <vector>

#include "http/http_conditions.h"

namespace kindred {
namespace {

RC_GTEST_PROP(HttpReader, ReadsARequestHoweverItIsCut, ()) {
  std::string_view unsent = *rc::gen::element<std::string_view>(
      "PUT /kv/k HTTP/1.1\r\nHost: a\r\nContent-Length: 3\r\n\r\nabc",
      "PUT /kv/k HTTP/1.1\r\nTransfer-Encoding: Chunked\r\n\r\n1;a=b\r\na\r\n2\r\nbc\r\n0\r\nA: "
      "b\r\n\r\n");
  HttpReader reader;
  std::string arrived;
  while (!reader.is_complete()) {
    std::string_view rest = arrived;
    const HttpReader::Status status = reader.Read(&rest);
    arrived = std::string(rest);
    RC_ASSERT(status != HttpReader::Status::kError);
    if (status != HttpReader::Status::kNeedMore) continue;
    RC_ASSERT(!unsent.empty());
    const std::string_view piece = unsent.substr(0, *rc::gen::inRange<size_t>(1, 30));
    arrived += piece;
    unsent.remove_prefix(piece.size());
  }
  RC_ASSERT(reader.TakeBody() == "abc");
}

TEST(HttpResponse, NotModifiedHasADateAndDescribesNoContent) {
  const std::string bytes = EncodeHttpResponse({.status = 304}, true, true, 1'000'000'000);
  EXPECT_TRUE(
      bytes.starts_with("HTTP/1.1 304 Not Modified\r\nDate: Sun, 09 Sep 2001 01:46:40 GMT\r\n"));
  EXPECT_EQ(bytes.find("Content-Length"), std::string::npos);
}

RC_GTEST_PROP(HttpConditions, ListsKeepTheirTagsAndIfMatchOnlyTheStrongOnes, ()) {
  const auto tags = *rc::gen::resize(
      8, rc::gen::container<std::vector<std::string>>(
             rc::gen::container<std::string>(rc::gen::elementOf(std::string("a,*W/\\")))));
  std::string list;
  std::vector<std::string> strong;
  for (const std::string& tag : tags) {
    const bool is_weak = *rc::gen::arbitrary<bool>();
    if (!is_weak) strong.push_back(tag);
    list.append(is_weak ? "W/\"" : "\"").append(tag);
    list += *rc::gen::element<std::string>("\",", "\" ,\t", "\", ,,");
  }
  const HttpConditions conditions = HttpConditions::Parse(list, list);
  RC_ASSERT(conditions.match.value_or(EntityTags()).tags == strong);
  RC_ASSERT(conditions.none_match.value_or(EntityTags()).tags == tags);
}

}  // namespace
}  // namespace kindred
