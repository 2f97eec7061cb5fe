#include "config/server_flags.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

Config Made(const std::vector<std::string>& words) {
  const auto flags = ParseServerFlags(words);
  const auto config = flags.ok() ? ConfigOf(*flags) : flags.status();
  EXPECT_TRUE(config.ok()) << config.status();
  return config.ok() ? *config : Config();
}

std::string Refusal(const std::vector<std::string>& words) {
  const auto flags = ParseServerFlags(words);
  const auto config = flags.ok() ? ConfigOf(*flags) : flags.status();
  return std::string(config.status().message());
}

TEST(ServerFlags, AreThoseOfRedis) {
  const Config config =
      Made({"--port", "7001", "--appendonly", "yes", "--bind", "127.0.0.1", "-::1", "--save",
            "--list-max-listpack-size", "-1", "--save", "60", "1"});
  EXPECT_EQ(config.GetNumber("port"), 7001);
  EXPECT_EQ(config.GetText("bind"), "127.0.0.1 -::1");
  EXPECT_EQ(config.GetText("list-max-listpack-size"), "-1");
  EXPECT_EQ(config.GetText("save"), "60 1");
}

TEST(ServerFlags, MayHaveAnEqualsSignAndTheLastOneHolds) {
  const Config config = Made({"--port=1", "--port", "7001", "--requirepass=--a=b", "--zone="});
  EXPECT_EQ(config.GetNumber("port"), 7001);
  EXPECT_EQ(config.GetText("requirepass"), "--a=b");
  EXPECT_EQ(config.GetText("zone"), "");
}

TEST(ServerFlags, AFileIsTheFirstWordOrThatOfConfig) {
  EXPECT_EQ(ParseServerFlags(std::vector<std::string>{"a.conf", "--port", "1"})->config_file,
            "a.conf");
  EXPECT_EQ(
      ParseServerFlags(std::vector<std::string>{"--port", "1", "--config=b.conf"})->config_file,
      "b.conf");
  EXPECT_EQ(Refusal({"/none.conf"}),
            "cannot read the configuration file /none.conf: No such file or directory");
}

TEST(ServerFlags, WhatBelongsToNoneIsRefused) {
  EXPECT_EQ(Refusal({"--port", "1", "2"}),
            "'2' belongs to no option; `kindred server --help` lists all");
  EXPECT_EQ(Refusal({"--port=1", "2"}),
            "'2' belongs to no option; `kindred server --help` lists all");
  EXPECT_EQ(Refusal({"--requirepass"}), "--requirepass needs a value; see `kindred server --help`");
  EXPECT_EQ(Refusal({"--prot", "1"}), "unknown option 'prot' (did you mean 'port'?)");
}

TEST(ServerFlags, NoRefusalShowsAPassword) {
  const std::vector<std::vector<std::string>> mistakes = {
      {"--requirepass=sesame\nsesame"},      {"--requirepass=\n"},
      {"--masterauth", "sesame\rx"},         {"--tls-key-file-pass", "open", "sesame"},
      {"--requirepass=open", "sesame"},      {"--requirepass sesame"},
      {"--port", "1", "requirepass=sesame"}, {"--port", "1 --requirepass sesame"},
      {"--user=alice", ">sesame"},           {"--join", "redis://:sesame@host:1"}};
  for (const auto& words : mistakes) {
    EXPECT_NE(Refusal(words), "") << words[0];
    EXPECT_EQ(Refusal(words).find("sesame"), std::string::npos) << Refusal(words);
  }
}

TEST(ServerFlags, CommandsAreRenamedAlikeInFlagsAndToml) {
  const auto renames = [](const Config& config) {
    std::string text;
    for (const auto& [name, renamed] : config.renamed_commands())
      text.append(name).append(">").append(renamed).append(";");
    return text;
  };
  EXPECT_EQ(renames(Made({"--rename-command=DEL \"\"", "--rename-command", "KEYS", "k"})),
            "DEL>;KEYS>k;");
  for (const std::string value : {"[['DEL', ''],\n['KEYS', 'k']]", "['DEL \"\"', 'KEYS k']",
                                  "['DEL', '']\nrename-command = 'KEYS k'"}) {
    Config config;
    EXPECT_TRUE(config.LoadText("rename-command = " + value, "k.toml").ok()) << value;
    EXPECT_EQ(renames(config), "DEL>;KEYS>k;");
  }
  for (const std::string value : {"DEL", "'DEL'", "1", "[['DEL'], ['KEYS']]", "'DEL \"'"})
    EXPECT_FALSE(Config().LoadText("rename-command = " + value, "k.toml").ok()) << value;
}

}  // namespace
}  // namespace kindred
