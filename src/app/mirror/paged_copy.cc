#include "mirror/paged_copy.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "follow/page_reader.h"
#include "import/part_writer.h"
#include "system/wall_clock.h"

namespace kindred {
namespace {

constexpr uint64_t kFirstCopiedElements = 4;
constexpr uint64_t kCopiedElementsMax = 2000;

absl::Status KeyHasChanged() { return absl::NotFoundError("the key has changed"); }

uint64_t UnsignedIn(const redisReply& reply) { return static_cast<uint64_t>(reply.integer); }

// The entry from which `derived_ms` comes may have been acknowledged or claimed meanwhile.
int64_t PlausibleNowMs(int64_t derived_ms) {
  constexpr int64_t kErrorMsMax = 2000;
  const auto now_ms = static_cast<int64_t>(WallClockMs());
  return std::abs(derived_ms - now_ms) <= kErrorMsMax ? derived_ms : now_ms;
}

// Of an item of XINFO STREAM FULL; without its pending entries.
DumpedGroup GroupIn(const redisReply& listed) {
  DumpedGroup group;
  group.name = StringIn(FieldIn(listed, "name"));
  group.position.last_delivered_id = StreamIdIn(FieldIn(listed, "last-delivered-id"));
  if (const redisReply& read = FieldIn(listed, "entries-read"); read.type == REDIS_REPLY_INTEGER)
    group.position.entries_read = UnsignedIn(read);
  for (const redisReply* each : ElementsIn(FieldIn(listed, "consumers"))) {
    StreamConsumer& consumer = group.consumers.emplace_back();
    consumer.name = StringIn(FieldIn(*each, "name"));
    consumer.seen_ms = UnsignedIn(FieldIn(*each, "seen-time"));
  }
  return group;
}

class PageCopier {
 public:
  explicit PageCopier(const PagedCopy& copy)
      : copy_(copy), key_(copy.key), master_(copy.target.MasterOf(key_)) {}

  absl::StatusOr<std::string> Run(Kind kind) {
    PageReader::Options options = {.first_count = kFirstCopiedElements,
                                   .count_max = kCopiedElementsMax,
                                   .reads_field_expiry = true};
    head_.kind = kind;
    absl::Status status = kind == Kind::kList     ? ReadLength(options)
                          : kind == Kind::kStream ? ReadStreamHead(options)
                                                  : absl::OkStatus();
    if (status.ok()) status = CopyPages(PageReader(key_, kind, options));
    if (absl::IsInvalidArgument(status) && HasFilterChanged()) return KeyHasChanged();
    if (status.ok()) status = ReplaceKey();
    if (!status.ok()) return status;
    return loss_;
  }

 private:
  absl::StatusOr<RedisClient::Reply> Read(const CommandWords& command) const {
    auto reply = copy_.source.Ask(copy_.db, command, "");
    if (!reply.ok()) return reply;
    if ((*reply)->type == REDIS_REPLY_ERROR)
      return SaysKeyHasChanged(StringIn(**reply)) ? KeyHasChanged()
                                                  : ErrorFrom("the source", **reply);
    copy_.on_bytes(BytesInReply(**reply));
    return reply;
  }

  absl::StatusOr<RdbObject> ReadPart(PageReader& reader) {
    const auto page = Read(reader.Question());
    if (!page.ok()) return page.status();
    RdbObject part = reader.Take(**page);
    if (copy_.target.facts().has_field_expiry) return part;
    for (DumpedField& field : part.fields) {
      if (std::exchange(field.expires_ms, kNever) != kNever) loss_ = kLosesFieldExpiry;
    }
    return part;
  }

  absl::Status Write(const PartWriter::Request& request) const {
    std::vector<CommandWords> commands;
    commands.reserve(request.size());
    for (const auto& words : request) commands.emplace_back(words.begin(), words.end());
    return copy_.target.Write(master_, copy_.db, std::move(commands));
  }

  absl::Status CopyPages(PageReader reader) {
    if (head_.kind == Kind::kBloom) {
      auto layout = ReadPart(reader);
      if (!layout.ok()) return layout.status();
      head_ = *std::move(layout);
    }
    PartWriter writer(PartWriter::Server::kRedis, copy_.scratch_key,
                      [this](const auto& request) { return Write(request); });
    absl::Status status = writer.Begin(head_);
    while (status.ok() && !reader.has_ended()) {
      const auto part = ReadPart(reader);
      status = part.ok() ? writer.Add(*part) : part.status();
    }
    return status.ok() ? writer.End(head_) : status;
  }

  // A Bloom filter that has grown has chunks beyond the layout that the target has got.
  bool HasFilterChanged() const {
    if (head_.kind != Kind::kBloom) return false;
    const auto page = Read({"BF.SCANDUMP", key_, "0"});
    const auto layout =
        page.ok() ? BloomLayout::Decode(StringIn(ElementAt(**page, 1))) : std::nullopt;
    return !layout || layout->Sum(&BloomLink::bytes) != head_.bloom.Sum(&BloomLink::bytes);
  }

