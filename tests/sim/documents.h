// Clients of a JSON document, kj{t}, and of a Bloom filter, kb{t}. The document is large enough to
// be changed by splices, and the filter has pages and grows. Each member of the document and each
// item of the filter is a register whose history has to be linearizable.
#ifndef KINDRED_TESTS_SIM_DOCUMENTS_H_
#define KINDRED_TESTS_SIM_DOCUMENTS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "tests/sim/open_calls.h"

namespace kindred {

class Documents {
 public:
  Documents(World& world, OpenCalls& calls, uint64_t timeout_ms)
      : world_(world), calls_(calls), timeout_ms_(timeout_ms) {}

  void Run(size_t node);
  // Reads all members and items.
  void Audit(size_t node);
  const std::vector<Op>& history() const { return history_; }

 private:
  void SetMembers(size_t node);
  void DeleteMember(size_t node);
  void ReadMembers(size_t node);
  void AddItems(size_t node);
  void ReadItems(size_t node, uint64_t from);

  void Begin(const std::string& name, OpKind kind, std::string arg = {});
  // Sends the command of the operations from `first` on. If it is done, `learn` gets each of them.
  using Learn = std::function<void(size_t index, const ReplyNode& reply, Op& op)>;
  void Send(size_t node, const std::vector<std::string>& args, size_t first, Learn learn);

  World& world_;
  OpenCalls& calls_;
  const uint64_t timeout_ms_;
  uint64_t last_value_ = 0;
  uint64_t items_ = 0;
  std::vector<Op> history_;
};

}  // namespace kindred

#endif  // KINDRED_TESTS_SIM_DOCUMENTS_H_
