#include "tests/cluster/test_node.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"
#include "loop/read_page.h"
#include "store/header.h"
#include "store/keys.h"
#include "topology/slot.h"

namespace kindred {
namespace {
constexpr uint64_t kIndexBits = 8;
}  // namespace

TestNode::TestNode(size_t index, NodeInfo info, Settings settings, uint64_t seed, Outside outside)
    : index_(index),
      info_(std::move(info)),
      settings_(settings),
      random_(seed),
      outside_(std::move(outside)),
      store_(seed + 1) {}

void TestNode::Start(uint64_t now_ms) {
  CHECK(!up());
  ++life_;
  BootOptions options;
  options.self = info_;
  options.replicas = outside_.replicas;
  options.vnodes = outside_.vnodes;
  options.timeline = Hash64("timeline", life_);
  options.new_actor_after_crash = settings_.rules.new_actor_after_crash;
  auto booted = Boot(store_, options, now_ms, random_);
  CHECK(booted.ok());
  store_.Sync();
  id_ = booted->identity.self.id;
  shared_ = std::make_unique<Shared>(settings_, store_, booted->identity, *outside_.commands);
  if (outside_.steady_us) shared_->leases().BeginAt(outside_.steady_us());
  LookAtWallClock(now_ms);
  loops_ = std::vector<Loop>(settings_.loops);
  for (uint32_t i = 0; i < settings_.loops; ++i)
    loops_[i].node = std::make_unique<Node>(*shared_, i, random_.Next());
}

void TestNode::Install(const Topology& topology) {
  shared_->cluster().NoteFounding();
  shared_->cluster().Install(topology);
  store_.Sync();
}

void TestNode::Crash() {
  store_.Crash(random_);
  loops_.clear();
  shared_.reset();
}

size_t TestNode::pending() const {
  size_t jobs = 0;
  for (const Loop& loop : loops_) jobs += loop.node->pending() + loop.inbox.size();
  return jobs;
}

TestNode::Loop& TestNode::Arrive(uint64_t number) {
  Loop& loop = loops_[number % loops_.size()];
  if (outside_.steady_us) loop.node->SetSteady(outside_.steady_us());
  return loop;
}

void TestNode::StopCleanly() {
  store_.Commit(LastBatch(*shared_));
  store_.Sync();
  Crash();
}

void TestNode::LoseDisk(uint64_t seed) {
  CHECK(!up());
  random_ = Random(seed);
  store_ = MemoryStore(seed + 1);
}

MemoryStore TestNode::DiskImage() {
  MemoryStore image = store_;
  image.Crash(random_);
  return image;
}

void TestNode::RestoreDisk(const MemoryStore& image) {
  CHECK(!up());
  store_ = image;
}

void TestNode::Join(size_t seed, uint64_t now_ms) {
  Arrive().node->Join(PeerAt(seed), now_ms);
  OnLinkUp(seed, now_ms);
}

uint64_t TestNode::Submit(const Request& request, uint64_t now_ms, Done done) {
  Loop& loop = Arrive(request.connection);
  std::string reply;
  const Submitted submitted = loop.node->Submit(request, &reply, now_ms);
  OnSubmitted(loop, submitted, std::move(reply), std::move(done), now_ms);
  return submitted.id;
}

void TestNode::SubmitCompound(const Request& request, uint64_t now_ms, Done done) {
  Loop& loop = Arrive(request.connection);
  std::string reply;
  const Submitted submitted = loop.node->SubmitCompound(request, &reply, now_ms);
  OnSubmitted(loop, submitted, std::move(reply), std::move(done), now_ms);
}

void TestNode::Serve(const std::function<void()>& act, uint64_t now_ms) {
  Loop& loop = Arrive();
  act();
  Flush(loop, now_ms);
}

void TestNode::ChangeUsers(std::function<std::string(const std::string&)> edit, uint64_t now_ms,
                           uint64_t timeout_ms, Done done) {
  Loop& loop = Arrive();
  RosterChange change;
  change.edit = [edit = std::move(edit)](RosterSections* parts, ReplyWriter& reply) {
    reply.Bulk(parts->users);
    parts->users = edit(parts->users);
    return true;
  };
  change.deadline_ms = now_ms + timeout_ms;
  std::string reply;
  const Submitted submitted = loop.node->ChangeRoster(std::move(change), &reply, now_ms);
  OnSubmitted(loop, submitted, std::move(reply), std::move(done), now_ms);
}

void TestNode::Subscribe(std::string_view channel, uint64_t now_ms, Done done) {
  Loop& loop = Arrive();
  loop.node->announcer().Add(ChannelKind::kChannel, channel);
  std::string reply = "+subscribed\r\n";
  const uint64_t id = loop.node->announcer().ReplyWhenHeard(&reply, now_ms, &loop.node->outbox());
  OnSubmitted(loop, {id == 0, 0, id}, std::move(reply), std::move(done), now_ms);
}

void TestNode::OnSubmitted(Loop& loop, const Submitted& submitted, std::string reply, Done done,
                           uint64_t now_ms) {
  const uint64_t id = submitted.done ? ++last_immediate_ : submitted.id;
  loop.done[id] = std::move(done);
  if (submitted.done)
    loop.gated.emplace(submitted.after, Gated{Gated::What::kReply, id, std::move(reply), {}});
  Flush(loop, now_ms);
}

void TestNode::OnRequestMessage(size_t from, uint64_t link, Message message, uint64_t now_ms,
                                uint32_t lane) {
  Loop& loop = Arrive(lane);
  loop.node->OnMessage(PeerAt(from), (link << kIndexBits) | (from + 1), std::move(message), now_ms);
  Flush(loop, now_ms);
}

void TestNode::OnAnswerMessage(size_t from, Message message, uint64_t now_ms, uint32_t lane) {
  Loop& loop = Arrive(lane);
  loop.node->OnMessage(PeerAt(from), 0, std::move(message), now_ms);
  Flush(loop, now_ms);
}

void TestNode::ServeAll(const std::function<void(Node&)>& act, uint64_t now_ms) {
  for (size_t i = 0; i < loops_.size(); ++i) {
    act(*Arrive(i).node);
    Flush(loops_[i], now_ms);
  }
}

void TestNode::OnLinkUp(size_t peer, uint64_t now_ms) {
  ServeAll([&](Node& node) { node.OnLinkUp(PeerAt(peer), now_ms); }, now_ms);
}

void TestNode::OnLinkDown(size_t peer, uint64_t now_ms) {
  ServeAll([&](Node& node) { node.OnLinkDown(PeerAt(peer), now_ms); }, now_ms);
}

void TestNode::OnTick(uint64_t now_ms) {
  if (tasks_every_ms != 0) outside_.load();
  LookAtWallClock(now_ms);
  ServeAll([&](Node& node) { node.OnTick(now_ms); }, now_ms);
}

void TestNode::Sync(uint64_t now_ms) {
  store_.Sync();
  for (size_t i = 0; i < loops_.size(); ++i) {
    Loop& loop = Arrive(i);
    Release(loop, now_ms);
    if (std::ranges::any_of(loop.scans, [&](const auto& s) { return s.after <= store_.durable(); }))
      RunLoads(loop, now_ms);
  }
}

void TestNode::RunLoads(uint64_t now_ms) {
  for (size_t i = 0; i < loops_.size(); ++i) RunLoads(Arrive(i), now_ms);
}

void TestNode::RunLoads(Loop& loop, uint64_t now_ms) {
  for (const auto& event : std::exchange(loop.inbox, {})) {
    event(*loop.node, now_ms);
    Flush(loop, now_ms);
  }
  for (const auto& [key, omits_body] : std::exchange(loop.loads, {})) {
    const std::string_view keys[] = {key};
    const std::string value =
        (omits_body ? store_.LoadHeaders(keys) : store_.LoadAll(Column::kRecords, keys)).front();
    const Found found = value.empty() ? Found::kMissing : Found::kFound;
    loop.node->OnLoaded(key, found, value, now_ms);
  }
  std::vector<Outbox::Scan> scans;
  scans.swap(loop.scans);
  for (Outbox::Scan& scan : scans) {
    if (scan.after > store_.durable()) {
      loop.scans.push_back(std::move(scan));
      continue;
    }
    loop.node->OnScanned(scan.ticket, ReadPage(store_, scan), now_ms);
  }
  std::vector<Outbox::Task> tasks;
  if (tasks_every_ms == 0 || now_ms >= tasks_ms_ + tasks_every_ms) tasks.swap(loop.tasks);
  if (!tasks.empty()) tasks_ms_ = now_ms;
  for (const Outbox::Task& task : tasks) {
    task.run();
    loop.node->OnComputed(task.request, now_ms);
  }
  Flush(loop, now_ms);
}

void TestNode::EndTurn(uint64_t now_ms) {
  for (Loop& loop : loops_) {
    loop.node->EndTurn(now_ms);
    Flush(loop, now_ms);
  }
}

// What the core wants to happen.
void TestNode::Flush(Loop& loop, uint64_t now_ms) {
  if (loop.node->WantsEndTurn()) {
    outside_.turn != nullptr ? outside_.turn() : loop.node->EndTurn(now_ms);
  }
  if (loop.node->outbox().empty()) return Release(loop, now_ms);
  Outbox out;
  std::swap(out, loop.node->outbox());
  if (on_publish) std::ranges::for_each(out.publishes, on_publish);
  if (on_changed) std::ranges::for_each(out.changed, on_changed);
  Route(loop, out);
  for (const Outbox::Sync& sync : out.syncs) {
    loop.gated.emplace(sync.after, Gated{Gated::What::kSync, sync.round, {}, {}});
  }
  for (Outbox::Answer& answer : out.answers) {
    if (answer.link == kOwnLink) continue;  // Its round has ended.
    loop.gated.emplace(answer.after,
                       Gated{Gated::What::kAnswer, answer.link, {}, std::move(answer.message)});
  }
  for (Outbox::Reply& reply : out.replies) {
    if (on_unclaimed_reply && !loop.done.contains(reply.request)) {
      on_unclaimed_reply(reply);
      continue;
    }
    loop.gated.emplace(reply.after,
                       Gated{Gated::What::kReply, reply.request, std::move(reply.bytes), {}});
  }
  // What waits for a sync is looked at again with that.
  const bool wants_load = !out.loads.empty() || !out.scans.empty() || !out.tasks.empty();
  for (Outbox::Load& load : out.loads) loop.loads.push_back(std::move(load));
  for (Outbox::Scan& scan : out.scans) loop.scans.push_back(std::move(scan));
  for (Outbox::Task& task : out.tasks) loop.tasks.push_back(std::move(task));
  if (wants_load) outside_.load();
  Release(loop, now_ms);
}

// In the order of a server's loop.
void TestNode::Route(const Loop& from, Outbox& out) {
  bool posts = false;
  const auto post = [&](uint32_t to, std::function<void(Node&, uint64_t)> event) {
    loops_.at(to).inbox.push_back(std::move(event));
    posts = true;
  };
  for (Outbox::Send& send : out.sends) {
    if (send.lane != from.node->loop()) {
      post(send.lane, [send](Node& node, uint64_t) { node.outbox().sends.push_back(send); });
    } else if (IndexOf(send.to) != index_) {
      outside_.request(IndexOf(send.to), send.lane, std::move(send.message));
    }
  }
  for (const Outbox::Handover& each : out.handovers)
    post(each.loop, [each](Node& node, uint64_t now_ms) { node.OnHandover(each, now_ms); });
  for (const Outbox::Post& each : out.posts)
    post(each.loop, [each](Node& node, uint64_t now_ms) { node.OnPost(each, now_ms); });
  if (posts) outside_.load();
}

void TestNode::Release(Loop& loop, uint64_t now_ms) {
  while (!loop.gated.empty()) {
    const auto first = loop.gated.begin();
    if (!Sabotaged(settings_.rules.ack_after_sync) && first->first > store_.durable()) return;
    Gated item = std::move(first->second);
    loop.gated.erase(first);
    Leave(loop, std::move(item), now_ms);
  }
}

void TestNode::Leave(Loop& loop, Gated item, uint64_t now_ms) {
  if (item.what == Gated::What::kSync) {
    loop.node->OnSynced(item.where, now_ms);
    return Flush(loop, now_ms);
  }
  if (item.what == Gated::What::kReply) {
    const auto found = loop.done.find(item.where);
    CHECK(found != loop.done.end());  // answered once
    const Done done = std::move(found->second);
    loop.done.erase(found);
    return done(item.reply);
  }
  const uint64_t link = item.where;
  outside_.answer((link & ((1u << kIndexBits) - 1)) - 1, loop.node->loop(), link >> kIndexBits,
                  std::move(item.message));
}

size_t TestNode::IndexOf(Peer peer) {
  const auto id = shared_->cluster().IdOf(peer);
  const auto found = std::find(ids_.begin(), ids_.end(), id.value());
  return found == ids_.end() ? index_ : static_cast<size_t>(found - ids_.begin());
}

std::string TestNode::StoredRecord(std::string_view key, uint8_t db) {
  store_.Sync();
  std::string value;
  const std::string record_key =
      RecordKeyOf({shared_->cluster().view()->topology().SlotOf(key), Hash32(key), db, key});
  store_.Load(Column::kRecords, record_key, &value);
  return std::string(WithoutHeader(value));
}

}  // namespace kindred
