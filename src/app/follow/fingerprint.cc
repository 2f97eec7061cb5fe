#include "follow/fingerprint.h"

#include <algorithm>
#include <bit>
#include <optional>
#include <utility>

#include "base/hash.h"
#include "follow/page_reader.h"
#include "import/translation.h"
#include "json/json_parser.h"
#include "system/wall_clock.h"

namespace kindred {
namespace {

constexpr size_t kFingerprintPageElements = 200;
constexpr size_t kBloomBlockBytes = 4096;
constexpr uint64_t kFingerprintSecondMs = 1000;

int64_t ComparableExpiry(const redisReply& time) { return time.integer < 0 ? -1 : time.integer; }

// When Redis deletes a member, the object's last one takes its place. So their order does not
// count.
uint64_t HashOfJson(const JsonValue& value) {
  if (!value.is_container()) return Hash64(value.bytes());
  uint64_t hash = value.is_array() ? 1 : 2;
  for (JsonChildren children(value); children.Next();) {
    const uint64_t its = HashOfJson(children->value);
    hash = value.is_array() ? Hash64({}, 31 * hash + its) : hash + Hash64(children->name, its);
  }
  return hash;
}

// Reads one key. It asks questions, and each answer may lead to more.
class KeyWalk {
 public:
  struct Question {
    CommandWords command;
    std::function<void(const redisReply&)> on_answer;
  };

  // The references outlive it.
  KeyWalk(const std::string& key, ExpiryDetail detail, KeyFingerprint& print,
          std::vector<Question>& questions)
      : key_(key), detail_(detail), print_(print), questions_(questions) {}

  void Begin() {
    Ask({detail_.exact_times ? "PEXPIRETIME" : "PTTL", key_}, [this](const redisReply& time) {
      print_.expiry_ms = ComparableExpiry(time);
      if (print_.expiry_ms < 0) return;
      key_end_ms_ = static_cast<uint64_t>(time.integer) + (detail_.exact_times ? 0 : WallClockMs());
      if (!detail_.exact_times) print_.expiry_ms = 0;
    });
    Ask({"TYPE", key_}, [this](const redisReply& type) {
      print_.type = StringIn(type);
      if (print_.type != "none" && print_.type != "hash") LivesUntil(UINT64_MAX);
      const std::optional<Kind> kind = KindOfType(print_.type);
      if (!kind.has_value()) return;
      const PageReader::Options options = {.first_count = kFingerprintPageElements,
                                           .count_max = kFingerprintPageElements,
                                           .reads_field_expiry = detail_.of_fields};
      ReadPage(reader_.emplace(key_, *kind, options));
      if (kind == Kind::kStream) ReadGroups();
    });
  }

 private:
  void Ask(CommandWords command, std::function<void(const redisReply&)> on_answer) {
    questions_.push_back({std::move(command), std::move(on_answer)});
  }

  void LivesUntil(uint64_t time_ms) {
    print_.end_ms = std::max(print_.end_ms, std::min(time_ms, key_end_ms_));
  }

  uint64_t HashOf(std::string_view bytes, uint64_t seed = 0) {
    print_.bytes += bytes.size();
    return Hash64(bytes, seed);
  }
  uint64_t HashOf(const redisReply& text, uint64_t seed = 0) {
    return HashOf(StringIn(text), seed);
  }

  void ReadPage(PageReader& reader) {
    Ask(reader.Question(), [this, &reader](const redisReply& page) {
      const uint64_t offset = reader.offset();
      Add(reader.Take(page), offset);
      if (!reader.has_ended()) ReadPage(reader);
    });
  }

  // The two servers may cut a collection into different pages.
  void Add(const RdbObject& part, uint64_t offset) {
    if (part.kind == Kind::kString) print_.content += HashOf(part.string, offset);
    if (part.kind == Kind::kJson) AddJson(part.string);
    if (part.kind == Kind::kBloom) AddBloomChunk(part, offset);
    for (const std::string& element : part.elements)
      print_.content += HashOf(element, part.kind == Kind::kList ? offset++ : 0);
    // Adding zero drops the sign of -0.
    for (const auto& [member, score] : part.members)
      print_.content += HashOf(member, Hash64({}, std::bit_cast<uint64_t>(score + 0.0)));
    for (const DumpedField& field : part.fields) AddField(field);
    for (const DumpedEntry& entry : part.entries) {
      uint64_t hash = HashOf(entry.id.ToString());
      for (const std::string& word : entry.words) hash = HashOf(word, hash);
      print_.content += hash;
    }
  }

