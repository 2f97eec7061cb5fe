#include <string>
#include <utility>

#include "tests/unit/commands/types/json/json_test.h"

namespace kindred {
namespace {

using JsonPaths = JsonFixture;

TEST_F(JsonPaths, SelectWhatTheyDoInRedis) {
  Put(R"({"max":2,"a-b":0,"it's":1,"é":2,"n":[0,1,2,3,4],)"
      R"("b":[{"p":1,"t":"Ann"},{"p":2.0,"t":"bob","x":[1]},{"p":3,"x":null}]})");
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"$.a-b", "[0]"},
      {R"($['it\'s',"é"])", "[1,2]"},
      {"$.é", "[2]"},
      {"n[1]", "1"},
      {".n.[-1]", "4"},
      {"['max']", "2"},
      {"$.n[ 3 , 0 , 9 ]", "[3,0]"},
      {"$.n[-99]", "[0]"},
      {"$.n[1:]", "[1,2,3,4]"},
      {"$.n[:-2:2]", "[0,2]"},
      {"$.n[3:1]", "[]"},
      {"$.n[::99999999999999999999]", "[0]"},
      {"$..p", "[1,2.0,3]"},
      {"$..x..*", "[1]"},
      {"$.b[?(@.x)].p", "[2.0,3]"},
      {"$.b[?@.p==2].t", R"(["bob"])"},
      {"$.b[?(@.p<=$.max)].p", "[1,2.0]"},
      {"$.b[?(@.t!='Ann')].p", "[2.0,3]"},
      {"$.b[?(@.t>\"B\")].p", "[2.0]"},
      {"$.b[?(@.x==null)].p", "[3]"},
      {"$.b[?(@.p>2 || @.p>1 && @.t=='Ann')].p", "[3]"},
      {"$.b[?((@.p>2 || @.p<1.5) && @.t)].p", "[1]"},
      {"$.b[?(@.t=~'(?i)^a')].p", "[1]"},
      {"$.b[?(@.t=~'(')].p", "[]"},
      {"$.b[?(@.x[*]==$.n[*])].p", "[2.0]"},
      {"$.n[?(@>'1')]", "[]"}};
  for (const auto& [path, selected] : cases) EXPECT_EQ(Get(path), selected) << path;
}

TEST_F(JsonPaths, MalformedOnesAreRefused) {
  Put("{}");
  for (const std::string_view path : {"",
                                      " ",
                                      "..",
                                      "$.",
                                      "$..",
                                      "$...a",
                                      "$[",
                                      "$[]",
                                      "$[1,]",
                                      "$[01]",
                                      "$[-]",
                                      "$[1,'a']",
                                      "$['a]",
                                      R"($['\n'])",
                                      "$[::0]",
                                      "$[::-1]",
                                      "$.a b",
                                      "$[?]",
                                      "$[?(@.a]",
                                      "$[?@.a=1]",
                                      "$[?@==1.]",
                                      "$.\xff",
                                      "$['\xed\xa0\x80']"})
    EXPECT_TRUE(Get(path).starts_with("-ERR invalid JSON path")) << path;
}

}  // namespace

}  // namespace kindred
