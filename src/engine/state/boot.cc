#include "state/boot.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/bytes.h"
#include "base/hex.h"
#include "base/hybrid_clock.h"
#include "base/upgrade.h"
#include "replica/stored_entries.h"
#include "replica/stored_group.h"
#include "store/header.h"
#include "store/keys.h"
#include "topology/planner.h"

namespace kindred {
namespace {

constexpr uint8_t kFormat = 1;
constexpr char kIdentityKey[] = "identity";
constexpr char kTopologyKey[] = "topology";
constexpr char kCleanKey[] = "clean";
constexpr char kLifeKey[] = "life";
constexpr char kTimeKey[] = "time";
constexpr char kRosterKey[] = "roster";
constexpr char kPeerVersionsKey[] = "peer-versions";
constexpr char kDigestsLifeKey[] = "digests-life";
constexpr char kNewLifeKey[] = "new-life-7";
constexpr char kNewLife6Key[] = "new-life";
constexpr char kKeptLifeKey[] = "kept-life";
constexpr char kSuccessorVoteKey[] = "successor-vote";
constexpr char kMajoritiesLifeKey[] = "majorities-life";
constexpr char kOldDigestsKey[] = "digests";  // older releases wrote it at a clean shutdown

Batch MetaBatch(std::string key, std::string value) {
  Batch batch;
  batch.Put(Column::kMeta, std::move(key), std::move(value));
  return batch;
}

std::string TimeEntry(uint64_t time) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U8(kFormat);
  out.U64(time);
  return bytes;
}

bool ReadTime(std::string_view bytes, uint64_t* time) {
  ByteReader in(bytes);
  const bool known = in.U8() == kFormat;
  *time = in.U64();
  return known && in.AtEnd();
}

std::string IdentityEntry(const Identity& identity) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U8(kFormat);
  out.Bytes(identity.self.id);
  out.U64(identity.actor);
  return bytes;
}

bool ReadIdentity(std::string_view bytes, Identity* identity) {
  ByteReader in(bytes);
  const bool known = in.U8() == kFormat;
  identity->self.id = std::string(in.Bytes());
  identity->actor = in.U64();
  identity->lived_before = true;
  return known && in.ok() && identity->self.id.size() == 40;
}

bool ReadFinalizedFormat(std::string_view text, uint8_t* format) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *format);
  return error == std::errc() && end == text.data() + text.size() &&
         *format <= kFormatAfterFinalize;
}

bool ReadGroups(const Entry& entry, Booted* booted) {
  std::vector<Guarded> groups = DecodeGroups(entry.value);
  const bool is_part = IsPartRecord(entry.value);
  if (is_part) booted->unpacking.Delete(Column::kMeta, entry.key);
  for (Guarded& group : groups) {
    if (is_part) booted->unpacking.Put(Column::kMeta, MetaKeyOfGroup(group), EncodeGroup(group));
    booted->identity.groups.push_back(std::make_shared<const Guarded>(std::move(group)));
  }
  return !groups.empty();
}

bool ReadEntry(const Entry& entry, Booted* booted) {
  Identity& identity = booted->identity;
  const std::string_view key = entry.key, value = entry.value;
  if (key == kIdentityKey) return ReadIdentity(value, &identity);
  if (key == kTopologyKey) {
    const auto topology = Topology::Decode(value);
    if (topology.ok()) identity.topology = *topology;
    return topology.ok();
  }
  if (key == kCleanKey) {
    booted->was_clean = true;
    return ReadTime(value, &identity.clock);
  }
  if (key == kDigestsLifeKey) return ReadTime(value, &booted->digests_life);
  if (key == kNewLifeKey) return ReadTime(value, &booted->new_life);
  if (key == kNewLife6Key) return ReadTime(value, &booted->new_life_6);
  if (key == kFinalizedFormatKey) return ReadFinalizedFormat(value, &identity.finalized_format);
  if (key == kPeerVersionsKey) {
    identity.peer_versions = PeerVersions::Decode(value);
    return true;
  }
  if (key == kTornLogKey) identity.has_torn_log = true;
  if (key == kSuccessorVoteKey) identity.successor_vote = value;
  if (!identity.witness.Read(key, value)) return false;
  if (key == kLifeKey) return ReadTime(value, &identity.life);
  if (key == kTimeKey) return ReadTime(value, &booted->set_back_at);
  if (key.starts_with(kFlushedPrefix)) {
    const auto db = static_cast<uint8_t>(key.back());
    return db < Stripe::kDatabases && ReadTime(value, &identity.flushed[db]);
  }
  if (key.starts_with(Stripe::kFencePrefix)) {
    ByteReader name(key.substr(std::string_view(Stripe::kFencePrefix).size())), fence(value);
    identity.fences.emplace_back(name.U32(), fence.U64());
    return name.AtEnd() && fence.AtEnd();
  }
  if (key.starts_with(Grants::kMetaPrefix)) {
    auto& [vnode, grant] = identity.grants.emplace_back();
    return Grants::VnodeOfMetaKey(key, &vnode) && Grant::Decode(value, &grant);
  }
  if (key.starts_with(kUndecidedGroupPrefix)) return ReadGroups(entry, booted);
  // Not to be overlooked: the first roster lets everybody in.
  return key != kRosterKey || Roster::Decode(value, &identity.roster);
}

