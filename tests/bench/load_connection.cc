#include "tests/bench/load_connection.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <stdexcept>
#include <string_view>
#include <utility>

namespace kindred {
namespace {

constexpr int kKeyDigits = 12;  // as redis-benchmark's __rand_int__

// Replies are not built as objects: all that counts is whether one is an error, nil or a number.
LoadFaults* FaultsOf(const redisReadTask* task) { return static_cast<LoadFaults*>(task->privdata); }

// The reader takes nullptr for "out of memory", so every reply is this.
void* const kTaken = reinterpret_cast<void*>(1);

void* OnString(const redisReadTask* task, char* text, size_t size) {
  if (task->type == REDIS_REPLY_ERROR) {
    LoadFaults* faults = FaultsOf(task);
    if (faults->errors++ == 0) faults->first_error.assign(text, size);
  }
  return kTaken;
}

// OnReadable takes this back for what is no WAIT or WAITAOF.
void* OnInteger(const redisReadTask* task, long long value) {
  if (value < 1) ++FaultsOf(task)->unreplicated;
  return kTaken;
}

void* OnNil(const redisReadTask* task) {
  ++FaultsOf(task)->misses;
  return kTaken;
}

// hiredis 1.0 has more members than 0.14, and another type for the length of an array.
redisReplyObjectFunctions ReplyFunctions() {
  redisReplyObjectFunctions functions{};
  functions.createString = OnString;
  functions.createArray = [](const redisReadTask*, auto) -> void* { return kTaken; };
  functions.createInteger = OnInteger;
  functions.createNil = OnNil;
  return functions;
}

redisReplyObjectFunctions reply_functions = ReplyFunctions();

[[noreturn]] void Throw(const std::string& what) {
  throw std::runtime_error(what + ": " + std::strerror(errno));
}

std::string Bulk(const std::string& text) {
  return "$" + std::to_string(text.size()) + "\r\n" + text + "\r\n";
}

int Connect(int port) {
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) Throw("socket");
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) {
    const int error = errno;
    close(fd);
    errno = error;
    Throw("connecting to port " + std::to_string(port));
  }
  const int on = 1;
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
  return fd;
}

}  // namespace

LoadConnection::LoadConnection(int port, const std::string& key_prefix, const LoadBatch& batch,
                               LoadFaults* faults)
    : batch_(batch),
      faults_(faults),
      fd_(Connect(port)),
      reader_(redisReaderCreateWithFunctions(&reply_functions), redisReaderFree) {
  reader_->privdata = faults_;
  if (!batch.mix.empty()) {
    std::vector<double> weights;
    for (const WeightedCommand& command : batch.mix) {
      Make(key_prefix, command.words, 0);
      weights.push_back(command.weight);
    }
    draw_from_mix_ = {weights.begin(), weights.end()};
    return;
  }
  const int turns = batch.command == LoadCommand::kMixed ? batch.set_every : 1;
  for (int turn = 0; turn < turns; ++turn) Make(key_prefix, batch.words, turn * batch.pipeline);
  // Otherwise all connections of a load at a rate would send their SETs in the same interval.
  turn_ = random_() % made_.size();
}

// The batch whose first command is the connection's `begin`th.
void LoadConnection::Make(const std::string& key_prefix, const std::vector<std::string>& words,
                          int begin) {
  const std::string key = key_prefix + std::string(kKeyDigits, '0');
  const std::string value(static_cast<size_t>(batch_.value_bytes), 'x');
  Made& made = made_.emplace_back();
  for (int i = begin; i < begin + batch_.pipeline; ++i) {
    if (!words.empty()) {
      AddWords(key_prefix, words, made);
      made.writes = words[0] != "GET";
      continue;
    }
    const bool get = batch_.command == LoadCommand::kGet ||
                     (batch_.command == LoadCommand::kMixed && i % batch_.set_every != 0);
    made.writes |= !get;
    made.bytes += get ? "*2\r\n$3\r\nGET\r\n" : "*3\r\n$3\r\nSET\r\n";
    made.bytes += Bulk(key);
    made.digits.push_back(made.bytes.size() - 2 - kKeyDigits);
    if (!get) made.bytes += Bulk(value);
    if (!get && batch_.random_values) made.values.push_back(made.bytes.size() - 2 - value.size());
  }
  if (!made.writes || batch_.wait == LoadWait::kNone) return;
  // WAITAOF needs the WAIT before it. Each of them makes the master send one REPLCONF GETACK. A
  // replica composes its answer before it syncs the writes that came with the GETACK, and does not
  // report the sync until the next GETACK or its timer of one second. With WAITAOF alone all
  // clients of a master soon wait for that timer. After a WAIT, the second GETACK finds it done.
  made.bytes += "*3\r\n" + Bulk("WAIT") + Bulk("1") + Bulk("0");
  ++made.waits;
  if (batch_.wait == LoadWait::kWaitAof) {
    made.bytes += "*4\r\n" + Bulk("WAITAOF") + Bulk("1") + Bulk("1") + Bulk("0");
    ++made.waits;
  }
}

