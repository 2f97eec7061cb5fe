// An undecided group as it is stored: in the column `meta`, under kUndecidedGroupPrefix and the dot
// of its first write. Pure functions.
//
//   group := format:u8 count:varint item... decision:bytes
//   item  := form:u8 key:bytes base version kept:varint version... flushed:u64
//
// The form is that of the item's change. The version of a marker is a tombstone. That of a delta
// has the operations in place of the value, and is complete only with the key's stored record.
// Format 3 is written only for groups with one of these two; 2 has no forms, and 1 no decision.
//
// From data format 6 on, shares of one transaction may be stored as one *part record*, under the
// same prefix and a number (replica/group_batch.h). Their own decisions are empty.
//
//   part  := 4:u8 decision:bytes group...
#ifndef KINDRED_REPLICA_STORED_GROUP_H_
#define KINDRED_REPLICA_STORED_GROUP_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "message/record_messages.h"

namespace kindred {

std::string MetaKeyOfGroup(const Guarded& group);
std::string MetaKeyOfPart(uint64_t number);

// `patches`: by item, what is stored in place of its change; may be empty.
std::string EncodeGroup(const Guarded& group, std::span<const Change> patches = {});
size_t EstimatedBytesOf(const Guarded& group, std::span<const Change> patches = {});

void AppendPartHead(std::string_view decision, std::string* part);
void AppendShare(const Guarded& share, std::span<const Change> patches, std::string* part);
bool IsPartRecord(std::string_view bytes);

// Its changes may be deltas.
bool DecodeGroup(std::string_view bytes, Guarded* group);
// Of a group or a part record. None: it is damaged.
std::vector<Guarded> DecodeGroups(std::string_view bytes);

// Turns a delta into the whole value. False: `stored_record` is not the one that it was made for.
bool CompleteStoredDelta(std::string_view stored_record, Guarded::Item* item);

}  // namespace kindred

#endif  // KINDRED_REPLICA_STORED_GROUP_H_
