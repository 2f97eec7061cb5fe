#include "tree/tree.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "base/hash.h"
#include "tests/fixtures/fake_pages.h"
#include "tree/detached.h"
#include "tree/dictionary.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

using Entries = std::vector<std::pair<std::string, std::string>>;

// A tree as it is between commands.
struct StoredTree {
  // One command. Returns how many runs it took.
  size_t Do(const std::function<void(Tree&)>& command) {
    return DoDetaching([&](Tree& tree, PageSet&, std::string*) { command(tree); });
  }
  void Cut(uint64_t from, uint64_t to) {
    DoDetaching([&](Tree& tree, PageSet&, std::string* list) { tree.Erase(from, to, list); });
  }
  void Prune(size_t most) {
    DoDetaching(
        [&](Tree&, PageSet& pages, std::string* list) { PruneDetached(pages, most, list); });
  }
  size_t DoDetaching(const std::function<void(Tree&, PageSet&, std::string*)>& command) {
    return source.RunLoading([&] {
      const size_t missed = source.missed();
      const PageChanges none;
      PageSet pages(source, "owner", 0, head, none);
      try {
        Tree tree(pages, root, is_queue);
        std::string list = detached;
        command(tree, pages, &list);
        root = tree.Finish();
        detached = list;
      } catch (...) {
        if (source.missed() == missed) throw;
        return;
      }
      head = pages.head();
      const PageChanges changes = pages.TakeChanges();
      changed_pages = changes.pages.size();
      source.Apply(changes);
    });
  }
  Entries Range(uint64_t from, uint64_t to, Tree::Order order = Tree::Order::kAscending) {
    Entries all;
    Do([&](Tree& tree) {
      all.clear();
      tree.Scan(from, to, order, [&](const auto& each) { all.emplace_back(each.key, each.value); });
    });
    return all;
  }
  void Fill(int count) {
    Do([count](Tree& tree) {
      for (int i = 0; i < count; ++i) tree.Append({}, "element " + std::to_string(i));
    });
  }

  bool is_queue = false;
  FakePages source = {};
  CollectionHead head = {};
  Tree::Root root = {};
  size_t changed_pages = 0;
  std::string detached = {};
};

void ExpectNoPageLeaked(const StoredTree& stored) {
  size_t bytes = 0;
  for (const auto& [id, page] : stored.source.stored) bytes += page.size();
  EXPECT_EQ(stored.head.pages, stored.source.stored.size());
  EXPECT_EQ(stored.head.page_bytes, bytes);
}

class RandomTree : public testing::TestWithParam<std::tuple<bool, size_t>> {
 protected:
  RandomTree() {
    stored_.is_queue = std::get<0>(GetParam());
    stored_.source.bytes_of_page = std::get<1>(GetParam());
    stored_.source.is_cold = true;
  }
  std::string AnyValue() {
    return std::string(random_.Below(random_.Chance(0.1) ? 200 : 12), 'a' + random_.Below(26));
  }
  uint64_t AnyRank(uint64_t size) {
    return random_.Chance(0.4) ? random_.Below(size + 1) : random_.Chance(0.5) ? 0 : size;
  }

  StoredTree stored_;
  Random random_{7};
};

