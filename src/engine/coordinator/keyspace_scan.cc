// SCAN, CLUSTERSCAN, KEYS, CLUSTER GETKEYSINSLOT and RANDOMKEY: ranges of the ring, read at a
// majority of their replicas, page by page.
#include <algorithm>
#include <cstddef>
#include <iterator>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/check.h"
#include "base/glob.h"
#include "base/number.h"
#include "causal/collection_head.h"
#include "command/handler_tools.h"
#include "command/scan_options.h"
#include "coordinator/keyspace.h"
#include "loop/read_page.h"
#include "replica/stored_entries.h"
#include "request/internal_commands.h"
#include "request/locate.h"
#include "resp/errors.h"
#include "routing/key_reader.h"
#include "routing/own_copy.h"
#include "store/header.h"
#include "store/keys.h"
#include "topology/slot.h"
#include "value/type.h"

namespace kindred {
namespace {

constexpr uint32_t kPageEntriesMin = 32;     // the first page's; each further one is twice as long
constexpr uint32_t kPageEntries = 500;       // until so many of them are sent,
constexpr uint32_t kPageEntriesMax = 10000;  // or so many are read
constexpr size_t kSentPatternBytesMax = 1024;  // a longer one is matched by the coordinator alone
constexpr uint64_t kScanMs = 10;  // so long a SCAN looks for as many keys as it was asked for
constexpr uint32_t kSample = 8;   // so many entries RANDOMKEY draws from, if it can

constexpr size_t kScanReadsMax = 128;  // that a scan reads at a time

constexpr uint32_t kWidenedVnodesMax = 128;
constexpr uint32_t kLeasedVnodesPerEntry = 2;  // of a page: bounds the leases of a narrow step
// A SCAN that is continued has so many vnodes validated for leases. That costs more than it saves
// unless its page has some keys, and some for each vnode.
constexpr uint32_t kVnodesValidatedAhead = 32;
constexpr size_t kDensePageKeysMin = 8;
constexpr size_t kDenseVnodeKeysMin = 3;
// So does any scan, after so many steps have asked other nodes.
constexpr uint64_t kAskingStepsPerValidation = 8;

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

uint64_t SlotAt(std::string_view position) { return CursorOf(position) >> 32; }

// The head of a collection tells whether it is flushed, and which version is the newest.
void DropValues(Record* record) {
  for (Version& version : record->versions) {
    std::string head;
    ByteWriter out(&head);
    if (IsCollection(version.kind)) CollectionHead::Of(version).Encode(out);
    version.payload.Assign(head);
  }
}

// HeaderOfEntry(entry).outline(), without its copies.
void DecodeOutline(const Entry& entry, Record* record) {
  ByteReader in(HasHeader(entry.value) ? ContentOfHeader(entry.value) : entry.value);
  const bool is_record = Record::Decode(in, record);
  CHECK(is_record);  // the store has decoded the same bytes
}

size_t BytesOfVnodes(uint32_t count) { return (count + 7) / 8; }

// `vnodes`: see ScanAsk::filter.
bool HasVnode(std::string_view vnodes, size_t vnode) {
  return vnodes.empty() ||
         (vnode / 8 < vnodes.size() && (vnodes[vnode / 8] >> (vnode % 8) & 1) != 0);
}

void AddVnode(uint32_t vnode, uint32_t count, std::string* vnodes) {
  if (vnodes->empty()) vnodes->resize(BytesOfVnodes(count));
  (*vnodes)[vnode / 8] = static_cast<char>((*vnodes)[vnode / 8] | 1 << (vnode % 8));
}

uint32_t VnodeAt(const Topology& topology, std::string_view position) {
  const uint64_t slot = std::min<uint64_t>(SlotAt(position), kSlots - 1);
  return topology.VnodeOf(static_cast<uint16_t>(slot));
}

std::string EndOfVnode(const Topology& topology, uint32_t vnode) {
  return PositionOf(CursorAt(topology.SlotsOf(vnode).second + 1u));
}

std::string FilterOf(std::string vnodes, uint32_t count, std::string_view pattern) {
  if (pattern == "*" || pattern.size() > kSentPatternBytesMax) return vnodes;
  vnodes.resize(BytesOfVnodes(count), '\xff');
  return vnodes.append(pattern);
}

// For ScanRequest::skip_to: the keys of some slots, as far as they are of some vnodes.
struct SkipToSlots {
  std::string operator()(std::string_view position) const {
    const size_t at = ByteReader(position).U16();
    if (position.size() < 2 || at >= kSlots) return {};
    // Pages of collections come behind all keys of their slot.
    const bool is_page = position.size() >= kRecordKeyPrefixBytes && IsPageKey(position) &&
                         SplitRecordKey(position)->place == kPagePlace;
    size_t slot = slots[at] && !is_page ? at : slots._Find_next(at);
    // The slots are divided among the vnodes as a Topology does.
    while (slot < kSlots && !HasVnode(vnodes, slot * vnode_count / kSlots))
      slot = slots._Find_next(((slot * vnode_count / kSlots + 1) * kSlots - 1) / vnode_count);
    return slot == at ? std::string() : PositionOf(CursorAt(slot));
  }