absl::Status ReadMeta(Store& store, Booted* booted) {
  std::string from;
  while (true) {
    const std::vector<Entry> page = store.Scan({Column::kMeta, from, {}});
    if (page.empty()) return absl::OkStatus();
    for (const Entry& entry : page) {
      if (ReadEntry(entry, booted)) continue;
      const std::string name = entry.key.substr(0, entry.key.find('/'));
      return absl::DataLossError("what is stored as \"" + name +
                                 "\" is damaged or of another version of Kindred");
    }
    from = page.back().key + '\0';
  }
}

bool AreOfKnownSlots(const Counts& counts) {
  return std::ranges::all_of(counts.all(), [](const auto& each) {
    return each.first.first < kSlots && each.first.second <= kOwnDatabase;
  });
}

std::string DrawNodeId(Random& random) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U64(random.Next());
  out.U64(random.Next());
  out.U32(static_cast<uint32_t>(random.Next()));
  return HexEncode(bytes);
}

// An actor's upper half names the node: the first eight digits of its id.
uint64_t DrawActor(const std::string& node_id, Random& random) {
  uint32_t prefix = 0;
  std::from_chars(node_id.data(), node_id.data() + 8, prefix, 16);
  const uint64_t low = random.Next() & 0xffffffffu;
  return (static_cast<uint64_t>(prefix) << 32) | std::max<uint64_t>(low, 1);
}

// The topology with this node at its present address, and `self` as it stands there. Each peer that
// it links to learns the address and tells the others.
absl::StatusOr<Topology> Readdressed(const Topology& topology, uint64_t now_ms, NodeInfo* self) {
  const auto index = topology.IndexOf(self->id);
  if (!index.has_value()) return absl::DataLossError("the stored topology lacks this node");
  const NodeInfo& known = topology.nodes()[*index];
  self->address_ms =
      HasSameAddress(known, *self) ? known.address_ms : std::max(known.address_ms + 1, now_ms);
  Topology next = PlanAddress(topology, *self);
  *self = next.nodes()[*index];
  return next;
}

// Of what a cluster has agreed on.
bool IsOfCluster(std::string_view meta_key) {
  return meta_key == kCleanKey || meta_key == kSuccessorVoteKey ||
         meta_key.starts_with(kFlushedPrefix) || meta_key.starts_with(Stripe::kFencePrefix) ||
         meta_key.starts_with(Grants::kMetaPrefix) || meta_key.starts_with(kUndecidedGroupPrefix);
}

// Page by page, as a flush may have left much that is dead.
void DeleteFrom(Store& store, Column column, bool (*is_to_go)(std::string_view key)) {
  std::string from;
  do {
    const Page page =
        store.Scan({.column = column, .from = from, .until = {}, .omits_bodies = true});
    Batch batch;
    for (const Entry& entry : page) {
      if (!is_to_go(entry.key)) continue;
      batch.Delete(column, entry.key);
      if (column != Column::kRecords) continue;
      batch.dead.ReplaceRecord(entry.value.size(), 0);
      if (!HasHeader(entry.value)) continue;
      batch.Delete(Column::kBodies, entry.key);
      batch.dead.bodies += HeaderOfEntry(entry).omitted_bytes();
    }
    if (!batch.empty()) store.Commit(std::move(batch));
    from = page.next;
  } while (!from.empty());
}

