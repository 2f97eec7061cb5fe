// What the Node wants of others: messages, replies, and what its loop or a worker does for it.
#include <algorithm>
#include <cstddef>
#include <iterator>
#include <optional>
#include <utility>

#include "base/prefetch.h"
#include "loop/read_page.h"
#include "network/loop.h"
#include "session/member_questions.h"
#include "session/server.h"

namespace kindred {
namespace {

constexpr size_t kLoadsTogether = 32;

}  // namespace

void Loop::DrainOutbox() {
  // A reply may let its session submit the next command, which fills the outbox again.
  while (true) {
    if (server().tracking().may_have_batches()) SendRedirected(server(), node_, now_ms());
    if (node_.outbox().empty()) return;
    std::swap(taken_, node_.outbox());
    server().Deliver(&taken_.publishes);
    server().TellChanged(&taken_.changed);
    RouteSends(taken_.sends);
    for (Outbox::Answer& answer : taken_.answers) {
      const uint64_t after = answer.after;
      if (after <= deps_.store.durable()) {
        links_.Answer(answer.link, answer.message);
      } else {
        gate_.Add(after, std::move(answer));
      }
    }
    for (const Outbox::Sync& sync : taken_.syncs) gate_.Add(sync.after, sync);
    if (!taken_.handovers.empty()) RouteHandovers(taken_.handovers);
    for (Outbox::Post& post : taken_.posts) {
      Inbox& inbox = (*all_)[post.loop]->inbox_;
      inbox.Post(std::move(post));
    }
    std::ranges::move(taken_.loads, std::back_inserter(load_));
    for (Outbox::Scan& scan : taken_.scans) {
      const uint64_t after = scan.after;
      after <= deps_.store.durable() ? Scan(std::move(scan)) : gate_.Add(after, std::move(scan));
    }
    for (Outbox::Task& task : taken_.tasks) RunTask(std::move(task));
    RouteReplies(taken_.replies);
    taken_.sends.clear();
    taken_.answers.clear();
    taken_.syncs.clear();
    taken_.handovers.clear();
    taken_.posts.clear();
    taken_.loads.clear();
    taken_.scans.clear();
    taken_.tasks.clear();
    taken_.replies.clear();
  }
}

// Messages for other lanes go into their inboxes at once, those of this lane into this turn's
// frame.
void Loop::RouteSends(std::vector<Outbox::Send>& sends) {
  std::vector<std::vector<Outbox::Send>> by_lane;
  for (Outbox::Send& send : sends) {
    if (send.lane == index_) {
      links_.Send(send.to, std::move(send.message));
      continue;
    }
    by_lane.resize(loops_);
    by_lane[send.lane].push_back(std::move(send));
  }
  for (uint32_t lane = 0; lane < by_lane.size(); ++lane) {
    if (!by_lane[lane].empty()) (*all_)[lane]->inbox_.Post(SendsEvent{std::move(by_lane[lane])});
  }
}

void Loop::RouteHandovers(std::vector<Outbox::Handover>& handovers) {
  std::vector<HandoverEvent> by_loop(loops_);
  for (Outbox::Handover& each : handovers) by_loop[each.loop].handovers.push_back(std::move(each));
  for (uint32_t loop = 0; loop < loops_; ++loop) {
    if (!by_loop[loop].handovers.empty()) (*all_)[loop]->inbox_.Post(std::move(by_loop[loop]));
  }
}

// In the order of their requests, the replies of one connection follow each other.
void Loop::RouteReplies(const std::vector<Outbox::Reply>& replies) {
  absl::InlinedVector<std::pair<uint64_t, const Outbox::Reply*>, 64> sorted;
  for (const Outbox::Reply& reply : replies) {
    PrefetchKey(requests_, reply.request);
    sorted.emplace_back(reply.request, &reply);
  }
  std::ranges::sort(sorted);
  for (const auto& [request, reply] : sorted) Route(*reply);
}

void Loop::Route(const Outbox::Reply& reply) {
  const auto request = requests_.find(reply.request);
  if (request == requests_.end()) return;
  const auto found = connections_.find(request->second);
  requests_.erase(request);
  if (found == connections_.end()) return;
  --found->second->requests;
  found->second->OnReply(reply);
}

void Loop::RunOnWorker(std::function<void()> task) {
  if (!deps_.workers.Post(task)) for_workers_.push_back(std::move(task));
}

// Where too many wait already it runs here: that is no worse than what others wait for.
void Loop::RunTask(Outbox::Task task) {
  auto run = [this, task = std::move(task)] {
    task.run();
    inbox_.Post(ComputedEvent{task.request});
  };
  if (!deps_.script_workers.Post(run)) run();
}

void Loop::BeginLoads() {
  std::erase_if(load_, [this](const Outbox::Load& load) {
    return !load.omits_body && async_loads_->Begin(load.key);
  });
  async_loads_->Submit();
  LoadOnWorkers();
}

void Loop::TakeAsyncLoads() {
  OnArrival();
  async_loads_->Take([this](const std::string& key, Found found, std::string_view value) {
    if (found == Found::kNotInMemory) return LoadAlone(key);
    node_.OnLoaded(key, found, value, now_ms());
  });
  OnInput();
}

// What one turn wants is looked up by one task, and wakes the loop once: that saves a change of
// threads for each. Much is dealt to several workers.
void Loop::LoadOnWorkers() {
  for (size_t from = 0; from < load_.size(); from += kLoadsTogether) {
    std::vector<std::string> keys;
    std::vector<uint8_t> omits_bodies;
    for (size_t i = from; i < std::min(load_.size(), from + kLoadsTogether); ++i) {
      keys.push_back(std::move(load_[i].key));
      omits_bodies.push_back(load_[i].omits_body ? 1 : 0);
    }
    RunOnWorker([this, keys = std::move(keys), omits_bodies = std::move(omits_bodies)] {
      LoadedEvent loaded{keys, {}, {}};
      loaded.found = deps_.try_load(keys, &loaded.values, omits_bodies);
      inbox_.Post(std::move(loaded));
    });
  }
  load_.clear();
}

void Loop::OnLoaded(const LoadedEvent& event) {
  for (size_t i = 0; i < event.keys.size(); ++i) {
    if (event.found[i] != Found::kNotInMemory) {
      node_.OnLoaded(event.keys[i], event.found[i], event.values[i], now_ms());
    } else {
      LoadAlone(event.keys[i]);
    }
  }
}

void Loop::LoadAlone(std::string key) {
  RunOnWorker([this, key = std::move(key)] {
    LoadedEvent loaded{{key}, {Found::kMissing}, {{}}};
    loaded.found.front() = deps_.store.Load(Column::kRecords, key, &loaded.values.front());
    inbox_.Post(std::move(loaded));
  });
}

// Waking a worker, and being woken by it, costs ten times as much as a short page.
void Loop::Scan(Outbox::Scan scan) {
  if (std::optional<Page> page = TryReadPage(deps_.try_scan, scan)) {
    OnArrival();
    return node_.OnScanned(scan.ticket, *std::move(page), now_ms());
  }
  RunOnWorker([this, scan = std::move(scan)] {
    inbox_.Post(ScannedEvent{scan.ticket, ReadPage(deps_.store, scan)});
  });
}

}  // namespace kindred
