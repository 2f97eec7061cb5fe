// What the consumer groups of a stream mean for the deletion of its entries. A group *refers* to an
// entry that it has not delivered yet, or that is pending.
//
// It throws as the trees do. A value on the stack of one thread.
#ifndef KINDRED_STREAMS_ENTRY_REFERENCES_H_
#define KINDRED_STREAMS_ENTRY_REFERENCES_H_

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "streams/consumer_group.h"
#include "streams/stream.h"

namespace kindred {

enum class ReferencePolicy : uint8_t {
  kKeep,    // KEEPREF: a deleted entry stays pending
  kDelete,  // DELREF: it is no longer pending in any group
  kAcked,   // ACKED: an entry that a group refers to is not deleted
};

std::optional<ReferencePolicy> ReferencePolicyNamed(std::string_view word);

class EntryReferences {
 public:
  EntryReferences(Stream stream, ReferencePolicy policy);

  // Prepares the deletion of an entry, which need not exist. False: it has to stay.
  bool Release(StreamId id);
  // As Stream::Trim. Entries that have to stay are passed over. Like Redis, it ends with the first
  // block that holds entries within the threshold, and only `limit` is approximate.
  uint64_t Trim(const StreamTrim& trim);

 private:
  // The entries that a trim removes.
  struct Victims {
    std::vector<StreamId> ids;
    uint64_t oldest = 0;  // so many of them lie before the first entry that stays
  };

  bool IsProtected(StreamId id) const;
  void Preload(uint64_t entries) const;
  Victims Choose(const StreamTrim& trim) const;

  Stream stream_;
  const ReferencePolicy policy_;
  std::vector<ConsumerGroup> groups_;
  StreamId deletable_max_ = kStreamIdMax;  // kAcked: all groups have delivered so far
};

}  // namespace kindred

#endif  // KINDRED_STREAMS_ENTRY_REFERENCES_H_
