#include "s3/s3_settings.h"

#include <gtest/gtest.h>

#include "absl/strings/ascii.h"
#include "base/hex.h"
#include "base/random.h"

namespace kindred {
namespace {

absl::StatusOr<S3Settings> SettingsOf(std::map<std::string, std::string> variables) {
  variables.insert({{"AWS_ACCESS_KEY_ID", "id"}, {"AWS_SECRET_ACCESS_KEY", "secret\n"}});
  return S3Settings::Read([&](const char* name) {
    return variables.contains(name) ? variables[name].c_str() : nullptr;
  });
}

std::string PercentDecoded(std::string text) {
  for (size_t at = text.find('%'); at != std::string::npos; at = text.find('%', at + 1))
    text.replace(at, 3, HexDecode(absl::AsciiStrToLower(text.substr(at + 1, 2))).value());
  return text;
}

TEST(S3Url, MalformedOnesAreRefusedWithoutBeingRepeated) {
  for (const char* url : {"", "s3://", "s3:///secret", "s3://id:secret@bucket/a", "s3://../secret",
                          "s3://b//secret", "s3://b/secret/..", "s3://b/./secret", "s3://b/\n"}) {
    const absl::Status status = S3Url::Parse(url).status();
    EXPECT_FALSE(status.ok()) << url;
    EXPECT_EQ(status.message().find("secret"), std::string::npos) << url;
  }
}

TEST(S3Url, AnyTextIsRefusedOrBecomesTheSamePathAtTheEndpoint) {
  constexpr std::string_view kAlphabet = "aaaB1///..%+ ?#@&\xc3\n";
  const S3Settings settings = SettingsOf({{"AWS_ENDPOINT_URL", "http://host/"}}).value();
  Random random(1);
  int accepted = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::string path;
    for (uint64_t size = random.Below(10); size > 0; --size)
      path += kAlphabet[random.Below(kAlphabet.size())];
    const auto url = S3Url::Parse("s3://" + path);
    if (!url.ok() || url->key.empty()) continue;
    ++accepted;
    const std::string http = settings.HttpUrl(*url, {});
    ASSERT_EQ(url->Text(), "s3://" + path);
    ASSERT_EQ(http.find_first_of("+ ?#@&\xc3\n"), std::string::npos) << http;
    ASSERT_EQ(PercentDecoded(http), "http://host/" + path);
  }
  EXPECT_GT(accepted, 300);
}

TEST(S3Settings, AtAwsABucketIsInTheHostNameIfItCanBe) {
  EXPECT_EQ(SettingsOf({})->HttpUrl({"b", ""}, {{"uploads", ""}, {"prefix", "a/b c"}}),
            "https://b.s3.us-east-1.amazonaws.com/?prefix=a%2Fb%20c&uploads=");
  EXPECT_EQ(SettingsOf({{"AWS_DEFAULT_REGION", "cn-north-1"}})->HttpUrl({"a.b", "k"}, {}),
            "https://s3.cn-north-1.amazonaws.com.cn/a.b/k");
}

TEST(S3Settings, TheSpecificVariableWinsUnlessItIsEmpty) {
  const auto settings = SettingsOf({{"AWS_ENDPOINT_URL", "http://all"},
                                    {"AWS_ENDPOINT_URL_S3", "http://[::1]:9000"},
                                    {"AWS_REGION", ""},
                                    {"AWS_DEFAULT_REGION", "auto"}});
  EXPECT_EQ(settings->endpoint, "http://[::1]:9000");
  EXPECT_EQ(settings->region, "auto");
  EXPECT_EQ(settings->credentials.secret_key, "secret");
}

TEST(S3Settings, BadValuesAreRefused) {
  const std::pair<const char*, const char*> bad[] = {
      {"AWS_ACCESS_KEY_ID", ""},       {"AWS_SESSION_TOKEN", "a\r\nb: c"},
      {"AWS_REGION", "a.b/"},          {"AWS_ENDPOINT_URL", "host:9000"},
      {"AWS_ENDPOINT_URL", "http://"}, {"AWS_ENDPOINT_URL", "http://a:b@host"},
      {"AWS_MAX_ATTEMPTS", "0"},       {"AWS_MAX_ATTEMPTS", "many"},
      {"KINDRED_S3_SSE", "yes"},       {"KINDRED_S3_SSE_KMS_KEY_ID", "a\nb"},
      {"KINDRED_S3_PART_MIB", "4"},    {"KINDRED_S3_PART_MIB", "513"}};
  for (const auto& [name, value] : bad) EXPECT_FALSE(SettingsOf({{name, value}}).ok()) << value;
}

TEST(S3Settings, R2GetsPartsOfOneSize) {
  EXPECT_EQ(SettingsOf({})->part_bytes, 0);
  EXPECT_EQ(
      SettingsOf({{"AWS_ENDPOINT_URL", "https://a.eu.r2.cloudflarestorage.com:443/"}})->part_bytes,
      64 << 20);
}

absl::StatusOr<S3Settings> SettingsWithoutKeys(std::map<std::string, std::string> variables) {
  variables.insert({{"AWS_ACCESS_KEY_ID", ""}, {"AWS_SECRET_ACCESS_KEY", ""}});
  return SettingsOf(variables);
}

TEST(S3Settings, KeysComeBeforeWebIdentityAndThatBeforeTheContainerEndpoint) {
  std::map<std::string, std::string> variables = {
      {"AWS_WEB_IDENTITY_TOKEN_FILE", "token"},
      {"AWS_ROLE_ARN", "role"},
      {"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.0.0.1/v1"}};
  EXPECT_EQ(SettingsOf(variables)->credentials_endpoint.url, "");
  EXPECT_EQ(SettingsWithoutKeys(variables)->credentials_endpoint.url,
            "https://sts.us-east-1.amazonaws.com");
  variables.erase("AWS_ROLE_ARN");
  EXPECT_FALSE(SettingsWithoutKeys(variables).ok());
  variables.erase("AWS_WEB_IDENTITY_TOKEN_FILE");
  EXPECT_EQ(SettingsWithoutKeys(variables)->credentials_endpoint.url, "http://127.0.0.1/v1");
  EXPECT_FALSE(SettingsWithoutKeys({}).ok());
}

TEST(S3Settings, AContainerEndpointOnAnotherHostNeedsTls) {
  const auto accepts = [](const char* url) {
    return SettingsWithoutKeys({{"AWS_CONTAINER_CREDENTIALS_FULL_URI", url}}).ok();
  };
  for (const char* url :
       {"http://127.0.0.2:80/a?b=c", "http://[::1]/", "http://[::1]:80", "https://agent.invalid/"})
    EXPECT_TRUE(accepts(url)) << url;
  for (const char* url : {"http://agent.invalid/", "http://127.0.0.1.invalid/",
                          "http://localhost:1@agent.invalid/", "localhost", "file:///a"})
    EXPECT_FALSE(accepts(url)) << url;
}

}  // namespace
}  // namespace kindred