  SlotSet slots;
  std::string vnodes;
  uint32_t vnode_count = 0;
};

bool IsOfDb(std::string_view record_key, uint8_t db) {
  return db == ScanAsk::kEveryDb ? FlaggedDbOf(record_key) < kDatabases
                                 : FlaggedDbOf(record_key) == db;
}

bool TypeFits(Kind kind, std::string_view type) { return type.empty() || IsTypeNamed(kind, type); }

const ReplicaSet& ReplicasToScan(const ClusterView& view, uint32_t vnode, bool is_local) {
  const ReplicaSet* const site = is_local ? view.LocalReplicasOf(vnode) : nullptr;
  return site != nullptr ? *site : view.ReplicasOf(vnode);
}

bool AreEnoughToScan(const PeerList& peers, const ReplicaSet& replicas, uint32_t need) {
  return std::ranges::all_of(peers, [&](Peer peer) { return replicas.Counts(peer); }) &&
         (need < replicas.Majority() ? peers.size() : replicas.CountTrusted(peers)) >= need;
}

// Live ones first. Empty: there are too few.
PeerList PickReplicas(const ReplicaSet& replicas, uint32_t need, const ClusterView& view) {
  PeerList picked;
  for (const bool alive : {true, false}) {
    for (Peer peer : replicas) {
      const bool fits = replicas.Counts(peer) && view.link_up(peer) && view.alive(peer) == alive;
      if (!fits) continue;
      picked.push_back(peer);
      if (AreEnoughToScan(picked, replicas, need)) return picked;
    }
  }
  return {};
}

Dot NewestDotOf(const Record& record) {
  const Version* newest = Newest(record);
  return newest == nullptr ? Dot() : newest->dot;
}

}  // namespace

void Keyspace::Copies::Add(Record& record, bool is_stored) {
  if (!is_stored) {
    is_unknown = is_unknown || record.empty();
    if (!record.empty()) undecided.push_back(std::exchange(record, {}));
    return;
  }
  Record& stored = merged->record;
  if (count++ > 0 && NewestDotOf(record) != NewestDotOf(stored)) differ = true;
  if (&record != &stored && record != stored) stored = Merge(stored, record);
}

void Keyspace::Occupied::Add(uint32_t stripe, const KeyCounts& counts) {
  if (stripe == changes.size()) {
    changes.push_back(counts.occupancy_changes());
  } else if (changes[stripe] == counts.occupancy_changes()) {
    return;
  } else {
    has_changed = true;
  }
  for (uint8_t each = 0; each < kDatabases; ++each) {
    if (each == db || db == ScanAsk::kEveryDb) counts.AddOccupied(each, &slots);
  }
}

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
    options.count = kPageEntries / 2;
  } else {
    job->what = Job::What::kRandom;
    options.cursor = random_.Below(CursorAt(kSlots));
  }
  job->from = PositionOf(options.cursor % CursorAt(kSlots));
  job->pattern = std::string(options.pattern);
  job->type = std::string(options.type);
  // Twice what is wanted, because some entries may be deleted, or of other databases.
  job->page_entries = 2 * static_cast<uint32_t>(std::clamp<int64_t>(
                              options.count, kPageEntriesMin / 2, kEntriesOnLoopMax / 2));
  if (job->what == Job::What::kRandom) job->page_entries = kSample;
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
  const uint32_t end_max = job.vnodes_min > 1
                               ? vnodes
                               : std::min(vnodes, first + kLeasedVnodesPerEntry * job.page_entries);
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
  uint32_t vnode = view.topology().VnodeOf(static_cast<uint16_t>(SlotAt(job.from)));
  for (; vnode < vnodes && !ours(vnode); ++vnode) job.from = end_of(vnode);
  if (vnode == vnodes) return true;  // nothing is left
  const ReplicaSet& replicas = ReplicasToScan(view, vnode, job.is_local);
  const auto need_of = [&job](const ReplicaSet& set) {
    return job.level.IsLocal() ? 1 : std::min(job.level.Of(set.n()), set.Majority());
  };
  job.need = need_of(replicas);
  PeerList asked = PickReplicas(replicas, job.need, view);
  if (asked.size() < job.need) return false;
  if (view.is_alone()) {
    job.vnodes = {{asked.front(), ""}};
    job.until = job.end;
    return true;
  }
  for (uint32_t count = 0; vnode < vnodes; ++vnode) {
    if (!ours(vnode)) continue;
    const ReplicaSet& its = ReplicasToScan(view, vnode, job.is_local);
    if (need_of(its) != job.need) break;
    if (!AreEnoughToScan(asked, its, job.need)) {
      asked = PickReplicas(its, job.need, view);
      if (count >= job.vnodes_min || asked.size() < job.need) break;
    }
    ++count;
    for (Peer peer : asked) AddVnode(vnode, vnodes, &job.vnodes[peer]);
  }
  for (auto& [peer, bits] : job.vnodes) {
    if (!job.cluster_face && job.vnodes.size() == job.need) bits.clear();
  }
  job.until = std::min(end_of(vnode - 1), job.end);
  return true;
}

