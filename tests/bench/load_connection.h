#ifndef KINDRED_TESTS_BENCH_LOAD_CONNECTION_H_
#define KINDRED_TESTS_BENCH_LOAD_CONNECTION_H_

// One client of the load generator: a non-blocking connection that sends one batch of commands,
// takes all of its replies, and is then idle again. The bytes of a batch are made once; only the
// digits of the keys change, as in redis-benchmark. One thread.

#include <hiredis/read.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <random>
#include <string>
#include <vector>

namespace kindred {

enum class LoadCommand { kGet, kSet, kMixed };

// What follows a batch that has a SET: nothing, WAIT 1 0, or that and WAITAOF 1 1 0.
enum class LoadWait { kNone, kWait, kWaitAof };

// One of several commands that are drawn at random. All but GET count as writes.
struct WeightedCommand {
  double weight = 1;
  std::vector<std::string> words;  // as in LoadBatch
};

// What a batch holds: `pipeline` times GET or SET. Mixed: GETs, but one in `set_every` commands of
// a connection is a SET.
struct LoadBatch {
  // Any other command, in the place of those. `__prefix__` at the start of a word stands for the
  // connection's prefix of keys, and `__rand_int__` at its end for the digits of a key. The word
  // `__value__` stands for a value.
  std::vector<std::string> words;
  std::vector<WeightedCommand> mix;  // in the place of `words`
  LoadCommand command = LoadCommand::kGet;
  LoadWait wait = LoadWait::kNone;
  int set_every = 10;
  int pipeline = 1;
  int value_bytes = 100;
  bool random_values = false;  // that cannot be compressed
};

// What was wrong with replies, summed over all connections.
struct LoadFaults {
  uint64_t errors = 0;
  std::string first_error;
  uint64_t misses = 0;        // commands that were answered nil
  uint64_t unreplicated = 0;  // WAITs that were answered 0
};

class LoadConnection {
 public:
  // Connects to the loopback address. Throws std::runtime_error if that fails, as all other methods
  // do when the connection does.
  LoadConnection(int port, const std::string& key_prefix, const LoadBatch& batch,
                 LoadFaults* faults);
  ~LoadConnection();
  LoadConnection(const LoadConnection&) = delete;
  LoadConnection& operator=(const LoadConnection&) = delete;

  int fd() const { return fd_; }
  bool idle() const { return outstanding_ == 0; }
  bool sent_write() const { return made_[turn_].writes; }
  // Bytes of the batch did not fit the socket's buffer: OnWritable has to be called.
  bool wants_to_write() const { return written_ < made_[turn_].bytes.size() && !idle(); }

  // Sends a batch with the keys that `next_key` names. REQUIRES: idle()
  void Send(const std::function<uint64_t()>& next_key);
  void OnWritable();

  // Takes what has come; returns how many commands of the batch are now done. If the batch ends
  // with a wait, they are all done when that is answered.
  int OnReadable();

 private:
  struct Made {
    std::string bytes;
    std::vector<size_t> digits;  // where in bytes each key's digits begin
    std::vector<size_t> values;  // and each value that is random
    int waits = 0;               // commands after the GETs and SETs
    bool writes = false;
  };

  void Make(const std::string& key_prefix, const std::vector<std::string>& words, int begin);
  void AddWords(const std::string& key_prefix, const std::vector<std::string>& words,
                Made& made) const;
  void Randomize(char* value);
  void Write();

  const LoadBatch batch_;
  LoadFaults* const faults_;
  int fd_ = -1;
  std::mt19937_64 random_{std::random_device()()};
  std::unique_ptr<redisReader, void (*)(redisReader*)> reader_;
  std::vector<Made> made_;  // batches that take turns
  std::discrete_distribution<size_t> draw_from_mix_;
  size_t turn_ = 0;
  size_t written_ = 0;
  int outstanding_ = 0;  // replies that are still to come
};

}  // namespace kindred

#endif  // KINDRED_TESTS_BENCH_LOAD_CONNECTION_H_
