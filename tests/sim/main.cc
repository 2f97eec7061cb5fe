// Runs seeds of the simulator: `kindred_sim --seed 42` replays one with its trace, `kindred_sim
// --seeds 2000 --twice` runs the first two thousand, each twice, and compares the hashes of their
// traces. With `--swarm` each seed has a world of its own kind.
#include <sys/wait.h>
#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <string>
#include <vector>

#include "CLI/CLI.hpp"
#include "tests/sim/run.h"
#include "tests/sim/swarm.h"
#include "tests/sim/variants.h"

namespace {

// Goes on in so many processes, of which each gets another number.
uint64_t Split(uint64_t jobs, std::vector<pid_t>* others) {
  for (uint64_t job = 1; job < jobs; ++job) {
    const pid_t other = fork();
    if (other == 0) {
      others->clear();
      return job;
    }
    if (other > 0) others->push_back(other);
  }
  return 0;
}

std::string VerdictOf(const kindred::RunResult& result) {
  if (!result.Failure().empty()) return result.Failure();
  return result.undecided.empty() ? "passed" : "undecided: " + result.undecided;
}

}  // namespace

int main(int argc, char** argv) {
  uint64_t seed = 0, seeds = 0, from = 1;
  bool twice = false;
  CLI::App app("Kindred's simulator");
  auto* one = app.add_option("--seed", seed, "replay this seed and print what happens");
  app.add_option("--seeds", seeds, "run that many seeds")->excludes(one);
  app.add_option("--from", from, "the first of them")->capture_default_str();
  std::vector<uint64_t> also;
  app.add_option("--also", also, "and these: seeds that have found something once");
  app.add_flag("--twice", twice, "run each seed twice: both must be the same to the byte");
  std::string left_out;
  app.add_option("--leave-out", left_out, "a rule that the nodes do not keep (variants.h)");
  kindred::WorldOptions options;
  for (const kindred::WorldFeature& each : kindred::WorldFeatures()) {
    app.add_flag(std::string("--") + each.name, options.*each.option, each.summary);
  }
  app.add_option("--nodes", options.nodes, "so many in each world")->check(CLI::Range(5, 250));
  app.add_option("--replicas", options.replicas, "of each key")->check(CLI::Range(1, 3));
  bool swarm = false;
  app.add_flag("--swarm", swarm, "each seed draws more of these");
  uint64_t jobs = 1;
  app.add_option("--jobs", jobs, "run so many seeds at a time")->check(CLI::Range(1, 256));
  CLI11_PARSE(app, argc, argv);
  options.hashes_messages = twice;

  if (!left_out.empty() && !kindred::LeaveOut(left_out, &options)) {
    std::fprintf(stderr, "there is no rule %s in tests/sim/variants.h\n", left_out.c_str());
    return 2;
  }
  if (seeds == 0 && also.empty() && one->count() == 0) {
    std::fprintf(stderr, "there is no seed to run\n");
    return 2;
  }
  const auto options_of = [&](uint64_t number) {
    return swarm ? kindred::DrawOptions(number, options) : options;
  };
  const auto run = [&](uint64_t number) { return kindred::RunSeed(number, options_of(number)); };
  if (one->count() > 0) {
    options.trace = true;
    const kindred::RunResult result = run(seed);
    std::printf("seed %llu: %s\n", static_cast<unsigned long long>(seed),
                VerdictOf(result).c_str());
    return result.Failure().empty() && result.undecided.empty() ? 0 : 1;
  }
  uint64_t failed = 0, answered = 0, writes = 0, hinted = 0, undecided = 0;
  std::vector<pid_t> others;
  const uint64_t job = Split(jobs, &others);
  if (job != 0) also.clear();
  for (uint64_t s = from + job; s < from + seeds; s += jobs) also.push_back(s);
  for (uint64_t s : also) {
    kindred::RunResult result = run(s);
    if (twice && result.Failure().empty() && run(s).trace_hash != result.trace_hash) {
      result.violation = "its second run was another";
    }
    answered += result.answered;
    writes += result.writes;
    hinted += result.hinted;
    if (result.Failure().empty() && result.undecided.empty()) continue;
    ++(result.Failure().empty() ? undecided : failed);
    const std::string world = swarm ? " with" + kindred::Describe(options_of(s)) : "";
    std::printf("seed %llu%s: %s\n", static_cast<unsigned long long>(s), world.c_str(),
                VerdictOf(result).c_str());
    std::fflush(stdout);
  }
  std::printf("%llu requests answered, %llu writes acknowledged, %llu histories undecided\n",
              static_cast<unsigned long long>(answered), static_cast<unsigned long long>(writes),
              static_cast<unsigned long long>(undecided));
  if (options.stand_ins) {
    std::printf("%llu hints\n", static_cast<unsigned long long>(hinted));
  }
  const uint64_t passed = also.size() - failed - undecided;
  if (kindred::AreTooManyUndecided(undecided, also.size())) {
    std::printf("more than 1 in 20 histories are undecided, so these count as failed\n");
    failed += undecided;
  }
  std::printf("%llu passed, %llu failed\n", static_cast<unsigned long long>(passed),
              static_cast<unsigned long long>(failed));
  std::fflush(stdout);
  for (const pid_t other : others) {
    int status = 0;
    if (waitpid(other, &status, 0) != other || status != 0) ++failed;
  }
  return failed == 0 ? 0 : 1;
}
