// The fixture of the tests of stream commands. Pages are tiny and cold, so that a few entries fill
// several levels of a tree and every command is repeated for the pages that it misses.
#ifndef KINDRED_TESTS_UNIT_STREAMS_STREAM_TEST_H_
#define KINDRED_TESTS_UNIT_STREAMS_STREAM_TEST_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_split.h"
#include "tests/fixtures/fake_keyspace.h"

namespace kindred {

class StreamTest : public KeyspaceTest {
 public:
  StreamTest() {
    pages.bytes_of_page = 64;
    pages.is_cold = true;
  }

  // Runs the words of `line`. The reply is without the lengths of its bulk strings: "*2 a b".
  std::string Do(const std::string& line) {
    const std::vector<std::string> words = absl::StrSplit(RunWords(absl::StrSplit(line, ' ')), ' ');
    std::string reply;
    for (const std::string& word : words) {
      const bool is_length = word.size() > 1 && word[0] == '$' && word != "$-1";
      if (!is_length) reply += (reply.empty() ? "" : " ") + word;
    }
    return reply;
  }

  // Adds the entries 1-0 to `count`-0 to the stream "s".
  void Fill(int count) {
    for (int i = 1; i <= count; ++i) Do("xadd s " + std::to_string(i) + " f v");
  }

  // The same, and all are pending for the consumer "alice" of the group "g".
  void FillPending(int count) {
    Fill(count);
    Do("xgroup create s g 0");
    Do("xreadgroup group g alice streams s >");
  }
};

}  // namespace kindred

#endif  // KINDRED_TESTS_UNIT_STREAMS_STREAM_TEST_H_
