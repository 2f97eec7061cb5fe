#include "wal/log_check.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "tests/fixtures/store_fixture.h"
#include "wal/log_reader.h"
#include "wal/log_writer.h"
#include "wal/sync_mark.h"

namespace kindred {
namespace {

std::string BytesOfFile(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

// An entry with one change after its note, as the log has it.
std::string EntryBytes(uint64_t sequence, bool synced_before, size_t bytes = 100) {
  std::string entry;
  for (int i = 0; i < 8; ++i) entry.push_back(static_cast<char>(sequence >> (8 * i)));
  entry += std::string("\1\0\0\0", 4) + "\3\1";
  entry += synced_before ? kAllSyncedBefore : kMaybeNotSyncedBefore;
  return entry + std::string(bytes, 'v');
}

class LogCheck : public testing::Test {
 protected:
  // Writes a log of entries; returns where each begins.
  std::vector<size_t> Write(int number, const std::vector<std::string>& entries) {
    std::ofstream file(PathOf(number), std::ios::binary);
    std::vector<size_t> begins;
    LogWriter writer;
    for (const std::string& entry : entries) {
      begins.push_back(static_cast<size_t>(file.tellp()));
      file << writer.Append(entry);
    }
    return begins;
  }
  void Damage(int number, size_t offset) {
    std::fstream file(PathOf(number), std::ios::binary | std::ios::in | std::ios::out);
    file.seekp(static_cast<std::streamoff>(offset));
    file.put('#');
  }
  std::string PathOf(int number) const {
    return directory_ / ("00000" + std::to_string(number) + ".log");
  }
  std::vector<LogDamage> Find(uint64_t first_number = 0) {
    auto damage = FindLogDamage(directory_.path(), first_number);
    EXPECT_TRUE(damage.ok());
    return *damage;
  }

  TemporaryDirectory directory_;
};

TEST_F(LogCheck, WholeLogsAreWhole) {
  Write(1, {EntryBytes(10, true), EntryBytes(11, true, 100'000)});
  Write(2, {EntryBytes(12, true)});
  EXPECT_TRUE(Find().empty());
}

TEST_F(LogCheck, AnEntryThatWasSyncedAndIsNotWholeIsDamage) {
  const auto begins = Write(1, {EntryBytes(10, true), EntryBytes(11, true), EntryBytes(12, true)});
  Damage(1, begins[1] + 50);
  ASSERT_EQ(Find().size(), 1u);
  EXPECT_EQ(Find()[0].path, PathOf(1));
  EXPECT_EQ(Find()[0].offset, begins[1]);
  EXPECT_EQ(Find()[0].changes, 1u);
}

TEST_F(LogCheck, TheFirstEntryIsNoExceptionNorIsALaterLog) {
  Write(1, {EntryBytes(10, true), EntryBytes(11, true)});
  const auto begins = Write(2, {EntryBytes(12, true), EntryBytes(13, true)});
  Damage(1, 50);
  Damage(2, begins[0] + 50);
  ASSERT_EQ(Find().size(), 2u);
  EXPECT_EQ(Find()[1].path, PathOf(2));
  EXPECT_EQ(Find(2).size(), 1u);
}

TEST_F(LogCheck, TheLastEntryMayBeTorn) {
  const auto begins = Write(1, {EntryBytes(10, true), EntryBytes(11, true, 100'000)});
  for (const size_t offset : {begins[1] + 50, begins[1] + 40'000, begins[1] + 99'000}) {
    Write(1, {EntryBytes(10, true), EntryBytes(11, true, 100'000)});
    Damage(1, offset);
    EXPECT_TRUE(Find().empty()) << offset;
  }
}

TEST_F(LogCheck, TheSyncMarkTellsADamagedLastEntryFromATornOne) {
  const auto begins = Write(1, {EntryBytes(10, true), EntryBytes(11, true)});
  const size_t end = std::filesystem::file_size(PathOf(1));
  Damage(1, begins[1] + 50);
  SyncMarkWriter mark(directory_.path(), MarkedFile::kLog, 1);
  mark.OnSynced(begins[1]);
  EXPECT_TRUE(Find().empty());
  EXPECT_FALSE(HasDoubtfulTail(directory_.path()));
  mark.OnSynced(end);
  ASSERT_EQ(Find().size(), 1u);
  EXPECT_EQ(Find()[0].offset, begins[1]);
  std::filesystem::resize_file(PathOf(1), begins[1]);
  EXPECT_EQ(Find().size(), 1u) << "nothing is left of the entry";
  std::filesystem::resize_file(PathOf(1), kLogBlockBytes);
  EXPECT_EQ(Find().size(), 1u) << "zeros are in its place";
}

TEST_F(LogCheck, WithoutAnExactMarkABrokenLastEntryIsDoubtful) {
  const auto begins = Write(1, {EntryBytes(10, true), EntryBytes(11, true)});
  std::filesystem::resize_file(PathOf(1), kLogBlockBytes);
  std::ofstream(directory_ / kSyncMarkName) << std::string(60, '\1');
  EXPECT_FALSE(HasDoubtfulTail(directory_.path()));
  Damage(1, begins[1] + 50);
  EXPECT_TRUE(Find().empty());
  EXPECT_TRUE(HasDoubtfulTail(directory_.path()));
}

TEST_F(LogCheck, WithoutASyncLaterEntriesMayHaveSurvivedEarlierOnes) {
  auto begins = Write(1, {EntryBytes(10, true), EntryBytes(11, false), EntryBytes(12, false)});
  Damage(1, begins[1] + 50);
  EXPECT_TRUE(Find().empty());
  begins = Write(1, {EntryBytes(10, true), EntryBytes(11, false), EntryBytes(12, false),
                     EntryBytes(13, true)});
  Damage(1, begins[1] + 50);
  EXPECT_EQ(Find().size(), 1u);
}

TEST_F(LogCheck, ALogThatGoesOnWhereACrashHadCutTheLastIsWhole) {
  const auto begins = Write(1, {EntryBytes(10, true), EntryBytes(11, true), EntryBytes(12, true)});
  Damage(1, begins[2] + 50);
  Write(2, {EntryBytes(12, true), EntryBytes(13, true)});
  EXPECT_TRUE(Find().empty());
}

TEST_F(LogCheck, APageOfZerosIsDamage) {
  Write(1, {EntryBytes(10, true, 30'000), EntryBytes(11, true, 30'000),
            EntryBytes(12, true, 30'000), EntryBytes(13, true)});
  std::fstream file(PathOf(1), std::ios::binary | std::ios::in | std::ios::out);
  file.seekp(kLogBlockBytes);
  file << std::string(kLogBlockBytes, '\0');
  file.close();
  ASSERT_EQ(Find().size(), 1u);
  EXPECT_EQ(Find()[0].changes, 2u);
}

// Each with a value that lies on many kinds of places of the blocks.
TEST_F(LogCheck, WhatRocksDbWritesIsReadAndWrittenAlike) {
  const std::string data = directory_ / "data";
  auto store = OpenAndStart(data);
  for (size_t i = 0; i < 60; ++i) CommitNow(*store, PutBatch("k", std::string(i * i * 37, 'v')));
  store = nullptr;
  ASSERT_EQ(LogsIn(data).size(), 1u);
  const std::string log = LogsIn(data)[0].path;
  LogReader reader(log);
  LogWriter writer;
  LogEntry entry;
  std::string copy;
  uint64_t next = 0;
  while (reader.Next(&entry)) {
    EXPECT_FALSE(reader.hole().has_value());
    EXPECT_TRUE(next == 0 || entry.sequence == next);
    next = entry.sequence + entry.count;
    copy += writer.Append(entry.bytes);
  }
  EXPECT_TRUE(reader.status().ok());
  EXPECT_TRUE(copy == BytesOfFile(log));
  EXPECT_GT(copy.size(), 1'000'000u);
}

// Both logs are there if the process is killed again before the old one is removed.
TEST_F(LogCheck, WhatRocksDbWritesBehindATornTailGoesOnWhereThatWasCutOff) {
  const std::string data = directory_ / "data";
  auto store = OpenAndStart(data);
  CommitNow(*store, PutBatch("first", "v"));
  CommitNow(*store, PutBatch("torn", std::string(100'000, 'v')));
  store = nullptr;
  const std::string log = LogsIn(data)[0].path;
  std::filesystem::resize_file(log, std::filesystem::file_size(log) - 50'000);
  std::filesystem::remove(data + "/" + kSyncMarkName);
  const std::string torn = BytesOfFile(log);
  store = OpenAndStart(data);
  CommitNow(*store, PutBatch("next", "v"));
  // In another folder, because RocksDB may still be about to remove the old log.
  const std::filesystem::path killed = std::string(directory_ / "killed");
  std::filesystem::create_directory(killed);
  std::filesystem::copy(LogsIn(data).back().path, killed);
  std::ofstream(killed / std::filesystem::path(log).filename(), std::ios::binary) << torn;
  ASSERT_EQ(LogsIn(killed).size(), 2u);
  const auto damage = FindLogDamage(killed, 0);
  ASSERT_TRUE(damage.ok());
  EXPECT_TRUE(damage->empty()) << damage->front().path << " " << damage->front().offset;
}

}  // namespace
}  // namespace kindred
