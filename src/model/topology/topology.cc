#include "topology/topology.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"

namespace kindred {

namespace {

constexpr uint8_t kFormatWithoutTls = 1;
constexpr uint8_t kFormatWithTls = 2;
constexpr uint8_t kFormatWithAddressTimes = 3;
constexpr uint8_t kFormatWithReplacements = 4;
constexpr uint8_t kFormatWithColocation = 5;
constexpr uint8_t kFormatWithMoves = 6;
constexpr uint8_t kFormatWithColocationChange = 7;
constexpr uint8_t kDatabasesFollow = 8;     // and behind them any of these
constexpr uint8_t kPrimaryZoneFollows = 9;  // likewise
constexpr uint8_t kOriginFollows = 10;      // likewise
constexpr uint8_t kIsFilling = 1, kIsLeaving = 2;

bool IsFilling(const NodeInfo& node) { return node.is_filling; }
bool HasMoved(const NodeInfo& node) { return node.address_ms != 0; }
bool HasTls(const NodeInfo& node) { return node.tls_port != 0 || node.tls_cluster_port != 0; }

uint8_t FormatFor(const Topology& topology) {
  const std::vector<NodeInfo>& nodes = topology.nodes();
  const bool has_replaced = topology.dealt_epoch() != topology.epoch();
  if (topology.colocation_change().has_value()) return kFormatWithColocationChange;
  if (topology.is_moving()) return kFormatWithMoves;
  if (!topology.colocation().empty()) return kFormatWithColocation;
  if (has_replaced || std::ranges::any_of(nodes, IsFilling)) return kFormatWithReplacements;
  if (std::ranges::any_of(nodes, HasMoved)) return kFormatWithAddressTimes;
  return std::ranges::any_of(nodes, HasTls) ? kFormatWithTls : kFormatWithoutTls;
}

void WriteNode(const NodeInfo& node, uint8_t version, ByteWriter* writer) {
  writer->Bytes(node.id);
  writer->Bytes(node.host);
  writer->U16(node.port);
  writer->U16(node.cluster_port);
  writer->U16(node.peer_port);
  writer->U16(node.http_port);
  writer->Bytes(node.zone);
  writer->Varint(node.weight);
  if (version == kFormatWithoutTls) return;
  writer->U16(node.tls_port);
  writer->U16(node.tls_cluster_port);
  if (version >= kFormatWithAddressTimes) writer->Varint(node.address_ms);
  if (version < kFormatWithReplacements) return;
  const int flags = (node.is_filling ? kIsFilling : 0) | (node.is_leaving ? kIsLeaving : 0);
  writer->U8(static_cast<uint8_t>(flags));
}

// A varint for a field of 32 bits.
uint32_t ReadVarint32(ByteReader* reader) {
  uint64_t value = reader->Varint();
  if (value > UINT32_MAX) reader->Fail();
  return reader->ok() ? static_cast<uint32_t>(value) : 0;
}

NodeInfo ReadNode(uint8_t version, ByteReader* reader) {
  NodeInfo node;
  node.id = reader->Bytes();
  node.host = reader->Bytes();
  node.port = reader->U16();
  node.cluster_port = reader->U16();
  node.peer_port = reader->U16();
  node.http_port = reader->U16();
  node.zone = reader->Bytes();
  node.weight = ReadVarint32(reader);
  if (version == kFormatWithoutTls) return node;
  node.tls_port = reader->U16();
  node.tls_cluster_port = reader->U16();
  if (version >= kFormatWithAddressTimes) node.address_ms = reader->Varint();
  if (version >= kFormatWithReplacements) {
    const uint8_t flags = reader->U8();
    if (flags > (version < kFormatWithMoves ? kIsFilling : kIsFilling | kIsLeaving)) reader->Fail();
    node.is_filling = (flags & kIsFilling) != 0;
    node.is_leaving = (flags & kIsLeaving) != 0;
  }
  return node;
}

void WriteOrigin(const MoveOrigin& origin, ByteWriter* writer) {
  writer->Varint(origin.replicas_wanted);
  writer->Bytes(origin.primary_zone);
  writer->Varint(origin.members.size());
  for (const MoveOrigin::Member& member : origin.members) {
    writer->Bytes(member.id);
    writer->Bytes(member.zone);
    writer->Varint(member.weight);
  }
  writer->Bytes(std::string(origin.seats.begin(), origin.seats.end()));
}

MoveOrigin ReadOrigin(ByteReader* reader) {
  MoveOrigin origin;
  origin.replicas_wanted = ReadVarint32(reader);
  origin.primary_zone = reader->Bytes();
  const uint32_t count = ReadVarint32(reader);
  for (uint32_t i = 0; i < count && reader->ok(); ++i) {
    origin.members.push_back(
        {std::string(reader->Bytes()), std::string(reader->Bytes()), ReadVarint32(reader)});
  }
  const std::string_view seats = reader->Bytes();
  origin.seats.assign(seats.begin(), seats.end());
  return origin;
}

Colocation ReadColocation(ByteReader* reader) {
  const std::string_view patterns = reader->Bytes();
  auto colocation = Colocation::Parse(patterns);
  if (!colocation.ok() || colocation->text() != patterns) reader->Fail();
  return colocation.ok() ? *std::move(colocation) : Colocation();
}

// Of a topology that comes from a disk or a peer: a node could go by it, and plan its successors.
bool IsWithinLimits(const Topology& topology) {
  constexpr uint64_t kEpochMax = uint64_t{1} << 62;
  if (topology.nodes().empty()) return topology.epoch() == 0;
  return topology.epoch() <= kEpochMax && topology.replicas_wanted() >= 1 &&
         topology.replicas_wanted() <= kReplicasMax &&
         topology.ReplicasOf(0).size() <= kReplicasMax;
}

bool IdBefore(const NodeInfo& a, const NodeInfo& b) { return a.id < b.id; }

bool AllDifferent(std::span<const uint16_t> indexes) {
  for (size_t i = 0; i < indexes.size(); ++i) {
    if (std::ranges::count(indexes.subspan(i), indexes[i]) != 1) return false;
  }
  return true;
}

}  // namespace

MoveOrigin OriginOf(const Topology& topology) {
  MoveOrigin origin{topology.replicas_wanted(), topology.primary_zone(), {}, {}};
  for (const NodeInfo& node : topology.nodes())
    origin.members.push_back({node.id, node.zone, node.weight});
  return origin;
}

bool HasSameAddress(const NodeInfo& a, const NodeInfo& b) {
  return a.host == b.host && a.port == b.port && a.cluster_port == b.cluster_port &&
         a.peer_port == b.peer_port && a.http_port == b.http_port && a.tls_port == b.tls_port &&
         a.tls_cluster_port == b.tls_cluster_port;
}

Topology::Topology(uint64_t epoch, uint32_t replicas_wanted, uint32_t vnode_count,
                   std::vector<NodeInfo> nodes, std::vector<uint16_t> replicas,
                   uint64_t dealt_epoch, Colocation colocation, std::vector<uint16_t> next,
                   std::optional<ColocationChange> colocation_change, DatabaseMap databases,
                   std::string primary_zone, std::optional<MoveOrigin> origin)
    : epoch_(epoch),
      dealt_epoch_(dealt_epoch == 0 ? epoch : dealt_epoch),
      replicas_wanted_(replicas_wanted),
      vnode_count_(vnode_count),
      nodes_(std::move(nodes)),
      replicas_(std::move(replicas)),
      next_(std::move(next)),
      colocation_(std::move(colocation)),
      colocation_change_(std::move(colocation_change)),
      databases_(databases),
      primary_zone_(std::move(primary_zone)),
      origin_(std::move(origin)) {
  CHECK(Valid());
}

bool Topology::Valid() const {
  if (vnode_count_ < 1 || vnode_count_ > kSlots || nodes_.size() > kNodesMax) return false;
  if (dealt_epoch_ > epoch_ || (is_moving() && colocation_change_.has_value())) return false;
  for (const NodeInfo& node : nodes_) {
    if (node.weight < 1 || node.weight > kWeightMax) return false;
  }
  for (size_t i = 1; i < nodes_.size(); ++i) {
    if (!IdBefore(nodes_[i - 1], nodes_[i])) return false;
  }
  const auto leaving = static_cast<size_t>(std::ranges::count_if(nodes_, &NodeInfo::is_leaving));
  const size_t dealt = std::min<size_t>(replicas_wanted_, nodes_.size() - leaving);
  if (!is_moving()) return leaving == 0 && !origin_.has_value() && AreDealt(replicas_, dealt);
  return dealt > 0 && AreDealt(next_, dealt) && replicas_per_vnode() > 0 &&
         (is_recovering() ? AreSeated() : AreDealt(replicas_, replicas_per_vnode())) &&
         (!origin_.has_value() || HasValidOrigin());
}

// The move could be cancelled: what would be left is a topology.
bool Topology::HasValidOrigin() const {
  const std::vector<MoveOrigin::Member>& members = origin_->members;
  if (members.empty() || origin_->replicas_wanted > kReplicasMax) return false;
  std::vector<bool> was_member(nodes_.size());
  for (size_t i = 0; i < members.size(); ++i) {
    const auto index = IndexOf(members[i].id);
    if (!index.has_value() || (i > 0 && members[i - 1].id >= members[i].id)) return false;
    if (members[i].weight < 1 || members[i].weight > kWeightMax) return false;
    was_member[*index] = true;
  }
  if (is_recovering()) return true;
  return replicas_per_vnode() == std::min<size_t>(origin_->replicas_wanted, members.size()) &&
         std::ranges::all_of(replicas_, [&](uint16_t index) { return was_member[index]; });
}

// Each vnode has replicas, and they are a majority of its seats.
bool Topology::AreSeated() const {
  if (origin_->seats.size() != vnode_count_ || replicas_.size() != vnode_count_ * kReplicasMax)
    return false;
  const auto is_node = [this](uint16_t index) { return index < nodes_.size(); };
  for (uint32_t vnode = 0; vnode < vnode_count_; ++vnode) {
    const auto replicas = ReplicasOf(vnode);
    if (!std::ranges::all_of(replicas, is_node) || !AllDifferent(replicas)) return false;
    if (SeatsOf(vnode) < replicas.size() || SeatsOf(vnode) >= 2 * replicas.size()) return false;
  }
  return true;
}

bool Topology::AreDealt(const std::vector<uint16_t>& replicas, size_t per_vnode) const {
  if (replicas.size() != vnode_count_ * per_vnode) return false;
  const auto is_node = [this](uint16_t index) { return index < nodes_.size(); };
  if (!std::ranges::all_of(replicas, is_node)) return false;
  for (uint32_t vnode = 0; vnode < vnode_count_; ++vnode) {
    if (!AllDifferent(std::span(replicas).subspan(vnode * per_vnode, per_vnode))) return false;
  }
  return true;
}

std::optional<size_t> Topology::IndexOf(std::string_view id) const {
  auto found = std::ranges::lower_bound(nodes_, id, {}, &NodeInfo::id);
  if (found == nodes_.end() || found->id != id) return std::nullopt;
  return static_cast<size_t>(found - nodes_.begin());
}

bool Topology::HasSites() const {
  std::string_view first;
  for (const NodeInfo& node : nodes_) {
    if (first.empty()) first = node.zone;
    if (!node.zone.empty() && node.zone != first) return true;
  }
  return false;
}

std::pair<uint16_t, uint16_t> Topology::SlotsOf(uint32_t vnode) const {
  CHECK(vnode < vnode_count_);
  // The smallest slot with slot * vnode_count / kSlots == vnode.
  auto first_slot = [this](uint32_t v) { return (v * kSlots + vnode_count_ - 1) / vnode_count_; };
  return {static_cast<uint16_t>(first_slot(vnode)),
          static_cast<uint16_t>(first_slot(vnode + 1) - 1)};
}

std::span<const uint16_t> Topology::ReplicasOf(uint32_t vnode) const {
  CHECK(vnode < vnode_count_);
  size_t count = replicas_per_vnode();
  const auto replicas = std::span(replicas_).subspan(vnode * count, count);
  if (!is_recovering()) return replicas;
  return {replicas.begin(), std::ranges::find(replicas, kNoNode)};
}

std::span<const uint16_t> Topology::NextReplicasOf(uint32_t vnode) const {
  if (!is_moving()) return ReplicasOf(vnode);
  CHECK(vnode < vnode_count_);
  const size_t count = next_.size() / vnode_count_;
  return std::span(next_).subspan(vnode * count, count);
}

std::vector<uint16_t> Topology::PreferenceList(uint32_t vnode) const {
  std::vector<uint16_t> list;
  list.reserve(nodes_.size());
  std::vector<bool> listed(nodes_.size());
  auto add = [&](uint16_t index) {
    if (!listed[index]) list.push_back(index);
    listed[index] = true;
  };
  for (uint32_t step = 0; step < vnode_count_ && list.size() < nodes_.size(); ++step) {
    for (uint16_t index : ReplicasOf((vnode + step) % vnode_count_)) add(index);
  }
  // A node of very little weight may hold nothing at all.
  for (size_t index = 0; index < nodes_.size(); ++index) add(static_cast<uint16_t>(index));
  return list;
}

uint64_t Topology::AddressDigest() const {
  if (std::ranges::none_of(nodes_, HasMoved) && std::ranges::none_of(nodes_, IsFilling)) return 0;
  std::string bytes;
  ByteWriter writer(&bytes);
  for (const NodeInfo& node : nodes_) {
    writer.Bytes(node.id);
    writer.U64(node.address_ms);
    if (node.is_filling) writer.U8(1);
  }
  return Hash64(bytes);
}

std::string Topology::Encode() const {
  std::string bytes;
  ByteWriter writer(&bytes);
  const uint8_t version = FormatFor(*this);
  if (origin_.has_value()) {
    writer.U8(kOriginFollows);
    WriteOrigin(*origin_, &writer);
  }
  if (!primary_zone_.empty()) {
    writer.U8(kPrimaryZoneFollows);
    writer.Bytes(primary_zone_);
  }
  if (databases_ != DatabaseMap()) {
    writer.U8(kDatabasesFollow);
    databases_.Encode(writer);
  }
  writer.U8(version);
  writer.Varint(epoch_);
  writer.Varint(replicas_wanted_);
  writer.Varint(vnode_count_);
  if (version >= kFormatWithReplacements) writer.Varint(dealt_epoch_);
  if (version >= kFormatWithColocation) writer.Bytes(colocation_.text());
  if (colocation_change_.has_value()) {
    writer.Bytes(colocation_change_->other.text());
    writer.U8(colocation_change_->has_held ? 1 : 0);
  }
  if (is_moving()) writer.Varint(replicas_per_vnode());
  writer.Varint(nodes_.size());
  for (const NodeInfo& node : nodes_) WriteNode(node, version, &writer);
  for (uint16_t index : replicas_) writer.U16(index);
  for (uint16_t index : next_) writer.U16(index);
  return bytes;
}

absl::StatusOr<Topology> Topology::Decode(std::string_view bytes) {
  ByteReader reader(bytes);
  Topology topology;
  uint8_t version = reader.U8();
  if (version == kOriginFollows) {
    topology.origin_ = ReadOrigin(&reader);
    version = reader.U8();
  }
  if (version == kPrimaryZoneFollows) {
    topology.primary_zone_ = reader.Bytes();
    if (!topology.primary_zone_.empty()) version = reader.U8();
  }
  if (version == kDatabasesFollow) {
    DatabaseMap& databases = topology.databases_;
    if (DatabaseMap::Decode(reader, &databases) && databases != DatabaseMap())
      version = reader.U8();
  }
  if (version < kFormatWithoutTls || version > kFormatWithColocationChange) {
    return absl::InvalidArgumentError("a topology in a format that this version does not know");
  }
  topology.epoch_ = reader.Varint();
  topology.replicas_wanted_ = ReadVarint32(&reader);
  topology.vnode_count_ = ReadVarint32(&reader);
  topology.dealt_epoch_ = version >= kFormatWithReplacements ? reader.Varint() : topology.epoch_;
  if (version >= kFormatWithColocation) topology.colocation_ = ReadColocation(&reader);
  if (version == kFormatWithColocationChange) {
    ColocationChange& change = topology.colocation_change_.emplace();
    change.other = ReadColocation(&reader);
    const uint8_t has_held = reader.U8();
    if (has_held > 1) reader.Fail();
    change.has_held = has_held == 1;
  }
  const uint64_t moved_from = version == kFormatWithMoves ? reader.Varint() : 0;  // replicas
  uint32_t node_count = ReadVarint32(&reader);
  for (uint32_t i = 0; i < node_count && reader.ok(); ++i) {
    topology.nodes_.push_back(ReadNode(version, &reader));
  }
  // What is left is the replicas: two bytes each, so the input's own size bounds this.
  while (reader.remaining() > 0) topology.replicas_.push_back(reader.U16());
  std::vector<uint16_t>& replicas = topology.replicas_;
  const uint64_t present = moved_from * topology.vnode_count_;
  if (version == kFormatWithMoves && moved_from <= kNodesMax && present < replicas.size()) {
    topology.next_.assign(replicas.begin() + static_cast<ptrdiff_t>(present), replicas.end());
    replicas.resize(present);
  }
  if (!reader.AtEnd() || version != FormatFor(topology) || !topology.Valid() ||
      !IsWithinLimits(topology)) {
    return absl::InvalidArgumentError("a malformed topology");
  }
  return topology;
}

}  // namespace kindred
