// The fixture of the tests of JSON commands.
#ifndef KINDRED_JSON_JSON_TEST_H_
#define KINDRED_JSON_JSON_TEST_H_

#include <initializer_list>
#include <string>
#include <string_view>

#include "tests/fixtures/fake_keyspace.h"

namespace kindred {

// `item` for each number below `count`, which replaces its "#", with commas between them.
inline std::string Numbered(std::string_view item, int count) {
  std::string list;
  for (int i = 0; i < count; ++i) {
    if (i > 0) list += ',';
    for (const char c : item) c == '#' ? list += std::to_string(i) : list += c;
  }
  return list;
}

class JsonFixture : public KeyspaceTest {
 public:
  // The reply; a bulk string without its length.
  std::string Do(std::initializer_list<std::string_view> command) {
    std::string reply = Run(command);
    if (!reply.starts_with('$') || reply == "$-1") return reply;
    const size_t begin = last_reply.find('\n') + 1;
    return last_reply.substr(begin, last_reply.size() - begin - 2);
  }

  // Of the key "d".
  void Put(std::string_view text) { ASSERT_EQ(Do({"json.set", "d", "$", text}), "+OK"); }
  std::string Get(std::string_view path = ".") { return Do({"json.get", "d", path}); }
};

}  // namespace kindred

#endif  // KINDRED_JSON_JSON_TEST_H_
