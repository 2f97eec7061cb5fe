#include "keys/dump_payload.h"

#include <gtest/gtest.h>

namespace kindred {
namespace {

TEST(DumpPayload, FunctionsAreReadAsTheyWereWritten) {
  const std::vector<std::string> written = {"one", std::string(20000, 'x')};
  std::vector<std::string> codes;
  EXPECT_TRUE(DecodeFunctions(EncodeFunctions({written[0], written[1]}), &codes));
  EXPECT_EQ(codes, written);
}

TEST(DumpPayload, DamagedFunctionsAreRefused) {
  std::string payload = EncodeFunctions({"one"});
  payload[2] = 'x';
  std::vector<std::string> codes;
  EXPECT_FALSE(DecodeFunctions(payload, &codes));
  EXPECT_FALSE(DecodeFunctions("", &codes));
}

}  // namespace
}  // namespace kindred
