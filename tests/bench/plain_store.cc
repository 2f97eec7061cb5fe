// `plain_store --cache-bytes 60000000 --threads 2 7001 DIR`: RocksDB behind GET and SET, and
// nothing else. What Kindred is measured against where there is more data than memory (compare.py).
//
// To compare like with like it has Kindred's settings for RocksDB (compression, filters, the log),
// as many libuv loops, and one thread that writes all that is queued as one commit, with one sync.
// `cache-bytes` is dealt out as there, but that the record cache's memory goes to blocks, too.
// A SET is answered when it is synced. A GET looks its key up where its bytes arrived, and finds
// what was written by then. It ends with its process.
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>
#include <strings.h>
#include <sys/socket.h>
#include <uv.h>

#include <algorithm>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "CLI/CLI.hpp"
#include "process/memory_plan.h"
#include "resp/command_parser.h"
#include "resp/reply_writer.h"
#include "rocks/background_pace.h"
#include "rocks/rocks_options.h"

namespace kindred {
namespace {

void Demand(bool holds, const std::string& what) {
  if (holds) return;
  std::fprintf(stderr, "plain_store: %s\n", what.c_str());
  std::exit(1);
}

class Loop;

struct Client {
  uv_tcp_t socket{};
  Loop* loop = nullptr;
  CommandParser parser{ParserLimits()};
  std::string input;
  std::string output;
  int unsynced = 0;  // turns with a SET of this client; its replies wait for all of them
  bool closed = false;
};
using ClientPtr = std::shared_ptr<Client>;

// What one turn of a loop wants written, and the clients that wait for it.
struct Turn {
  Loop* loop = nullptr;
  std::vector<std::pair<std::string, std::string>> sets;
  std::vector<ClientPtr> clients;
};

// Writes what is queued, as one commit; while one sync runs the next commit gathers.
class Writer {
 public:
  explicit Writer(rocksdb::DB& db) : db_(db), thread_([this] { Run(); }) {}

  void Push(Turn turn) {
    std::lock_guard lock(mutex_);
    turns_.push_back(std::move(turn));
    pushed_.notify_one();
  }

 private:
  [[noreturn]] void Run();

  rocksdb::DB& db_;
  std::mutex mutex_;
  std::condition_variable pushed_;
  std::vector<Turn> turns_;  // guarded by mutex_
  std::thread thread_;
};

class Loop {
 public:
  Loop(rocksdb::DB& db, Writer& writer) : db_(db), writer_(writer), read_bytes_(64 << 10) {
    uv_loop_init(&loop_);
    loop_.data = wake_.data = turn_end_.data = this;
    uv_async_init(&loop_, &wake_, [](uv_async_t* wake) { Of(wake).OnWake(); });
    uv_check_init(&loop_, &turn_end_);
    uv_check_start(&turn_end_, [](uv_check_t* end) { Of(end).EndTurn(); });
    turn_.loop = this;
    thread_ = std::thread([this] { uv_run(&loop_, UV_RUN_DEFAULT); });
  }

  // From other threads.
  void Adopt(int connection) {
    std::lock_guard lock(mutex_);
    adopted_.push_back(connection);
    uv_async_send(&wake_);
  }
  void OnSynced(Turn turn) {
    std::lock_guard lock(mutex_);
    synced_.push_back(std::move(turn));
    uv_async_send(&wake_);
  }

 private:
  static Loop& Of(const auto* handle) { return *static_cast<Loop*>(handle->loop->data); }
  static const ClientPtr& ClientOf(const auto* handle) {
    return *static_cast<const ClientPtr*>(handle->data);
  }

  void OnWake();
  void Open(int connection);
  void OnRead(const ClientPtr& client, ssize_t size);
  void Run(const ClientPtr& client, std::span<const std::string_view> args);
  void EndTurn();
  static void Send(Client& client);
  static void Close(Client& client);

