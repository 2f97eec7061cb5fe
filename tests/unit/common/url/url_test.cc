#include "url/url.h"

#include <gtest/gtest.h>

#include <string>

namespace kindred {
namespace {

std::string PartsOf(const std::string& text) {
  const auto url = Url::Parse(text);
  return url ? url->scheme + "|" + url->host + "|" + url->port + "|" + url->path : "refused";
}

TEST(Url, IsSplitIntoItsParts) {
  EXPECT_EQ(PartsOf("HTTP://Host"), "http|host||/");
  EXPECT_EQ(PartsOf("redis://[::1]:80/a/../b?c"), "redis|[::1]|80|/a/../b");
  EXPECT_EQ(PartsOf("redis://[fe80::1%eth0]"), "redis|[fe80::1%eth0]||/");
  EXPECT_EQ(PartsOf("http://127.0.0.1.invalid"), "http|127.0.0.1.invalid||/");
}

TEST(Url, NeedsASchemeAndAHostAndHasNoUser) {
  for (const char* text :
       {"", "host", "host:1", "http://", "http:/host", "http:///host", "http://a b", "http://h:x",
        "http://h:65536", "http://[::1", "http://me@host", "http://:pw@host", "http://host/\r\n"})
    EXPECT_EQ(PartsOf(text), "refused") << text;
}

}  // namespace
}  // namespace kindred
