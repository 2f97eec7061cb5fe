// Whether this program is a test, which can turn rules off (base/rule.h) and evaluates SLOW_CHECK.
// That is fixed when it is linked, so tests and server share their object files.
#ifndef KINDRED_BASE_TEST_PROGRAM_H_
#define KINDRED_BASE_TEST_PROGRAM_H_

namespace kindred {

// False, unless the program is linked with tests/fixtures/sabotage.cc.
extern const bool kIsTestProgram;

}  // namespace kindred

#endif  // KINDRED_BASE_TEST_PROGRAM_H_
