// The objects that RocksDB calls from several threads, called here without a database. No stack has
// a frame of RocksDB, so no line of tests/tsan.supp hides a race in them from ThreadSanitizer.

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <functional>
#include <latch>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "base/edits.h"
#include "rocks/background_pace.h"
#include "rocks/error_watch.h"
#include "rocks/patch_merger.h"
#include "rocks/ring_memtable.h"
#include "store/patch.h"

namespace kindred {
namespace {

constexpr int kCallerThreads = 3;

// Each thread passes its number. Nothing orders the calls, and no thread ends before all are done.
void CallFromThreads(const std::function<void(int)>& call) {
  std::latch started(kCallerThreads), done(kCallerThreads);
  std::vector<std::jthread> threads(kCallerThreads);
  for (int number = 0; number < kCallerThreads; ++number) {
    threads[number] = std::jthread([&, number] {
      started.arrive_and_wait();
      call(number);
      done.arrive_and_wait();
    });
  }
}

// An entry is a key of a fixed size after its length, as RocksDB encodes it. It has no value.
class FixedSizeKeys : public rocksdb::MemTableRep::KeyComparator {
 public:
  static constexpr size_t kBytes = 16;

  int operator()(const char* one, const char* other) const override {
    return (*this)(one, decode_key(other));
  }
  int operator()(const char* entry, const rocksdb::Slice& key) const override {
    return decode_key(entry).compare(key);
  }
};

class MemtableThreads : public testing::Test {
 protected:
  using Iterator = rocksdb::MemTableRep::Iterator;
  static constexpr int kEntries = 2000;
  static constexpr int kEntriesPerRound = 250;

  // Fifty keys in a row share a bucket, which gives it upper levels. They come in no order.
  static std::string Key(int number) {
    std::string key{'\0', static_cast<char>(number / 50), '\0'};
    key += std::to_string(number * 37 % 101);
    key.resize(FixedSizeKeys::kBytes);
    return key;
  }

  static std::string Entry(int number) { return char{FixedSizeKeys::kBytes} + Key(number); }

  // The counters are relaxed, so only the table's own atomics order a reader behind the writer.
  void Write() {
    for (int number = 0; number < kEntries; ++number) {
      char* entry = nullptr;
      const rocksdb::KeyHandle handle = table_->Allocate(1 + FixedSizeKeys::kBytes, &entry);
      std::ranges::copy(Entry(number), entry);
      table_->Insert(handle);
      written_.store(number + 1, std::memory_order_relaxed);
      if (number % kEntriesPerRound == 0) WaitForAWholeRead();
    }
  }

  void WaitForAWholeRead() {
    const int wanted = reads_.load(std::memory_order_relaxed) + kCallerThreads;
    while (reads_.load(std::memory_order_relaxed) < wanted) std::this_thread::yield();
  }

  // `read` gets the number of the entries that were written.
  void ReadBesideTheWriter(const std::function<void(int)>& read) {
    CallFromThreads([&](int thread) {
      if (thread == 0) return Write();
      for (int written = 0; written < kEntries; std::this_thread::yield()) {
        written = written_.load(std::memory_order_relaxed);
        read(written);
        reads_.fetch_add(1, std::memory_order_relaxed);
      }
    });
    EXPECT_EQ(Scan(&Iterator::SeekToFirst, &Iterator::Next).size(), size_t{kEntries});
  }

  std::vector<std::string> Scan(void (Iterator::*start)(), void (Iterator::*advance)()) {
    const std::unique_ptr<Iterator> it(table_->GetIterator(nullptr));
    std::vector<std::string> keys;
    for (std::invoke(start, it); it->Valid(); std::invoke(advance, it))
      keys.push_back(compare_.decode_key(it->key()).ToString());
    return keys;
  }

  FixedSizeKeys compare_;
  const std::unique_ptr<rocksdb::MemTableRep> table_{
      NewRingMemtableFactory()->CreateMemTableRep(compare_, nullptr, nullptr, nullptr)};
  std::atomic<int> written_{0};
  std::atomic<int> reads_{0};
};

TEST_F(MemtableThreads, ScansAreSortedAndLoseNothing) {
  ReadBesideTheWriter([&](int) {
    const auto forward = Scan(&Iterator::SeekToFirst, &Iterator::Next);
    auto backward = Scan(&Iterator::SeekToLast, &Iterator::Prev);
    std::ranges::reverse(backward);
    ASSERT_TRUE(std::ranges::is_sorted(forward));
    ASSERT_TRUE(std::ranges::is_sorted(backward));
    EXPECT_TRUE(std::ranges::includes(backward, forward));
    EXPECT_GT(table_->ApproximateMemoryUsage(), forward.size() * FixedSizeKeys::kBytes);
  });
}

TEST_F(MemtableThreads, ALookUpFindsEveryEntryBeforeOneThatWasSeen) {
  ReadBesideTheWriter([&](int written) {
    if (written == 0 || !table_->Contains(Entry(written - 1).data())) return;
    for (int number = std::max(0, written - kEntriesPerRound); number < written; ++number) {
      Iterator* it = table_->GetDynamicPrefixIterator(nullptr);  // owned by its thread
      it->Seek(Key(number), nullptr);
      ASSERT_TRUE(it->Valid());
      ASSERT_EQ(compare_.decode_key(it->key()).ToString(), Key(number));
    }
  });
}

TEST(PatchMergerThreads, EachMergeHasItsOwnResult) {
  const auto merger = NewPatchMerger();
  const std::string stored = "v1:abc";
  CallFromThreads([&](int thread) {
    std::string edits, merged;
    AddEdit(1, std::to_string(thread), &edits);
    const std::string patch = MakePatch("v1:", "v2:", edits);
    rocksdb::Slice existing(stored), unused;
    rocksdb::MergeOperator::MergeOperationOutput out(merged, unused);
    using Input = rocksdb::MergeOperator::MergeOperationInput;
    for (int i = 0; i < 100; ++i) {
      ASSERT_TRUE(merger->FullMergeV2(Input("key", &existing, {patch}, nullptr), &out));
      ASSERT_EQ(merged, "v2:a" + std::to_string(thread) + "c");
    }
  });
}

TEST(ErrorWatchThreads, AllSeeTheSameFirstErrorWhichIsReportedOnce) {
  for (int i = 0; i < 20; ++i) {
    int reports = 0;
    ErrorWatch watch([&] { ++reports; });
    std::vector<rocksdb::Status> seen(kCallerThreads);
    CallFromThreads([&](int thread) {
      auto error = thread == 1 ? rocksdb::Status::IOError() : rocksdb::Status::Corruption();
      if (thread != 0) watch.OnBackgroundError(rocksdb::BackgroundErrorReason::kFlush, &error);
      while ((seen[thread] = watch.first()).ok()) std::this_thread::yield();
    });
    EXPECT_EQ(reports, 1);
    EXPECT_EQ(std::ranges::count(seen, watch.first()), kCallerThreads);
  }
}

TEST(BackgroundPaceThreads, JobsKeepEveryKeyWhileTheSettingsChange) {
  using Filter = rocksdb::CompactionFilter;
  BackgroundPace pace(1);
  CallFromThreads([&](int thread) {
    const auto job = pace.CreateCompactionFilter({});
    pace.set_memtable_bytes(thread);
    pace.Watch(nullptr);
    for (int i = 0; i < 20'000; ++i) {
      ASSERT_EQ(job->FilterV2(0, "key", Filter::kValue, "value", nullptr, nullptr),
                Filter::Decision::kKeep);
    }
  });
  EXPECT_EQ(pace.rests(), 0u);
}

}  // namespace
}  // namespace kindred
