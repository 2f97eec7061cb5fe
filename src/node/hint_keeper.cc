#include "node/hint_keeper.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "node/node.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr size_t kIdBytes = 40;  // of a node
constexpr uint64_t kGiveUpEveryMs = 10'000;
constexpr size_t kLookedAtMax = 1000;  // hints for one node at a time
// The numbers of a primary's rounds, which are answered likewise, have a bit below this.
constexpr int kNumberShift = 13;

bool IsWellFormed(const Hint& hint) {
  const auto parts = SplitRecordKey(hint.key);
  return parts.has_value() && parts->db < Stripe::kDatabases && !hint.targets.empty() &&
         !hint.record.versions.empty() &&
         std::ranges::all_of(hint.targets,
                             [](const std::string& id) { return id.size() == kIdBytes; });
}

}  // namespace

HintKeeper::HintKeeper(Node& node, Shared& shared)
    : node_(node), shared_(shared), delivery_(shared.settings().hint_rate_bytes) {}

void HintKeeper::OnHint(LinkId link, const Hint& hint, const Turn& turn) {
  if (!IsWellFormed(hint) || !shared_.clock().HearRecord(hint.record, turn.now_ms)) return;
  const Version& newest = hint.record.versions.front();
  const bool is_dead = newest.dot.time <= shared_.flushed(DbOf(hint.key));
  std::optional<uint64_t> after;
  if (!is_dead && !shared_.disk_failed() && !shared_.disk_full()) {
    const uint32_t stripe = shared_.StripeOf(node_.VnodeOfRecordKey(hint.key));
    std::lock_guard lock(shared_.stripe(stripe).stripe.mutex());
    if (shared_.IsDisplaced(hint.key)) return;
    after =
        shared_.hints().Keep(hint.targets, hint.key, hint.record, hint.is_only_copy, turn.time_ms);
  }
  if (after.has_value()) {
    turn.out->answers.push_back({link, *after, Ack{hint.id}});
    return;
  }
  Nack nack;
  nack.id = hint.id;
  nack.clock = shared_.clock().last();
  nack.db = DbOf(hint.key);
  nack.flushed = shared_.flushed(nack.db);
  turn.out->answers.push_back({link, 0, std::move(nack)});
}

void HintKeeper::OnAck(uint64_t id) {
  const auto sent = delivery_.OnAnswer(id >> kNumberShift);
  if (sent.has_value()) shared_.hints().Drop(sent->target, sent->key, sent->number);
}

void HintKeeper::OnNack(const Nack& nack, const Turn& turn) {
  delivery_.OnAnswer(nack.id >> kNumberShift);
  shared_.clock().Hear(nack.clock, turn.now_ms);
}

void HintKeeper::OnTick(const Turn& turn) {
  if (node_.loop() != 0 || shared_.hints().IsEmpty()) return;
  delivery_.OnTick(turn.now_ms);
  for (const std::string& target : shared_.hints().Targets()) Deliver(target, turn);
  if (turn.now_ms < give_up_at_ms_) return;
  give_up_at_ms_ = turn.now_ms + kGiveUpEveryMs;
  shared_.hints().GiveUpLate(turn.time_ms);
}

void HintKeeper::Deliver(const std::string& target, const Turn& turn) {
  for (size_t i = 0; i < kLookedAtMax; ++i) {
    const auto behind = delivery_.NextAfter(target, turn.now_ms);
    if (!behind.has_value()) return;
    auto due = shared_.hints().Next(target, *behind);
    if (!due.has_value()) return delivery_.OnEnd(target, turn.now_ms);
    const auto to = AddresseeOf(target, due->key, turn);
    if (to == kSelf) DeliverHere(*due, turn);
    if (to.value_or(kSelf) == kSelf) {
      delivery_.PassOver(target, std::move(due->key));
      continue;
    }
    // All that was let go of is younger than it, as whoever lets go asks for hints first
    // (node/settler.h): so it is as good as if it was gathered now.
    const uint64_t as_of = shared_.clock().Peek(turn.now_ms);
    if (!shared_.settings().rules.hints_until_ack) {
      shared_.hints().Drop(target, due->key, due->number);
    }
    const uint64_t id = delivery_.OnSent({target, due->key, due->number}, due->bytes, turn.now_ms);
    turn.out->sends.push_back({*to, node_.loop(),
                               Replicate{id << kNumberShift, std::move(due->key),
                                         std::move(due->record), as_of, turn.view->dealt_epoch()}});
  }
}

// Nothing: it cannot be delivered now.
std::optional<Peer> HintKeeper::AddresseeOf(const std::string& target, const std::string& key,
                                            const Turn& turn) {
  const ClusterView& view = *turn.view;
  std::vector<std::string> ids;
  for (uint16_t node : view.topology().NextReplicasOf(node_.VnodeOfRecordKey(key))) {
    ids.push_back(view.topology().nodes()[node].id);
    if (ids.back() != target) continue;
    const Peer peer = view.PeerOfNode(node);
    return view.alive(peer) && !view.refuses_writes(peer) ? std::optional(peer) : std::nullopt;
  }
  if (!shared_.settings().rules.hints_for_all) ids.resize(1);
  shared_.hints().Readdress(target, key, ids);
  return std::nullopt;
}

// The hint goes from the same log that the record has come into before.
void HintKeeper::DeliverHere(Hints::Due due, const Turn& turn) {
  Stripe& stripe = shared_.stripe(shared_.StripeOf(node_.VnodeOfRecordKey(due.key))).stripe;
  std::lock_guard lock(stripe.mutex());
  CachedRecord* entry = node_.FindOrDefer(
      stripe, due.key, [&] { return [this, due](const Turn& then) { DeliverHere(due, then); }; });
  const bool stays = turn.view->ReplicasOf(node_.VnodeOfRecordKey(due.key)).Stays(kSelf);
  if (entry == nullptr || !stays || !shared_.hints().Has(due.key)) return;
  const Replicate copy{0, due.key, std::move(due.record), shared_.clock().Peek(turn.now_ms)};
  if (std::holds_alternative<Ack>(node_.TakeCopy(stripe, *entry, copy).message)) {
    shared_.hints().Drop(shared_.self_id(), due.key, due.number);
  }
}

}  // namespace kindred