  void AddField(const DumpedField& field) {
    const uint64_t hash = HashOf(field.value, HashOf(field.name));
    if (field.expires_ms == kNever) {
      print_.content += hash;
      LivesUntil(UINT64_MAX);
    } else {
      const uint64_t time_ms = std::min<uint64_t>(field.expires_ms, kLastFieldExpiryMs);
      print_.expiring[time_ms / kFingerprintSecondMs] += Hash64(std::to_string(time_ms), hash);
      LivesUntil(time_ms);
    }
  }

  void AddJson(std::string_view text) {
    print_.bytes += text.size();
    try {
      JsonWork work(nullptr);
      print_.content += HashOfJson(ParseJson(text, work).value());
    } catch (const CommandError&) {
      print_.content += Hash64(text);
    }
  }

  // The servers' chunks differ in size, but begin at whole blocks of their link.
  void AddBloomChunk(const RdbObject& part, uint64_t offset) {
    if (!part.bloom.links.empty()) print_.content += HashOf(part.bloom.Encode());
    const std::string_view bits = part.string;
    for (size_t at = 0; at < bits.size(); at += kBloomBlockBytes)
      print_.content += HashOf(bits.substr(at, kBloomBlockBytes), offset + at);
  }

  void ReadGroups() {
    Ask({"XINFO", "STREAM", key_}, [this](const redisReply& info) {
      print_.content += HashOf(FieldIn(info, "last-generated-id"));
    });
    Ask({"XINFO", "GROUPS", key_}, [this](const redisReply& groups) {
      for (const redisReply* group : ElementsIn(groups)) {
        const redisReply& name = FieldIn(*group, "name");
        print_.content += HashOf(FieldIn(*group, "last-delivered-id"), HashOf(name));
        ReadPending(std::string(StringIn(name)), "-");
      }
    });
  }

  // Ids and consumers. Redis does not replicate every change of a delivery count. Pages overlap by
  // one entry, because Redis 5 has no exclusive ranges.
  void ReadPending(const std::string& group, std::string_view from) {
    const std::string count = std::to_string(kFingerprintPageElements);
    Ask({"XPENDING", key_, group, std::string(from), "+", count}, [this,
                                                                   group](const redisReply& page) {
      for (const redisReply* entry : ElementsIn(page))
        print_.content += HashOf(ElementAt(*entry, 1), HashOf(ElementAt(*entry, 0), Hash64(group)));
      if (page.elements == kFingerprintPageElements)
        ReadPending(group, StringIn(ElementAt(ElementAt(page, page.elements - 1), 0)));
    });
  }

  const std::string& key_;
  const ExpiryDetail detail_;
  KeyFingerprint& print_;
  std::vector<Question>& questions_;
  uint64_t key_end_ms_ = UINT64_MAX;
  std::optional<PageReader> reader_;
};

}  // namespace

uint64_t KeyFingerprint::ContentAfter(uint64_t horizon_ms) const {
  uint64_t sum = content;
  for (auto each = expiring.upper_bound(horizon_ms / kFingerprintSecondMs); each != expiring.end();
       ++each)
    sum += each->second;
  return sum;
}

absl::StatusOr<std::vector<KeyFingerprint>> FingerprintKeys(RetryingClient& server, int64_t db,
                                                            std::span<const std::string> keys,
                                                            ExpiryDetail detail) {
  std::vector<KeyFingerprint> prints(keys.size());
  std::vector<KeyWalk::Question> questions;
  std::vector<KeyWalk> walks;
  walks.reserve(keys.size());  // The questions point to them.
  for (size_t i = 0; i < keys.size(); ++i)
    walks.emplace_back(keys[i], detail, prints[i], questions).Begin();
  while (!questions.empty()) {
    std::vector<KeyWalk::Question> asked = std::exchange(questions, {});
    std::vector<CommandWords> commands;
    commands.reserve(asked.size());
    for (KeyWalk::Question& question : asked) commands.push_back(std::move(question.command));
    const auto replies = server.Run(db, commands, "");
    if (!replies.ok()) return replies.status();
    for (size_t i = 0; i < asked.size(); ++i) {
      const redisReply& reply = *(*replies)[i];
      if (reply.type != REDIS_REPLY_ERROR) {
        asked[i].on_answer(reply);
      } else if (!SaysKeyHasChanged(StringIn(reply))) {
        return ErrorFrom(commands[i][0], reply);
      }
    }
  }
  return prints;
}

}  // namespace kindred
