#include "snapshot/client_snapshots.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "base/number.h"
#include "causal/collection_head.h"
#include "command/handler_tools.h"
#include "replica/record_header.h"
#include "replica/stored_entries.h"
#include "resp/errors.h"
#include "store/keys.h"
#include "topology/slot.h"

namespace kindred {
namespace {

constexpr uint64_t kSnapshotIdleMs = 3'600'000;
constexpr uint64_t kSnapshotRenewMs = HeldSnapshots::kKeptMs / 10;
constexpr int64_t kSnapshotCountMax = 32'000;

constexpr std::string_view kSnapshotNotTaken =
    "NOQUORUM a snapshot needs a majority of each key's replicas; nothing was done";
constexpr std::string_view kSnapshotLost = "NOQUORUM too few replicas still have the snapshot";
constexpr std::string_view kSnapshotUnread = "TRYAGAIN too few replicas have answered";
constexpr std::string_view kSnapshotBusy = "ERR the last snapshot command has not been answered";
constexpr std::string_view kSnapshotNone = "ERR this connection has no snapshot";

void RefuseSnapshot(uint64_t request, std::string_view error, const Turn& turn) {
  std::string reply;
  ReplyWriter(&reply, 2).Error(error);
  turn.out->replies.push_back({request, 0, std::move(reply)});
}

// Of the guarded versions only the first counts: it has overtaken the others.
Record WithoutHistory(Record record, bool keeps_dot) {
  bool has_guarded = false;
  for (auto it = record.versions.begin(); it != record.versions.end();) {
    it = !it->IsClients() && std::exchange(has_guarded, true) ? record.versions.erase(it) : it + 1;
  }
  if (record.versions.size() != 1 || AncestorOf(record.versions.front()) != 0) return record;
  Version& only = record.versions.front();
  return Put({}, {},
             {.dot = keeps_dot ? only.dot : Dot{1, 1},
              .expires_ms = only.expires_ms,
              .kind = only.kind,
              .guarded = true,
              .payload = std::move(only.payload)});
}

struct EncodedSnapshotPage {
  std::string records;
  std::string outlines;
};

EncodedSnapshotPage EncodeSnapshotPage(SnapshotPage page, uint64_t time_ms, size_t body_bytes_min) {
  const auto is_dead = [time_ms](const Version& version) { return version.DeadAt(time_ms); };
  EncodedSnapshotPage encoded;
  std::string bytes;
  for (auto& [key, stored] : page.records) {
    const bool is_outline = page.outlined.contains(key);
    const bool is_large = is_outline || IsLargeRecord(stored, body_bytes_min);
    const Record record = WithoutHistory(std::move(stored), is_large);
    if (DbOf(key) == kOwnDatabase || std::ranges::all_of(record.versions, is_dead)) continue;
    bytes.clear();
    ByteWriter record_out(&bytes);
    record.Encode(record_out);
    ByteWriter out(is_outline ? &encoded.outlines : &encoded.records);
    out.Bytes(key);
    out.Bytes(bytes);
  }
  return encoded;
}

}  // namespace

ClientSnapshots::ClientSnapshots(const Deps& deps) : deps_(deps) {}

Submitted ClientSnapshots::Submit(const Request& request, const Turn& turn) {
  const Args args = request.args;
  const uint64_t id = deps_.ids.Next();
  const auto found = open_.find(request.connection);
  const bool is_partial = args.size() == 4 && SameWord(args[3], "partial");
  const bool omits_bodies = SameWord(args[2], "headers");
  const bool wants_page = (args.size() == 4 || args.size() == 6) &&
                          ParseInt64(args[3]).value_or(0) > 0 &&
                          (omits_bodies || SameWord(args[2], "next"));
  if (found != open_.end() && found->second.is_busy) {
    RefuseSnapshot(id, kSnapshotBusy, turn);
  } else if ((args.size() == 3 || is_partial) && SameWord(args[2], "begin")) {
    Begin(request.connection, id, is_partial, turn);
  } else if (!wants_page && !SameWord(args[2], "bodies")) {
    RefuseSnapshot(id, kSyntax, turn);
  } else if (found == open_.end()) {
    RefuseSnapshot(id, kSnapshotNone, turn);
  } else if (wants_page) {
    Next(request.connection, id, args.subspan(3), omits_bodies, turn);
  } else {
    Bodies(request.connection, id, args.subspan(3), turn);
  }
  return {.id = id};
}

void ClientSnapshots::Begin(uint64_t connection, uint64_t request, bool is_partial,
                            const Turn& turn) {
  End(connection, turn);
  const uint64_t name = Hash64(std::to_string(deps_.clock.Name(turn.now_ms)), deps_.clock.actor());
  const auto snapshot =
      std::make_shared<ClusterSnapshot>(deps_.rounds, deps_.settings.rules, name, turn, is_partial);
  open_[connection] = {snapshot, turn.time_ms, turn.now_ms + kSnapshotIdleMs,
                       turn.now_ms + kSnapshotRenewMs};
  const auto answer = [this, connection, request, is_partial](bool is_taken, const Turn& then) {
    if (!is_taken) {
      End(connection, then);
      return RefuseSnapshot(request, kSnapshotNotTaken, then);
    }
    Open& open = open_.at(connection);
    open.is_busy = false;
    std::string databases, reply;
    ByteWriter out(&databases);
    open.snapshot->topology().databases().Encode(out);
    ReplyWriter writer(&reply, 2);
    writer.Array(is_partial ? 5 : 4);
    writer.Integer(static_cast<int64_t>(open.time_ms));
    writer.Integer(static_cast<int64_t>(deps_.time.set_back_ms()));
    writer.Bulk(databases);
    std::string digests;
    for (const uint64_t digest : open.snapshot->SlotDigests()) ByteWriter(&digests).U64(digest);
    writer.Bulk(digests);
    if (is_partial) {
      const ClusterSnapshot::Shortfall shortfall = open.snapshot->shortfall();
      writer.Array(3);
      writer.Integer(open.snapshot->topology().vnode_count());
      writer.Integer(shortfall.below_majority);
      writer.Integer(shortfall.without_copy);
    }
    then.out->replies.push_back({request, 0, std::move(reply)});
  };
  snapshot->Take(answer, turn);
}

void ClientSnapshots::Next(uint64_t connection, uint64_t request, Args numbers, bool omits_bodies,
                           const Turn& turn) {
  Open& open = open_.at(connection);
  const auto count = static_cast<uint32_t>(std::min(*ParseInt64(numbers[0]), kSnapshotCountMax));
  const int64_t from = numbers.size() == 1 ? 0 : ParseInt64(numbers[1]).value_or(-1);
  const int64_t until = numbers.size() == 1 ? kSlots : ParseInt64(numbers[2]).value_or(-1);
  if (from < 0 || until <= std::max<int64_t>(from, open.snapshot->slot()) || until > kSlots)
    return RefuseSnapshot(request, kSyntax, turn);
  open.snapshot->SkipTo(static_cast<uint16_t>(from));
  open.snapshot->ReadPage(
      count, static_cast<uint32_t>(until), omits_bodies,
      AwaitPage(connection, request, omits_bodies ? Read::kHeaders : Read::kNext, turn), turn);
}

void ClientSnapshots::Bodies(uint64_t connection, uint64_t request, Args keys, const Turn& turn) {
  if (keys.empty() || std::ssize(keys) > kSnapshotCountMax ||
      !std::ranges::all_of(keys, IsRecordKey) ||
      std::ranges::adjacent_find(keys, std::greater_equal()) != keys.end())
    return RefuseSnapshot(request, kSyntax, turn);
  open_.at(connection)
      .snapshot->ReadKeys(std::vector<std::string>(keys.begin(), keys.end()),
                          AwaitPage(connection, request, Read::kBodies, turn), turn);
}

ClusterSnapshot::OnPage ClientSnapshots::AwaitPage(uint64_t connection, uint64_t request, Read read,
                                                   const Turn& turn) {
  Open& open = open_.at(connection);
  open.is_busy = true;
  open.ends_ms = turn.now_ms + kSnapshotIdleMs;
  return [this, connection, request, read, &open](absl::StatusOr<SnapshotPage> page,
                                                  const Turn& then) {
    open.is_busy = false;
    if (!page.ok()) {
      return RefuseSnapshot(
          request, absl::IsDataLoss(page.status()) ? kSnapshotLost : kSnapshotUnread, then);
    }
    if (read != Read::kHeaders && !page->outlined.empty())
      return RefuseSnapshot(request, kSnapshotLost, then);
    const EncodedSnapshotPage encoded =
        EncodeSnapshotPage(*std::move(page), open.time_ms, deps_.settings.body_bytes_min);
    std::string reply;
    ReplyWriter writer(&reply, 2);
    writer.Array(read == Read::kHeaders ? 4 : 3);
    writer.Integer(open.snapshot->slot());
    writer.Bulk(encoded.records);
    writer.Integer(open.snapshot->pace());
    if (read == Read::kHeaders) writer.Bulk(encoded.outlines);
    then.out->replies.push_back({request, 0, std::move(reply)});
    if (read == Read::kNext && open.snapshot->slot() == kSlots) End(connection, then);
  };
}

void ClientSnapshots::End(uint64_t connection, const Turn& turn) {
  if (const auto open = open_.extract(connection)) open.mapped().snapshot->Keep(false, turn);
}

void ClientSnapshots::OnDisconnect(uint64_t connection) {
  if (const auto found = open_.find(connection); found != open_.end()) found->second.ends_ms = 0;
}

void ClientSnapshots::OnTick(const Turn& turn) {
  for (auto it = open_.begin(); it != open_.end();) {
    auto& [connection, open] = *it++;
    if (turn.now_ms >= open.ends_ms && !open.is_busy) {
      End(connection, turn);
    } else if (turn.now_ms >= open.renew_ms) {
      open.renew_ms = turn.now_ms + kSnapshotRenewMs;
      open.snapshot->Keep(true, turn);
    }
  }
}

}  // namespace kindred
