// PFSELFTEST: counts known elements in both encodings, and compares the estimates with the truth.
//
// A pure function that takes a few milliseconds; any thread.
#ifndef KINDRED_HYPERLOGLOG_SELF_TEST_H_
#define KINDRED_HYPERLOGLOG_SELF_TEST_H_

#include <string>

namespace kindred {

// The error to reply with; empty if the test passes.
std::string TestHyperLogLog();

}  // namespace kindred

#endif  // KINDRED_HYPERLOGLOG_SELF_TEST_H_
