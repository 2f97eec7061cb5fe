// A rule of the protocol that a test may turn off, to show that its checkers notice.
//
// Only Sabotaged() reads one, which tells these switches from real options. In the server it is
// always false, whatever was assigned to the rule.
#ifndef KINDRED_BASE_RULE_H_
#define KINDRED_BASE_RULE_H_

#include "base/test_program.h"

namespace kindred {

class Rule {
 public:
  constexpr Rule(bool holds = true) : holds_(holds) {}

  // Whether a test has turned it off. As a hidden friend, it does not accept a plain bool.
  friend bool Sabotaged(Rule rule) { return !rule.holds_ && kIsTestProgram; }

 private:
  bool holds_;
};

}  // namespace kindred

#endif  // KINDRED_BASE_RULE_H_