void Keyspace::Scan(Job& job, const Turn& turn) {
  job.items.clear();
  job.vnodes.clear();
  job.is_leased = PickLeasedRange(job, turn);
  if (!job.is_leased && !PickRange(job, turn)) return Fail(job, turn);
  const ReplicaSet& replicas = turn.view->ReplicasOf(VnodeAt(turn.topology(), job.from));
  job.confirms = !(job.is_local && turn.view->has_sites()) && !job.level.IsLocal() &&
                 job.need >= replicas.Majority() && !Sabotaged(deps_.settings.rules.scan_outcomes);
  if (job.vnodes.empty() && job.what == Job::What::kRandom && !job.wrapped) {
    // It has passed the last slot of this node.
    job.wrapped = true;
    job.from = PositionOf(0);
    return Scan(job, turn);
  }
  if (job.vnodes.empty()) return FinishScan(job, turn);
  job.known = job.until;
  ScanAsk ask{0, job.db, job.from, job.until, job.page_entries};
  // A second page costs little here, so the first has hardly more entries than keys are wanted.
  const bool is_own = job.is_leased || turn.view->is_alone();
  if (is_own && job.what == Job::What::kScan && job.looked_at == 0)
    ask.entries_max = std::min(ask.entries_max, job.keys_max + job.keys_max / 16 + 2);
  Round<ScanTell> round;
  for (const auto& [peer, vnodes] : job.vnodes) round.terms.peers.insert(peer);
  round.question = [&job, ask = std::move(ask), count = turn.topology().vnode_count()](
                       Peer peer, uint64_t id) {
    ScanAsk its = ask;
    its.id = id;
    its.filter = FilterOf(job.vnodes[peer], count, job.pattern);
    return its;
  };
  Step(job, std::move(round), &Keyspace::OnPages, turn);
}

// --- reading a page, at a replica

void Keyspace::OnScanAsk(LinkId link, ScanAsk ask, const Turn& turn) {
  ask.entries_max = std::clamp(ask.entries_max, 1u, kPageEntriesMax);
  // Ahead of the stripes' locks, under which a write that has ended is also undone.
  const uint64_t in_flight_from = turn.view->has_single_copies()
                                      ? UINT64_MAX
                                      : deps_.clock.decided(deps_.store.durable()).below;
  AskedPage asked{link, std::move(ask), {}, in_flight_from};
  const ScanAsk& page = asked.ask;
  const uint32_t vnodes = turn.topology().vnode_count();
  SkipToSlots skip_to{SlotsToRead(&asked, turn), page.filter, vnodes};
  std::string pattern = page.filter.substr(std::min(page.filter.size(), BytesOfVnodes(vnodes)));
  // A damaged key is taken, so that the store reports it.
  auto takes = [db = page.db, pattern = std::move(pattern)](std::string_view key) {
    if (key.size() < kRecordKeyPrefixBytes) return true;
    if (!IsOfDb(key, db)) return !IsFlaggedDb(FlaggedDbOf(key));
    return pattern.empty() || GlobMatch(pattern, key.substr(kRecordKeyPrefixBytes));
  };
  // The sequence covers the writes that have emptied the other slots.
  Outbox::Scan scan{.after = deps_.store.last_sequence(),
                    .from = std::max(page.from, skip_to(page.from)),
                    .until = page.until,
                    .entries_max = page.entries_max,
                    .takes = std::move(takes),
                    .is_for_client = true};
  scan.skip_to = std::move(skip_to);
  auto on_page = [this, asked = std::move(asked)](Page&& read, const Turn& then) {
    OnScanned(asked, std::move(read), then);
  };
  deps_.waits.UntilScanned(std::move(scan), std::move(on_page), turn);
}