  rocksdb::DB& db_;
  Writer& writer_;
  std::vector<char> read_bytes_;
  uv_loop_t loop_{};
  uv_async_t wake_{};
  uv_check_t turn_end_{};
  Turn turn_;
  std::mutex mutex_;
  std::vector<int> adopted_;  // guarded by mutex_
  std::vector<Turn> synced_;  // guarded by mutex_
  std::thread thread_;
};

void Writer::Run() {
  rocksdb::WriteOptions synced;
  synced.sync = true;
  while (true) {
    std::vector<Turn> turns;
    {
      std::unique_lock lock(mutex_);
      pushed_.wait(lock, [this] { return !turns_.empty(); });
      turns.swap(turns_);
    }
    rocksdb::WriteBatch batch;
    for (const Turn& turn : turns) {
      for (const auto& [key, value] : turn.sets) batch.Put(key, value);
    }
    const rocksdb::Status status = db_.Write(synced, &batch);
    Demand(status.ok(), status.ToString());
    for (Turn& turn : turns) {
      Loop& loop = *turn.loop;
      loop.OnSynced(std::move(turn));
    }
  }
}

void Loop::OnWake() {
  std::vector<int> adopted;
  std::vector<Turn> synced;
  {
    std::lock_guard lock(mutex_);
    adopted.swap(adopted_);
    synced.swap(synced_);
  }
  for (int connection : adopted) Open(connection);
  for (const Turn& turn : synced) {
    for (const ClientPtr& client : turn.clients) {
      if (--client->unsynced == 0) Send(*client);
    }
  }
}

void Loop::Open(int connection) {
  auto client = std::make_shared<Client>();
  client->loop = this;
  uv_tcp_init(&loop_, &client->socket);
  uv_tcp_open(&client->socket, connection);
  uv_tcp_nodelay(&client->socket, 1);
  client->socket.data = new ClientPtr(client);  // until the socket is closed
  uv_read_start(
      reinterpret_cast<uv_stream_t*>(&client->socket),
      [](uv_handle_t* handle, size_t, uv_buf_t* buffer) {
        std::vector<char>& bytes = Of(handle).read_bytes_;
        *buffer = uv_buf_init(bytes.data(), static_cast<unsigned>(bytes.size()));
      },
      [](uv_stream_t* stream, ssize_t size, const uv_buf_t*) {
        Of(stream).OnRead(ClientOf(stream), size);
      });
}

void Loop::OnRead(const ClientPtr& client, ssize_t size) {
  if (size == 0) return;
  if (size < 0) return Close(*client);
  client->input.append(read_bytes_.data(), static_cast<size_t>(size));
  size_t done = 0;
  ParseStatus status = ParseStatus::kCommand;
  while (status == ParseStatus::kCommand) {
    status = client->parser.Parse(std::string_view(client->input).substr(done));
    if (status != ParseStatus::kCommand) break;
    if (!client->parser.args().empty()) Run(client, client->parser.args());
    done += client->parser.consumed();
  }
  if (status == ParseStatus::kError) return Close(*client);
  client->input.erase(0, done);
  if (client->unsynced == 0) Send(*client);
}

void Loop::Run(const ClientPtr& client, std::span<const std::string_view> args) {
  ReplyWriter reply(&client->output, 2);
  const auto is = [&](const char* name, size_t count) {
    return args.size() == count && args[0].size() == std::string_view(name).size() &&
           strncasecmp(args[0].data(), name, args[0].size()) == 0;
  };
  if (is("get", 2)) {
    rocksdb::PinnableSlice value;
    const rocksdb::Status status = db_.Get(rocksdb::ReadOptions(), db_.DefaultColumnFamily(),
                                           {args[1].data(), args[1].size()}, &value);
    Demand(status.ok() || status.IsNotFound(), status.ToString());
    return status.ok() ? reply.Bulk({value.data(), value.size()}) : reply.Nil();
  }
  if (is("set", 3)) {
    turn_.sets.emplace_back(args[1], args[2]);
    if (turn_.clients.empty() || turn_.clients.back() != client) {
      turn_.clients.push_back(client);
      ++client->unsynced;
    }
    return reply.Simple("OK");
  }
  is("ping", 1) ? reply.Simple("PONG") : reply.Error("ERR unknown command");
}

void Loop::EndTurn() {
  if (turn_.sets.empty()) return;
  writer_.Push(std::exchange(turn_, Turn{this, {}, {}}));
}

void Loop::Send(Client& client) {
  if (client.closed || client.output.empty()) return;
  struct Sending {
    uv_write_t request{};
    std::string bytes;
  };
  auto* stream = reinterpret_cast<uv_stream_t*>(&client.socket);
  std::string bytes = std::exchange(client.output, {});
  uv_buf_t buffer = uv_buf_init(bytes.data(), static_cast<unsigned>(bytes.size()));
  const int sent = uv_try_write(stream, &buffer, 1);
  if (sent == static_cast<int>(bytes.size())) return;
  auto* rest = new Sending{{}, bytes.substr(static_cast<size_t>(std::max(sent, 0)))};
  rest->request.data = rest;
  buffer = uv_buf_init(rest->bytes.data(), static_cast<unsigned>(rest->bytes.size()));
  uv_write(&rest->request, stream, &buffer, 1,
           [](uv_write_t* request, int) { delete static_cast<Sending*>(request->data); });
}

void Loop::Close(Client& client) {
  if (std::exchange(client.closed, true)) return;
  uv_close(reinterpret_cast<uv_handle_t*>(&client.socket),
           [](uv_handle_t* handle) { delete static_cast<ClientPtr*>(handle->data); });
}

std::unique_ptr<rocksdb::DB> OpenDatabase(const std::string& dir, uint64_t cache_bytes) {
  const MemoryPlan memory = PlanMemory(cache_bytes, {.read_records = UINT32_MAX});
  RocksSettings settings;
  settings.memtable_bytes = memory.memtable_bytes;
  settings.block_cache_bytes = memory.block_bytes + memory.record_bytes;
  // The default family: the memtable of Kindred's records wants keys of a certain form.
  rocksdb::ColumnFamilyDescriptor family =
      MakeColumnFamilies(settings, std::make_shared<BackgroundPace>(settings.memtable_bytes))
          .at(static_cast<size_t>(Column::kSearch));
  SetMemtableBytes(memory.memtable_bytes, &family.options);
  family.options.max_write_buffer_number = 4;
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  rocksdb::DB* db = nullptr;
  const rocksdb::Status status =
      rocksdb::DB::Open(MakeDbOptions(settings), dir, {family}, &handles, &db);
  Demand(status.ok(), status.ToString());
  return std::unique_ptr<rocksdb::DB>(db);
}

int Listen(uint16_t port) {
  const int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int on = 1;
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const int bound = bind(listener, reinterpret_cast<sockaddr*>(&address), sizeof(address));
  Demand(bound == 0 && listen(listener, SOMAXCONN) == 0, "cannot listen at that port");
  return listener;
}

[[noreturn]] void Serve(uint16_t port, rocksdb::DB& db, size_t threads) {
  Writer writer(db);
  std::vector<std::unique_ptr<Loop>> loops;
  for (size_t i = 0; i < threads; ++i) loops.push_back(std::make_unique<Loop>(db, writer));
  const int listener = Listen(port);
  for (size_t next = 0;; ++next) {
    const int connection = accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (connection >= 0) loops[next % threads]->Adopt(connection);
  }
}

}  // namespace
}  // namespace kindred

int main(int argc, char** argv) {
  uint16_t port = 0;
  std::string dir;
  uint64_t cache_bytes = 256u << 20;
  size_t threads = std::max(1u, std::thread::hardware_concurrency());
  CLI::App app("RocksDB behind GET and SET, on the loopback address");
  app.add_option("port", port)->required();
  app.add_option("dir", dir, "for its data")->required();
  app.add_option("--cache-bytes", cache_bytes, "as Kindred's")->capture_default_str();
  app.add_option("--threads", threads, "event loops")->check(CLI::Range(1, 1024));
  CLI11_PARSE(app, argc, argv);
  const auto db = kindred::OpenDatabase(dir, cache_bytes);
  kindred::Serve(port, *db, threads);
}
