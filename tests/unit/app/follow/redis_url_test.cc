#include "follow/redis_url.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "fmt/format.h"

namespace kindred {
namespace {

std::string FieldsOfUrl(std::string_view text) {
  const auto url = ParseRedisUrl(text);
  if (!url.ok()) return "refused";
  return fmt::format("{}|{}|{}|{}|{}", url->tls, url->credentials.user, url->credentials.password,
                     url->address.host, url->address.port);
}

TEST(RedisUrl, HasTheFormsOfRedisCli) {
  EXPECT_EQ(FieldsOfUrl("redis://host"), "false|||host|6379");
  EXPECT_EQ(FieldsOfUrl("rediss://me:p:@w@host:1/0"), "true|me|p:@w|host|1");
  EXPECT_EQ(FieldsOfUrl("redis://pw@[::1]/"), "false||pw|::1|6379");
  EXPECT_EQ(FieldsOfUrl("redis://:pw@[::1]:2"), "false||pw|::1|2");
  EXPECT_EQ(FieldsOfUrl("valkey://:a/b?c#d+e@my_host"), "false||a/b?c#d+e|my_host|6379");
}

TEST(RedisUrl, RefusesOtherForms) {
  for (const char* text :
       {"redis://", "http://h", "redis://h/3", "redis://h:0", "redis://h:x", "redis://%4@h",
        "redis://%zz@h", "redis://h?db=1", "redis:///0", "redis://h:65537"}) {
    EXPECT_EQ(FieldsOfUrl(text), "refused") << text;
  }
}

RC_GTEST_PROP(RedisUrl, TakesAnyEncodedPassword, (const std::string& password)) {
  std::string text = "redis://:";
  for (const char byte : password) text += fmt::format("%{:02x}", static_cast<uint8_t>(byte));
  RC_ASSERT(ParseRedisUrl(text + "@host").value().credentials.password == password);
}

RC_GTEST_PROP(RedisUrl, NeverRepeatsAPassword, ()) {
  const auto rest = *rc::gen::container<std::string>(rc::gen::elementOf(std::string("%:@/[]1a")));
  RC_ASSERT(ParseRedisUrl("redis://:secret" + rest).status().message().find("secret") ==
            std::string::npos);
}

}  // namespace
}  // namespace kindred
