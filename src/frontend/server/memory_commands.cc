// MEMORY: what the whole process takes. MEMORY USAGE, of one key, is a command on keys, and stands
// with the container.
#include "fmt/format.h"
#include "server/command_families.h"
#include "server/help.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

constexpr uint64_t kMebibyte = 1 << 20;
// Below it, figures say little.
constexpr uint64_t kLittleBytes = 5 * kMebibyte;

double MemoryRatio(uint64_t a, uint64_t b) {
  return b == 0 ? 1.0 : static_cast<double>(a) / static_cast<double>(b);
}

// Names and values of MEMORY STATS, counted as they are written.
class MemoryStats {
 public:
  MemoryStats& Number(std::string_view name, uint64_t value) {
    Name(name).Integer(static_cast<int64_t>(value));
    return *this;
  }
  MemoryStats& Part(std::string_view name, double value) {
    Name(name).Double(value);
    return *this;
  }
  // The keyspace of one database, which has no tables in memory.
  MemoryStats& Database(size_t db) {
    ReplyWriter reply = Name(fmt::format("db.{}", db));
    reply.Map(3);
    for (std::string_view table : {"main", "expires", "slot-to-keys"}) {
      reply.Bulk(fmt::format("overhead.hashtable.{}", table));
      reply.Integer(0);
    }
    return *this;
  }
  explicit MemoryStats(int protocol) : protocol_(protocol) {}

  void Write(ReplyWriter& reply) const {
    reply.Map(pairs_);
    reply.Raw(bytes_);
  }

 private:
  ReplyWriter Name(std::string_view name) {
    ++pairs_;
    ReplyWriter writer(&bytes_, protocol_);
    writer.Bulk(name);
    return writer;
  }

  const int protocol_;
  size_t pairs_ = 0;
  std::string bytes_;
};

void WriteStats(Session& session, Args, ReplyWriter& reply, uint64_t now_ms) {
  const InfoFacts facts = session.server().BasicFacts(now_ms);
  const UsedMemory used = UsedMemoryOf(facts);
  const ProcessFacts& p = facts.process;
  const uint64_t allocated = p.used_memory_bytes;
  MemoryStats stats(reply.protocol());
  stats.Number("peak.allocated", used.peak).Number("total.allocated", used.bytes);
  stats.Number("startup.allocated", used.startup).Number("replication.backlog", 0);
  stats.Number("clients.slaves", 0).Number("clients.normal", facts.client_figures.memory_bytes);
  stats.Number("cluster.links", 0).Number("aof.buffer", 0).Number("lua.caches", 0);
  stats.Number("functions.caches", 0);
  const std::vector<Counts::Number> databases = session.server().CountKeys(session.face());
  uint64_t keys = 0;
  for (size_t db = 0; db < databases.size(); ++db) {
    if (databases[db].keys <= 0) continue;
    stats.Database(db);
    keys += static_cast<uint64_t>(databases[db].keys);
  }
  stats.Number("overhead.total", used.overhead).Number("keys.count", keys);
  stats.Number("keys.bytes-per-key", keys == 0 ? 0 : used.dataset() / keys);
  stats.Number("dataset.bytes", used.dataset());
  stats.Part("dataset.percentage", 100 * MemoryRatio(used.dataset(), used.since_startup()));
  stats.Part("peak.percentage", 100 * MemoryRatio(used.bytes, used.peak));
  stats.Number("allocator.allocated", allocated).Number("allocator.active", p.active_bytes);
  stats.Number("allocator.resident", p.resident_bytes);
  stats.Part("allocator-fragmentation.ratio", MemoryRatio(p.active_bytes, allocated));
  stats.Number("allocator-fragmentation.bytes", p.active_bytes - allocated);
  stats.Part("allocator-rss.ratio", MemoryRatio(p.resident_bytes, p.active_bytes));
  stats.Number("allocator-rss.bytes", p.resident_bytes - p.active_bytes);
  stats.Part("rss-overhead.ratio", MemoryRatio(p.rss_bytes, p.resident_bytes));
  stats.Number("rss-overhead.bytes", p.rss_bytes - p.resident_bytes);
  stats.Part("fragmentation", MemoryRatio(p.rss_bytes, allocated));
  stats.Number("fragmentation.bytes", p.rss_bytes - allocated);
  stats.Write(reply);
}

