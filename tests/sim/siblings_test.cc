// The checker's own test: which copies of a replaced value it takes for resurrected.

#include "tests/sim/siblings.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <string>
#include <vector>

#include "causal/record.h"
#include "message/record_messages.h"

namespace kindred {
namespace {

Context Covering(std::initializer_list<Dot> dots) {
  Context context;
  for (const Dot& dot : dots) context.Add(dot);
  return context;
}

class SiblingsCheckTest : public testing::Test {
 protected:
  static Version Named(const std::string& value, const Dot& dot) {
    return VersionOf(dot, {Change::What::kPut, Kind::kString, kNever, value}, /*guarded=*/false);
  }
  void Write(const std::string& value, const Dot& dot, const Context& token) {
    check_.OnWriteReply(check_.OnWrite("k", value, token), Outcome::kDone);
    check_.OnMessage(Replicate{0, "k", Put({}, token, Named(value, dot))});
  }
  void ConfirmOld(const Dot& dot, const Context& base) {
    Guarded write;
    Guarded::Item& item = write.items.emplace_back();
    item.base = base;
    item.dot = dot;
    item.change = ChangeOf(Named("old", dot));
    item.renamed = true;
    check_.OnMessage(write);
  }
  std::string EndWithOldAs(const Dot& dot) const {
    return check_.OnEnd("k", {Named("new", new_), Named("old", dot)});
  }

  const Dot old_{1, 10}, new_{2, 20}, copy_{3, 30}, later_copy_{3, 40};
  SiblingsCheck check_;
};

TEST_F(SiblingsCheckTest, AConcurrentConfirmationLeavesItsCopyButNotTheOriginal) {
  Write("old", old_, {});
  ConfirmOld(copy_, Covering({old_}));
  Write("new", new_, Covering({old_}));
  EXPECT_EQ(EndWithOldAs(copy_), "");
  EXPECT_EQ(EndWithOldAs(old_), "resurrected: old");
  ConfirmOld(later_copy_, Covering({old_, new_, copy_}));
  EXPECT_EQ(EndWithOldAs(later_copy_), "");
}

TEST_F(SiblingsCheckTest, AConfirmationThatHasSeenTheReplacementResurrects) {
  Write("old", old_, {});
  Write("new", new_, Covering({old_}));
  ConfirmOld(copy_, Covering({old_, new_}));
  EXPECT_EQ(EndWithOldAs(copy_), "resurrected: old");
}

TEST_F(SiblingsCheckTest, ACopyThatTheTokenCoversHasToGo) {
  Write("old", old_, {});
  ConfirmOld(copy_, Covering({old_}));
  Write("new", new_, Covering({old_, copy_}));
  EXPECT_EQ(EndWithOldAs(copy_), "resurrected: old");
  ConfirmOld(later_copy_, Covering({old_, new_, copy_}));
  EXPECT_EQ(EndWithOldAs(later_copy_), "resurrected: old");
}

TEST_F(SiblingsCheckTest, AWriteThatNobodyHasSeenHasToStay) {
  Write("old", old_, {});
  Write("new", new_, {});
  EXPECT_EQ(check_.OnEnd("k", {Named("new", new_)}), "acknowledged and lost: old");
}

}  // namespace
}  // namespace kindred
