#include "config/config.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <tuple>

#include "config/byte_size.h"

namespace kindred {
namespace {

std::string ErrorOf(const absl::Status& status) { return std::string(status.message()); }

TEST(Options, DefaultsAreAccepted) {
  for (const OptionRow& row : OptionRows()) {
    EXPECT_EQ(WhyRefused(row, row.default_text), std::nullopt) << row.name;
    EXPECT_FALSE(row.doc.empty()) << row.name;
    EXPECT_EQ(row.doc.back(), '.') << row.name;
  }
  EXPECT_TRUE(Config().Check().ok());
}

TEST(Options, NamesAndAliasesAreDistinct) {
  std::set<std::string_view> names;
  for (const OptionRow& row : OptionRows()) {
    EXPECT_TRUE(names.insert(row.name).second) << row.name;
    if (row.alias.empty()) continue;
    EXPECT_TRUE(names.insert(row.alias).second) << row.alias;
  }
}

TEST(Options, SizesAreReadAsRedisReadsThem) {
  EXPECT_EQ(ParseBytes("100"), 100);
  EXPECT_EQ(ParseBytes("1k"), 1000);
  EXPECT_EQ(ParseBytes("1kb"), 1024);
  EXPECT_EQ(ParseBytes("64MB"), 64 << 20);
  EXPECT_EQ(ParseBytes("1Gb"), 1 << 30);
  EXPECT_EQ(ParseBytes("9223372036854775807gb"), std::nullopt);
  EXPECT_EQ(ParseBytes("1tb"), std::nullopt);
  EXPECT_EQ(ParseBytes("-1"), std::nullopt);
  EXPECT_EQ(ParseBytes("kb"), std::nullopt);
  EXPECT_EQ(ParseBytes(""), std::nullopt);
}

TEST(Options, TheNearestNameIsSuggested) {
  EXPECT_EQ(NearestOption("prot"), "port");
  EXPECT_EQ(NearestOption("write-quorom"), "write-quorum");
  EXPECT_EQ(NearestOption("max-value-byte"), "max-value-bytes");
  EXPECT_EQ(NearestOption("foo"), "");
}

TEST(Config, SetTakesNamesInAnyCaseAndAliases) {
  Config config;
  EXPECT_TRUE(config.Set("PORT", "7001").ok());
  EXPECT_EQ(config.GetNumber("port"), 7001);
  EXPECT_TRUE(config.Set("max-value-bytes", "1mb").ok());
  EXPECT_EQ(config.GetNumber("proto-max-bulk-len"), 1 << 20);
  EXPECT_TRUE(config.Set("appendfsync", "EVERYSEC").ok());
  EXPECT_EQ(config.GetText("appendfsync"), "everysec");
}

TEST(Config, RefusalsAreOneSentenceThatNamesTheOption) {
  Config config;
  EXPECT_EQ(ErrorOf(config.Set("port", "70000")),
            "port cannot be '70000': argument must be between 0 and 65535 inclusive");
  EXPECT_EQ(ErrorOf(config.Set("replica", "3")),
            "unknown option 'replica' (did you mean 'replicas'?)");
  EXPECT_EQ(ErrorOf(config.Set("nosuch", "5")),
            "unknown option 'nosuch'; `kindred server --help` lists all");
  EXPECT_FALSE(config.Set("port", "7001 ").ok());
  EXPECT_FALSE(config.Set("appendfsync", "sometimes").ok());
  EXPECT_FALSE(config.Set("protected-mode", "maybe").ok());
  EXPECT_FALSE(config.Set("write-quorum", "LOCAL").ok());
  EXPECT_EQ(config.GetNumber("port"), 6379);
}

TEST(Config, TheMemoryForDataIsASizeOrAPartOfAllThereIsAndThenNotTooLittle) {
  constexpr uint64_t kAll = 8'000'000'000;
  Config config;
  EXPECT_EQ(config.cache_bytes(kAll), kAll / 100 * 33);
  EXPECT_EQ(config.cache_bytes(1 << 20), 256u << 20);
  EXPECT_TRUE(config.Set("cache-bytes", "64mb").ok());
  EXPECT_EQ(config.cache_bytes(kAll), 64u << 20);
  EXPECT_FALSE(config.Set("cache-bytes", "1kb").ok());
}

TEST(Config, TheMemoryOfClientsIsASizeOrAPartOfAllThereIs) {
  constexpr uint64_t kAll = 8'000'000'000;
  Config config;
  const OptionRow& row = *FindOption("maxmemory-clients");
  EXPECT_EQ(config.client_memory_bytes_max(kAll), kAll / 4);
  EXPECT_EQ(config.ShownValueOf(row), "25%");
  EXPECT_TRUE(config.Set("maxmemory-clients", "64mb").ok());
  EXPECT_EQ(config.client_memory_bytes_max(kAll), 64u << 20);
  EXPECT_EQ(config.ShownValueOf(row), "67108864");
  for (const char* none : {"0", "0%"}) {
    EXPECT_TRUE(config.Set("maxmemory-clients", none).ok());
    EXPECT_EQ(config.client_memory_bytes_max(kAll), 0u);
    EXPECT_EQ(config.ShownValueOf(row), "0");
  }
  EXPECT_EQ(WhyRefused(row, "101%"), "percentage argument must be less or equal to 100");
  for (const char* wrong : {"-1", "-1%", "%", "5 %", "much", ""}) {
    EXPECT_EQ(WhyRefused(row, wrong), "argument must be a memory or percent value") << wrong;
  }
}

TEST(Config, APolicySaysWhichKeysAreEvictedAndWhichOfThemFirst) {
  using By = EvictionSettings::By;
  const std::tuple<const char*, By, bool> kPolicies[] = {
      {"noeviction", By::kNothing, false},    {"allkeys-lru", By::kTime, false},
      {"allkeys-lfu", By::kFrequency, false}, {"allkeys-random", By::kRandom, false},
      {"volatile-lru", By::kTime, true},      {"volatile-lfu", By::kFrequency, true},
      {"VOLATILE-random", By::kRandom, true}, {"volatile-ttl", By::kExpiry, true}};
  Config config;
  EXPECT_EQ(config.eviction(), EvictionSettings());
  EXPECT_TRUE(config.Set("maxmemory", "100mb").ok());
  for (const auto& [policy, by, only_volatile] : kPolicies) {
    EXPECT_TRUE(config.Set("maxmemory-policy", policy).ok());
    EXPECT_EQ(config.eviction().bytes_max, 100u << 20);
    EXPECT_EQ(config.eviction().by, by) << policy;
    EXPECT_EQ(config.eviction().only_volatile, only_volatile) << policy;
  }
}

TEST(Config, QuorumsMayBeNamesOrNumbersUpToTheReplicas) {
  Config config;
  for (const char* level : {"1", "3", "ONE", "quorum", "ALL"}) {
    EXPECT_TRUE(config.Set("write-quorum", level).ok()) << level;
    EXPECT_TRUE(config.Check().ok()) << level;
  }
  EXPECT_TRUE(config.Set("write-quorum", "4").ok());
  EXPECT_EQ(ErrorOf(config.Check()),
            "write-quorum is 4, but there are only 3 replicas to answer: lower it, or use QUORUM");
}

TEST(Config, ReadsItsFile) {
  Config config;
  absl::Status status = config.LoadText(
      "# a comment\n"
      "\n"
      "port = 7001   # the plain face\n"
      "bind = \"127.0.0.1 ::1\"\r\n"
      "zone = 'a\\b'\n"
      "protected-mode = false\n"
      "cache-bytes = \"64mb\"\n",
      "kindred.toml");
  ASSERT_TRUE(status.ok()) << status;
  EXPECT_EQ(config.GetNumber("port"), 7001);
  EXPECT_EQ(config.GetText("bind"), "127.0.0.1 ::1");
  EXPECT_EQ(config.GetText("zone"), "a\\b");
  EXPECT_FALSE(config.GetBool("protected-mode"));
  EXPECT_EQ(config.GetNumber("cache-bytes"), 64 << 20);
}

TEST(Config, AFileWithAMistakeIsRefusedWithItsPlace) {
  Config config;
  auto error = [&config](std::string_view text) {
    return ErrorOf(config.LoadText(text, "k.toml"));
  };
  EXPECT_EQ(error("\nprot = 1\n"), "k.toml:2: unknown option 'prot' (did you mean 'port'?)");
  EXPECT_EQ(error("[server]"), "k.toml:1: sections are not used here: write `name = value`");
  for (const char* text : {"port 7001", "port =", "dir = \"x", "dir = a b"}) {
    EXPECT_TRUE(error(text).starts_with(
        "k.toml:1: expected `name = value` with one word, a quoted string or an array ("))
        << text;
  }
}

TEST(Config, AnEmptyFileSetsNothing) { EXPECT_EQ(ErrorOf(Config().LoadFile("/dev/null")), ""); }

TEST(Config, AFileThatIsNotThereIsNotFound) {
  EXPECT_EQ(Config().LoadFile("/nonexistent/kindred.toml").code(), absl::StatusCode::kNotFound);
}

TEST(Config, PortsFollowThePlainOneAndMustDiffer) {
  Config config;
  ASSERT_TRUE(config.Set("port", "7001").ok());
  ASSERT_TRUE(config.Set("http-port", "8000").ok());
  Ports ports = config.ports();
  EXPECT_EQ(ports.cluster, 7101);
  EXPECT_EQ(ports.peer, 7201);
  EXPECT_EQ(ports.http, 8000);
  ASSERT_TRUE(config.Set("peer-port", "7001").ok());
  EXPECT_EQ(ErrorOf(config.Check()),
            "port and peer-port are both 7001: each needs a port of its own");
  ASSERT_TRUE(config.Set("peer-port", "0").ok());
  ASSERT_TRUE(config.Set("port", "65500").ok());
  EXPECT_EQ(ErrorOf(config.Check()),
            "cluster-port would be 65600, beyond 65535: set it, or choose a lower port");
}

TEST(Config, WithoutAPlainPortTheOthersFollowThatOfTls) {
  Config config;
  ASSERT_TRUE(config.Set("port", "0").ok());
  EXPECT_EQ(ErrorOf(config.Check()),
            "port is 0, and so is tls-port: one of the two is needed for clients");
  ASSERT_TRUE(config.Set("tls-port", "7001").ok());
  EXPECT_TRUE(config.Check().ok());
  Ports ports = config.ports();
  EXPECT_EQ(ports.plain, 0);
  EXPECT_EQ(ports.cluster, 0);
  EXPECT_EQ(ports.tls, 7001);
  EXPECT_EQ(ports.tls_cluster, 0);
  EXPECT_EQ(ports.peer, 7201);
  EXPECT_EQ(ports.http, 7301);
  ASSERT_TRUE(config.Set("tls-cluster-port", "7201").ok());
  EXPECT_EQ(ErrorOf(config.Check()),
            "peer-port and tls-cluster-port are both 7201: each needs a port of its own");
  EXPECT_TRUE(config.uses_tls());
  EXPECT_FALSE(Config().uses_tls());
}

TEST(Config, AnAddressToJoinHasThisNodesPeerPortIfItHasNone) {
  Config config;
  EXPECT_EQ(config.join(), std::vector<PeerAddress>{});
  ASSERT_TRUE(config.Set("join", "a:7201, b,a:7201,10.0.0.1,::1,[::1]:7202,[::2]").ok());
  EXPECT_EQ(config.join(), (std::vector<PeerAddress>{{"a", 7201},
                                                     {"b", 6579},
                                                     {"10.0.0.1", 6579},
                                                     {"::1", 6579},
                                                     {"::1", 7202},
                                                     {"::2", 6579}}));
  for (const char* wrong : {",", ":7201", "a:", "a:x", "a:70000", "a,b:0"}) {
    ASSERT_TRUE(config.Set("join", wrong).ok());
    EXPECT_EQ(config.join(), std::nullopt) << wrong;
  }
}

TEST(Config, CrossChecksNameWhatIsWrong) {
  Config config;
  ASSERT_TRUE(config.Set("join", "localhost:0").ok());
  EXPECT_EQ(
      ErrorOf(config.Check()),
      "join is 'localhost:0', but has to be HOST:PEERPORT of a node, or several, separated by "
      "commas");
  ASSERT_TRUE(config.Set("join", "[::1]:7201").ok());
  EXPECT_TRUE(config.Check().ok());
  ASSERT_TRUE(config.Set("replace", "node-2").ok());
  EXPECT_EQ(ErrorOf(config.Check()),
            "replace is 'node-2', but has to be the id of a node, as `kindred status` shows it");
  ASSERT_TRUE(config.Set("replace", "3b673b37").ok());
  EXPECT_TRUE(config.Check().ok());
  ASSERT_TRUE(config.Set("join", "").ok());
  EXPECT_EQ(ErrorOf(config.Check()),
            "replace needs join, too: HOST:PEERPORT of a member that is alive");
  ASSERT_TRUE(config.Set("replace", "").ok());
  ASSERT_TRUE(config.Set("vnodes", "1000").ok());
  EXPECT_EQ(ErrorOf(config.Check()), "vnodes is 1000, but has to be a power of two");
}

TEST(Config, AFileMayHaveTheLineEndsOfAnySystem) {
  for (const char* text :
       {"port = 7001\rtimeout = 5 # s\r", "\xEF\xBB\xBFport = 7001\r\ntimeout = 5"}) {
    Config config;
    ASSERT_TRUE(config.LoadText(text, "k.toml").ok()) << text;
    EXPECT_EQ(config.GetNumber("port"), 7001) << text;
    EXPECT_EQ(config.GetNumber("timeout"), 5) << text;
  }
  EXPECT_EQ(ErrorOf(Config().LoadText(std::string("\xFF\xFEp\0", 4), "k.toml")),
            "k.toml: it has zero bytes, as UTF-16 does: save it as UTF-8");
}

TEST(Config, AUnixSocketMayBeTheOnlyWayIn) {
  Config config;
  ASSERT_TRUE(config.Set("port", "0").ok());
  ASSERT_TRUE(config.Set("unixsocket", "k.sock").ok());
  EXPECT_TRUE(config.Check().ok());
  ASSERT_TRUE(config.Set("join", "127.0.0.1:7201").ok());
  EXPECT_EQ(ErrorOf(config.Check()), "join needs a peer-port");
}

TEST(Config, AllAddressesAreNoneToTellOthers) {
  Config config;
  for (const char* all : {"*", "0.0.0.0", "::", "* -::*"}) {
    ASSERT_TRUE(config.Set("bind", all).ok());
    EXPECT_EQ(config.advertised_host(), "") << all;
  }
}

TEST(Config, BindAddressesMayBeOptional) {
  Config config;
  std::vector<BindAddress> addresses = config.bind();
  ASSERT_EQ(addresses.size(), 2u);
  EXPECT_EQ(addresses[0].host, "127.0.0.1");
  EXPECT_FALSE(addresses[0].optional);
  EXPECT_EQ(addresses[1].host, "::1");
  EXPECT_TRUE(addresses[1].optional);
  EXPECT_EQ(config.advertised_host(), "127.0.0.1");
}

TEST(Config, WhatItDescribesItReadsBack) {
  Config config;
  ASSERT_TRUE(config.Set("zone", "a \"b\" \\c").ok());
  ASSERT_TRUE(config.Set("write-quorum", "ALL").ok());
  ASSERT_TRUE(config.Set("protected-mode", "no").ok());
  Config copy;
  ASSERT_TRUE(copy.LoadText(config.Describe(), "described").ok());
  for (const OptionRow& row : OptionRows()) EXPECT_EQ(copy.TextOf(row), config.TextOf(row));
}

// conf/kindred.toml is made from the table: KINDRED_WRITE=1 unit_config writes it anew.
TEST(Config, TheFileInConfHoldsEveryOption) {
  auto path = std::filesystem::path(__FILE__).parent_path() / "../../../../conf/kindred.toml";
  if (std::getenv("KINDRED_WRITE") != nullptr) std::ofstream(path) << Config().Describe();
  std::ostringstream bytes;
  bytes << std::ifstream(path).rdbuf();
  EXPECT_EQ(bytes.str(), Config().Describe());
}

}  // namespace
}  // namespace kindred
