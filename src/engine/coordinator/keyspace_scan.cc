// SCAN, CLUSTERSCAN, KEYS, CLUSTER GETKEYSINSLOT and RANDOMKEY: ranges of the ring, read at a
// majority of their replicas, page by page.
#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/glob.h"
#include "base/number.h"
#include "causal/collection_head.h"
#include "command/handler_tools.h"
#include "command/scan_options.h"
#include "coordinator/keyspace.h"
#include "replica/stored_entries.h"
#include "resp/errors.h"
#include "routing/own_copy.h"
#include "store/keys.h"
#include "topology/slot.h"
#include "value/type.h"

namespace kindred {
namespace {

constexpr uint32_t kPageEntriesMin = 32;  // the first page's; each further one is twice as long
constexpr uint32_t kPageEntries = 500;    // until they are that long
constexpr uint32_t kPageEntriesMax = 10000;
constexpr uint64_t kScanMs = 10;  // so long a SCAN looks for as many keys as it was asked for
constexpr size_t kBulkOverheadBytes = 6;  // of a key in a reply, at least
constexpr uint32_t kSample = 64;          // so many keys RANDOMKEY draws from, if it can

constexpr uint32_t kWidenedVnodesMax = 128;
constexpr uint32_t kLeasedVnodesPerEntry = 2;  // of a page: bounds the leases that a step checks
// A SCAN that is continued has so many vnodes validated for leases. That costs more than it saves
// unless its page has some keys, and some for each vnode.
constexpr uint32_t kVnodesValidatedAhead = 32;
constexpr size_t kDensePageKeysMin = 8;
constexpr size_t kDenseVnodeKeysMin = 3;

// A cursor is a place: the slot and, below it, the 32 bits of the place hash.
constexpr uint64_t CursorAt(uint64_t slot) { return slot << 32; }

std::string PositionOf(uint64_t cursor) {
  return RecordKeyOf({static_cast<uint16_t>(cursor >> 32), static_cast<uint32_t>(cursor), 0, {}});
}

// `position` may be any bytes: it comes from a peer, or is the key of an unread entry.
uint64_t CursorOf(std::string_view position) {
  std::string prefix(position.substr(0, kRecordKeyPrefixBytes));
  prefix.resize(kRecordKeyPrefixBytes);
  const auto parts = SplitRecordKey(prefix);
  return CursorAt(parts->slot) | parts->place;
}

// Where the place of a key begins.
std::string PlaceOf(std::string_view record_key) { return PositionOf(CursorOf(record_key)); }

// The head of a collection tells whether it is flushed, and which version is the newest.
ScanTell::Item ItemOfPage(std::string key, Record record) {
  for (Version& version : record.versions) {
    std::string head;
    ByteWriter out(&head);
    if (IsCollection(version.kind)) CollectionHead::Of(version).Encode(out);
    version.payload = std::move(head);
  }
  return {std::move(key), std::move(record)};
}

// `vnodes`: see ScanAsk.
bool HasVnode(std::string_view vnodes, size_t vnode) {
  return vnodes.empty() ||
         (vnode / 8 < vnodes.size() && (vnodes[vnode / 8] >> (vnode % 8) & 1) != 0);
}

void AddVnode(uint32_t vnode, uint32_t count, std::string* vnodes) {
  if (vnodes->empty()) vnodes->resize((count + 7) / 8);
  (*vnodes)[vnode / 8] = static_cast<char>((*vnodes)[vnode / 8] | 1 << (vnode % 8));
}

uint32_t VnodeAt(const Topology& topology, std::string_view position) {
  const uint64_t slot = std::min<uint64_t>(CursorOf(position) >> 32, kSlots - 1);
  return topology.VnodeOf(static_cast<uint16_t>(slot));
}

std::string EndOfVnode(const Topology& topology, uint32_t vnode) {
  return PositionOf(CursorAt(topology.SlotsOf(vnode).second + 1u));
}

// For ScanRequest::skip_to. The slots are divided among `count` vnodes as a Topology does.
std::string NextOfVnodes(std::string_view vnodes, uint32_t count, std::string_view record_key) {
  uint32_t vnode = ByteReader(record_key).U16() * count / kSlots;
  if (vnode >= count || HasVnode(vnodes, vnode)) return {};
  while (vnode < count && !HasVnode(vnodes, vnode)) ++vnode;
  return PositionOf(CursorAt((vnode * kSlots + count - 1) / count));
}

bool TypeFits(Kind kind, std::string_view type) { return type.empty() || IsTypeNamed(kind, type); }

const ReplicaSet& ReplicasToScan(const ClusterView& view, uint32_t vnode, bool is_local) {
  const ReplicaSet* const site = is_local ? view.LocalReplicasOf(vnode) : nullptr;
  return site != nullptr ? *site : view.ReplicasOf(vnode);
}

// Live ones first. There may be too few.
PeerList PickReplicas(const ReplicaSet& replicas, uint32_t need, const ClusterView& view) {
  PeerList picked;
  for (const bool alive : {true, false}) {
    for (Peer peer : replicas) {
      const bool fits = replicas.Counts(peer) && view.link_up(peer) && view.alive(peer) == alive;
      if (fits && picked.size() < need) picked.push_back(peer);
    }
  }
  return picked;
}

}  // namespace

bool Keyspace::ReadArguments(const Request& request, Job* job) {
  const std::string_view name = request.row->name;
  job->end = PositionOf(CursorAt(kSlots));
  job->is_local = request.consistency != nullptr && request.consistency->read.IsLocalQuorum() &&
                  !Sabotaged(deps_.settings.rules.local_many_keys);
  if (request.consistency != nullptr && !request.consistency->read.IsLocalQuorum())
    job->level = request.consistency->read;
  ScanOptions options;
  if (name == "scan" || name == "clusterscan") {
    ReplyWriter reply = job->Reply();
    job->has_tagged_cursor = name != "scan";
    if (!(job->has_tagged_cursor ? ParseClusterScan : ParseScan)(request.args, &options, reply))
      return false;
    if (job->has_tagged_cursor) job->cluster_face = false;  // Any node scans all slots.
    if (options.slot.has_value()) {
      options.cursor = std::max(options.cursor, CursorAt(*options.slot));
      job->end = PositionOf(CursorAt(*options.slot + 1u));
    }
    job->what = Job::What::kScan;
    job->is_continued = options.cursor != 0;
    // COUNT bounds the entries examined, not the matches. One full page is always allowed.
    job->keys_max = static_cast<uint32_t>(std::min<int64_t>(options.count, kPageEntriesMax));
    job->look_max = std::max(job->keys_max, kPageEntries);
  } else if (name == "cluster|getkeysinslot") {
    // The row's check has validated the slot and the count.
    const auto slot = static_cast<uint64_t>(*ParseInt64(request.args[2]));
    options.cursor = CursorAt(slot);
    options.count = std::clamp<int64_t>(*ParseInt64(request.args[3]), 0, UINT32_MAX);
    job->end = PositionOf(CursorAt(slot + 1));
    job->keys_max = static_cast<uint32_t>(options.count);
    job->cluster_face = false;  // whoever holds it
  } else if (name == "keys") {
    options.pattern = request.args[1];
  } else {
    job->what = Job::What::kRandom;
    options.cursor = random_.Below(CursorAt(kSlots));
    options.count = kSample;
  }
  job->from = PositionOf(options.cursor % CursorAt(kSlots));
  job->pattern = std::string(options.pattern);
  job->type = std::string(options.type);
  // Twice what is wanted, because some entries may be deleted, or of other databases.
  job->page_entries = 2 * static_cast<uint32_t>(std::clamp<int64_t>(
                              options.count, kPageEntriesMin / 2, kPageEntriesMax / 2));
  return true;
}

// The next vnodes for which this node's copy is enough. False: it is not for the first one.
bool Keyspace::PickLeasedRange(Job& job, const Turn& turn) const {
  const Topology& topology = turn.topology();
  const uint32_t vnodes = topology.vnode_count();
  const uint32_t first = VnodeAt(topology, job.from);
  const uint32_t replicas = turn.view->replicas();
  if (job.level.IsLocal() || job.level.Of(replicas) != replicas / 2 + 1) return false;
  if (job.lists_doubtful) return false;  // One copy may have an uncommitted delete.
  const uint32_t end_max = std::min(vnodes, first + kLeasedVnodesPerEntry * job.page_entries);
  std::string bits;
  uint32_t end = first;
  for (; end < end_max; ++end) {
    if (!job.Includes(end, *turn.view)) continue;
    if (!deps_.own_copy.IsLeasedWhole(end, turn)) break;
    AddVnode(end, vnodes, &bits);
  }
  // A scan that has been widened would gain nothing by a short range.
  if (bits.empty() || (end < end_max && end - first < job.vnodes_min)) return false;
  job.need = replicas / 2 + 1;
  job.vnodes = {{kSelf, job.cluster_face ? bits : ""}};
  job.open = {kSelf};
  job.until = std::min(EndOfVnode(topology, end - 1), job.end);
  return true;
}

// Chooses the next range and its replicas. The range has `vnodes_min` vnodes, and extends as far as
// the same nodes can serve it. On the cluster port it skips the vnodes of other primaries. False if
// too few replicas are reachable.
bool Keyspace::PickRange(Job& job, const Turn& turn) {
  const ClusterView& view = *turn.view;
  const uint32_t vnodes = view.topology().vnode_count();
  const auto end_of = [&](uint32_t vnode) { return EndOfVnode(view.topology(), vnode); };
  const auto ours = [&](uint32_t vnode) { return job.Includes(vnode, view); };
  uint32_t vnode = view.topology().VnodeOf(static_cast<uint16_t>(CursorOf(job.from) >> 32));
  for (; vnode < vnodes && !ours(vnode); ++vnode) job.from = end_of(vnode);
  if (vnode == vnodes) return true;  // nothing is left
  const ReplicaSet& replicas = ReplicasToScan(view, vnode, job.is_local);
  const auto need_of = [&job](const ReplicaSet& set) {
    return job.level.IsLocal() ? 1 : std::min(job.level.Of(set.n()), set.Majority());
  };
  job.need = need_of(replicas);
  PeerList asked = PickReplicas(replicas, job.need, view);
  if (asked.size() < job.need) return false;
  job.vnodes.clear();
  for (uint32_t count = 0; vnode < vnodes; ++vnode) {
    if (!ours(vnode)) continue;
    const ReplicaSet& its = ReplicasToScan(view, vnode, job.is_local);
    if (need_of(its) != job.need) break;
    if (!std::ranges::all_of(asked, [&](Peer peer) { return its.Counts(peer); })) {
      asked = PickReplicas(its, job.need, view);
      if (count >= job.vnodes_min || asked.size() < job.need) break;
    }
    ++count;
    for (Peer peer : asked) AddVnode(vnode, vnodes, &job.vnodes[peer]);
  }
  for (auto& [peer, bits] : job.vnodes) {
    job.open.insert(peer);
    if (!job.cluster_face && job.vnodes.size() == job.need) bits.clear();
  }
  job.until = std::min(end_of(vnode - 1), job.end);
  return true;
}

void Keyspace::Scan(Job& job, const Turn& turn) {
  job.items.clear();
  const bool is_leased = PickLeasedRange(job, turn);
  if (!is_leased && !PickRange(job, turn)) return Fail(job, turn);
  if (job.open.empty() && job.what == Job::What::kRandom && !job.wrapped) {
    // It has passed the last slot of this node.
    job.wrapped = true;
    job.from = PositionOf(0);
    return Scan(job, turn);
  }
  if (job.open.empty()) return FinishScan(job, turn);
  job.known = job.until;
  ScanAsk ask{job.step, job.db, job.from, job.until, job.page_entries};
  // A second page costs little here, so the first has hardly more entries than keys are wanted.
  if (is_leased && job.what == Job::What::kScan && job.looked_at == 0 && job.pattern == "*")
    ask.entries_max = std::min(ask.entries_max, job.keys_max + job.keys_max / 16 + 2);
  for (Peer peer : job.open) {
    ask.vnodes = job.vnodes[peer];
    if (peer == kSelf) {
      OnScanAsk(kOwnJob, ask, turn);
    } else {
      turn.out->sends.push_back({peer, turn.loop, ask});
    }
  }
}

// --- reading a page, at a replica

void Keyspace::OnScanAsk(LinkId link, ScanAsk ask, const Turn& turn) {
  ask.entries_max = std::clamp(ask.entries_max, 1u, kPageEntriesMax);
  // Collect the groups first, so that one that is applied meanwhile is in this list or the page.
  std::vector<UndecidedGroup> undecided;
  absl::flat_hash_set<const Guarded*> seen;
  for (uint32_t i = 0; i < deps_.stripes.size(); ++i) {
    Stripe& stripe = deps_.stripes[i];
    std::lock_guard lock(stripe.mutex());
    stripe.undecided().ForRange(ask.from, ask.until, [&](const std::string&, const auto& groups) {
      for (const UndecidedGroup& group : groups) {
        if (seen.insert(group.get()).second) undecided.push_back(group);
      }
    });
  }
  Outbox::Scan scan{.after = deps_.store.last_sequence(),
                    .from = ask.from,
                    .until = ask.until,
                    .entries_max = ask.entries_max};
  if (!ask.vnodes.empty()) {
    scan.skip_to = [vnodes = ask.vnodes, count = turn.topology().vnode_count()](
                       std::string_view key) { return NextOfVnodes(vnodes, count, key); };
  }
  auto on_page = [this, asked = AskedPage{link, std::move(ask), std::move(undecided)}](
                     Page&& read, const Turn& then) { OnScanned(asked, std::move(read), then); };
  deps_.waits.UntilScanned(std::move(scan), std::move(on_page), turn);
}

// A prepared delete counts only if it is committed. Otherwise it would hide a key that an abort
// leaves in place. Ignoring it would list a key whose deletion may have been acknowledged.
void Keyspace::OnScanned(const AskedPage& asked, Page read, const Turn& turn) {
  const LinkId link = asked.link;
  PendingPage page = PageOf(asked, std::move(read), turn);
  if (page.prepared_deletes.empty()) return SendPage(link, std::move(page.tell), turn);
  const auto tell = std::make_shared<ScanTell>(std::move(page.tell));
  const auto awaited = std::make_shared<size_t>(page.prepared_deletes.size());
  for (auto& [decision, deletes] : page.prepared_deletes) {
    auto add = [this, link, tell, awaited, items = std::move(deletes)](bool is_committed,
                                                                       const Turn& then) {
      if (is_committed) std::ranges::copy(items, std::back_inserter(tell->items));
      if (--*awaited == 0) SendPage(link, std::move(*tell), then);
    };
    deps_.concluder.ReadOutcome(decision, std::move(add), turn);
  }
}

void Keyspace::SendPage(LinkId link, ScanTell page, const Turn& turn) {
  if (link == kOwnJob) return OnScanTell(kSelf, std::move(page), turn);
  turn.out->answers.push_back({link, 0, std::move(page)});
}

Keyspace::PendingPage Keyspace::PageOf(const AskedPage& asked, Page read, const Turn& turn) const {
  const ScanAsk& ask = asked.ask;
  PendingPage pending{.tell = {ask.id, {}, {}}};
  ScanTell& page = pending.tell;
  if (!read.next.empty()) {
    // Pages end between two places, because that is what a cursor can say; a place with a page's
    // worth of keys is cut.
    page.next = PlaceOf(read.next);
    if (!read.empty() && page.next <= read.front().key) page.next = read.next;
    // Pages of collections come behind all keys of their slot.
    const auto next = SplitRecordKey(read.next);
    if (next.has_value() && next->place == kPagePlace && IsPageDb(next->db))
      page.next = std::min(PositionOf(CursorAt(next->slot + 1u)), ask.until);
  }
  const std::string& until = page.next.empty() ? ask.until : page.next;
  page.items.reserve(read.size());
  for (Entry& entry : read) {
    if (entry.key >= until) break;
    if (FlaggedDbOf(entry.key) != ask.db) continue;
    Record record = HeaderOfEntry(entry).outline();
    page.items.push_back(ItemOfPage(std::move(entry.key), std::move(record)));
  }
  // An undecided group may be committed already. The coordinator merges its versions with the rest.
  for (const UndecidedGroup& group : asked.undecided) {
    for (const Guarded::Item& item : group->items) {
      const bool is_in_page =
          item.key >= ask.from && item.key < until && FlaggedDbOf(item.key) == ask.db;
      if (!is_in_page || item.is_marker()) continue;
      Record record = RecordOf(item);
      const bool is_prepared_delete = !group->decision.empty() &&
                                      NewestLive(record, turn.time_ms) == nullptr &&
                                      !Sabotaged(deps_.settings.rules.scan_outcomes);
      auto& items = is_prepared_delete ? pending.prepared_deletes[group->decision] : page.items;
      items.push_back(ItemOfPage(item.key, std::move(record)));
    }
  }
  return pending;
}

// --- merging pages, at the coordinator

void Keyspace::OnScanTell(Peer from, ScanTell tell, const Turn& turn) {
  Job* job = TakeAnswer(from, tell.id);
  if (job == nullptr) return;
  for (ScanTell::Item& item : tell.items) {
    const uint16_t slot = ByteReader(item.key).U16() % kSlots;
    if (!HasVnode(job->vnodes[from], turn.topology().VnodeOf(slot))) continue;
    if (job->lists_doubtful && NewestLive(item.record, turn.time_ms) == nullptr) continue;
    Record& record = job->items.try_emplace(job->items.end(), std::move(item.key))->second;
    record = record.empty() ? std::move(item.record) : Merge(record, item.record);
  }
  if (!tell.next.empty()) job->known = std::min(job->known, tell.next);
  if (job->open.empty()) GoOnWithScan(*job, turn);
}

void Keyspace::GoOnWithScan(Job& job, const Turn& turn) {
  const uint32_t first = VnodeAt(turn.topology(), job.from);
  const uint32_t passed = VnodeAt(turn.topology(), job.known) - first;
  if (job.is_continued && job.need > 1 &&
      job.items.size() >= std::max(kDensePageKeysMin, kDenseVnodeKeysMin * passed)) {
    const uint32_t end =
        std::min(turn.topology().vnode_count(), first + passed + kVnodesValidatedAhead);
    for (uint32_t vnode = first; vnode < end; ++vnode) {
      if (job.Includes(vnode, *turn.view)) deps_.own_copy.WantLeasedWhole(vnode, turn);
    }
  }
  job.looked_at += job.known == job.until ? job.items.size() : job.page_entries;
  // With more nodes than replicas, few neighbouring vnodes have the same ones.
  if (job.known != job.until) {
    job.vnodes_min = 1;
  } else if (2 * job.items.size() < job.page_entries &&
             !Sabotaged(deps_.settings.rules.widen_scans)) {
    job.vnodes_min = std::min(2 * job.vnodes_min, kWidenedVnodesMax);
  }
  job.page_entries = std::max(job.page_entries, std::min(2 * job.page_entries, kPageEntries));
  job.from = TakeKeys(job, turn);
  const bool random = job.what == Job::What::kRandom;
  if (!random && job.key_bytes > job.reply_bytes_max) {
    job.Reply().Error(kReplyTooLarge);
    return Finish(job, turn);
  }
  // Many clients mistake an empty page for the end.
  const bool looked_enough = job.looked_at >= job.look_max && turn.now_ms >= job.begun_ms + kScanMs;
  const bool enough = random ? !job.keys.empty() : job.keys.size() >= job.keys_max || looked_enough;
  if (random && !enough && job.from >= job.end && !job.wrapped) {
    job.wrapped = true;
    job.from = PositionOf(0);
  }
  // A place that was cut is read to its end, as no cursor says how far in it we are.
  const bool may_end = enough && job.from == PlaceOf(job.from);
  if (job.from < job.end && !may_end) return Next(job, turn);
  FinishScan(job, turn);
}

// Collects the live keys in the range that all pages cover, and returns the position to continue
// from. It stops at an earlier place once it has enough keys.
std::string Keyspace::TakeKeys(Job& job, const Turn& turn) {
  const uint64_t flushed = deps_.flushes.flushed(job.db);
  std::string_view last = job.from;
  for (auto& [key, record] : job.items) {
    if (key >= job.known) break;
    if (job.keys.size() >= job.keys_max && PlaceOf(key) != PlaceOf(last)) return PlaceOf(key);
    last = key;
    const std::string_view name = std::string_view(key).substr(kRecordKeyPrefixBytes);
    const Record rest = DropUpTo(std::move(record), flushed);
    const Version* newest = NewestLive(rest, turn.time_ms);
    if (newest == nullptr || !TypeFits(newest->kind, job.type)) continue;
    if (GlobMatch(job.pattern, name))
      job.key_bytes += job.keys.emplace_back(name).size() + kBulkOverheadBytes;
  }
  return job.known;
}

void Keyspace::FinishScan(Job& job, const Turn& turn) {
  ReplyWriter reply = job.Reply();
  if (job.what == Job::What::kRandom) {
    job.keys.empty() ? reply.Nil() : reply.Bulk(job.keys[random_.Below(job.keys.size())]);
    return Finish(job, turn);
  }
  if (job.what == Job::What::kScan) {
    reply.Array(2);
    const uint64_t cursor = job.from < job.end ? CursorOf(job.from) : 0;
    reply.Bulk(job.has_tagged_cursor ? ClusterScanCursor(cursor) : std::to_string(cursor));
  } else {
    job.keys.resize(std::min<size_t>(job.keys.size(), job.keys_max));  // a place may have more
  }
  reply.Array(job.keys.size());
  for (const std::string& key : job.keys) reply.Bulk(key);
  Finish(job, turn);
}

}  // namespace kindred
