#include "tests/sim/searches.h"

#include <algorithm>

#include "fmt/format.h"
#include "indexing/indexes.h"
#include "server/command_families.h"

namespace kindred {

namespace {

constexpr uint64_t kDocumentTimeoutMs = 300;
constexpr uint64_t kClocksApartUs = 450'000;

// An index is named after its prefix: "d" has hashes, and "j" JSON documents.
std::vector<std::string> CreationOf(const std::string& index) {
  const std::string root = index == "j" ? "$." : "";
  return {"ft.create", index,      "on",  index == "j" ? "json" : "hash",
          "prefix",    "1",        index, "schema",
          root + "n",  "as",       "n",   "numeric",
          "sortable",  root + "t", "as",  "t",
          "tag"};
}

std::string FieldOfRow(const ReplyNode& row, std::string_view name) {
  for (size_t i = 0; i + 1 < row.items.size(); i += 2) {
    if (row.items[i].text == name) return row.items[i + 1].text;
  }
  return "-1";
}

}  // namespace

void SubmitSearch(World& world, size_t node, const std::vector<std::string>& args,
                  TestNode::Done done) {
  const std::vector<std::string_view> views(args.begin(), args.end());
  const auto command = std::ranges::find(SearchCommands(), views[0],
                                         [](const SessionCommand& each) { return each.row.name; });
  const Request request{.row = &command->row, .args = views, .connection = 1};
  world.node(node).Submit(request, world.NowMs(node), std::move(done));
}

Searches::Searches(World& world, const Options& options) : world_(world), options_(options) {
  Every(25'000, &Searches::WriteSome);
  Every(1'500'000, &Searches::Disturb);
  // So the first indexes are built from existing keys.
  world_.After(world_.random().Below(300'000), [this] { Every(30'000, &Searches::Search); });
  Watch();
}

void Searches::Every(uint64_t us_max, void (Searches::*act)(size_t)) {
  world_.After(1 + world_.random().Below(us_max), [this, us_max, act] {
    if (is_stopped_ && act != &Searches::Search) return;
    const size_t node = world_.random().Below(world_.size());
    if (world_.can_serve_clients(node)) (this->*act)(node);
    Every(us_max, act);
  });
}

void Searches::Watch() {
  for (size_t node = 0; node < world_.size(); ++node) {
    if (!world_.node(node).up()) continue;
    Shared& shared = world_.node(node).shared();
    shared.eviction().set_active_expiry(options_.sweeps);
    const auto [epoch, unbuilt] = std::exchange(seen_[node], {shared.cluster().filled_epoch(), {}});
    for (const Indexes::Status& status : shared.indexes().Statuses()) {
      if (status.fraction_built == 1) continue;
      seen_[node].second.insert(status.index.definition->id);
      if (seen_[node].first > epoch && unbuilt.contains(status.index.definition->id))
        Fail("a new replica counts before it has built an index");
    }
  }
  world_.After(2500, [this] { Watch(); });
}

void Searches::Fail(const std::string& why) {
  world_.Trace(why);
  if (wrong_.empty()) wrong_ = why;
}

void Searches::Finish() {
  is_stopped_ = true;
  world_.Heal();
  const auto has_marks = [this] {
    for (size_t node = 0; node < world_.size(); ++node) {
      TestNode& its = world_.node(node);
      if (its.up() && !its.store().Scan({Column::kSearch, {}, kIndexBuildsKey}).empty())
        return true;
    }
    return false;
  };
  // Without anti-entropy a replica may lack a page for ever.
  const auto awaits_marks = [&] {
    return world_.healing() && !world_.known_misses() && has_marks();
  };
  const size_t enough = answered_ + 30;
  for (int i = 0; i < 100 && wrong_.empty() && (answered_ < enough || awaits_marks()); ++i)
    world_.RunUntil(world_.now_us() + 200'000);
  if (world_.has_nodes_aside()) return;
  if (answered_ < enough) Fail("searches are not answered after the faults have ended");
  if (awaits_marks()) Fail("a mark is never cleared");
}

// --- writes

std::string Searches::DrawKey() {
  const uint64_t number = world_.random().Below(24);
  return (number < 18 ? "d" : "j") + std::to_string(number);
}

Searches::Write* Searches::Begin(const std::string& key, int64_t number) {
  world_.Trace(fmt::format("write {} {}", key, number));
  return &writes_[key].emplace_back(Write{number, world_.now_us()});
}

// A third of the hashes have pages.
Searches::Words Searches::Put(const std::string& key, std::vector<Write*>* writes) {
  const int64_t number = ++last_number_;
  const std::string tag = number % 2 == 1 ? "odd" : "even";
  writes->push_back(Begin(key, number));
  if (key.starts_with('j'))
    return {"json.set", key, "$", fmt::format(R"({{"n":{},"t":"{}"}})", number, tag)};
  Words words = {"hset", key, "n", std::to_string(number), "t", tag};
  if (key.back() % 3 == 0) words.insert(words.end(), {"pad", fmt::format("{:>2500}", number)});
  return words;
}

TestNode::Done Searches::Ends(std::vector<Write*> writes, std::function<void()> on_done) {
  return [this, writes, on_done](const std::string& reply) {
    world_.Trace(fmt::format("written {} {}", writes.front()->number, reply));
    const bool is_done = !reply.starts_with('-') && reply.find("\n-") == std::string::npos;
    for (Write* write : writes) {
      write->is_refused =
          reply.starts_with('-') && reply.find("nothing was done") != std::string::npos;
      if (write->is_refused && write->end_us != kNeverUs) Fail("a refused write was found");
      if (is_done) write->end_us = std::min(write->end_us, world_.now_us());
    }
    if (is_done && on_done != nullptr) on_done();
  };
}

void Searches::WriteSome(size_t node) {
  const uint64_t draw = world_.random().Below(20);
  if (draw < 2 && !world_.clocks()) return WriteExpiring(node);
  if (draw == 2) return WriteAndRename(node);
  const std::string key = DrawKey(), other = DrawKey();
  std::vector<Write*> writes;
  if (draw < 8 && key != other) {
    const std::vector<Words> both = {Put(key, &writes), Put(other, &writes)};
    return world_.CompoundCommand(node, both, {}, kDocumentTimeoutMs, Ends(writes));
  }
  Consistency consistency;
  Words words;
  if (draw < 11) {
    words = draw == 8   ? Words{"del", key}
            : draw == 9 ? Words{"_evict", key, "any"}
                        : Words{"unlink", key};
    writes = {Begin(key, kAbsent)};
  } else if (draw == 11) {
    words = Put(NewKey() + "1", &writes);
    writes.front()->is_guarded = false;
    consistency.context.emplace();
  } else {
    words = Put(key, &writes);
  }
  world_.Command(node, words, consistency, kDocumentTimeoutMs, Ends(writes));
}

// The key expires, or its indexed fields do.
void Searches::WriteExpiring(size_t node) {
  const std::string key = NewKey() + (world_.random().Chance(0.5) ? "0" : "1");
  const uint64_t ttl_us = 1000 * (1 + world_.random().Below(900));
  Words expire = {"pexpire", key, std::to_string(ttl_us / 1000)};
  if (world_.random().Chance(0.5)) expire = {"hpexpire", key, expire[2], "fields", "2", "n", "t"};
  std::vector<Write*> writes;
  const std::vector<Words> both = {Put(key, &writes), expire};
  Begin(key, kAbsent)->begin_us += ttl_us - std::min(ttl_us, kClocksApartUs);
  const auto note = [this, write = writes.front(), ttl_us] {
    write->expired_us = world_.now_us() + ttl_us + kClocksApartUs;
  };
  world_.CompoundCommand(node, both, {}, kDocumentTimeoutMs, Ends(writes, note));
}

void Searches::WriteAndRename(size_t node) {
  const std::string from = NewKey() + (world_.random().Chance(0.5) ? "0" : "1");
  std::vector<Write*> writes;
  const Words words = Put(from, &writes);
  const auto rename = [this, node, from, number = last_number_] {
    if (!world_.can_serve_clients(node)) return;
    const std::string to = "d" + std::to_string(world_.random().Below(18));
    world_.Command(node, {"rename", from, to}, {}, kDocumentTimeoutMs,
                   Ends({Begin(to, number), Begin(from, kAbsent)}));
  };
  world_.Command(node, words, {}, kDocumentTimeoutMs,
                 Ends(writes, [this, rename] { world_.After(1000, rename); }));
}

// The next search defines the index again.
void Searches::Disturb(size_t node) {
  if (!options_.flushes)
    return SubmitSearch(world_, node, {"ft.dropindex", "j"}, [](const std::string&) {});
  world_.Command(node, {"flushall"}, {}, kDocumentTimeoutMs,
                 Ends({&flushes_.emplace_back(Write{kAbsent, world_.now_us()})}));
}

// --- searches

// The aggregate shows what the first phase has found, as it fetches nothing.
void Searches::Search(size_t node) {
  const std::string index = world_.random().Chance(0.8) ? "d" : "j";
  const uint64_t begin_us = world_.now_us();
  const bool aggregates = world_.random().Chance(0.7);
  const int64_t limit = aggregates || begin_us % 2 == 0 ? 1000 : 3;
  const auto check = [=, this](const ReplyNode& reply) {
    Found found;
    int64_t last = 0;
    for (size_t i = 1; i < reply.items.size(); ++i) {
      const std::string key =
          aggregates ? FieldOfRow(reply.items[i], "__key") : reply.items[i++].text;
      if (!found.emplace(key, std::stoll(FieldOfRow(reply.items.at(i), "n"))).second)
        Fail(key + " is found twice");
      if (!writes_.contains(key)) Fail(key + " was never written");
      if (!aggregates && std::exchange(last, found[key]) > found[key]) Fail("a page is not sorted");
    }
    if (std::ssize(found) != std::min(reply.items[0].integer, limit)) Fail("a page is not full");
    if (std::ssize(found) < limit) last = INT64_MAX;
    aggregates ? CheckNumbers(index, found, begin_us) : CheckOdd(index, found, last, begin_us);
  };
  Words args = aggregates
                   ? Words{"ft.aggregate", index, "@n:[1 inf]", "load", "2", "@__key", "@n"}
                   : Words{"ft.search", index, "@t:{odd}", "return", "1", "n", "sortby", "n"};
  args.insert(args.end(), {"limit", "0", std::to_string(limit), "timeout", "50"});
  Ask(node, args, check);
}

void Searches::Ask(size_t node, const Words& args, std::function<void(const ReplyNode&)> check) {
  const auto create = [this, node, index = args[1]] {
    if (world_.can_serve_clients(node))
      SubmitSearch(world_, node, CreationOf(index), [](const std::string&) {});
  };
  SubmitSearch(world_, node, args, [this, create, check](const std::string& bytes) {
    world_.Trace("searched " + bytes.substr(0, bytes.find('\r')));
    if (bytes.starts_with("-NOQUORUM") || bytes.starts_with("-TRYAGAIN")) return;
    // As for a GET of a version that its primary has to write anew.
    if (bytes.starts_with("-MISCONF the disk")) return;
    if (bytes.starts_with("-Unknown index")) return world_.After(1, create);
    ReplyNode reply;
    if (!ParseReply(bytes, &reply).ok() || reply.items.empty())
      return Fail("a search got " + bytes);
    ++answered_;
    check(reply);
  });
}

void Searches::CheckNumbers(const std::string& index, const Found& found, uint64_t begin_us) {
  for (const auto& [key, writes] : writes_) {
    if (!key.starts_with(index)) continue;
    const int64_t number = found.contains(key) ? found.at(key) : kAbsent;
    Write* const write = Explain(
        key, [number](int64_t its) { return its == number; }, begin_us);
    if (write == nullptr)
      return Fail(fmt::format("{} is {} for a search of {} us", key, number, begin_us));
    if (number != kAbsent && write->is_guarded)
      write->end_us = std::min(write->end_us, world_.now_us());
  }
}

void Searches::CheckOdd(const std::string& index, const Found& found, int64_t until,
                        uint64_t begin_us) {
  for (const auto& [key, writes] : writes_) {
    const int64_t number = found.contains(key) ? found.at(key) : kAbsent;
    const auto fits = [=](int64_t its) {
      return number == (its % 2 == 1 ? its : kAbsent) || (number == kAbsent && its >= until);
    };
    if (key.starts_with(index) && Explain(key, fits, begin_us) == nullptr)
      return Fail(fmt::format("{} is {} for a search of odd ones of {} us", key, number, begin_us));
  }
}

// A write that fits, and that a search may find which began then; null if there is none.
Searches::Write* Searches::Explain(const std::string& key, const std::function<bool(int64_t)>& fits,
                                   uint64_t begin_us) {
  uint64_t replaced_us = 0;  // what had ended before is gone
  for (const auto* writes : {&writes_[key], &flushes_}) {
    for (const Write& write : *writes) {
      if (write.end_us < begin_us) replaced_us = std::max(replaced_us, write.begin_us);
    }
  }
  for (auto* writes : {&writes_[key], &flushes_}) {
    for (Write& write : *writes) {
      const bool is_there = write.begin_us <= world_.now_us() && write.end_us >= replaced_us &&
                            write.expired_us >= begin_us;
      if (is_there && !write.is_refused && fits(write.number)) return &write;
    }
  }
  return nullptr;
}

}  // namespace kindred
