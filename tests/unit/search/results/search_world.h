// The index "i" on a few nodes in memory. Each has all documents and answers for a part of the
// keys. A written key is marked until Index() is called.
#ifndef KINDRED_RESULTS_SEARCH_WORLD_H_
#define KINDRED_RESULTS_SEARCH_WORLD_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/hash.h"
#include "fmt/format.h"
#include "index/index_writer.h"
#include "json/json_parser.h"
#include "resp/reply_parser.h"
#include "results/search.h"

namespace kindred::search {

using Words = std::vector<std::string>;

inline Words Split(const std::string& line) { return absl::StrSplit(line, ' ', absl::SkipEmpty()); }
inline std::vector<std::string_view> Views(const Words& words) {
  return {words.begin(), words.end()};
}

template <typename Float = float>
std::string Blob(const std::vector<Float>& components) {
  return {reinterpret_cast<const char*>(components.data()), components.size() * sizeof(Float)};
}

// "[2 a [n 1]]", with braces for a map.
inline std::string Shown(const ReplyNode& reply) {
  using enum ReplyNode::Type;
  if (reply.type == kNil) return "nil";
  if (reply.type == kInteger) return std::to_string(reply.integer);
  if (reply.type == kDouble) return fmt::format("{:.4}", reply.number);
  if (reply.type != kArray && reply.type != kMap && reply.type != kSet) return reply.text;
  std::string items;
  for (const ReplyNode& item : reply.items) items += (items.empty() ? "" : " ") + Shown(item);
  return reply.type == kMap ? "{" + items + "}" : "[" + items + "]";
}

struct MapStore final : IndexReader, IndexBatch {
  bool Get(std::string_view key, std::string* value) override {
    ++reads;
    const auto entry = entries.find(key);
    if (entry != entries.end()) *value = entry->second;
    return entry != entries.end();
  }
  void Scan(std::string_view from, std::string_view until, Visit visit) override {
    CHECK(!is_scanning);
    is_scanning = true;
    for (auto entry = entries.lower_bound(from); entry != entries.end() && entry->first < until;
         ++entry) {
      ++reads;
      if (!visit(entry->first, entry->second)) break;
    }
    is_scanning = false;
  }
  void Put(std::string_view key, std::string_view value) override {
    ++writes;
    entries[std::string(key)] = value;
  }
  void Delete(std::string_view key) override {
    ++writes;
    entries.erase(std::string(key));
  }

  std::map<std::string, std::string, std::less<>> entries;
  size_t reads = 0, writes = 0;
  bool is_scanning = false;
};

struct SearchWorld {
  explicit SearchWorld(const std::string& definition, size_t node_count = 3) : nodes(node_count) {
    CHECK(catalog.Apply(Views(Split("FT.CREATE i " + definition)), 1).ok());
  }

  // A multiple of the usual numbers of nodes, and more than one block of counts.
  static uint16_t SlotOf(std::string_view key) { return Hash64(key) % 600; }

  const Catalog::Definition& index() const { return catalog.indexes()[0]; }

  Document& Write(const std::string& key) {
    marks.insert(key);
    Document& document = documents[key] = Document();
    document.time = ++time;
    return document;
  }
  Document& Hash(const std::string& key, const Words& pairs) {
    Document& document = Write(key);
    for (size_t i = 0; i < pairs.size(); i += 2)
      document.fields.push_back({pairs[i], pairs[i + 1]});
    return document;
  }
  void Json(const std::string& key, std::string_view text) {
    JsonWork work(nullptr);
    Document& document = Write(key);
    document.type = DocumentType::kJson;
    document.json = ParseJson(text, work).bytes;
  }
  void Delete(const std::string& key) {
    marks.insert(key);
    documents.erase(key);
  }

  std::optional<Document> Fetch(const std::string& key) const {
    return documents.contains(key) ? std::optional(documents.at(key)) : std::nullopt;
  }
  std::vector<KeyedDocument> Marked() const {
    std::vector<KeyedDocument> marked;
    marked.reserve(marks.size());
    for (const std::string& key : marks) marked.push_back({key, Fetch(key), SlotOf(key)});
    return marked;
  }

