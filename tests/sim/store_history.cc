#include "tests/sim/store_history.h"

#include <algorithm>
#include <array>
#include <map>
#include <span>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "fmt/format.h"

namespace kindred {
namespace {

using ModelDb = std::map<std::string, std::string>;
using ModelStore = std::array<ModelDb, 2>;

std::string ReadModel(const ModelDb& db, std::span<const std::string> keys) {
  std::string reply;
  for (const std::string& key : keys)
    reply +=
        db.contains(key) ? fmt::format("${}\r\n{}\r\n", db.at(key).size(), db.at(key)) : "$-1\r\n";
  return reply;
}

int64_t CountOnModel(const std::string& name, std::span<const std::string> args, ModelDb& db,
                     ModelDb& other) {
  if (name == "del")
    return std::ranges::count_if(args, [&](const std::string& key) { return db.erase(key) > 0; });
  if (name == "incr") {
    const int64_t next = std::stoll("0" + db[args[0]]) + 1;
    db[args[0]] = std::to_string(next);
    return next;
  }
  CHECK(name == "move" || name == "copy");
  if (!db.contains(args[0]) || (name == "move" && other.contains(args[0]))) return 0;
  if (name == "move") other.insert(db.extract(args[0]));
  if (name == "copy") db[args[1]] = db[args[0]];
  return 1;
}

std::string RunOnModel(const StoreCommand& command, ModelStore& store) {
  ModelDb &db = store.at(command.db), &other = store.at(command.db == 0 ? 1 : 0);
  const auto words = std::span(command.words).subspan(command.words.front() == "eval" ? 3 : 0);
  const std::string& name = words.front();
  const auto args = words.subspan(1);
  if (name == "get") return ReadModel(db, args);
  if (name == "mget") return fmt::format("*{}\r\n{}", args.size(), ReadModel(db, args));
  if (name == "set" || name == "mset") {
    for (size_t i = 0; i < args.size(); i += 2) db[args[i]] = args[i + 1];
  } else if (name == "flushdb") {
    db.clear();
  } else if (name == "flushall") {
    store = {};
  } else if (name == "swapdb") {
    db.swap(other);
  } else {
    return fmt::format(":{}\r\n", CountOnModel(name, args, db, other));
  }
  return "+OK\r\n";
}

bool FitsModel(const StoreCall& call, ModelStore& store) {
  std::string reply = call.commands.size() > 1 ? fmt::format("*{}\r\n", call.commands.size()) : "";
  for (const StoreCommand& command : call.commands) reply += RunOnModel(command, store);
  return call.reply.empty() || call.reply == reply;
}

bool OnlyReads(const StoreCall& call) {
  return std::ranges::all_of(call.commands, [](const StoreCommand& each) {
    return each.words.front() == "get" || each.words.front() == "mget";
  });
}

std::string DescribeCallsAt(uint64_t time, const std::vector<StoreCall>& calls) {
  constexpr uint64_t kShownUs = 30'000;
  std::string text = fmt::format("no order explains the reply at {}:", time);
  for (const StoreCall& call : calls) {
    if (call.start > time || call.end < time - std::min(time, kShownUs)) continue;
    text += fmt::format("\n[{}, {}]", call.start, call.end);
    for (const StoreCommand& each : call.commands)
      text += fmt::format(" db{} {};", each.db, absl::StrJoin(each.words, " "));
    text += " " + absl::StrReplaceAll(call.reply, {{"\r\n", " "}});
  }
  return text;
}

}  // namespace

std::string CheckStoreHistory(const std::vector<StoreCall>& calls) {
  using Prefix = std::pair<std::string, ModelStore>;  // '+' for each call that it has
  std::vector<Prefix> open = {{std::string(calls.size(), '-'), {}}};
  absl::flat_hash_set<Prefix> seen;
  uint64_t reached = 0;
  while (!open.empty()) {
    Prefix prefix = std::move(open.back());
    open.pop_back();
    uint64_t first_end = UINT64_MAX;
    std::vector<size_t> candidates;
    for (size_t i = prefix.first.find('-'); i < calls.size() && calls[i].start <= first_end;
         i = prefix.first.find('-', i + 1)) {
      first_end = std::min(first_end, calls[i].end);
      candidates.push_back(i);
    }
    if (first_end == UINT64_MAX) return {};
    reached = std::max(reached, first_end);
    // A read that fits now loses nothing by going first. Otherwise each subset of them is tried.
    const auto read = std::ranges::find_if(candidates, [&](size_t i) {
      return OnlyReads(calls[i]) && FitsModel(calls[i], prefix.second);
    });
    if (read != candidates.end()) candidates = {*read};
    std::ranges::sort(candidates, std::greater(), [&](size_t i) { return calls[i].end; });
    for (const size_t i : candidates) {
      Prefix next = prefix;
      next.first[i] = '+';
      if (FitsModel(calls[i], next.second) && seen.insert(next).second)
        open.push_back(std::move(next));
    }
  }
  return DescribeCallsAt(reached, calls);
}

}  // namespace kindred