// Those with live keys of the database, and those with tombstones, which may hide the keys of other
// replicas. It also collects the undecided groups, so that one that is applied before the page is
// read is in their list or in the page.
SlotSet Keyspace::SlotsToRead(AskedPage* asked, const Turn& turn) {
  const ScanAsk& ask = asked->ask;
  const bool is_only_copy = turn.view->is_alone() && asked->link == kOwnLink;
  if (occupied_.db != ask.db || occupied_.has_changed) occupied_ = {.db = ask.db};
  SlotSet slots, without_dead;
  absl::flat_hash_set<const Guarded*> seen;
  for (uint32_t i = 0; i < deps_.stripes.size(); ++i) {
    Stripe& stripe = deps_.stripes[i];
    std::lock_guard lock(stripe.mutex());
    occupied_.Add(i, stripe.key_counts());
    if (!is_only_copy) without_dead |= stripe.digests().WithoutDead();
    stripe.undecided().ForRange(ask.from, ask.until,
                                [&](const std::string& key, const auto& groups) {
                                  slots.set(SlotAt(key));
                                  for (const UndecidedGroup& group : groups) {
                                    if (seen.insert(group.get()).second)
                                      asked->undecided.push_back(group);
                                  }
                                });
  }
  slots |= occupied_.slots;
  return is_only_copy ? slots : slots | ~without_dead;
}

// A prepared delete counts only if it is committed. Its commit record tells that without waiting
// for the transaction, as a read of the key would.
void Keyspace::OnScanned(const AskedPage& asked, Page read, const Turn& turn) {
  const LinkId link = asked.link;
  PendingPage page = PageOf(asked, std::move(read), turn);
  if (page.prepared_deletes.empty()) return SendPage(link, std::move(page), turn);
  auto prepared = std::exchange(page.prepared_deletes, {});
  const auto pending = std::make_shared<PendingPage>(std::move(page));
  const auto awaited = std::make_shared<size_t>(prepared.size());
  for (auto& [decision, deletes] : prepared) {
    auto add = [this, link, pending, awaited, items = std::move(deletes)](
                   std::optional<bool> is_committed, const Turn& then) {
      for (const ScanTell::Item& item : items) {
        if (!is_committed.has_value()) pending->tell.items.push_back({item.key, {}});
        if (is_committed.value_or(false)) pending->AddCommitted(item);
      }
      if (--*awaited == 0) SendPage(link, std::move(*pending), then);
    };
    deps_.concluder.ReadOutcome(decision, std::move(add), turn);
  }
}

void Keyspace::PendingPage::AddCommitted(const ScanTell::Item& write) {
  const auto end = tell.items.begin() + static_cast<std::ptrdiff_t>(stored);
  const auto at =
      std::ranges::lower_bound(tell.items.begin(), end, write.key, {}, &ScanTell::Item::key);
  if (at != end && at->key == write.key) {
    at->record = Merge(at->record, write.record);
  } else {
    tell.items.insert(at, write);
    ++stored;
  }
}

void Keyspace::SendPage(LinkId link, PendingPage page, const Turn& turn) {
  if (link == kOwnLink || turn.view->peer_version() >= kExactKeyspaceVersion)
    page.tell.undecided = static_cast<uint32_t>(page.tell.items.size() - page.stored);
  turn.out->answers.push_back({link, 0, std::move(page.tell)});
}

