// The data format that the cluster has finalized (cluster/members_finalize.cc).
#include <algorithm>
#include <utility>

#include "base/upgrade.h"
#include "fmt/format.h"
#include "state/boot.h"
#include "state/cluster_state.h"

namespace kindred {

bool ClusterState::IsUpgraded(std::string_view node_id) const {
  std::lock_guard lock(mutex_);
  return node_id == self_.id || peer_versions_.ToldBy(node_id) >= kMessageVersion;
}

uint8_t ClusterState::finalized_format() const {
  std::lock_guard lock(mutex_);
  return finalized_format_;
}

bool ClusterState::is_new() const {
  std::lock_guard lock(mutex_);
  return is_new_;
}

bool ClusterState::is_finalized() const {
  std::lock_guard lock(mutex_);
  return is_new_ || finalized_format_ == kFormatAfterFinalize;
}

void ClusterState::Finalize() {
  std::lock_guard lock(mutex_);
  FinalizeLocked(kFormatAfterFinalize);
}

void ClusterState::FinalizeIfNew() {
  std::lock_guard lock(mutex_);
  if (is_new_) FinalizeLocked(kFormatAfterFinalize);
}

void ClusterState::NoteFounding() {
  std::lock_guard lock(mutex_);
  if (is_new_) formats_to_join_[kSelf] = kFormatAfterFinalize;
}

void ClusterState::OnFinalizedFormat(Peer from, uint8_t format) {
  if (format != kFormatAfterFinalize || Sabotaged(deps_.settings.rules.learn_finalized)) return;
  std::lock_guard lock(mutex_);
  if (view_->is_alone()) {
    formats_to_join_[from] = format;
  } else if (view_->IsMember(from)) {
    FinalizeLocked(format);
  }
}

std::string ClusterState::WhyTooOld(uint8_t version) const {
  if (version >= kMessageVersion || Sabotaged(deps_.settings.rules.refuse_old_release)) return {};
  return fmt::format(
      "the cluster is finalized at data format {}, which a node of peer protocol {} cannot use: "
      "start that node with the release that the members run",
      kFormatAfterFinalize, version);
}

void ClusterState::FinalizeLocked(uint8_t format) {
  if (format <= finalized_format_) return;
  finalized_format_ = format;
  is_new_ = false;
  Batch batch;
  AddFinalizedFormat(format, &batch);
  deps_.store.Commit(std::move(batch));
}

// Only members count, because a seed may belong to another cluster.
void ClusterState::EnterClusterLocked(Batch* batch) {
  if (is_new_ && Sabotaged(deps_.settings.rules.only_founders_finalize))
    finalized_format_ = kFormatAfterFinalize;
  for (const NodeInfo& node : topology_->nodes())
    finalized_format_ = std::max(finalized_format_, formats_to_join_[PeerOfLocked(node.id)]);
  formats_to_join_.clear();
  is_new_ = false;
  AddFinalizedFormat(finalized_format_, batch);
}

}  // namespace kindred
