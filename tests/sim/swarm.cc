#include "tests/sim/swarm.h"

#include "base/hash.h"

namespace kindred {
namespace {

constexpr WorldFeature kFeatures[] = {
    {"duels", &WorldOptions::duels, "three nodes of which each runs what it is asked", 0.15},
    {"groups", &WorldOptions::groups, "clients mostly run groups of commands", 0.25},
    {"slots", &WorldOptions::slots, "the keys of these groups are of several slots", 0.4},
    {"pipelines", &WorldOptions::pipelines, "clients mostly write without waiting", 0.25},
    {"readers", &WorldOptions::readers, "clients mostly read, and often", 0.25},
    {"leases", &WorldOptions::leases, "nodes give read leases", 0.4},
    {"healing", &WorldOptions::healing, "replicas mend themselves, and nobody reads in the end",
     0.4},
    {"settling", &WorldOptions::settling, "replicas let go of what is dead", 0.4},
    {"clocks", &WorldOptions::clocks,
     "wall clocks are wrong, and set, and clients mostly take locks that end", 0.4},
    {"lost-disks", &WorldOptions::lost_disks,
     "disks are lost, and their nodes come back empty in the place of the old ones", 0.4},
    {"stand-ins", &WorldOptions::stand_ins,
     "most nodes are away now and then, and others keep what is written for them", 0.4},
    {"full-disks", &WorldOptions::full_disks, "disks are full now and then, for a while", 0.4},
    {"moves", &WorldOptions::moves, "nodes join and leave, and their data moves", 0.4},
    {"calm", &WorldOptions::calm, "nothing fails, so that no command is refused", 0},
    {"patterns", &WorldOptions::patterns, "it changes which keys share a slot", 0.3},
    {"pieces", &WorldOptions::pieces, "some messages are large, and others pass them", 0.3},
    {"shapes", &WorldOptions::shapes, "up to nine nodes, with other N, W and R", 0.2},
    {"failing-disks", &WorldOptions::failing_disks, "syncs fail now and then, for a while", 0.3},
    {"few-hints", &WorldOptions::few_hints, "stand-ins have room for a few hints only", 0.3},
    {"restarts", &WorldOptions::restarts, "nodes start again as soon as they have died", 0.15},
    {"scripts", &WorldOptions::scripts, "pipelines have scripts, some of which run twice", 0.5},
    {"users", &WorldOptions::users, "clients mostly change the users", 0.15},
    {"known-misses", &WorldOptions::known_misses, "replicas heal without periodic comparisons",
     0.5},
    {"batches", &WorldOptions::batches, "clients send bursts of scripts and transactions", 0.3},
    {"collections", &WorldOptions::collections, "clients mostly use collections with tiny pages",
     0.2},
    {"sites", &WorldOptions::sites, "whole sites are cut off or die, and clients use LOCAL_QUORUM",
     0},
    {"long-commands", &WorldOptions::long_commands,
     "commands on collections run on workers, and trims detach pages", 0},
    {"marks", &WorldOptions::marks, "nodes look for disks that have gone back, and find none", 0.5},
    {"cancels", &WorldOptions::cancels, "moves are cancelled, too", 0.5},
    {"documents", &WorldOptions::documents, "with collections: JSON documents and Bloom filters",
     0},
    {"loops", &WorldOptions::loops, "each node has two event loops", 0},
    {"headers", &WorldOptions::headers, "records of a few bytes are stored with headers", 0.5},
    {"long-strings", &WorldOptions::long_strings, "nodes avoid fetching strings of a few bytes", 0},
};

}  // namespace

std::span<const WorldFeature> WorldFeatures() { return kFeatures; }

WorldOptions DrawOptions(uint64_t seed, WorldOptions options) {
  Random random(Hash64("swarm", seed));
  for (const WorldFeature& each : kFeatures) {
    if (random.Chance(each.chance)) options.*each.option = true;
  }
  return options;
}

std::string Describe(const WorldOptions& options) {
  std::string names;
  for (const WorldFeature& each : kFeatures) {
    if (options.*each.option) names += std::string(" ") + each.name;
  }
  return names;
}

}  // namespace kindred