  absl::Status ReadLength(PageReader::Options& options) const {
    const auto length = Read({"LLEN", key_});
    if (length.ok()) options.length_max = UnsignedIn(**length);
    return length.status();
  }

  // The COUNT of XINFO also applies to the entries, so it cannot list all that are pending.
  absl::Status ReadStreamHead(PageReader::Options& options) {
    const auto reply = Read({"XINFO", "STREAM", key_, "FULL", "COUNT", "1"});
    if (!reply.ok()) return reply.status();
    const redisReply& info = **reply;
    head_.counters.last_id = options.last_id = StreamIdIn(FieldIn(info, "last-generated-id"));
    head_.counters.max_deleted_id = StreamIdIn(FieldIn(info, "max-deleted-entry-id"));
    head_.counters.entries_added = UnsignedIn(FieldIn(info, "entries-added"));
    if (FieldIn(info, "pids-tracked").integer > 0) loss_ = kLosesStreamState;
    for (const redisReply* listed : ElementsIn(FieldIn(info, "groups"))) {
      if (FieldIn(*listed, "nacked-count").integer > 0) loss_ = kLosesStreamState;
      absl::Status status = ReadPending(*listed, head_.groups.emplace_back(GroupIn(*listed)));
      if (!status.ok()) return status;
    }
    return absl::OkStatus();
  }

  // XPENDING tells idle times, and XINFO the delivery time of the first entry. Each page begins
  // with an entry whose time is known, and so tells when it was read. It stops at the first count,
  // since the list may grow faster than it is read. Released entries get a consumer without a name.
  absl::Status ReadPending(const redisReply& listed, DumpedGroup& group) const {
    std::map<std::string, uint64_t> indexes;  // of the consumers
    for (const StreamConsumer& each : group.consumers) indexes.emplace(each.name, indexes.size());
    const redisReply& first = ElementAt(FieldIn(listed, "pending"), 0);
    StreamId id = StreamIdIn(ElementAt(first, 0));
    int64_t delivery_ms = ElementAt(first, 2).integer;
    for (bool has_more = first.elements > 0; has_more;) {
      const auto page = Read(
          {"XPENDING", key_, group.name, id.ToString(), "+", std::to_string(kCopiedElementsMax)});
      if (!page.ok()) return page.status();
      const int64_t read_ms =
          PlausibleNowMs(delivery_ms + ElementAt(ElementAt(**page, 0), 2).integer);
      for (const redisReply* entry : ElementsIn(**page)) {
        const StreamId previous = std::exchange(id, StreamIdIn(ElementAt(*entry, 0)));
        if (id == previous && !group.pending.empty()) continue;
        const int64_t idle_ms = ElementAt(*entry, 2).integer;  // -1: it is released
        delivery_ms = idle_ms < 0 ? 0 : std::max<int64_t>(read_ms - idle_ms, 0);
        const auto [consumer, is_new] =
            indexes.try_emplace(std::string(StringIn(ElementAt(*entry, 1))), indexes.size());
        if (is_new) group.consumers.emplace_back().name = consumer->first;
        group.pending.push_back({id, consumer->second, static_cast<uint64_t>(delivery_ms),
                                 UnsignedIn(ElementAt(*entry, 3))});
      }
      has_more = (*page)->elements == kCopiedElementsMax &&
                 group.pending.size() < UnsignedIn(FieldIn(listed, "pel-count"));
    }
    return absl::OkStatus();
  }

  // RENAME by itself would free the old value on the server's main thread. It is rejected if all
  // elements have gone meanwhile, and then the key is rightly deleted.
  absl::Status ReplaceKey() {
    const auto time = Read({"PEXPIRETIME", key_});
    if (!time.ok()) return time.status();
    const int64_t expiry_ms = (*time)->integer;
    if (expiry_ms < -1) return KeyHasChanged();
    std::vector<CommandWords> commands = {{"UNLINK", key_}, {"RENAME", copy_.scratch_key, key_}};
    if (expiry_ms >= 0) commands.push_back({"PEXPIREAT", key_, std::to_string(expiry_ms)});
    return copy_.target.TryWrite(master_, copy_.db, std::move(commands)).status();
  }

  const PagedCopy& copy_;
  const std::string& key_;
  const size_t master_;
  RdbObject head_;
  std::string loss_;
};

}  // namespace

absl::StatusOr<std::string> CopyInPages(const PagedCopy& copy, std::string_view type) {
  const std::optional<Kind> kind = KindOfType(type);
  if (!kind.has_value()) return KeyHasChanged();
  if (kind == Kind::kJson) return absl::InvalidArgumentError("it is too large for the target");
  return PageCopier(copy).Run(*kind);
}

}  // namespace kindred
