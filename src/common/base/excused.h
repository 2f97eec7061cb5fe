// How an assertion names the rule that makes it true: CHECK(invariant || Excused(rules.guard)).
//
// A sabotaged run thus goes on until a client sees the harm, and tests can still tell that the
// assertion has noticed. The server excuses nothing. Any thread may use it.
#ifndef KINDRED_BASE_EXCUSED_H_
#define KINDRED_BASE_EXCUSED_H_

#include <cstdint>

#include "base/rule.h"

namespace kindred {

inline thread_local uint64_t excused_assertions = 0;

inline bool Excused(Rule rule) {
  if (Sabotaged(rule)) ++excused_assertions;
  return Sabotaged(rule);
}

}  // namespace kindred

#endif  // KINDRED_BASE_EXCUSED_H_
