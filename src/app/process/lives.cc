#include "process/lives.h"

#include <string>

#include "directory/successor.h"
#include "process/succession.h"
#include "system/log.h"

namespace kindred {

absl::Status Lives::Run() {
  if (absl::Status status = ResumePromotion(config_.data_dir()); !status.ok()) return status;
  if (HasSuccessor(config_.data_dir())) role_ = Role::kSuccessor;  // it may be a member already
  if (role_ != Role::kSuccessor && IsOutdated(config_.data_dir()))
    KeepAsOutdated(config_.data_dir());
  while (true) {
    const auto end = role_ == Role::kSuccessor ? RunSuccessor() : RunNode();
    if (end.has_value()) return *end;
  }
}

std::optional<absl::Status> Lives::RunNode() {
  ServerProcess life(role_ == Role::kJoiner ? ConfigToJoin(config_, join_target_) : config_,
                     identity_, store_files_, background_, joins_, role_);
  absl::Status status = life.Run();
  if (life.wants_successor()) {
    Log(LogLevel::kWarning, "data is damaged: {}", std::string(status.message()));
    config_ = life.config();
    role_ = Role::kSuccessor;
  } else if (life.refill().has_value()) {
    Log(LogLevel::kWarning, "{}; this node is refilled", std::string(status.message()));
    config_ = life.config();
    refill_ = life.refill();
    SetOutdated(config_.data_dir(), true);
    role_ = Role::kSuccessor;
  } else if (life.join_target().has_value()) {
    config_ = life.config();
    join_target_ = *life.join_target();
    role_ = Role::kJoiner;
  } else if (!life.has_failed_to_join()) {
    return status;
  } else if (!life.may_be_member()) {
    joins_.Fail(std::string(status.message()));
    Log(LogLevel::kWarning, "this node is alone again: {}", joins_.trouble());
    role_ = Role::kNode;
  }
  return {};
}

std::optional<absl::Status> Lives::RunSuccessor() {
  const std::string dir = config_.data_dir();
  const auto join_target = refill_.has_value() ? *refill_ : JoinTargetOfSuccessor(dir);
  absl::Status status = join_target.status();
  if (join_target.ok()) {
    ServerProcess life(ConfigToJoin(config_, *join_target), identity_, store_files_, background_,
                       joins_, role_);
    status = life.Run();
    if (life.told_to_end()) return status;
    if (life.has_failed_to_join() && life.may_be_member()) return {};
  }
  const bool is_outdated = std::exchange(refill_, std::nullopt).has_value() || IsOutdated(dir);
  if (!status.ok() && is_outdated) {
    Log(LogLevel::kWarning, "this node was not refilled: {}", std::string(status.message()));
    DiscardSuccessor(dir);
    role_ = Role::kNode;
    return {};
  }
  if (!status.ok()) {
    LogNoSuccessor(status);
    role_ = Role::kDamaged;
    return {};
  }
  if (status = PromoteSuccessor(dir); !status.ok()) return status;
  Log(LogLevel::kWarning,
      "all data will be copied from the other nodes; the old files are in {}, which can be deleted "
      "when the copy is complete",
      is_outdated ? KeepAsOutdated(dir) : DamagedDir(dir));
  if (!is_outdated) ++identity_.damaged_stores;
  role_ = Role::kNode;
  return {};
}

}  // namespace kindred
