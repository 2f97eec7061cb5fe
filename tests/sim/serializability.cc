#include "tests/sim/serializability.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/check.h"
#include "fmt/format.h"
#include "tests/sim/dependency_graph.h"

namespace kindred {
namespace {

class SerializabilityCheck {
 public:
  SerializabilityCheck(const std::vector<ObservedTransaction>& history, uint64_t guesses_max)
      : history_(history), guesses_left_(guesses_max) {}

  Finding Run() {
    NoteWrites();
    DependencyGraph graph(history_.size());
    if (NoteReads() && AddKnownEdges(graph) && Solve(std::move(graph), PairsOfWrites())) return {};
    if (has_given_up_) return {Judgement::kUndecided, {}, "too many orders of writes are open"};
    return {Judgement::kNot, {}, anomaly_};
  }

 private:
  using Edge = DependencyGraph::Edge;
  struct Write {
    size_t writer = 0;
    bool is_append = false;
    std::set<size_t> readers;  // with those that appended to it
  };
  struct Key {
    std::map<std::string, Write> writes;  // by token
    std::set<size_t> nil_readers;
  };
  using WritePair = std::pair<const Write*, const Write*>;  // of one key

  bool IsDone(size_t id) const { return history_[id].outcome == OpOutcome::kDone; }

  void NoteWrites() {
    for (size_t id = 0; id < history_.size(); ++id) {
      if (IsDone(id)) committed_.insert(id);
      std::set<std::string> written;
      for (const KeyAccess& access : history_[id].accesses) {
        CHECK(!written.contains(access.key));
        if (access.kind == KeyAccess::Kind::kGet) continue;
        written.insert(access.key);
        const Write write{id, access.kind == KeyAccess::Kind::kAppend, {}};
        CHECK(keys_[access.key].writes.emplace(access.value, write).second);
      }
    }
  }

  // Here and below, false means that anomaly_ tells what is wrong.
  bool NoteReads() {
    for (size_t id = 0; id < history_.size(); ++id) {
      for (const KeyAccess& access : history_[id].accesses) {
        if (IsDone(id) && access.kind == KeyAccess::Kind::kGet && !NoteRead(id, access))
          return false;
      }
    }
    // A transaction of unknown outcome that nobody has seen may as well not have happened.
    for (auto& [name, key] : keys_) {
      std::erase_if(key.writes,
                    [this](const auto& each) { return !committed_.contains(each.second.writer); });
    }
    return true;
  }

  bool NoteRead(size_t reader, const KeyAccess& get) {
    const auto fail = [&](const char* what) {
      anomaly_ = fmt::format("{} has read {} in {}", ToString(history_[reader]), what, get.key);
      return false;
    };
    Key& key = keys_[get.key];
    std::set<size_t>* readers = &key.nil_readers;
    for (size_t at = 0; at < get.value.size();) {
      const size_t comma = std::min(get.value.find(',', at), get.value.size());
      const auto found = key.writes.find(get.value.substr(at, comma + 1 - at));
      if (found == key.writes.end()) return fail("what nobody wrote");
      Write& write = found->second;
      if (history_[write.writer].outcome == OpOutcome::kRefused) return fail("a refused write");
      if (!write.is_append && at > 0) return fail("a SET behind an older value");
      committed_.insert(write.writer);
      if (write.is_append) readers->insert(write.writer);
      readers = &write.readers;
      at = comma + 1;
    }
    readers->insert(reader);
    return true;
  }

  bool AddKnownEdges(DependencyGraph& graph) {
    std::vector<Edge> edges;
    // Near pairs come first, so that most of the others follow from them.
    for (auto from = committed_.rbegin(); from != committed_.rend(); ++from) {
      for (const size_t to : committed_) {
        if (IsDone(*from) && history_[*from].end < history_[to].start)
          edges.push_back({*from, to, "rt"});
      }
    }
    for (const auto& [name, key] : keys_) {
      for (const auto& [token, write] : key.writes) {
        for (const size_t reader : write.readers) edges.push_back({write.writer, reader, "wr"});
        AddOverwritten(key.nil_readers, write, &edges);
      }
    }
    return AddAll(graph, edges);
  }