void LoadConnection::AddWords(const std::string& key_prefix, const std::vector<std::string>& words,
                              Made& made) const {
  constexpr std::string_view kPrefix = "__prefix__";
  constexpr std::string_view kDigits = "__rand_int__";
  static_assert(kDigits.size() == kKeyDigits);
  made.bytes += "*" + std::to_string(words.size()) + "\r\n";
  for (std::string word : words) {
    const bool is_value = word == "__value__";
    if (is_value) word.assign(static_cast<size_t>(batch_.value_bytes), 'x');
    if (word.starts_with(kPrefix)) word.replace(0, kPrefix.size(), key_prefix);
    made.bytes += Bulk(word);
    if (is_value && batch_.random_values) {
      made.values.push_back(made.bytes.size() - 2 - word.size());
    }
    if (word.ends_with(kDigits)) made.digits.push_back(made.bytes.size() - 2 - kKeyDigits);
  }
}

// Eight bytes at a time, so that large values take little of the CPU that the servers need.
void LoadConnection::Randomize(char* value) {
  const size_t size = static_cast<size_t>(batch_.value_bytes);
  uint64_t bits = random_() | 1;
  size_t at = 0;
  for (; at + sizeof bits <= size; at += sizeof bits) {
    std::memcpy(value + at, &bits, sizeof bits);
    bits ^= bits << 13;  // xorshift64
    bits ^= bits >> 7;
    bits ^= bits << 17;
  }
  std::memcpy(value + at, &bits, size - at);
}

LoadConnection::~LoadConnection() { close(fd_); }

void LoadConnection::Send(const std::function<uint64_t()>& next_key) {
  turn_ = batch_.mix.empty() ? (turn_ + 1) % made_.size() : draw_from_mix_(random_);
  for (const size_t at : made_[turn_].digits) {
    uint64_t key = next_key();
    for (int i = kKeyDigits - 1; i >= 0; --i, key /= 10) {
      made_[turn_].bytes[at + static_cast<size_t>(i)] = static_cast<char>('0' + key % 10);
    }
  }
  for (const size_t at : made_[turn_].values) Randomize(&made_[turn_].bytes[at]);
  outstanding_ = batch_.pipeline + made_[turn_].waits;
  written_ = 0;
  Write();
}

void LoadConnection::OnWritable() { Write(); }

void LoadConnection::Write() {
  const std::string& bytes = made_[turn_].bytes;
  while (written_ < bytes.size()) {
    const ssize_t sent = send(fd_, bytes.data() + written_, bytes.size() - written_, MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0 && errno == EAGAIN) return;
    if (sent < 0) Throw("sending");
    written_ += static_cast<size_t>(sent);
  }
}

int LoadConnection::OnReadable() {
  char buffer[16 * 1024];
  const ssize_t size = recv(fd_, buffer, sizeof buffer, 0);
  if (size < 0 && (errno == EAGAIN || errno == EINTR)) return 0;
  if (size < 0) Throw("receiving");
  if (size == 0) throw std::runtime_error("the server has closed a connection");
  redisReaderFeed(reader_.get(), buffer, static_cast<size_t>(size));
  int done = 0;
  while (true) {
    void* reply = nullptr;
    const uint64_t unreplicated = faults_->unreplicated;
    if (redisReaderGetReply(reader_.get(), &reply) != 0) {
      throw std::runtime_error(std::string("not RESP: ") + reader_->errstr);
    }
    if (outstanding_ > made_[turn_].waits) faults_->unreplicated = unreplicated;
    if (reply == nullptr) return done;
    if (outstanding_-- == 0) throw std::runtime_error("a reply that nobody asked for");
    if (made_[turn_].waits == 0) {
      ++done;
    } else if (idle()) {
      done += batch_.pipeline;
    }
  }
}

}  // namespace kindred