// An older release does not keep them up to date.
KeptTotals LoadKeptOfLife(Store& store, uint64_t life) {
  std::string stored;
  store.Load(Column::kMeta, kKeptLifeKey, &stored);
  return stored == TimeEntry(life) ? store.LoadKept() : KeptTotals();
}

// Release 0.2.0 leaves these entries in place, but does not keep what they promise
// (maintenance/hint_holders.h). Nor does it mark keys for the indexes.
void ForgetAfterDowngrade(Store& store, uint64_t last_life, Batch* batch) {
  std::string stored;
  if (store.Load(Column::kMeta, kMajoritiesLifeKey, &stored) != Found::kFound ||
      stored == TimeEntry(last_life))
    return;
  for (const char* key : {"hint-holders", "topology-key-retired"})
    batch->Delete(Column::kMeta, key);
  batch->DeleteRange(Column::kSearch, kIndexBuildsKey, kIndexDataEnd);
}

void AddNewLife(uint64_t life, Batch* batch) {
  for (const char* key : {kNewLifeKey, kNewLife6Key})
    batch->Put(Column::kMeta, key, TimeEntry(life));
}

// A node that was new under the previous release has used that release's format, and can go back.
void NoteWhetherNew(Booted* booted, Batch* batch) {
  Identity& identity = booted->identity;
  const auto is_last = [&](uint64_t life) { return life != 0 && life == identity.life; };
  identity.is_new = !identity.lived_before || is_last(booted->new_life);
  if (identity.is_new || !is_last(booted->new_life_6) || identity.topology.nodes().size() > 1)
    return;
  identity.finalized_format = kFormatOfPreviousRelease;
  AddFinalizedFormat(identity.finalized_format, batch);
}

}  // namespace

Identity StoredIdentity(std::span<const Entry> meta) {
  Booted booted;
  for (const Entry& entry : meta) ReadEntry(entry, &booted);
  return std::move(booted.identity);
}

bool ForgetOwnCluster(Store& store, const Identity& identity) {
  const Topology& alone = identity.topology;
  const Counts counts = store.LoadCounts();
  const bool has_keys = std::ranges::any_of(counts.all(), [](const auto& each) {
    return each.first.second < Stripe::kDatabases && each.second.keys > 0;  // but for its own
  });
  if (!identity.lived_before || alone.nodes().size() != 1 || has_keys) return false;
  Batch forget;
  forget.digests.push_back(kForgetDigests);
  forget.kept.push_back(kForgetKept);
  forget.DeleteRange(Column::kSearch, kIndexBuildsKey, kIndexDataEnd);
  if (identity.finalized_format != 0) {
    forget.Delete(Column::kMeta, std::string(kFinalizedFormatKey));
    AddNewLife(identity.life, &forget);
  }
  // Its cluster has shrunk to this node. The vote would found it again, with members that are gone.
  if (alone.epoch() > 1) forget.Delete(Column::kMeta, kFoundingVoteKey);
  store.Commit(std::move(forget));
  for (const Column column : {Column::kRecords, Column::kExpiry, Column::kHints}) {
    DeleteFrom(store, column, [](std::string_view) { return true; });
  }

  DeleteFrom(store, Column::kMeta, IsOfCluster);
  NodeInfo self = alone.nodes().front();
  store.Commit(TopologyBatch(PlanFirst(std::move(self), alone.replicas_wanted(),
                                       alone.vnode_count(), alone.colocation())));
  return true;
}

Batch TopologyBatch(const Topology& topology) { return MetaBatch(kTopologyKey, topology.Encode()); }

Batch FlushedBatch(uint8_t db, uint64_t time) {
  Batch batch = MetaBatch(kFlushedPrefix + std::string(1, static_cast<char>(db)), TimeEntry(time));
  batch.digests.push_back(kForgetDigests);
  batch.kept.push_back({.db = db, .what = KeptChange::What::kFlush});
  return batch;
}

Batch RosterBatch(const Roster& roster) { return MetaBatch(kRosterKey, roster.Encode()); }

Batch PeerVersionsBatch(const PeerVersions& versions, const Topology& topology) {
  return MetaBatch(kPeerVersionsKey, versions.Encode(topology));
}

