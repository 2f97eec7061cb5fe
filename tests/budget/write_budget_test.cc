// What a pipelined SET costs the cores of three nodes, in heap allocations and in messages. Nothing
// here depends on time, so any rise is one of the code. The program replaces operator new.
#include <gtest/gtest.h>

#include <array>
#include <cstdlib>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "message/message_codec.h"
#include "node/node.h"
#include "node/shared.h"
#include "state/boot.h"
#include "store/memory_store.h"
#include "tests/cluster/info_at.h"
#include "topology/planner.h"

namespace kindred {
namespace {

constexpr uint64_t kNowMs = 1'700'000'000'000;
constexpr size_t kNodes = 3;
constexpr size_t kPipeline = 96;  // commands that each node reads in one turn
constexpr size_t kTurns = 10;

bool is_counting = false;
uint64_t allocations = 0;

// The disk, the wires and the client are the test's, and do not count.
void Counted(const auto& act) {
  is_counting = true;
  act();
  is_counting = false;
}

struct Member {
  MemoryStore store;
  std::string id;
  std::unique_ptr<Shared> shared;
  std::unique_ptr<Node> node;
  std::array<std::string, kNodes> requests, answers;  // that have arrived, by sender
};

class WriteBudget : public testing::Test {
 protected:
  WriteBudget() {
    Random random(1);
    std::optional<Topology> topology;
    for (size_t i = 0; i < kNodes; ++i) {
      BootOptions options;
      options.self = InfoAt(static_cast<uint16_t>(7001 + i));
      options.vnodes = 64;
      const Identity identity = Boot(members_[i].store, options, kNowMs, random)->identity;
      members_[i].id = identity.self.id;
      members_[i].shared = std::make_unique<Shared>(Settings(), members_[i].store, identity);
      topology = i == 0 ? identity.topology : *PlanJoin(*topology, identity.self);
    }
    for (Member& member : members_) {
      member.shared->cluster().Install(*topology);
      member.node = std::make_unique<Node>(*member.shared, 0, 1);
      for (const Member& other : members_) {
        if (&other == &member) continue;
        member.shared->cluster().OnPeerVersion(other.id, kMessageVersion);
        member.node->OnLinkUp(member.shared->cluster().PeerOf(other.id), kNowMs);
      }
    }
    RunUntilQuiet();
  }

  // The first pass gets the grants, and brings the keys into the caches.
  void ExpectCost(const std::vector<std::string_view>& options, double allocations_max,
                  double messages_max) {
    for (int pass = 0; pass < 2; ++pass) {
      allocations = messages_ = replies_ = 0;
      for (size_t turn = 0; turn < kTurns; ++turn) {
        for (size_t i = 0; i < kNodes * kPipeline; ++i) Set(turn * kNodes * kPipeline + i, options);
        RunUntilQuiet();
      }
      ++now_ms_;
    }
    ASSERT_EQ(replies_, kTurns * kNodes * kPipeline);
    const auto each = [this](uint64_t count) {
      return static_cast<double>(count) / static_cast<double>(replies_);
    };
    EXPECT_LE(each(allocations), allocations_max);
    EXPECT_LE(each(messages_), messages_max);
    EXPECT_GT(each(allocations), 0.9 * allocations_max) << "lower the budget";
    EXPECT_GT(each(messages_), 0.9 * messages_max) << "lower the budget";
  }

 private:
  void Set(size_t number, const std::vector<std::string_view>& options) {
    const std::string key = "key:" + std::to_string(100'000'000'000 + number), value(100, 'v');
    std::vector<std::string_view> args = {"set", key, value};
    args.insert(args.end(), options.begin(), options.end());
    Member& member = members_[number % kNodes];
    const Consistency consistency;
    const Request request{.row = member.shared->commands().Find("set"),
                          .args = args,
                          .consistency = &consistency,
                          .deadline_ms = now_ms_ + 1000,
                          .connection = 1};
    std::string reply;
    Counted([&] { member.node->Submit(request, &reply, now_ms_); });
  }

  void RunUntilQuiet() {
    for (uint64_t before = UINT64_MAX; std::exchange(before, messages_) != messages_;) {
      for (size_t i = 0; i < kNodes; ++i) EndTurn(i);
      for (Member& member : members_) {
        for (size_t from = 0; from < kNodes; ++from) {
          Deliver(member, from, from + 1, std::exchange(member.requests[from], {}));
          Deliver(member, from, 0, std::exchange(member.answers[from], {}));
        }
      }
    }
  }

  void Deliver(Member& to, size_t from, LinkId link, const std::string& bytes) {
    for (ByteReader in(bytes); !in.AtEnd();) {
      const Peer peer = to.shared->cluster().PeerOf(members_[from].id);
      Counted([&] {
        Message message;
        CHECK(DecodeMessage(in, &message));
        to.node->OnMessage(peer, link, std::move(message), now_ms_);
      });
    }
  }

  void EndTurn(size_t self) {
    Member& member = members_[self];
    Counted([&] { member.node->EndTurn(now_ms_); });
    member.store.Sync();
    Outbox& out = member.node->outbox();
    for (size_t to = 0; to < kNodes; ++to) {
      if (to != self)
        SendRequests(out.sends, member.shared->cluster().PeerOf(members_[to].id),
                     &members_[to].requests[self]);
    }
    for (const Outbox::Answer& answer : out.answers)
      Send(answer.message, &members_[answer.link - 1].answers[self]);
    for (const Outbox::Reply& reply : out.replies) replies_ += reply.bytes == "+OK\r\n" ? 1 : 0;
    out.sends.clear();
    out.answers.clear();
    out.replies.clear();
  }

  void SendRequests(std::vector<Outbox::Send>& sends, Peer to, std::string* wire) {
    for (const Outbox::Send& send : sends) {
      if (send.to == to) Send(send.message, wire);
    }
  }

  void Send(const Message& message, std::string* wire) {
    ++messages_;
    EncodeMessage(message, wire);
  }

  std::array<Member, kNodes> members_;
  uint64_t now_ms_ = kNowMs;
  uint64_t messages_ = 0, replies_ = 0;
};

TEST_F(WriteBudget, OfASet) { ExpectCost({}, 8.3, 0.13); }

TEST_F(WriteBudget, OfASetWithExpiry) { ExpectCost({"ex", "1000"}, 17.8, 0.13); }

}  // namespace
}  // namespace kindred

[[gnu::noinline]] void* operator new(size_t bytes) {
  if (kindred::is_counting) ++kindred::allocations;
  void* const memory = std::malloc(bytes);
  if (memory == nullptr) throw std::bad_alloc();
  return memory;
}
[[gnu::noinline]] void operator delete(void* memory) noexcept { std::free(memory); }
[[gnu::noinline]] void operator delete(void* memory, size_t) noexcept { std::free(memory); }
