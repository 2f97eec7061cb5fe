#include "tests/cluster/test_node.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"
#include "loop/read_page.h"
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
  node_ = std::make_unique<Node>(*shared_, 0, random_.Next());
}

void TestNode::Install(const Topology& topology) {
  shared_->cluster().Install(topology);
  store_.Sync();
}

void TestNode::Crash() {
  store_.Crash(random_);
  node_.reset();
  shared_.reset();
  gated_.clear();
  done_.clear();
  loads_.clear();
  scans_.clear();
  tasks_.clear();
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
  Arrive();
  node_->Join(PeerAt(seed), now_ms);
  OnLinkUp(seed, now_ms);
}

uint64_t TestNode::Submit(const Request& request, uint64_t now_ms, Done done) {
  Arrive();
  std::string reply;
  const Submitted submitted = node_->Submit(request, &reply, now_ms);
  OnSubmitted(submitted, std::move(reply), std::move(done), now_ms);
  return submitted.id;
}

void TestNode::SubmitCompound(const Request& request, uint64_t now_ms, Done done) {
  Arrive();
  std::string reply;
  const Submitted submitted = node_->SubmitCompound(request, &reply, now_ms);
  OnSubmitted(submitted, std::move(reply), std::move(done), now_ms);
}

void TestNode::Serve(const std::function<void()>& act, uint64_t now_ms) {
  Arrive();
  act();
  Flush(now_ms);
}

void TestNode::ChangeUsers(std::function<std::string(const std::string&)> edit, uint64_t now_ms,
                           uint64_t timeout_ms, Done done) {
  Arrive();
  RosterChange change;
  change.edit = [edit = std::move(edit)](RosterSections* parts, ReplyWriter& reply) {
    reply.Bulk(parts->users);
    parts->users = edit(parts->users);
    return true;
  };
  change.deadline_ms = now_ms + timeout_ms;
  std::string reply;
  const Submitted submitted = node_->ChangeRoster(std::move(change), &reply, now_ms);
  OnSubmitted(submitted, std::move(reply), std::move(done), now_ms);
}

void TestNode::Subscribe(std::string_view channel, uint64_t now_ms, Done done) {
  Arrive();
  node_->announcer().Add(ChannelKind::kChannel, channel);
  std::string reply = "+subscribed\r\n";
  const uint64_t id = node_->announcer().ReplyWhenHeard(&reply, now_ms, &node_->outbox());
  OnSubmitted({id == 0, 0, id}, std::move(reply), std::move(done), now_ms);
}

void TestNode::OnSubmitted(const Submitted& submitted, std::string reply, Done done,
                           uint64_t now_ms) {
  const uint64_t id = submitted.done ? ++last_immediate_ : submitted.id;
  done_[id] = std::move(done);
  if (submitted.done)
    gated_.emplace(submitted.after, Gated{Gated::What::kReply, id, std::move(reply), {}});
  Flush(now_ms);
}

void TestNode::OnRequestMessage(size_t from, uint64_t link, Message message, uint64_t now_ms) {
  Arrive();
  node_->OnMessage(PeerAt(from), (link << kIndexBits) | (from + 1), std::move(message), now_ms);
  Flush(now_ms);
}

void TestNode::OnAnswerMessage(size_t from, Message message, uint64_t now_ms) {
  Arrive();
  node_->OnMessage(PeerAt(from), 0, std::move(message), now_ms);
  Flush(now_ms);
}

void TestNode::OnLinkUp(size_t peer, uint64_t now_ms) {
  Arrive();
  node_->OnLinkUp(PeerAt(peer), now_ms);
  Flush(now_ms);
}

void TestNode::OnLinkDown(size_t peer, uint64_t now_ms) {
  Arrive();
  node_->OnLinkDown(PeerAt(peer), now_ms);
  Flush(now_ms);
}

void TestNode::OnTick(uint64_t now_ms) {
  Arrive();
  LookAtWallClock(now_ms);
  node_->OnTick(now_ms);
  Flush(now_ms);
}