TEST_P(RandomTree, IsTheSameSequenceAsAVector) {
  Entries model;
  for (int step = 0; step < 3000; ++step) {
    const std::string value = AnyValue();
    const uint64_t rank = AnyRank(model.size()), what = random_.Below(10);
    if (what < (step < 1500 ? 7u : 3u) || model.empty()) {
      stored_.Do([&](Tree& tree) {
        rank == tree.size() && what % 2 == 0 ? tree.Append({}, value)
                                             : tree.Insert(rank, {}, value);
      });
      model.insert(model.begin() + rank, {"", value});
    } else if (const uint64_t at = std::min(rank, model.size() - 1); what == 9) {
      stored_.Do([&](Tree& tree) { tree.Replace(at, value); });
      model[at].second = value;
    } else {
      const uint64_t to = std::min(at + 1 + (step % 50 == 0 ? random_.Below(60) : 0), model.size());
      stored_.Do([&](Tree& tree) { tree.Erase(at, to); });
      model.erase(model.begin() + at, model.begin() + to);
    }
    if (step % 50 != 0) continue;
    ASSERT_EQ(stored_.Range(0, UINT64_MAX), model) << step;
    const uint64_t from = random_.Below(model.size() + 1);
    ASSERT_EQ(stored_.Range(from, model.size(), Tree::Order::kDescending),
              Entries(model.rbegin(), model.rend() - from));
    ExpectNoPageLeaked(stored_);
  }
  stored_.Do([](Tree& tree) { tree.Erase(0, tree.size()); });
  EXPECT_TRUE(stored_.source.stored.empty());
}

TEST_P(RandomTree, TakesManyEntriesInOneCommandAsAVectorDoes) {
  Entries model;
  for (int step = 0; step < 4; ++step) {
    std::vector<std::pair<uint64_t, std::string>> inserts(60 + random_.Below(20));
    for (auto& [rank, value] : inserts) {
      rank = AnyRank(model.size());
      value = AnyValue();
      model.insert(model.begin() + static_cast<ptrdiff_t>(rank), {"", value});
    }
    stored_.Do([&](Tree& tree) {
      for (const auto& [rank, value] : inserts) tree.Insert(rank, {}, value);
    });
    ASSERT_EQ(stored_.Range(0, UINT64_MAX), model) << step;
    ASSERT_TRUE(stored_.is_queue || (stored_.root.front.empty() && stored_.root.back.empty()));
  }
  ExpectNoPageLeaked(stored_);
}

TEST_P(RandomTree, ReplacesRangesAsAVectorDoes) {
  Entries model;
  for (int step = 0; step < 100; ++step) {
    const uint64_t from = AnyRank(model.size());
    const uint64_t to = std::min(from + (step % 2 == 0 ? 0 : random_.Below(150)), model.size());
    std::vector<Tree::OwnedEntry> entries(random_.Below(100));
    model.erase(model.begin() + from, model.begin() + to);
    for (size_t i = 0; i < entries.size(); ++i) {
      entries[i].value = AnyValue();
      model.insert(model.begin() + from + i, {"", entries[i].value});
    }
    stored_.Do([&](Tree& tree) { tree.ReplaceRange(from, to, entries); });
    ASSERT_EQ(stored_.Range(0, UINT64_MAX), model) << step;
  }
  ExpectNoPageLeaked(stored_);
}

TEST_P(RandomTree, CutsRangesAsAVectorDoesAndLosesNoPage) {
  Entries model;
  for (int step = 0; step < 100; ++step) {
    std::vector<Tree::OwnedEntry> entries(random_.Below(300));
    for (Tree::OwnedEntry& entry : entries) model.emplace_back("", entry.value = AnyValue());
    stored_.Do([&](Tree& tree) { tree.ReplaceRange(tree.size(), tree.size(), entries); });
    const uint64_t from = AnyRank(model.size()), to = from + AnyRank(model.size() - from);
    stored_.Cut(from, to);
    model.erase(model.begin() + from, model.begin() + to);
    stored_.Prune(random_.Below(30));
    ASSERT_EQ(stored_.Range(0, UINT64_MAX), model) << step;
    ExpectNoPageLeaked(stored_);
  }
  stored_.Cut(0, model.size());
  while (!stored_.detached.empty()) stored_.Prune(50);
  EXPECT_TRUE(stored_.source.stored.empty());
}

