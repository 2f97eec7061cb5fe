// MEMORY: what the whole process takes. MEMORY USAGE, of one key, is a command on keys, and stands
// with the container.
#include <algorithm>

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

struct MemoryFigures {
  ProcessFacts process;
  uint64_t peak = 0;
  uint64_t startup = 0;
  uint64_t clients = 0;
  uint64_t keys = 0;

  uint64_t used() const { return process.used_memory_bytes; }
  uint64_t overhead() const { return std::min(used(), startup + clients); }
  uint64_t dataset() const { return used() - overhead(); }
};

MemoryFigures MemoryFiguresOf(Session& session) {
  Server& server = session.server();
  MemoryFigures figures;
  figures.process = server.Measure();
  figures.peak = server.used_memory_peak_bytes();
  figures.startup = server.startup_memory_bytes();
  figures.clients = server.clients().figures().memory_bytes;
  for (const Counts::Number& number : server.CountKeys(session.face())) {
    figures.keys += static_cast<uint64_t>(std::max<int64_t>(0, number.keys));
  }
  return figures;
}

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

void WriteStats(Session& session, Args, ReplyWriter& reply, uint64_t) {
  const MemoryFigures f = MemoryFiguresOf(session);
  const ProcessFacts& p = f.process;
  MemoryStats stats(reply.protocol());
  stats.Number("peak.allocated", f.peak).Number("total.allocated", f.used());
  stats.Number("startup.allocated", f.startup).Number("replication.backlog", 0);
  stats.Number("clients.slaves", 0).Number("clients.normal", f.clients);
  stats.Number("cluster.links", 0).Number("aof.buffer", 0).Number("lua.caches", 0);
  stats.Number("functions.caches", 0);
  const std::vector<Counts::Number> databases = session.server().CountKeys(session.face());
  for (size_t db = 0; db < databases.size(); ++db) {
    if (databases[db].keys > 0) stats.Database(db);
  }
  stats.Number("overhead.total", f.overhead()).Number("keys.count", f.keys);
  stats.Number("keys.bytes-per-key", f.keys == 0 ? 0 : f.dataset() / f.keys);
  stats.Number("dataset.bytes", f.dataset());
  const uint64_t after_startup = f.used() - std::min(f.used(), f.startup);
  stats.Part("dataset.percentage", 100 * MemoryRatio(f.dataset(), after_startup));
  stats.Part("peak.percentage", 100 * MemoryRatio(f.used(), f.peak));
  stats.Number("allocator.allocated", f.used()).Number("allocator.active", p.active_bytes);
  stats.Number("allocator.resident", p.resident_bytes);
  stats.Part("allocator-fragmentation.ratio", MemoryRatio(p.active_bytes, f.used()));
  stats.Number("allocator-fragmentation.bytes", p.active_bytes - f.used());
  stats.Part("allocator-rss.ratio", MemoryRatio(p.resident_bytes, p.active_bytes));
  stats.Number("allocator-rss.bytes", p.resident_bytes - p.active_bytes);
  stats.Part("rss-overhead.ratio", MemoryRatio(p.rss_bytes, p.resident_bytes));
  stats.Number("rss-overhead.bytes", p.rss_bytes - p.resident_bytes);
  stats.Part("fragmentation", MemoryRatio(p.rss_bytes, f.used()));
  stats.Number("fragmentation.bytes", p.rss_bytes - f.used());
  stats.Write(reply);
}

void MemoryDoctor(Session& session, Args, ReplyWriter& reply, uint64_t) {
  const MemoryFigures f = MemoryFiguresOf(session);
  if (f.used() < kLittleBytes) {
    return reply.Verbatim("Memory report: this node uses too little memory for a diagnosis.\n");
  }
  std::string report;
  if (MemoryRatio(f.peak, f.used()) > 1.5) {
    report += fmt::format(
        " * Peak memory: the peak was {}, and {} is in use now. MEMORY PURGE returns unused memory "
        "to the system.\n",
        HumanBytes(f.peak), HumanBytes(f.used()));
  }
  if (MemoryRatio(f.process.rss_bytes, f.used()) > 1.4 &&
      f.process.rss_bytes > f.used() + 10 * kMebibyte) {
    report += fmt::format(
        " * Fragmentation: the process holds {} of memory, of which {} is in use. MEMORY PURGE may "
        "release some of it.\n",
        HumanBytes(f.process.rss_bytes), HumanBytes(f.used()));
  }
  if (f.clients > f.used() / 4) {
    report += fmt::format(
        " * Clients: their buffers use {}. CLIENT LIST shows each client's share, and "
        "maxmemory-clients sets a limit.\n",
        HumanBytes(f.clients));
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
