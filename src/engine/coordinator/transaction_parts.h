// The parts of a transaction: what the primary of each of its vnodes is to hold, or to write
// (state/decisions.h).
//
// A plain value.
#ifndef KINDRED_COORDINATOR_TRANSACTION_PARTS_H_
#define KINDRED_COORDINATOR_TRANSACTION_PARTS_H_

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "request/operation.h"
#include "request/settings.h"

namespace kindred {

class TransactionParts {
 public:
  // A vnode with more of the keys has several parts.
  static constexpr size_t kKeysMax = 256;

  TransactionParts() = default;
  TransactionParts(std::shared_ptr<const Commands> whole, const Topology& topology,
                   size_t keys_max = kKeysMax);

  // The keys that have been added to the whole since get parts of their own.
  void AddNewKeys(const Topology& topology);

  // Whom the verdict is sent. A node that is left out and keeps a part asks for it.
  std::vector<Peer> NodesToTell(const ClusterView& view) const;

  size_t size() const { return parts_.size(); }
  std::span<const size_t> KeysOf(size_t part) const { return parts_[part]; }

  // The part's primary lets nobody else have the keys until the transaction is over, or its time
  // is. That nothing has changed is seen when the parts are kept: the vnode may be another's since.
  // Without a decision the keys are only read.
  std::shared_ptr<const Commands> HoldOf(size_t part, const std::string& decision,
                                         const Turn& turn) const;
  // The same, but it waits for other transactions instead of giving way.
  std::shared_ptr<const Commands> QueueOf(size_t part, const std::string& decision,
                                          const Turn& turn) const;
  // Puts the records that it answers in their places. False: it is an error.
  bool ReadHeld(size_t part, std::string_view reply, std::span<Record> seen) const;

  // What a part writes if its keys are as they were seen. Records and changes are those of all
  // keys.
  std::shared_ptr<const Commands> WriteOf(size_t part, const std::string& decision,
                                          std::span<const Record> seen,
                                          std::span<const Change> changes, const Rules& rules,
                                          const Turn& turn) const;

 private:
  std::shared_ptr<const Commands> ReadOf(size_t part, const CommandRow& row,
                                         const std::string& decision, const Turn& turn) const;

  std::shared_ptr<const Commands> whole_;
  size_t keys_max_ = kKeysMax;              // of a part
  size_t keys_ = 0;                         // that are in parts
  std::vector<std::vector<size_t>> parts_;  // which of its keys, in the order of their vnodes
};

}  // namespace kindred

#endif  // KINDRED_COORDINATOR_TRANSACTION_PARTS_H_