TEST_P(RandomTree, ErasesRanksAsAVectorDoes) {
  Entries model;
  for (int step = 0; step < 30; ++step) {
    std::vector<Tree::OwnedEntry> entries(random_.Below(120));
    for (Tree::OwnedEntry& entry : entries) model.emplace_back("", entry.value = AnyValue());
    stored_.Do([&](Tree& tree) {
      tree.ReplaceRange(tree.size(), tree.size(), entries);
      tree.Insert(0, {}, "first");
    });
    model.insert(model.begin(), {"", "first"});
    std::vector<uint64_t> ranks;
    for (uint64_t rank = model.size(); rank-- > 0;) {
      if (random_.Below(1 + step % 6) != 0) continue;
      ranks.push_back(rank);
      model.erase(model.begin() + rank);
    }
    stored_.Do([&](Tree& tree) { tree.EraseRanks(ranks); });
    ASSERT_EQ(stored_.Range(0, UINT64_MAX), model) << step;
    ExpectNoPageLeaked(stored_);
  }
}

TEST(Tree, ACutNeedsOnlyThePagesAlongIt) {
  StoredTree stored;
  stored.Fill(100'000);
  std::erase_if(stored.source.stored, [](const auto& page) {
    return page.second.find("element 50000") != std::string::npos;
  });
  stored.Cut(1000, 99'000);
  EXPECT_LE(stored.changed_pages, 8u);
  EXPECT_EQ(stored.Range(999, 1001), (Entries{{"", "element 999"}, {"", "element 99000"}}));
}

TEST_P(RandomTree, FindsKeysAsAMultisetDoes) {
  std::multiset<std::string> model;
  for (int step = 0; step < 1500; ++step) {
    const std::string key =
        std::to_string(random_.Below(200)) + std::string(step % 9 == 0 ? 250 : 0, 'k');
    const uint64_t lower = std::distance(model.begin(), model.lower_bound(key));
    const uint64_t upper = lower + model.count(key);
    const bool erases = random_.Chance(0.3);
    stored_.Do([&](Tree& tree) {
      ASSERT_EQ(tree.LowerBound(key), lower);
      ASSERT_EQ(tree.UpperBound(key), upper);
      erases ? tree.Erase(lower, upper) : tree.Insert(upper, key, "v");
    });
    erases ? static_cast<void>(model.erase(key)) : static_cast<void>(model.insert(key));
  }
  ExpectNoPageLeaked(stored_);
}

// Keys have 0 to 11 bytes, and many differ only in trailing zeros or in a high bit.
TEST_P(RandomTree, FindsKeysAndRanksInAnyOrderBetweenChanges) {
  stored_.source.is_cold = false;
  std::vector<std::string> model;
  const auto any_key = [&] {
    std::string key(random_.Below(12), '\0');
    for (char& byte : key) byte = "\0\0\0a\xff"[random_.Below(5)];
    return key;
  };
  const auto look_up = [&](Tree& tree, const std::string& key) {
    const uint64_t rank = std::ranges::lower_bound(model, key) - model.begin();
    EXPECT_EQ(tree.LowerBound(key), rank);
    EXPECT_EQ(tree.UpperBound(key), std::ranges::upper_bound(model, key) - model.begin() + 0u);
    for (uint64_t near = rank - std::min<uint64_t>(rank, 2); near < rank + 2; ++near) {
      if (near >= model.size()) break;
      EXPECT_EQ(tree.KeyAt(near), model[near]);
    }
    return rank;
  };
  stored_.Do([&](Tree& tree) {
    for (int step = 0; step < 3000 && !HasFailure(); ++step) {
      const std::string key = any_key();
      const uint64_t rank = look_up(tree, key), what = random_.Below(10);
      if (what < 6) {
        tree.Insert(rank, key, "v");
        model.insert(model.begin() + rank, key);
      } else if (what == 6 && rank + 2 < model.size()) {
        tree.EraseRanks({rank, rank + 2});
        for (const uint64_t each : {rank + 2, rank}) model.erase(model.begin() + each);
      } else if (what == 7 && !model.empty()) {
        tree.Erase(0);
        model.erase(model.begin());
      } else if (what == 8) {
        model.push_back(model.empty() ? key : model.back());
        tree.Append(model.back(), "a longer value");
      }
      look_up(tree, key);
    }
  });
}

INSTANTIATE_TEST_SUITE_P(Shapes, RandomTree,
                         testing::Combine(testing::Bool(), testing::Values(32, 100, 512)));

TEST(Tree, ASmallOneHasNoPages) {
  StoredTree stored;
  stored.Fill(200);
  EXPECT_EQ(stored.head.tree.time, 0u);
}

TEST(Tree, AChangeRewritesOnePageOfEachLevel) {
  StoredTree stored;
  stored.Fill(100'000);
  stored.Do([](Tree& tree) { tree.Replace(50'000, "other"); });
  EXPECT_EQ(stored.changed_pages, 2u);
}

TEST(Tree, MostPushesAndPopsOfAQueueTouchNoPage) {
  StoredTree stored{.is_queue = true};
  stored.Fill(100'000);
  size_t touching = 0;
  for (int i = 0; i < 1000; ++i) {
    stored.Do([](Tree& tree) {
      tree.Erase(0);
      tree.Insert(tree.size(), {}, "element 123456");
    });
    touching += stored.changed_pages > 0 ? 1 : 0;
  }
  EXPECT_LT(touching, 30u);
}

TEST(Tree, AColdScanTakesFewRuns) {
  StoredTree stored;
  stored.Fill(100'000);
  stored.source.is_cold = true;
  constexpr auto kUp = Tree::Order::kAscending;
  EXPECT_EQ(stored.Do([](Tree& tree) { tree.Scan(0, tree.size(), kUp, [](const auto&) {}); }), 3u);
  EXPECT_LT(stored.Do([](Tree& tree) {
    tree.ScanWhile(0, tree.size(), kUp, [](const auto&) { return true; });
  }),
            25u);
}

TEST(Tree, AnyBytesAsItsRootFailOnlyTheCommand) {
  StoredTree whole;
  whole.source.bytes_of_page = 64;
  whole.Fill(300);
  Random random(3);
  size_t failed = 0;
  for (int i = 0; i < 500; ++i) {
    StoredTree stored = whole;
    stored.root.body[random.Below(stored.root.body.size())] = static_cast<char>(random.Next());
    try {
      stored.Range(0, UINT64_MAX);
      stored.Do([](Tree& tree) { tree.Erase(0, tree.size() / 2); });
    } catch (const CommandError&) {
      ++failed;
    }
  }
  EXPECT_GT(failed, 400u);
}

TEST(Dictionary, AScanTellsEveryNameThatStaysOnceWhileOthersComeAndGo) {
  StoredTree stored;
  stored.source.bytes_of_page = 64;
  const auto put = [](Tree& tree, const std::string& name) {
    Dictionary(tree).Put(Dictionary(tree).Find(name), name, "v");
  };
  for (int i = 0; i < 300; ++i) stored.Do([&](Tree& tree) { put(tree, std::to_string(i)); });
  std::map<std::string, int> told;
  uint64_t cursor = 0;
  do {
    stored.Do([&](Tree& tree) {
      cursor = Dictionary(tree).Scan(cursor, 7,
                                     [&](const auto& item) { ++told[std::string(item.name)]; });
      put(tree, "other" + std::to_string(told.size()));
    });
    EXPECT_LT(cursor, 100'000'000'000'000u) << "Lua prints 14 digits";
  } while (cursor != 0);
  for (int i = 0; i < 300; ++i) EXPECT_EQ(told[std::to_string(i)], 1) << i;
}

TEST(Dictionary, AScanBeginsAnewAtANumberThatIsNoCursor) {
  StoredTree().Do([](Tree& tree) {
    Dictionary names(tree);
    for (int i = 0; i < 100; ++i) names.Put(names.Find(std::to_string(i)), std::to_string(i), "v");
    const auto next = [&](uint64_t cursor) { return names.Scan(cursor, 7, [](const auto&) {}); };
    EXPECT_EQ(next(Hash64(names.At(50).name) >> 16), next(0));
    EXPECT_GT(next(next(0)), next(0));
  });
}

}  // namespace
}  // namespace kindred