  static void AddOverwritten(const std::set<size_t>& readers, const Write& by,
                             std::vector<Edge>* edges) {
    for (const size_t reader : readers) {
      if (reader != by.writer) edges->push_back({reader, by.writer, "rw"});
    }
  }

  static std::vector<Edge> EdgesOfOrder(const Write& earlier, const Write& later) {
    std::vector<Edge> edges = {{earlier.writer, later.writer, "ww"}};
    AddOverwritten(earlier.readers, later, &edges);
    return edges;
  }

  static bool MayOrder(const DependencyGraph& graph, const Write& earlier, const Write& later) {
    return std::ranges::none_of(EdgesOfOrder(earlier, later),
                                [&](const Edge& edge) { return graph.ClosesCycle(edge); });
  }

  bool AddAll(DependencyGraph& graph, const std::vector<Edge>& edges) {
    for (const Edge& edge : edges) {
      if (graph.Add(edge)) continue;
      anomaly_ = "a cycle: ";
      for (const Edge& step : graph.CycleOf(edge))
        anomaly_ += fmt::format("{} -{}-> ", ToString(history_[step.from]), step.kind);
      anomaly_ += "the first";
      return false;
    }
    return true;
  }

  // The order of two writes that nobody has read does not matter.
  std::vector<WritePair> PairsOfWrites() const {
    std::vector<WritePair> pairs;
    for (const auto& [name, key] : keys_) {
      for (const auto& [token, a] : key.writes) {
        for (const auto& [other_token, b] : key.writes) {
          if (a.writer < b.writer && !(a.readers.empty() && b.readers.empty()))
            pairs.emplace_back(&a, &b);
        }
      }
    }
    return pairs;
  }

  // Orders each pair that has only one possible order, until all that are left have two.
  bool Infer(DependencyGraph& graph, std::vector<WritePair>& open) {
    for (size_t before = SIZE_MAX; open.size() < before;) {
      before = open.size();
      for (const auto& [a, b] : std::exchange(open, {})) {
        if (!MayOrder(graph, *b, *a)) {
          if (!AddAll(graph, EdgesOfOrder(*a, *b))) return false;
        } else if (!MayOrder(graph, *a, *b)) {
          CHECK(AddAll(graph, EdgesOfOrder(*b, *a)));
        } else {
          open.emplace_back(a, b);
        }
      }
    }
    return true;
  }

  bool Solve(DependencyGraph graph, std::vector<WritePair> open) {
    while (Infer(graph, open)) {
      if (open.empty()) return true;
      has_given_up_ = guesses_left_ == 0;
      if (has_given_up_) return false;
      --guesses_left_;
      const auto [a, b] = open.back();
      open.pop_back();
      DependencyGraph guessed = graph;
      CHECK(AddAll(guessed, EdgesOfOrder(*a, *b)));
      if (Solve(std::move(guessed), open)) return true;
      CHECK(AddAll(graph, EdgesOfOrder(*b, *a)));
    }
    return false;
  }

  const std::vector<ObservedTransaction>& history_;
  uint64_t guesses_left_;
  bool has_given_up_ = false;
  std::map<std::string, Key> keys_;
  std::set<size_t> committed_;  // done, or seen by a read
  std::string anomaly_;
};

}  // namespace

Finding CheckSerializability(const std::vector<ObservedTransaction>& history,
                             uint64_t guesses_max) {
  return SerializabilityCheck(history, guesses_max).Run();
}

std::string ToString(const ObservedTransaction& transaction) {
  const bool is_unknown = transaction.outcome == OpOutcome::kUnknown;
  std::string text;
  for (const KeyAccess& access : transaction.accesses) {
    text += fmt::format("{}{} {}", text.empty() ? "" : "; ", access.command(), access.key);
    if (!is_unknown || access.kind != KeyAccess::Kind::kGet) text += " \"" + access.value + "\"";
  }
  return fmt::format("{{{}}} [{}, {}]", text, transaction.start,
                     is_unknown ? "..." : std::to_string(transaction.end));
}

}  // namespace kindred