  void Index() {
    UpdateIndex(*index(), Marked(), store, store, vectors);
    marks.clear();
  }
  void IndexAndLoad() {
    Index();
    while (vectors.NeedsLoading(*index())) LoadVectors(*index(), 100, store, vectors);
  }

  std::string Run(const Words& args) { return RunRound(args, {first_round}); }

  std::string RunRound(const Words& args, Round round) {
    last_round = round.number++;
    const auto parsed = Search::Parse(index(), Views(args), {last_round});
    if (!parsed.ok()) return std::string(parsed.status().message());
    Search& search = **parsed;
    const std::vector<KeyedDocument> marked = Marked();
    Words answers;
    if (search.used_cursor()) {
      const auto batch = cursors.Answer(index()->id, Views(args), now_ms);
      if (!batch.ok()) return std::string(batch.status().message());
      answers.push_back(*batch);
    }
    for (size_t node = 0; node < nodes && !search.used_cursor(); ++node) {
      store.is_scanning = false;
      const auto accepts_slot = [&](uint16_t slot) { return slot % nodes == node; };
      const auto accepts = [&](std::string_view key) { return accepts_slot(SlotOf(key)); };
      const auto answer = search.Answer({store, vectors, marked, accepts, now_ms, time_min,
                                         [&] { return is_late; }, 1, accepts_slot});
      if (!answer.ok()) return std::string(answer.status().message());
      answers.push_back(*answer);
    }
    before_merge(answers);
    auto demand = search.Merge(answers);
    for (fetches = 0; demand.ok() && !demand->empty();) {
      if (demand->needs_round) return RunRound(args, round);
      std::vector<std::optional<Document>> fetched;
      for (const std::string& key : demand->keys) fetched.push_back(Fetch(key));
      fetches += fetched.size();
      demand = search.Supply(std::move(fetched));
    }
    return demand.ok() ? Reply(search) : std::string(demand.status().message());
  }

  std::string Reply(Search& search) {
    std::string bytes;
    ReplyWriter writer(&bytes, protocol);
    Search::Context context = {.elapsed_ms = 7, .cursor_id = last_cursor + 1};
    search.Reply(context, writer);
    if (context.cursor) {
      const absl::Status status = cursors.Open(index()->id, ++last_cursor, *context.cursor, now_ms);
      if (!status.ok()) return std::string(status.message());
    }
    ReplyNode reply;
    CHECK(ParseReply(bytes, &reply).value() == bytes.size());
    return Shown(reply);
  }

  // `vector` is the parameter $v.
  std::string Ask(const std::string& command, const std::string& query, const std::string& options,
                  const std::string& vector = "") {
    Words args = {command, "i", query, "DIALECT", "2", "PARAMS", "2", "v", vector};
    for (const std::string& word : Split(options)) args.push_back(word);
    return Run(args);
  }
  std::string Find(const std::string& query, const std::string& options = "NOCONTENT",
                   const std::string& vector = "") {
    return Ask("FT.SEARCH", query, options, vector);
  }
  std::string Aggregate(const std::string& options) { return Ask("FT.AGGREGATE", "*", options); }

  const size_t nodes;
  Catalog catalog;
  MapStore store;
  VectorCache vectors{SIZE_MAX / 2};
  std::map<std::string, Document> documents;
  std::set<std::string> marks;
  uint64_t time = 0, time_min = 0, now_ms = 1000;
  int protocol = 2;
  bool is_late = false;
  size_t fetches = 0;  // of the last round
  uint8_t first_round = 1, last_round = 0;
  Cursors cursors;
  uint64_t last_cursor = 0;
  std::function<void(Words& answers)> before_merge = [](Words&) {};
};

// Pairs of an input and what is expected of it.
using Cases = std::initializer_list<std::pair<const char*, const char*>>;

}  // namespace kindred::search

#endif  // KINDRED_RESULTS_SEARCH_WORLD_H_