Keyspace::PendingPage Keyspace::PageOf(const AskedPage& asked, Page read, const Turn& turn) const {
  const ScanAsk& ask = asked.ask;
  PendingPage pending{.tell = {ask.id, {}, {}}};
  ScanTell& page = pending.tell;
  if (!read.next.empty()) {
    // Pages end between two places, because that is what a cursor can say; a place with a page's
    // worth of keys is cut.
    page.next = PlaceOf(read.next);
    if (page.next <= (read.empty() ? ask.from : read.front().key)) page.next = read.next;
  }
  const std::string& until = page.next.empty() ? ask.until : page.next;
  page.items.reserve(read.size());
  std::vector<ScanTell::Item> in_flight;
  for (Entry& entry : read) {
    if (entry.key >= until) break;
    ScanTell::Item& item = page.items.emplace_back();
    DecodeOutline(entry, &item.record);
    item.key = std::move(entry.key);
    DropValues(&item.record);
    // A primary logs its write before that is committed, and may undo it. So it is no copy yet.
    const Dot dot = NewestDotOf(item.record);
    if (dot.actor == deps_.clock.actor() && dot.time >= asked.in_flight_from &&
        !deps_.clock.IsDecided(dot, deps_.store.durable()))
      in_flight.push_back({item.key, {}});
  }
  pending.stored = page.items.size();
  std::ranges::move(in_flight, std::back_inserter(page.items));
  // An undecided group may be committed already.
  for (const UndecidedGroup& group : asked.undecided) {
    for (const Guarded::Item& item : group->items) {
      const bool is_in_page = item.key >= ask.from && item.key < until && IsOfDb(item.key, ask.db);
      if (!is_in_page || item.is_marker()) continue;
      Record record = RecordOf(item);
      const bool is_prepared_delete = !group->decision.empty() &&
                                      NewestLive(record, turn.expiry_ms()) == nullptr &&
                                      !Sabotaged(deps_.settings.rules.scan_outcomes);
      auto& items = is_prepared_delete ? pending.prepared_deletes[group->decision] : page.items;
      DropValues(&record);
      items.push_back({item.key, std::move(record)});
    }
  }
  return pending;
}

// --- merging pages, at the coordinator

void Keyspace::MergePages(Job& job, const Turn& turn) const {
  const bool is_exact = job.confirms && turn.view->peer_version() >= kExactKeyspaceVersion;
  std::vector<std::pair<ScanTell::Item*, bool>> told;  // with whether it is a stored record
  for (auto& [from, tell] : job.pages) {
    const std::string& vnodes = job.vnodes[from];
    told.reserve(told.size() + tell.items.size());
    for (size_t i = 0; i < tell.items.size(); ++i) {
      ScanTell::Item& item = tell.items[i];
      const uint16_t slot = ByteReader(item.key).U16() % kSlots;
      if (!HasVnode(vnodes, turn.topology().VnodeOf(slot)) || !IsOfDb(item.key, job.db)) continue;
      if (job.lists_doubtful && !is_exact && NewestLive(item.record, turn.expiry_ms()) == nullptr)
        continue;
      told.emplace_back(&item, !job.confirms || i + tell.undecided < tell.items.size());
    }
    if (!tell.next.empty()) job.known = std::min(job.known, tell.next);
  }
  const auto key_of = [](const auto& each) -> std::string_view { return each.first->key; };
  if (!std::ranges::is_sorted(told, {}, key_of)) std::ranges::stable_sort(told, {}, key_of);
  job.items.reserve(told.size());
  for (const auto& [item, is_stored] : told) {
    if (job.items.empty() || job.items.back().merged->key != item->key)
      job.items.emplace_back().merged = item;
    job.items.back().Add(item->record, is_stored);
  }
}

void Keyspace::OnPages(Job& job, std::map<Peer, ScanTell>&& pages, const Turn& turn) {
  job.pages = std::move(pages);
  MergePages(job, turn);
  for (size_t i = 0; job.confirms && i < job.items.size(); ++i) {
    const std::string_view key = job.items[i].merged->key;
    if (!IsCertain(job, job.items[i], turn) && key < job.known &&
        GlobMatch(job.pattern, key.substr(kRecordKeyPrefixBytes)))
      job.unconfirmed.push_back(i);
  }
  Confirm(job, turn);
}

