#include "backup/download_pace.h"

#include <gtest/gtest.h>

namespace kindred {

namespace {

// Of a million records, if each page waits so long at the nodes.
double SecondsOfDownload(int64_t percent, int64_t wait_ms, int64_t record_ns) {
  DownloadPace pace;
  std::chrono::duration<double> time{};
  for (size_t done = 0; done < 1'000'000;) {
    const auto records = static_cast<size_t>(pace.page_records());
    const DownloadPace::Duration half(pace.page_records() * record_ns / 2000);
    const auto asking = half + std::chrono::milliseconds(wait_ms);
    time +=
        asking + half + pace.OnPage({records, 130 * records, percent, asking, half, half * 3 / 4});
    done += records;
  }
  return time.count();
}

TEST(DownloadPace, KeepsATenthOfItsIdleSpeedHoweverBusyTheNodesAre) {
  for (const int64_t record_ns : {1000, 5000}) {
    for (const int64_t wait_ms : {0, 5, 50, 150}) {
      EXPECT_LT(SecondsOfDownload(4, wait_ms, record_ns), 10 * SecondsOfDownload(100, 0, record_ns))
          << record_ns << " " << wait_ms;
    }
  }
}

TEST(DownloadPace, RestsAsTheNodesTellAboveTheFloor) {
  EXPECT_NEAR(SecondsOfDownload(100, 0, 4000), 4, 0.1);
  EXPECT_NEAR(SecondsOfDownload(25, 0, 4000), 2 + 4 * 2, 0.1);
}

}  // namespace

}  // namespace kindred
