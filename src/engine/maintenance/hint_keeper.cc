#include "maintenance/hint_keeper.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "request/fallback_nodes.h"
#include "store/keys.h"

namespace kindred {
namespace {

constexpr size_t kIdBytes = 40;  // of a node
constexpr uint64_t kGiveUpEveryMs = 10'000;
constexpr size_t kLookedAtMax = 1000;  // hints for one node at a time
// The numbers of a primary's rounds, which are answered likewise, have a bit below this.
constexpr int kNumberShift = 13;

bool IsWellFormed(const Hint& hint) {
  const auto fields = SplitRecordKey(hint.key);
  return fields.has_value() && fields->db < Stripe::kDatabases && !hint.targets.empty() &&
         !hint.record.versions.empty() &&
         std::ranges::all_of(hint.targets,
                             [](const std::string& id) { return id.size() == kIdBytes; });
}

}  // namespace

HintKeeper::HintKeeper(const Deps& deps) : deps_(deps), delivery_(deps.settings.hint_rate_bytes) {}

void HintKeeper::OnHint(LinkId link, const Hint& hint, const Turn& turn) {
  if (!IsWellFormed(hint) || !deps_.clock.HearRecord(hint.record, turn.now_ms)) return;
  const Version& newest = hint.record.versions.front();
  const bool is_dead = newest.dot.time <= deps_.flushes.flushed(DbOf(hint.key));
  std::optional<uint64_t> after;
  const uint32_t vnode = turn.view->VnodeOfRecordKey(hint.key);
  // A sender with another topology may take any node for a fallback. That node accepts only until
  // it has announced for which vnodes it may have hints.
  const bool is_eligible = FallbackNodes::AreAllEligible(*turn.view) ||
                           FallbackNodes::Eligible(*turn.view, vnode).Has(kSelf) ||
                           Sabotaged(deps_.settings.rules.fixed_stand_ins);
  if (!is_dead && !deps_.disk.failed() && !deps_.disk.full()) {
    std::lock_guard lock(deps_.stripes.OfVnode(vnode).mutex());
    if (deps_.cluster.IsDisplaced(hint.key)) return;
    after = deps_.hints.Keep(hint.targets, hint.key, hint.record, hint.is_only_copy, turn.time_ms,
                             is_eligible ? turn.view->epoch() : 0);
  }
  if (after.has_value()) {
    turn.out->answers.push_back({link, *after, Ack{hint.id}});
    return;
  }
  Nack nack;
  nack.id = hint.id;
  nack.clock = deps_.clock.last();
  nack.db = DbOf(hint.key);
  nack.flushed = deps_.flushes.flushed(nack.db);
  turn.out->answers.push_back({link, 0, std::move(nack)});
}

void HintKeeper::OnAck(uint64_t id, const Turn& turn) {
  const auto sent = delivery_.OnAnswer(id >> kNumberShift);
  if (!sent.has_value()) return;
  deps_.hints.Drop(sent->target, sent->key, sent->number);
  Deliver(sent->target, turn);
}

void HintKeeper::OnNack(const Nack& nack, const Turn& turn) {
  delivery_.OnAnswer(nack.id >> kNumberShift);
  deps_.clock.Hear(nack.clock, turn.now_ms);
}

void HintKeeper::OnTick(const Turn& turn) {
  if (turn.loop != 0 || deps_.hints.IsEmpty()) return;
  delivery_.OnTick(turn.now_ms);
  for (const std::string& target : deps_.hints.Targets()) Deliver(target, turn);
  if (turn.now_ms < give_up_at_ms_) return;
  give_up_at_ms_ = turn.now_ms + kGiveUpEveryMs;
  deps_.hints.GiveUpLate(turn.time_ms);
}

void HintKeeper::Deliver(const std::string& target, const Turn& turn) {
  for (size_t i = 0; i < kLookedAtMax; ++i) {
    const auto behind = delivery_.NextAfter(target, turn.now_ms);
    if (!behind.has_value()) return;
    auto due = deps_.hints.Next(target, *behind);
    if (!due.has_value()) return delivery_.OnEnd(target, turn.now_ms);
    const auto to = AddresseeOf(target, due->key, turn);
    if (to == kSelf) DeliverHere(*due, turn);
    if (to.value_or(kSelf) == kSelf) {
      delivery_.PassOver(target, std::move(due->key));
      continue;
    }
    // No tombstone of the key was collected while the hint existed, because the Settler asks for
    // hints first (maintenance/settler.h). So the hint may pass the fence with the current time.
    const uint64_t as_of = deps_.clock.Peek(turn.now_ms);
    if (Sabotaged(deps_.settings.rules.hints_until_ack)) {
      deps_.hints.Drop(target, due->key, due->number);
    }
    const uint64_t id = delivery_.OnSent({target, due->key, due->number}, due->bytes, turn.now_ms);
    turn.out->sends.push_back({*to, turn.loop,
                               Replicate{id << kNumberShift, std::move(due->key),
                                         std::move(due->record), as_of, turn.view->dealt_epoch()}});
  }
}

// Nothing: it cannot be delivered now.
std::optional<Peer> HintKeeper::AddresseeOf(const std::string& target, const std::string& key,
                                            const Turn& turn) {
  const ClusterView& view = *turn.view;
  std::vector<std::string> ids;
  for (uint16_t node : view.topology().NextReplicasOf(turn.view->VnodeOfRecordKey(key))) {
    if (view.IsVacant(view.PeerOfNode(node))) continue;
    ids.push_back(view.topology().nodes()[node].id);
    if (ids.back() != target) continue;
    const Peer peer = view.PeerOfNode(node);
    return view.TakesCopies(peer) && !view.refuses_writes(peer) ? std::optional(peer)
                                                                : std::nullopt;
  }
  if (Sabotaged(deps_.settings.rules.hints_for_all)) ids.resize(1);
  if (!ids.empty()) deps_.hints.Readdress(target, key, ids);
  return std::nullopt;
}

// The record is logged before the hint's deletion, so a crash cannot lose both.
void HintKeeper::DeliverHere(Hints::Due due, const Turn& turn) {
  Stripe& stripe = deps_.stripes.OfVnode(turn.view->VnodeOfRecordKey(due.key));
  std::lock_guard lock(stripe.mutex());
  CachedRecord* entry = deps_.loader.FindOrDefer(
      stripe, due.key, [&] { return [this, due](const Turn& then) { DeliverHere(due, then); }; });
  const bool stays = turn.view->ReplicasOf(turn.view->VnodeOfRecordKey(due.key)).Stays(kSelf);
  if (entry == nullptr || !stays || !deps_.hints.Has(due.key)) return;
  const Replicate copy{0, due.key, std::move(due.record), deps_.clock.Peek(turn.now_ms)};
  if (deps_.loader.TakeCopy(stripe, *entry, copy, turn).message.Is<Ack>()) {
    deps_.hints.Drop(deps_.cluster.self_id(), due.key, due.number);
  }
}

}  // namespace kindred