// Whether the scan lists a key with this record, if its name matches.
bool Keyspace::IsListed(const Job& job, std::string_view key, const Record& record,
                        const Turn& turn) const {
  const auto is_listed = [&](const Record& rest) {
    const Version* newest = NewestLive(rest, turn.expiry_ms());
    return newest != nullptr && TypeFits(newest->kind, job.type);
  };
  const uint64_t flushed = deps_.flushes.flushed(DbOf(key));
  return flushed == 0 ? is_listed(record) : is_listed(DropUpTo(record, flushed));
}

// Of the newest stored version, by the rules of quorum reads and lease reads.
bool Keyspace::IsCommitted(const Job& job, const Copies& copies, const Turn& turn) const {
  if (copies.count >= job.need && !copies.differ) return true;
  const auto& [key, record] = *copies.merged;
  const Version* newest = Newest(record);
  if (newest == nullptr || !newest->guarded ||
      newest->dot.time <= deps_.flushes.flushed(DbOf(key)) ||
      deps_.clock.IsDecided(newest->dot, deps_.store.durable()))
    return true;
  if (!job.is_leased) return false;
  const uint32_t vnode = VnodeAt(turn.topology(), key);
  std::lock_guard lock(deps_.stripes.OfVnode(vnode).mutex());
  return deps_.generations.IsSettledByRoots(vnode, newest->dot.time);
}

// An undecided write does not matter if the key is listed alike with it and without it.
bool Keyspace::IsCertain(const Job& job, const Copies& copies, const Turn& turn) const {
  const ScanTell::Item& stored = *copies.merged;
  const auto changes_nothing = [&](const Record& write) {
    return IsListed(job, stored.key, Merge(stored.record, write), turn) ==
           IsListed(job, stored.key, stored.record, turn);
  };
  return !copies.is_unknown && IsCommitted(job, copies, turn) &&
         std::ranges::all_of(copies.undecided, changes_nothing);
}

// Reads the step's unconfirmed keys, and then goes on with the scan.
void Keyspace::Confirm(Job& job, const Turn& turn) {
  while (!job.unconfirmed.empty() && !job.failure) {
    job.reads = 1;  // A read may end at once, and must not end the round.
    for (size_t i = 0; i < kScanReadsMax && !job.unconfirmed.empty(); ++i) {
      ++job.reads;
      ReadKey(job, job.unconfirmed.back(), turn);
      job.unconfirmed.pop_back();
    }
    if (--job.reads > 0) return;
  }
  job.failure ? Refuse(job, Failure(job.failure), turn) : GoOnWithScan(job, turn);
}

void Keyspace::ReadKey(const Job& job, size_t item, const Turn& turn) {
  const std::string& key = job.items[item].merged->key;
  const auto hear = [this, id = job.id, item](const JobResult& result, const Turn& then) {
    const auto found = jobs_.find(id);
    if (found == jobs_.end()) return;
    Job& scan = found->second;
    if (!RecordOfReply(result.reply, &scan.items[item].merged->record)) {
      scan.failure =
          result.failure ? result.failure : Failure::ReadTimeout(0, static_cast<int>(scan.need));
    }
    if (--scan.reads == 0) Confirm(scan, then);
  };
  kindred::Job read{.commands = CommandOnRecord(turn.topology(), RecordRow(), key, kOutlineWord),
                    .deadline_ms = turn.now_ms + job.step_ms,
                    .connection = job.connection};
  read.consistency.strict = true;
  read.then = [this, hear](JobResult&& result, const Turn& then) {
    // This node's copy may be part of the majority.
    deps_.waits.UntilDurable(
        result.after, [hear, result](const Turn& synced) { hear(result, synced); }, then);
  };
  deps_.reader.Read(std::move(read), turn);
}

// Keys with one hash tag lie together, so a draw that comes from another slot would reach only the
// first few of them.
bool Keyspace::DrawsAgainInSlot(Job& job) {
  const uint64_t slot = SlotAt(job.known);
  if (job.has_entered_slot || job.items.empty() || slot == SlotAt(job.from) ||
      slot != SlotAt(job.items.front().merged->key))
    return false;
  job.has_entered_slot = true;
  job.wrapped = false;
  job.from = PositionOf(CursorAt(slot) + random_.Below(CursorAt(1)));
  return true;
}

