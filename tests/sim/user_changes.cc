#include "tests/sim/user_changes.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "base/check.h"
#include "resp/reply_parser.h"

namespace kindred {
namespace {

// A longer history only makes the search longer.
constexpr size_t kUserChangesMax = 60;

}  // namespace

void UserChanges::Run(size_t node) {
  if (history_.size() >= kUserChangesMax) return;
  const size_t index = history_.size();
  Op& op = history_.emplace_back();
  op.key = "users";
  op.kind = world_.random().Chance(0.25) ? OpKind::kRead : OpKind::kGetSet;
  if (op.kind == OpKind::kGetSet) op.arg = "user u" + std::to_string(index);
  op.start = op.end = world_.now_us();
  op.outcome = OpOutcome::kUnknown;  // it stays so if the node dies
  const auto base_time = std::make_shared<uint64_t>(0);
  const auto edit = [this, node, base_time, text = op.arg](const std::string& users) {
    *base_time = world_.node(node).shared().roster().snapshot().roster->time();
    return text.empty() ? users : text;
  };
  const auto done = [this, index, node, base_time,
                     links =
                         world_.node(node).shared().cluster().links()](const std::string& reply) {
    OnReply(index, reply);
    CheckInForce(index, node, links, *base_time);
  };
  world_.ChangeUsers(node, edit, timeout_ms_, done);
}

void UserChanges::OnReply(size_t index, const std::string& reply) {
  world_.Trace("reply to change of users " + std::to_string(index) + " " + reply);
  ReplyNode parsed;
  const auto used = ParseReply(reply, &parsed);
  CHECK(used.ok() && used->has_value());
  Op& op = history_[index];
  op.end = world_.now_us();
  if (!reply.starts_with('-')) {
    op.outcome = OpOutcome::kDone;
    if (!parsed.text.empty()) op.value = parsed.text;
  } else if (reply.find("may still take effect") == std::string::npos) {
    op.outcome = OpOutcome::kRefused;
  }
}

// A node that is silent is waited for until the deadline only, and one whose clock is far off takes
// no roster.
void UserChanges::CheckInForce(size_t index, size_t node,
                               const std::vector<ClusterState::PeerLink>& links_before,
                               uint64_t base_time) {
  const Op& op = history_[index];
  const bool is_in_time = op.end - op.start < (timeout_ms_ - 1) * 1000;
  const bool is_changed = op.outcome == OpOutcome::kDone && op.kind == OpKind::kGetSet;
  if (!is_changed || !is_in_time || world_.clocks()) return;
  Shared& asked = world_.node(node).shared();
  for (const ClusterState::PeerLink& link : asked.cluster().links()) {
    const bool was_linked =
        std::ranges::any_of(links_before, [&](const ClusterState::PeerLink& before) {
          return before.peer == link.peer && before.since_ms == link.since_ms;
        });
    for (size_t other = 0; was_linked && other < world_.size(); ++other) {
      if (!world_.node(other).up() || asked.cluster().IdOf(link.peer) != world_.node(other).id())
        continue;
      if (world_.node(other).shared().roster().snapshot().roster->time() > base_time) continue;
      wrong_ = op.arg + " was answered before node " + std::to_string(other) + " had it";
    }
  }
}

std::string UserChanges::Wrong() const {
  if (!wrong_.empty() || history_.empty() || world_.has_nodes_aside()) return wrong_;
  std::optional<RosterVersion> first;
  for (size_t node = 0; node < world_.size(); ++node) {
    if (!world_.can_serve_clients(node) || world_.node(node).shared().cluster().is_replaced())
      continue;
    const RosterVersion version = world_.node(node).shared().roster().snapshot().roster->version();
    if (first.value_or(version) != version) return "the nodes' users did not converge";
    first = version;
  }
  return {};
}

}  // namespace kindred
