#include "coordinator/transaction_parts.h"

#include <array>
#include <deque>
#include <map>
#include <set>
#include <utility>

#include "request/internal_commands.h"
#include "request/locate.h"
#include "resp/reply_parser.h"
#include "store/keys.h"

namespace kindred {

namespace {

const std::string& EmptyPut() {
  static const std::string kEncoded = [] {
    std::string bytes;
    ByteWriter out(&bytes);
    Change::Put({Kind::kString, kNever, {}}).Encode(out);
    return bytes;
  }();
  return kEncoded;
}

}  // namespace

TransactionParts::TransactionParts(std::shared_ptr<const Commands> whole, const Topology& topology,
                                   size_t keys_max)
    : whole_(std::move(whole)), keys_max_(keys_max) {
  AddNewKeys(topology);
}

void TransactionParts::AddNewKeys(const Topology& topology) {
  std::map<uint32_t, std::vector<size_t>> by_vnode;
  for (; keys_ < whole_->keys.size(); ++keys_) {
    by_vnode[topology.VnodeOf(SplitRecordKey(whole_->keys[keys_])->slot)].push_back(keys_);
  }
  for (const auto& [vnode, keys] : by_vnode) {
    for (size_t i = 0; i < keys.size(); ++i) {
      if (i % keys_max_ == 0) parts_.emplace_back();
      parts_.back().push_back(keys[i]);
    }
  }
}

std::shared_ptr<const Commands> TransactionParts::HoldOf(size_t part, const std::string& decision,
                                                         const Turn& turn) const {
  return ReadOf(part, RecordRow(), decision, turn);
}

std::shared_ptr<const Commands> TransactionParts::QueueOf(size_t part, const std::string& decision,
                                                          const Turn& turn) const {
  return ReadOf(part, QueueRow(), decision, turn);
}

std::shared_ptr<const Commands> TransactionParts::ReadOf(size_t part, const CommandRow& row,
                                                         const std::string& decision,
                                                         const Turn& turn) const {
  std::deque<std::array<std::string_view, 2>> args;
  std::vector<Request::Command> reads;
  for (size_t i : parts_[part]) {
    const auto key = SplitRecordKey(whole_->keys[i]);
    args.push_back({row.name, key->key});
    reads.push_back({&row, args.back(), key->db});
  }
  return LocateCommands(turn.view->topology(), reads, {}, true, whole_->protocol, decision);
}

bool TransactionParts::ReadHeld(size_t part, std::string_view reply, std::span<Record> seen) const {
  ReplyNode records;
  const auto used = ParseReply(reply, &records);
  const std::vector<size_t>& keys = parts_[part];
  if (!used.ok() || !used->has_value() || records.items.size() != keys.size()) return false;
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!RecordOfReply(records.items[i], &seen[keys[i]])) return false;
  }
  return true;
}

std::shared_ptr<const Commands> TransactionParts::WriteOf(size_t part, const std::string& decision,
                                                          std::span<const Record> seen,
                                                          std::span<const Change> changes,
                                                          const Rules& rules,
                                                          const Turn& turn) const {
  const std::vector<size_t>& keys = parts_[part];
  std::vector<std::string> encoded(keys.size());
  std::vector<std::array<std::string_view, 3>> args(keys.size()), makes(keys.size());
  std::vector<Request::Command> writes;
  std::vector<Request::Watch> watches;
  for (size_t i = 0; i < keys.size(); ++i) {
    const auto key = SplitRecordKey(whole_->keys[keys[i]]);
    watches.push_back({key->key, key->db, WatchedState::Of(seen[keys[i]], turn.time_ms)});
    const bool existed = watches.back().state.existed;
    const Change& change = changes[keys[i]];
    if (change.what == Change::What::kNone) continue;
    // It was made and deleted again, which has to fail a WATCH.
    if (change.what == Change::What::kDelete && !existed) {
      makes[i] = {ChangeRow().name, key->key, EmptyPut()};
      writes.push_back({&ChangeRow(), makes[i], key->db});
    }
    ByteWriter out(&encoded[i]);
    change.Encode(out);
    args[i] = {ChangeRow().name, key->key, encoded[i]};
    writes.push_back({&ChangeRow(), args[i], key->db});
  }
  if (!writes.empty() && !rules.keep_unchanged) watches.clear();
  return LocateCommands(turn.view->topology(), writes, watches, true, whole_->protocol, decision);
}

std::vector<Peer> TransactionParts::NodesToTell(const ClusterView& view) const {
  if (!view.is_large() || view.topology().is_moving())
    return {view.members().begin(), view.members().end()};
  std::set<Peer> peers;
  for (const auto& part : parts_) {
    const ReplicaSet& replicas = view.ReplicasOf(view.VnodeOfRecordKey(whole_->keys[part.front()]));
    peers.insert(replicas.begin(), replicas.end());
  }
  return {peers.begin(), peers.end()};
}

}  // namespace kindred
