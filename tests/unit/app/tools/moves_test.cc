#include "tools/moves.h"

#include <gtest/gtest.h>

#include "tools/members.h"

namespace kindred {
namespace {

std::string Filling(int keys, int total, int seconds) {
  return "moving:1\r\nfilling:1\r\nfilling_sec:" + std::to_string(seconds) +
         "\r\nfilling_keys:" + std::to_string(keys) +
         "\r\nfilling_keys_total:" + std::to_string(total) + "\r\n";
}

TEST(Moves, ANodeTellsHowManyKeysItHasGot) {
  EXPECT_EQ(ProgressText(MovesOf(Filling(250, 1000, 10))),
            "25 %, 250 of about 1000 keys, about 30 s left");
  EXPECT_EQ(MovesOf("moving:1\r\nfilling:0\r\nfilling_keys_total:9\r\n").all, 0);
}

TEST(Moves, WhoIsReadyCountsAsAWhole) {
  Moves moves;
  moves.Tell("a", Filling(50, 100, 4));
  moves.Tell("b", Filling(10, 100, 5));
  EXPECT_EQ(moves.Sum().done, 60);
  moves.Tell("a", "moving:1\r\nfilling:0\r\n");
  EXPECT_EQ(moves.Sum().done, 110);
  EXPECT_EQ(moves.Sum().all, 200);
  EXPECT_EQ(moves.Sum().took_s, 5);
}

TEST(Moves, NothingIsShownBeforeAnybodyKnows) {
  Moves moves;
  moves.Tell("a", Filling(0, 0, 0));
  EXPECT_EQ(moves.Sum().all, 0);
}

TEST(Members, TheyAreReadFromClusterNodes) {
  const auto members = ParseMembers(
      "aa 127.0.0.1:7101@7201 myself,master - 0 0 3 connected 0-99\n"
      "bb ::1:7102@7202,name master,fail? - 0 0 3 disconnected\n"
      "nonsense\n");
  ASSERT_EQ(members.size(), 2u);
  EXPECT_EQ(members[0].cluster_face.port, 7101);
  EXPECT_EQ(members[0].peer_port, 7201);
  EXPECT_TRUE(members[0].is_asked && members[0].alive);
  EXPECT_EQ(members[1].cluster_face.host, "::1");
  EXPECT_EQ(members[1].peer_port, 7202);
  EXPECT_FALSE(members[1].is_asked || members[1].alive);
}

}  // namespace
}  // namespace kindred
