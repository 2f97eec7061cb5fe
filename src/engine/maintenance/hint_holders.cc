#include "maintenance/hint_holders.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "request/fallback_nodes.h"

namespace kindred {

namespace {

constexpr char kHintHoldersKey[] = "hint-holders";
constexpr uint64_t kHoldersPauseMax = 8;  // heartbeats

void AddVnode(uint32_t vnode, std::string* set) {
  (*set)[vnode / 8] = static_cast<char>((*set)[vnode / 8] | 1 << vnode % 8);
}

const std::string& IdOfHolder(Peer member, const ClusterView& view) {
  return view.topology().nodes()[view.NodeIndexOf(member)].id;
}

}  // namespace

HintHolders::HintHolders(const Settings& settings, Store& store, Hints& hints)
    : settings_(settings), store_(store), hints_(hints) {
  if (store.Load(Column::kMeta, kHintHoldersKey, &stored_) != Found::kFound) return;
  ByteReader in(stored_);
  epoch_ = in.U64();
  while (in.ok() && in.remaining() > 0) {
    const std::string id(in.Bytes());
    sets_[id] = in.Bytes();
  }
  if (!in.ok()) epoch_ = 0;
}

bool HintHolders::MayHold(Peer member, uint32_t vnode, const ClusterView& view) const {
  std::lock_guard lock(mutex_);
  if (epoch_ != view.epoch() || eligible_.empty()) return true;
  const Sets& sets = Sabotaged(settings_.rules.former_stand_ins) ? eligible_ : sets_;
  const auto found = sets.find(IdOfHolder(member, view));
  return found == sets.end() || (found->second[vnode / 8] >> vnode % 8 & 1) != 0;
}

void HintHolders::OnTick(const Turn& turn) {
  const ClusterView& view = *turn.view;
  if (settings_.settle_after_ms == 0) return;
  std::lock_guard lock(mutex_);
  if (FallbackNodes::AreAllEligible(view)) {
    if (std::exchange(epoch_, 0) != 0) StoreLocked();
    return;
  }
  if (epoch_ != view.epoch() || eligible_.empty()) EnterEpochLocked(view);
  if (turn.now_ms < ask_at_ms_) return;
  ask_at_ms_ = turn.now_ms + settings_.heartbeat_ms * std::min(++rounds_, kHoldersPauseMax);
  NarrowOwnLocked(view);
  AskLocked(turn);
  StoreLocked();
}

void HintHolders::EnterEpochLocked(const ClusterView& view) {
  const Topology& topology = view.topology();
  const size_t bytes = (topology.vnode_count() + 7) / 8;
  eligible_.clear();
  for (const NodeInfo& node : topology.nodes()) eligible_[node.id].resize(bytes);
  for (uint32_t vnode = 0; vnode < topology.vnode_count(); ++vnode) {
    for (Peer peer : FallbackNodes::Eligible(view, vnode))
      AddVnode(vnode, &eligible_[IdOfHolder(peer, view)]);
  }
  const bool follows = epoch_ != 0 && view.epoch() - epoch_ <= 1;
  Sets before = std::exchange(sets_, eligible_);
  for (auto& [id, set] : sets_) {
    // A new member has come with an empty disk.
    const std::string& earlier = before.try_emplace(id, set).first->second;
    const bool is_known = follows && earlier.size() == bytes;
    for (size_t i = 0; i < bytes; ++i)
      set[i] = static_cast<char>(is_known ? set[i] | earlier[i] : 0xff);
  }
  epoch_ = view.epoch();
  hints_.RefuseBeforeEpoch(epoch_);
  rounds_ = ask_at_ms_ = 0;
}

void HintHolders::NarrowOwnLocked(const ClusterView& view) {
  const std::string& id = IdOfHolder(kSelf, view);
  std::string& own = sets_[id];
  if (own == eligible_[id]) return;
  own = eligible_[id];
  hints_.FindKey([&](std::string_view key) {
    AddVnode(view.VnodeOfRecordKey(key), &own);
    return false;
  });
}

// Each member is asked about itself. About those that are away, the others are asked in turn.
void HintHolders::AskLocked(const Turn& turn) {
  HoldersAsk about_away{{}, epoch_};
  std::vector<Peer> reached;
  for (Peer peer : turn.view->members()) {
    if (peer == kSelf) continue;
    const std::string& id = IdOfHolder(peer, *turn.view);
    const bool may_shrink = sets_[id] != eligible_[id];
    if (turn.view->link_up(peer)) {
      reached.push_back(peer);
      if (may_shrink) turn.out->sends.push_back({peer, 0, HoldersAsk{{id}, epoch_}});
    } else if (may_shrink) {
      about_away.nodes.push_back(id);
    }
  }
  if (about_away.nodes.empty() || reached.empty()) return;
  turn.out->sends.push_back({reached[rounds_ % reached.size()], 0, std::move(about_away)});
}

// The answer waits for the disk: a crash must not bring back a delivered hint, or the last epoch.
void HintHolders::OnAsk(LinkId link, const HoldersAsk& ask, const Turn& turn) const {
  std::lock_guard lock(mutex_);
  if (ask.at_epoch != epoch_ || ask.nodes.size() > eligible_.size()) return;
  HoldersTell tell{{}, epoch_};
  for (const std::string& id : ask.nodes) {
    if (const auto found = sets_.find(id); found != sets_.end())
      tell.items.push_back({id, found->second});
  }
  turn.out->answers.push_back({link, store_.last_sequence(), std::move(tell)});
}

void HintHolders::OnTell(const HoldersTell& tell) {
  std::lock_guard lock(mutex_);
  if (tell.at_epoch != epoch_) return;
  for (const auto& [id, told] : tell.items) {
    const auto found = sets_.find(id);
    if (found == sets_.end() || found->second.size() != told.size()) continue;
    std::string& set = found->second;
    for (size_t i = 0; i < set.size(); ++i) set[i] = static_cast<char>(set[i] & told[i]);
  }
}

void HintHolders::StoreLocked() {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U64(epoch_);
  for (const auto& [id, set] : sets_) {
    out.Bytes(id);
    out.Bytes(set);
  }
  if (bytes == stored_) return;
  stored_ = bytes;
  Batch batch;
  batch.Put(Column::kMeta, kHintHoldersKey, std::move(bytes));
  store_.Commit(std::move(batch));
}

}  // namespace kindred