void TestNode::Sync(uint64_t now_ms) {
  store_.Sync();
  if (!up()) return;
  Arrive();
  Release(now_ms);
  if (std::any_of(scans_.begin(), scans_.end(),
                  [&](const auto& s) { return s.after <= store_.durable(); })) {
    RunLoads(now_ms);
  }
}

void TestNode::RunLoads(uint64_t now_ms) {
  Arrive();
  std::vector<std::string> loads;
  loads.swap(loads_);
  for (const std::string& key : loads) {
    std::string value;
    const Found found = store_.Load(Column::kRecords, key, &value);
    node_->OnLoaded(key, found, value, now_ms);
  }
  std::vector<Outbox::Scan> scans;
  scans.swap(scans_);
  for (Outbox::Scan& scan : scans) {
    if (scan.after > store_.durable()) {
      scans_.push_back(std::move(scan));
      continue;
    }
    node_->OnScanned(scan.ticket, ReadPage(store_, scan), now_ms);
  }
  std::vector<Outbox::Task> tasks;
  tasks.swap(tasks_);
  for (const Outbox::Task& task : tasks) {
    task.run();
    node_->OnComputed(task.request, now_ms);
  }
  Flush(now_ms);
}

void TestNode::EndTurn(uint64_t now_ms) {
  node_->EndTurn(now_ms);
  Flush(now_ms);
}

// What the core wants to happen.
void TestNode::Flush(uint64_t now_ms) {
  if (node_->WantsEndTurn()) {
    outside_.turn != nullptr ? outside_.turn() : node_->EndTurn(now_ms);
  }
  if (node_->outbox().empty()) return Release(now_ms);
  Outbox out;
  std::swap(out, node_->outbox());
  CHECK(out.handovers.empty());  // there is one loop
  if (on_publish) std::ranges::for_each(out.publishes, on_publish);
  for (Outbox::Send& send : out.sends) {
    if (IndexOf(send.to) != index_) outside_.request(IndexOf(send.to), std::move(send.message));
  }
  for (const Outbox::Sync& sync : out.syncs) {
    gated_.emplace(sync.after, Gated{Gated::What::kSync, sync.round, {}, {}});
  }
  for (Outbox::Answer& answer : out.answers) {
    gated_.emplace(answer.after,
                   Gated{Gated::What::kAnswer, answer.link, {}, std::move(answer.message)});
  }
  for (Outbox::Reply& reply : out.replies) {
    gated_.emplace(reply.after,
                   Gated{Gated::What::kReply, reply.request, std::move(reply.bytes), {}});
  }
  // What waits for a sync is looked at again with that.
  const bool wants_load = !out.loads.empty() || !out.scans.empty() || !out.tasks.empty();
  for (Outbox::Load& load : out.loads) loads_.push_back(std::move(load.key));
  for (Outbox::Scan& scan : out.scans) scans_.push_back(std::move(scan));
  for (Outbox::Task& task : out.tasks) tasks_.push_back(std::move(task));
  if (wants_load) outside_.load();
  Release(now_ms);
}

void TestNode::Release(uint64_t now_ms) {
  while (!gated_.empty()) {
    const auto first = gated_.begin();
    if (settings_.rules.ack_after_sync && first->first > store_.durable()) return;
    Gated item = std::move(first->second);
    gated_.erase(first);
    Leave(std::move(item), now_ms);
  }
}

void TestNode::Leave(Gated item, uint64_t now_ms) {
  if (item.what == Gated::What::kSync) {
    node_->OnSynced(item.where, now_ms);
    return Flush(now_ms);
  }
  if (item.what == Gated::What::kReply) {
    const auto found = done_.find(item.where);
    CHECK(found != done_.end());  // answered once
    const Done done = std::move(found->second);
    done_.erase(found);
    return done(item.reply);
  }
  const uint64_t link = item.where;
  outside_.answer((link & ((1u << kIndexBits) - 1)) - 1, link >> kIndexBits,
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
  return store_.Load(Column::kRecords, record_key, &value) == Found::kFound ? value : std::string();
}

}  // namespace kindred