// Under leases, later steps and later commands need no other node.
void Keyspace::ValidateAhead(const Job& job, const Turn& turn) {
  if (job.need == 1) return;
  const uint32_t vnodes = turn.topology().vnode_count();
  const uint32_t first = VnodeAt(turn.topology(), job.from);
  const uint32_t passed = VnodeAt(turn.topology(), job.known) - first;
  const bool is_dense =
      job.is_continued &&
      job.items.size() >= std::max(kDensePageKeysMin, kDenseVnodeKeysMin * passed);
  const bool is_due = !job.is_leased && ++asking_steps_ % kAskingStepsPerValidation == 0;
  if (!is_dense && !is_due) return;
  const uint32_t ahead = is_dense ? passed + kVnodesValidatedAhead : kVnodesValidatedAhead;
  const uint32_t end = is_due ? vnodes : std::min(vnodes, first + ahead);
  for (uint32_t vnode = first, wanted = 0; vnode < end && wanted < ahead; ++vnode) {
    if (deps_.generations.IsWhole(vnode) || !job.Includes(vnode, *turn.view)) continue;
    deps_.own_copy.WantLeasedWhole(vnode, turn);
    ++wanted;
  }
}

void Keyspace::GoOnWithScan(Job& job, const Turn& turn) {
  const bool random = job.what == Job::What::kRandom;
  if (random && job.known != job.until && DrawsAgainInSlot(job)) return Next(job, turn);
  ValidateAhead(job, turn);
  job.looked_at += job.known == job.until ? job.items.size() : job.page_entries;
  // With more nodes than replicas, few neighbouring vnodes have the same ones.
  if (job.known != job.until) {
    job.vnodes_min = 1;
  } else if (2 * job.items.size() < job.page_entries &&
             !Sabotaged(deps_.settings.rules.widen_scans)) {
    job.vnodes_min = std::min(2 * job.vnodes_min, kWidenedVnodesMax);
  }
  const bool wants_many = job.what == Job::What::kScan && job.keys_max > job.page_entries;
  const bool may_grow_long =
      job.known != job.until && (wants_many || 2 * job.items.size() <= kPageEntries);
  job.page_entries =
      std::max(job.page_entries,
               std::min(2 * job.page_entries, may_grow_long ? kPageEntriesMax : kPageEntries));
  job.from = TakeKeys(job, turn);
  if (!random && job.listed.size() > job.reply_bytes_max) {
    job.Reply().Error(kReplyTooLarge);
    return Finish(job, turn);
  }
  // Many clients mistake an empty page for the end.
  const bool looked_enough = job.looked_at >= job.look_max && turn.now_ms >= job.begun_ms + kScanMs;
  const bool enough = random ? job.keys > 0 : job.keys >= job.keys_max || looked_enough;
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
  std::string_view last = job.from;
  for (const Copies& copies : job.items) {
    const std::string_view key = copies.merged->key;
    if (key >= job.known) break;
    if (job.keys >= job.keys_max && PlaceOf(key) != PlaceOf(last)) return PlaceOf(key);
    last = key;
    if (IsListed(job, key, copies.merged->record, turn) &&
        GlobMatch(job.pattern, key.substr(kRecordKeyPrefixBytes)))
      List(job, key);
  }
  return job.known;
}

void Keyspace::List(Job& job, std::string_view record_key) {
  if (job.what == Job::What::kKeys && job.keys >= job.keys_max) return;  // a place may have more
  ++job.keys;
  if (job.what == Job::What::kRandom) {
    if (random_.Below(job.keys) != 0) return;  // reservoir sampling
    job.listed.clear();
  }
  // The number of the database is the last byte of the prefix.
  const size_t name_at = kRecordKeyPrefixBytes - (job.db == ScanAsk::kEveryDb ? 1 : 0);
  ReplyWriter(&job.listed, job.protocol).Bulk(record_key.substr(name_at));
}

void Keyspace::FinishScan(Job& job, const Turn& turn) {
  ReplyWriter reply = job.Reply();
  if (job.what == Job::What::kScan) {
    reply.Array(2);
    const uint64_t cursor = job.from < job.end ? CursorOf(job.from) : 0;
    reply.Bulk(job.has_tagged_cursor ? ClusterScanCursor(cursor) : std::to_string(cursor));
  }
  if (job.what != Job::What::kRandom) {
    reply.Array(job.keys);
  } else if (job.keys == 0) {
    reply.Nil();
  }
  reply.Raw(job.listed);
  Finish(job, turn);
}

}  // namespace kindred