void AddFinalizedFormat(uint8_t format, Batch* batch) {
  batch->Delete(Column::kMeta, kNewLifeKey);
  batch->Delete(Column::kMeta, kNewLife6Key);
  if (format == 0) return batch->Delete(Column::kMeta, kFinalizedFormatKey);
  batch->Put(Column::kMeta, std::string(kFinalizedFormatKey), std::to_string(format));
}

Batch SuccessorVoteBatch(uint64_t epoch, std::string_view vote) {
  std::string bytes;
  ByteWriter(&bytes).U64(epoch);
  return MetaBatch(kSuccessorVoteKey, bytes.append(vote));
}

Batch TimeBatch(uint64_t time) { return MetaBatch(kTimeKey, TimeEntry(time)); }

Batch CleanShutdownBatch(uint64_t clock) { return MetaBatch(kCleanKey, TimeEntry(clock)); }

absl::StatusOr<Booted> Boot(Store& store, const BootOptions& options, uint64_t now_ms,
                            Random& random) {
  Booted booted;
  Identity& identity = booted.identity;
  identity.self = options.self;
  identity.timeline = options.timeline;
  if (auto status = ReadMeta(store, &booted); !status.ok()) return status;
  if (!AreOfKnownSlots(store.LoadCounts())) {
    return absl::DataLossError("the numbers of live keys are damaged");
  }
  const bool has_digests =
      booted.digests_life == identity.life && identity.topology.nodes().size() > 1;
  if (has_digests) identity.digests = store.LoadDigests();

  Batch batch;
  if (identity.lived_before) {
    auto topology = Readdressed(identity.topology, now_ms, &identity.self);
    if (!topology.ok()) return topology.status();
    if (*topology != identity.topology) batch = TopologyBatch(*topology);
    identity.topology = *std::move(topology);
    for (const auto& [vnode, grant] : identity.grants)
      identity.clock = std::max(identity.clock, grant.since);
    for (const auto& [vnode, fence] : identity.fences) {
      identity.clock = std::max(identity.clock, fence);
    }
    for (uint64_t time : identity.flushed) identity.clock = std::max(identity.clock, time);
    identity.clock = std::max({identity.clock, identity.roster.time(), booted.set_back_at});
  } else {
    identity.self.id = DrawNodeId(random);
    identity.topology =
        PlanFirst(identity.self, options.replicas, options.vnodes, options.colocation);
    batch = TopologyBatch(identity.topology);
  }
  ForgetAfterDowngrade(store, identity.life, &batch);
  if (identity.topology.nodes().size() == 1 && std::exchange(identity.has_torn_log, false))
    batch.Delete(Column::kMeta, kTornLogKey);  // No other node has a copy.
  identity.kept = LoadKeptOfLife(store, identity.life);
  if (!identity.kept.is_complete) batch.kept.push_back(kForgetKept);
  if (identity.finalized_format == 0) batch.Delete(Column::kMeta, kSplitPositionKey);
  NoteWhetherNew(&booted, &batch);
  identity.life = std::max({identity.life + 1, identity.clock, TimeOfMs(now_ms)});
  // Times that are named after it would wrap around.
  if (identity.life > INT64_MAX) return absl::DataLossError("a stored time is damaged");
  batch.Put(Column::kMeta, kLifeKey, TimeEntry(identity.life));
  batch.Put(Column::kMeta, kDigestsLifeKey, TimeEntry(identity.life));
  batch.Put(Column::kMeta, kKeptLifeKey, TimeEntry(identity.life));
  batch.Put(Column::kMeta, kMajoritiesLifeKey, TimeEntry(identity.life));
  if (identity.is_new) AddNewLife(identity.life, &batch);
  if (!has_digests) batch.digests.push_back(kForgetDigests);
  if (booted.was_clean) {
    batch.Delete(Column::kMeta, kCleanKey);
    batch.Delete(Column::kMeta, kOldDigestsKey);
  } else if (!identity.lived_before || !Sabotaged(options.new_actor_after_crash)) {
    identity.actor = DrawActor(identity.self.id, random);
    batch.Put(Column::kMeta, kIdentityKey, IdentityEntry(identity));
  }
  if (!booted.unpacking.empty()) store.Commit(std::exchange(booted.unpacking, {}));
  booted.sequence = store.Commit(std::move(batch));
  return booted;
}

}  // namespace kindred
