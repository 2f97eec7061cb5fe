#include "routing/part_sender.h"

#include <algorithm>

#include "base/check.h"
#include "base/excused.h"
#include "routing/key_reader.h"

namespace kindred {

namespace {

// A part is closed when it reaches one of these. Two parts that wait for locks at one primary can
// deadlock until one times out, so that step has a much higher bound.
constexpr size_t kPartKeysMax = 512;
constexpr size_t kLockedPartKeysMax = 16'384;
constexpr size_t kPartBytesMax = size_t{128} << 10;
constexpr size_t kLaneKeysMax = 1024;  // under way at a time, about
// A large share counts as more keys. So does a read that a part has left out, as it may be large.
constexpr size_t kBytesPerLaneKey = size_t{8} << 10;
constexpr size_t kLeftOutReadKeys = 64;

}  // namespace

PartSender::PartSender(Router& router, const Rules& rules, const Job& whole, Plan plan, Then then)
    : router_(router),
      rules_(rules),
      terms_(whole.Part(nullptr, nullptr)),
      plan_(std::move(plan)),
      then_(std::move(then)) {}

void PartSender::Start(const Turn& turn) {
  CHECK(lanes_.empty());
  CHECK(plan_.step != Part::Step::kPrepare || plan_.describe != nullptr);
  std::vector<std::pair<uint32_t, size_t>> by_vnode;
  by_vnode.reserve(plan_.keys.size());
  for (const size_t key : plan_.keys)
    by_vnode.emplace_back(turn.view->VnodeOfRecordKey(plan_.all->keys[key]), key);
  std::ranges::sort(by_vnode);
  const size_t keys_max = plan_.reader != nullptr ? 1 : Share::kKeysMax;
  for (size_t begin = 0, end = 0; begin < by_vnode.size(); begin = end) {
    const uint32_t vnode = by_vnode[begin].first;
    for (; end < std::min(by_vnode.size(), begin + keys_max) && by_vnode[end].first == vnode; ++end)
      plan_.keys[end] = by_vnode[end].second;
    lanes_[LaneOf(vnode, *turn.view)].waiting.push_back(
        Keys(plan_.keys).subspan(begin, end - begin));
  }
  SendMore(turn);
}

size_t PartSender::LaneOf(uint32_t vnode, const ClusterView& view) const {
  const bool is_final = plan_.step == Part::Step::kPrepare && plan_.decision.empty();
  if (is_final || plan_.reader != nullptr) return kAlone;
  if (!view.are_all_alive()) {
    const ReplicaSet& replicas = view.ReplicasOf(vnode);
    const uint32_t need = std::max(terms_.consistency.write.Of(replicas.n()), replicas.Majority());
    if (!replicas.Suffice(view.AliveOf(replicas), need)) return kAlone;
  }
  return kAlone + 1 + view.NodeIndexOf(router_.PrimaryOf(vnode, view));
}

Share PartSender::ShareOf(Keys keys) const {
  Share share;
  share.keys.resize(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    share.keys[i].key = plan_.all->keys[keys[i]];
    if (plan_.describe != nullptr) plan_.describe(keys[i], &share.keys[i]);
  }
  return share;
}

// After a conflict it hears out what is under way, to learn more of the contended keys.
void PartSender::SendMore(const Turn& turn) {
  CHECK(then_ != nullptr);
  if (std::exchange(is_sending_, true)) return;
  const bool is_in_turn = plan_.step == Part::Step::kLock && !Sabotaged(rules_.queue_in_order);
  const auto has_failed = [this] {
    return votes_.failure.has_value() || votes_.bytes > plan_.bytes_max;
  };
  const auto has_room = [](const auto& each) {
    return !each.second.waiting.empty() && each.second.sent_keys < kLaneKeysMax;
  };
  while (!has_failed() && votes_.conflicts.empty() && !(is_in_turn && open_ > 0)) {
    const auto next = std::ranges::find_if(lanes_, has_room);
    if (next == lanes_.end()) break;
    next->first == kAlone ? SendAlone(next->second, turn) : SendPart(next->second, turn);
  }
  is_sending_ = false;
  if (!has_failed() && open_ > 0) return;
  // Unless it has failed, every key has had exactly one vote.
  CHECK(has_failed() || !votes_.conflicts.empty() || votes_.yes_keys == plan_.keys.size() ||
        Excused(rules_.prepare_all));
  std::exchange(then_, nullptr)(std::move(votes_), turn);
}

void PartSender::SendAlone(Lane& lane, const Turn& turn) {
  const Keys keys = lane.waiting.front();
  lane.waiting.pop_front();
  // Beside parts it has no place in the order of locks, so it must not wait for one.
  const bool is_out_of_order = plan_.step == Part::Step::kLock && lanes_.size() > 1;
  const Part::Step step = is_out_of_order ? Part::Step::kTryLock : plan_.step;
  Send(LocateShare(turn.topology(), ShareOf(keys), step, plan_.decision), lane, {keys}, turn);
}

void PartSender::SendPart(Lane& lane, const Turn& turn) {
  const size_t keys_max = plan_.step == Part::Step::kLock ? kLockedPartKeysMax : kPartKeysMax;
  Part part{plan_.step, {}, plan_.ticket};
  part.shares.reserve(std::min(lane.waiting.size(), keys_max));
  std::vector<Keys> shares;
  for (size_t count = 0, bytes = 0;
       !lane.waiting.empty() && count < keys_max && bytes < kPartBytesMax;
       lane.waiting.pop_front()) {
    const Keys keys = lane.waiting.front();
    Share share = ShareOf(keys);
    size_t its_bytes = 0;
    for (const Share::Key& key : share.keys) its_bytes += key.change.bytes.size();
    const bool has_moved =
        plan_.step == Part::Step::kLock &&
        &lanes_[LaneOf(turn.view->VnodeOfRecordKey(share.keys.front().key), *turn.view)] != &lane;
    if (its_bytes > kPartBytesMax || has_moved) {
      lanes_[kAlone].waiting.push_back(keys);
      continue;
    }
    part.shares.push_back(std::move(share));
    shares.push_back(keys);
    count += keys.size();
    bytes += its_bytes;
  }
  if (!shares.empty())
    Send(LocatePart(turn.topology(), std::move(part), plan_.decision), lane, std::move(shares),
         turn);
}

void PartSender::Send(std::shared_ptr<const Commands> commands, Lane& lane,
                      std::vector<Keys> shares, const Turn& turn) {
  const bool is_left_out =
      Part::OnlyReads(plan_.step) && commands->part == nullptr && lanes_.size() > 1;
  size_t count = is_left_out ? kLeftOutReadKeys : commands->ArgumentBytes() / kBytesPerLaneKey;
  for (const Keys keys : shares) count += keys.size();
  // Locks are asked for one primary at a time.
  CHECK(plan_.step != Part::Step::kLock || open_ == 0 || Excused(rules_.queue_in_order));
  lane.sent_keys += count;
  ++open_;
  auto hear = [self = shared_from_this(), &lane, count, is_part = commands->part != nullptr,
               shares = std::move(shares)](JobResult&& result, const Turn& then) {
    if (self->then_ == nullptr) return;
    CHECK(self->open_ > 0);
    CHECK(lane.sent_keys >= count);
    lane.sent_keys -= count;
    --self->open_;
    self->OnAnswer(shares, is_part, std::move(result));
    self->SendMore(then);
  };
  Job job = terms_.Part(std::move(commands), std::move(hear));
  if (plan_.each.has_value()) ExtendDeadline(&job.deadline_ms, turn, *plan_.each);
  if (plan_.reader == nullptr)
    return router_.Send(std::move(job), {.when_durable = plan_.when_durable}, turn);
  job.is_plain = true;
  plan_.reader->Read(std::move(job), turn);
}

void PartSender::OnAnswer(std::span<const Keys> shares, bool is_part, JobResult&& result) {
  votes_.after = std::max(votes_.after, result.after);
  votes_.bytes += result.reply.size();
  if (!is_part) return Count(shares[0], Vote::Of(result, plan_.step, shares[0].size()), result);
  const std::string bytes = result.Text().value_or("");
  ByteReader in(bytes);
  for (const Keys keys : shares) {
    Vote vote = Vote::Decode(in, plan_.step, keys.size());
    const bool is_unread = vote.what == Vote::What::kUnknown && Part::OnlyReads(plan_.step);
    if (result.outcome == Outcome::kRefused || vote.what == Vote::What::kNotRun || is_unread) {
      lanes_[kAlone].waiting.push_back(keys);
    } else {
      Count(keys, std::move(vote), {Outcome::kUnknown});
    }
  }
}

// `result` says why, if the share has failed.
void PartSender::Count(Keys keys, Vote&& vote, const JobResult& result) {
  if (vote.what == Vote::What::kUnknown && plan_.step == Part::Step::kPrepare &&
      Sabotaged(rules_.prepare_all))
    return;
  if (vote.what == Vote::What::kYes) {
    votes_.yes_keys += keys.size();
    for (size_t i = 0; i < vote.records.size(); ++i)
      votes_.records.emplace_back(keys[i], std::move(vote.records[i]));
    if (vote.group_time != 0)
      votes_.prepared.push_back({plan_.all->keys[keys.front()], vote.group_time});
  } else if (vote.what == Vote::What::kConflict) {
    votes_.conflicts.insert(votes_.conflicts.end(), keys.begin(), keys.end());
  } else if (!votes_.failure.has_value()) {
    votes_.failure = result;
    votes_.failed_keys.assign(keys.begin(), keys.end());
  }
}

}  // namespace kindred
