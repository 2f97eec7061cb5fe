// A script as it is known, and what it says of itself. Any thread.
#ifndef KINDRED_SCRIPT_SCRIPT_H_
#define KINDRED_SCRIPT_SCRIPT_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace kindred {

// Forty hexadecimal digits.
std::string Sha1Hex(std::string_view text);

// In the way in which names and digests are compared.
std::string LowerCase(std::string_view text);

struct Script {
  std::string name;         // what errors call it: the digest of its text, or the function's name
  std::string_view source;  // of a function: its library's
  std::string library;      // the digest of that; empty: it is no function
  // Owns `source`. The functions of a library share it.
  std::shared_ptr<const std::string> text = nullptr;
  // Its first line is "#!lua", perhaps with flags: then it says itself what it may do.
  bool has_flags = false;
  bool no_writes = false;
  bool no_cluster = false;
  bool allow_oom = false;

  // Which keys it may touch, once somebody has asked (script/declared_keys.h).
  enum class Reach : uint8_t { kNotKnownYet, kDeclaredKeys, kAnyKey };
  mutable std::atomic<Reach> reach = Reach::kNotKnownYet;
};

}  // namespace kindred

#endif  // KINDRED_SCRIPT_SCRIPT_H_