void MemoryDoctor(Session& session, Args, ReplyWriter& reply, uint64_t now_ms) {
  const InfoFacts facts = session.server().BasicFacts(now_ms);
  const uint64_t allocated = facts.process.used_memory_bytes, rss = facts.process.rss_bytes;
  const uint64_t peak = facts.used_memory_peak_bytes, clients = facts.client_figures.memory_bytes;
  if (allocated < kLittleBytes) {
    return reply.Verbatim("Memory report: this node uses too little memory for a diagnosis.\n");
  }
  std::string report;
  if (MemoryRatio(peak, allocated) > 1.5) {
    report += fmt::format(
        " * Peak memory: the peak was {}, and {} is in use now. MEMORY PURGE returns unused memory "
        "to the system.\n",
        HumanBytes(peak), HumanBytes(allocated));
  }
  if (MemoryRatio(rss, allocated) > 1.4 && rss > allocated + 10 * kMebibyte) {
    report += fmt::format(
        " * Fragmentation: the process holds {} of memory, of which {} is in use. MEMORY PURGE may "
        "release some of it.\n",
        HumanBytes(rss), HumanBytes(allocated));
  }
  if (clients > allocated / 4) {
    report += fmt::format(
        " * Clients: their buffers use {}. CLIENT LIST shows each client's share, and "
        "maxmemory-clients sets a limit.\n",
        HumanBytes(clients));
  }
  if (report.empty()) {
    return reply.Verbatim("Memory report: no problems found on this node.\n");
  }
  reply.Verbatim("Memory report: possible problems on this node:\n\n" + report);
}

void Purge(Session& session, Args, ReplyWriter& reply, uint64_t) {
  session.server().host().ReleaseMemory();
  reply.Simple("OK");
}

void MallocStats(Session& session, Args, ReplyWriter& reply, uint64_t) {
  reply.Verbatim(session.server().host().AllocatorReport());
}

constexpr std::string_view kMemoryHelp[] = {
    "DOCTOR",
    "    Explains what is unusual about this node's use of memory.",
    "MALLOC-STATS",
    "    Shows jemalloc's own report.",
    "PURGE",
    "    Gives unused heap pages back to the operating system.",
    "STATS",
    "    Breaks this node's memory down by purpose.",
    "USAGE <key> [SAMPLES <count>]",
    "    Tells roughly how many bytes a key takes, with its siblings and pages.",
    "    SAMPLES has no effect.",
};

void MemoryHelp(Session&, Args args, ReplyWriter& reply, uint64_t) {
  WriteHelp(args[0], kMemoryHelp, reply);
}

constexpr std::string_view kMemoryTips =
    "nondeterministic_output request_policy:all_shards response_policy:special";

constexpr SessionCommand kMemoryCommands[] = {
    {.row = {.name = "memory|doctor",
             .arity = 2,
             .summary = "Explains what is unusual about this node's use of memory.",
             .since = "4.0.0",
             .group = "server",
             .complexity = "O(1)",
             .tips = kMemoryTips},
     .run = MemoryDoctor},
    {.row = {.name = "memory|malloc-stats",
             .arity = 2,
             .summary = "Shows jemalloc's own report.",
             .since = "4.0.0",
             .group = "server",
             .complexity = "Grows with the size of the heap",
             .tips = kMemoryTips},
     .run = MallocStats},
    {.row = {.name = "memory|purge",
             .arity = 2,
             .summary = "Gives unused heap pages back to the operating system.",
             .since = "4.0.0",
             .group = "server",
             .complexity = "Grows with the size of the heap",
             .tips = "request_policy:all_shards response_policy:all_succeeded"},
     .run = Purge},
    {.row = {.name = "memory|stats",
             .arity = 2,
             .summary = "Breaks this node's memory down by purpose.",
             .since = "4.0.0",
             .group = "server",
             .complexity = "O(1)",
             .tips = kMemoryTips},
     .run = WriteStats},
    {.row = HelpRow("memory|help", "4.0.0", "server"), .run = MemoryHelp},
};

}  // namespace

std::span<const SessionCommand> MemoryCommands() { return kMemoryCommands; }

}  // namespace kindred
