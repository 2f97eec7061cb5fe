// Runs one command on each of many keys, as a client would at a strict quorum. Only some are in
// flight at a time, and the loop serves others in between.
//
// Kept alive by what it waits for; of one loop.
#ifndef KINDRED_SCATTER_KEY_COMMANDS_H_
#define KINDRED_SCATTER_KEY_COMMANDS_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "scatter/search_deps.h"

namespace kindred {

class KeyCommands : public std::enable_shared_from_this<KeyCommands> {
 public:
  struct Command {
    const CommandRow& row;
    uint8_t db = 0;
    uint64_t connection = 0;   // see Request
    size_t earlier_bytes = 0;  // of replies that count against the same limit
  };
  struct Result {
    std::vector<std::string> replies;  // by key
    size_t bytes = 0;                  // of those
    uint64_t after = 0;                // the sequence that they wait for
    std::optional<JobResult> failure;  // the first one, which has ended it
  };
  using Then = std::function<void(Result&&, const Turn&)>;
  // Beyond that it fails.
  static constexpr size_t kBytesMax = size_t{512} << 20;

  // `then` may run at once. `deps` outlives it.
  static void Run(const SearchDeps& deps, const Command& command, std::vector<std::string> keys,
                  Then then, const Turn& turn);

  // For Run.
  KeyCommands(const SearchDeps& deps, const Command& command, std::vector<std::string> keys,
              Then then);

 private:
  void GoOn(const Turn& turn);
  void Start(size_t index, const Turn& turn);
  void Add(size_t index, JobResult&& result);

  const SearchDeps& deps_;
  const Command command_;
  const std::vector<std::string> keys_;
  Then then_;  // null: it has ended
  Result result_;
  size_t started_ = 0;
  size_t ended_ = 0;
  bool is_starting_ = false;  // GoOn runs, or will
};

}  // namespace kindred

#endif  // KINDRED_SCATTER_KEY_COMMANDS_H_
