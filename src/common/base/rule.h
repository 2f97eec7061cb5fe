// A rule of the protocol that a test may turn off, to show that its checkers notice.
//
// Whether a program can do that is fixed when it is linked, so tests and server share their object
// files. In the server every Rule is true, whatever was assigned to it.
#ifndef KINDRED_BASE_RULE_H_
#define KINDRED_BASE_RULE_H_

namespace kindred {

// False (rule.cc), unless the program is linked with tests/fixtures/sabotage.cc.
extern const bool kAllowsSabotage;

class Rule {
 public:
  constexpr Rule(bool holds = true) : holds_(holds) {}
  operator bool() const { return holds_ || !kAllowsSabotage; }

 private:
  bool holds_;
};

}  // namespace kindred

#endif  // KINDRED_BASE_RULE_H_
