#include "process/open_files.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

TEST(OpenFiles, WhereThereAreManyAllGetWhatTheyWant) {
  const OpenFiles files = ShareOpenFiles(1'000'000, 10'000);
  EXPECT_EQ(files.clients, 10'000u);
  EXPECT_EQ(files.store, -1);
}

TEST(OpenFiles, TheStoreGetsWhatClientsLeave) {
  const OpenFiles files = ShareOpenFiles(12'000, 10'000);
  EXPECT_EQ(files.clients, 10'000u);
  EXPECT_EQ(files.store, 12'000 - 10'000 - static_cast<int>(kFilesOfNode));
}

TEST(OpenFiles, ClientsGetWhatTheStoreNeedsNot) {
  const OpenFiles files = ShareOpenFiles(1024, 10'000);
  EXPECT_EQ(files.clients, 1024 - kFilesOfNode - kFilesOfStoreMin);
  EXPECT_EQ(files.store, static_cast<int>(kFilesOfStoreMin));
}

TEST(OpenFiles, TooFewForOneClientAreTooFewToStart) {
  EXPECT_EQ(ShareOpenFiles(kFilesOfNode + kFilesOfStoreMin, 10).clients, 0u);
  EXPECT_EQ(ShareOpenFiles(kFilesOfNode + kFilesOfStoreMin + 1, 10).clients, 1u);
}

}  // namespace
}  // namespace kindred
