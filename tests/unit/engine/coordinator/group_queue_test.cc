#include "coordinator/group_queue.h"

#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <utility>
#include <vector>

namespace kindred {
namespace {

// Two loops whose jobs all have the same key.
class QueueStory {
 public:
  explicit QueueStory(const Rules& rules = {}) : settings_(WithTwoLoops(rules)) {
    for (uint32_t loop = 0; loop < loops_.size(); ++loop) {
      loops_[loop].start = [this](std::vector<Job> jobs, const Turn& turn) {
        running_ = std::move(jobs);
        ran_on.push_back(turn.loop);
      };
      queue_.Attach(loop, &loops_[loop]);
    }
  }

  void Add(uint32_t loop) {
    Job job{.commands = std::make_shared<Commands>(),
            .then = [this](JobResult&&, const Turn& turn) { ended_on.push_back(turn.loop); },
            .needs = std::make_shared<ScriptNeeds>(),
            .client_loop = loop};
    queue_.Add(std::move(job), {1}, TurnOf(loop));
  }
  void EndBatch() {
    const Turn turn = TurnOf(ran_on.back());
    for (const Job& job : std::exchange(running_, {})) job.then({}, turn);
    for (const Outbox::Post& post : std::exchange(out_.posts, {})) post.run(TurnOf(post.loop));
  }

  std::array<uint64_t, 2> clock_us{};  // as each loop has last read it
  std::vector<uint32_t> ran_on, ended_on;

 private:
  static Settings WithTwoLoops(const Rules& rules) {
    Settings settings;
    settings.loops = 2;
    settings.rules = rules;
    return settings;
  }
  Turn TurnOf(uint32_t loop) { return {.steady_us = clock_us[loop], .out = &out_, .loop = loop}; }

  const Settings settings_;
  GroupQueue queue_{settings_};
  std::array<GroupQueue::OfLoop, 2> loops_;
  Outbox out_;
  std::vector<Job> running_;
};

TEST(GroupQueue, ABatchRunsOnOneLoopAndEachJobEndsOnItsOwn) {
  QueueStory story;
  for (const uint32_t loop : {0, 1, 1}) story.Add(loop);
  story.EndBatch();
  story.EndBatch();
  EXPECT_EQ(story.ran_on, (std::vector<uint32_t>{0, 0}));
  EXPECT_EQ(story.ended_on, (std::vector<uint32_t>{0, 1, 1}));
}

TEST(GroupQueue, NoLoopRunsAJobThatCameAfterItHasReadItsClock) {
  for (const bool has_rule : {true, false}) {
    QueueStory story({.run_after_arrival = has_rule});
    story.Add(0);
    story.clock_us[1] = 100;
    story.Add(1);
    story.EndBatch();
    EXPECT_EQ(story.ran_on.at(1), has_rule ? 1u : 0u);
  }
}

}  // namespace
}  // namespace kindred
