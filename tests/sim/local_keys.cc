#include "tests/sim/local_keys.h"

#include <algorithm>

namespace kindred {

void LocalKeys::Run(size_t node) {
  Random& random = world_.random();
  Consistency local;
  local.read = local.write = Level::LocalQuorum();
  Access access{random.Below(2), world_.SiteOf(node), world_.now_us()};
  const std::string key = Keys()[access.key];
  if (random.Chance(0.55)) {
    const auto check = [this, access](OpOutcome outcome, const ReplyNode& reply) {
      if (outcome != OpOutcome::kDone) return;
      if (access.key == 1) return CheckRead(access, reply.text);
      if (reply.items[1].items.empty()) CheckRead(access, "");
      for (const ReplyNode& value : reply.items[1].items) CheckRead(access, value.text);
    };
    return world_.Command(node, {access.key == 0 ? "siblings" : "get", key}, local, timeout_ms_,
                          calls_.Hear(node, check));
  }
  std::vector<std::string> args = {"del", key};
  if (access.key == 0 || random.Chance(0.6)) {
    access.value = "local" + std::to_string(writes_.size());
    args = {"set", key, access.value};
  }
  const auto note = [this, index = writes_.size()](OpOutcome outcome, const ReplyNode&) {
    if (outcome == OpOutcome::kDone) writes_[index].acked_us = world_.now_us();
    writes_[index].is_refused = outcome == OpOutcome::kRefused;
  };
  writes_.push_back(access);
  world_.Command(node, args, local, timeout_ms_, calls_.Hear(node, note));
}

void LocalKeys::CheckRead(const Access& read, const std::string& value) {
  uint64_t replaced_before_us = 0;
  for (const Access& write : writes_) {
    if (write.key != read.key || write.site != read.site || write.acked_us >= read.start_us)
      continue;
    replaced_before_us = std::max(replaced_before_us, write.start_us);
  }
  const auto explains = [&](const Access& write) {
    return write.key == read.key && write.value == value && !write.is_refused &&
           (write.site != read.site || write.acked_us >= replaced_before_us);
  };
  const bool is_unwritten = value.empty() && replaced_before_us == 0;
  if (!IsPromised() || is_unwritten || std::ranges::any_of(writes_, explains)) return;
  calls_.Complain("a local read of " + Keys()[read.key] + " at " + std::to_string(read.start_us) +
                  " us shows '" + value + "', which was replaced or refused");
}

std::string LocalKeys::Wrong(const std::vector<std::string>& values) const {
  for (const Access& write : writes_) {
    if (!IsPromised() || write.key != 0 || write.acked_us == UINT64_MAX) continue;
    const auto stands_for_it = [&](const Access& other) {
      return other.acked_us >= write.start_us && std::ranges::count(values, other.value) > 0;
    };
    if (std::ranges::none_of(writes_, stands_for_it))
      return "acknowledged and lost: " + write.value;
  }
  return calls_.wrong();
}

}  // namespace kindred
