#include "mirror/key_copier.h"

#include <algorithm>
#include <set>
#include <utility>

#include "fmt/format.h"
#include "follow/fingerprint.h"
#include "mirror/paged_copy.h"
#include "rdb/encoding.h"
#include "rdb/object_parser.h"
#include "rdb/object_payloads.h"
#include "rdb/payload.h"
#include "tree/tree_stop.h"
#include "value/type.h"

namespace kindred {
namespace {

// A server may refuse a read of a comparison, and still allow the copy.
absl::StatusOr<uint64_t> IgnoreRefusedRead(const absl::Status& error) {
  if (absl::IsFailedPrecondition(error)) return uint64_t{0};
  return error;
}

// Takes the payload of a hash whose fields expire. The result has the times in Valkey's encoding,
// or lacks them.
absl::StatusOr<std::string> RecodeExpiringHash(std::string_view payload, bool for_valkey) {
  try {
    RdbReader in(WithoutPayloadFooter(payload), SIZE_MAX);
    const auto type = static_cast<RdbType>(in.Byte());
    RdbObject hash = ParseObject(type, PayloadVersion(payload), in);
    if (for_valkey) return ValkeyHashPayload(hash.fields);
    for (DumpedField& field : hash.fields) field.expires_ms = kNever;
    return PayloadOfParts({&hash, 1});
  } catch (const CommandError&) {
    return absl::DataLossError("the source has sent a payload that cannot be read");
  }
}

// A fingerprint leaves out the order of JSON members, and a stream's counters and times.
bool HasExactFingerprint(const MeasuredKey& key) {
  return key.exists() && key.type != "stream" && key.type != kJsonTypeName;
}

bool AreEqualPrints(const KeyFingerprint& a, const KeyFingerprint& b) {
  return a.type == b.type && a.expiry_ms == b.expiry_ms && a.content == b.content &&
         a.expiring == b.expiring;
}

}  // namespace

absl::StatusOr<std::vector<MeasuredKey>> KeyCopier::Measure(int64_t db,
                                                            const std::vector<std::string>& names) {
  const auto types = source_.Run(db, ForEachKey({"TYPE"}, names));
  if (!types.ok()) return types.status();
  std::vector<MeasuredKey> keys;
  std::vector<CommandWords> questions;
  for (size_t i = 0; i < names.size(); ++i) {
    keys.push_back({names[i], std::string(StringIn(*(*types)[i]))});
    if (keys.back().exists()) questions.push_back({"MEMORY", "USAGE", names[i]});
  }
  const auto sizes = source_.Run(db, questions);
  if (!sizes.ok()) return sizes.status();
  auto size = sizes->begin();
  for (MeasuredKey& key : keys) {
    if (key.exists()) key.bytes = static_cast<uint64_t>((*size++)->integer);
  }
  // A Bloom filter stores only the pages with set bits, but its payload has all.
  questions.clear();
  for (const MeasuredKey& key : keys) {
    if (key.type == kBloomTypeName) questions.push_back({"BF.INFO", key.name});
  }
  const auto filters = source_.Run(db, questions, "");
  if (!filters.ok()) return filters.status();
  auto filter = filters->begin();
  for (MeasuredKey& key : keys) {
    if (key.type == kBloomTypeName)
      key.bytes = static_cast<uint64_t>(FieldIn(**filter++, "Size").integer);
  }
  return keys;
}

// The target comes first, so that the source is not read twice for a key that is missing there.
absl::StatusOr<uint64_t> KeyCopier::DropEqual(int64_t db, std::vector<MeasuredKey>& keys) {
  std::vector<std::string> names, copied_names;
  for (const MeasuredKey& key : keys) {
    if (HasExactFingerprint(key)) names.push_back(key.name);
  }
  if (names.empty()) return uint64_t{0};
  auto copies =
      FingerprintKeys(target_.reader(target_.MasterOf(names.front())), db, names,
                      {.exact_times = true, .of_fields = target_.facts().has_field_expiry});
  if (!copies.ok()) return IgnoreRefusedRead(copies.status());
  const auto is_missing = [](const KeyFingerprint& copy) { return copy.type == "none"; };
  for (size_t i = 0; i < names.size(); ++i) {
    if (!is_missing((*copies)[i])) copied_names.push_back(std::move(names[i]));
  }
  std::erase_if(*copies, is_missing);
  const auto originals =
      FingerprintKeys(source_, db, copied_names, {.exact_times = true, .of_fields = true});
  if (!originals.ok()) return IgnoreRefusedRead(originals.status());
  uint64_t bytes = 0;
  std::set<std::string_view> equal;
  for (size_t i = 0; i < copied_names.size(); ++i) {
    bytes += (*originals)[i].bytes;
    if (AreEqualPrints((*originals)[i], (*copies)[i])) equal.insert(copied_names[i]);
  }
  std::erase_if(keys, [&](const MeasuredKey& key) { return equal.contains(key.name); });
  return bytes;
}

absl::StatusOr<CommandWords> KeyCopier::RestoreOf(int64_t db, const std::string& name,
                                                  const redisReply& dump, int64_t expiry_ms) {
  if (dump.type == REDIS_REPLY_ERROR) return CommandWords();
  if (dump.len == 0 || expiry_ms < -1) return CommandWords{"UNLINK", name};
  const TargetFacts& facts = target_.facts();
  const auto type = static_cast<RdbType>(dump.str[0]);
  if (type == RdbType::kStream5 && !facts.has_stream_state) return CommandWords();
  absl::StatusOr<std::string> payload = std::string(StringIn(dump));
  if (type == RdbType::kHashWithExpiry && (facts.is_valkey || !facts.has_field_expiry)) {
    payload = RecodeExpiringHash(StringIn(dump), /*for_valkey=*/facts.has_field_expiry);
    if (!payload.ok()) return payload.status();
    if (!facts.has_field_expiry) omissions_.Add(db, name, kLosesFieldExpiry);
  }
  if (payload->size() > facts.argument_bytes_max) return CommandWords();
  return CommandWords{
      "RESTORE",           name,      std::to_string(std::max<int64_t>(expiry_ms, 0)),
      *std::move(payload), "REPLACE", "ABSTTL"};
}

absl::StatusOr<std::vector<MeasuredKey>> KeyCopier::CopyWhole(int64_t db,
                                                              std::span<const MeasuredKey> keys) {
  if (keys.empty()) return std::vector<MeasuredKey>();
  std::vector<CommandWords> questions, writes;
  for (const MeasuredKey& key : keys) {
    omissions_.Remove(db, key.name);
    if (!key.exists()) continue;
    questions.push_back({"DUMP", key.name});
    questions.push_back({"PEXPIRETIME", key.name});
  }
  const auto replies = source_.Run(db, questions, "ERR ");
  if (!replies.ok()) return replies.status();
  auto reply = replies->begin();
  std::vector<const MeasuredKey*> written;
  std::vector<MeasuredKey> rest;
  for (const MeasuredKey& key : keys) {
    absl::StatusOr<CommandWords> write = CommandWords{"UNLINK", key.name};
    if (key.exists()) {
      const redisReply& dump = **reply++;
      const redisReply& expiry = **reply++;
      if (absl::Status error = ErrorFrom("the source", expiry); !error.ok()) return error;
      write = RestoreOf(db, key.name, dump, expiry.integer);
    }
    if (!write.ok()) return write.status();
    if (write->empty()) {
      rest.push_back(key);
    } else {
      written.push_back(&key);
      writes.push_back(*std::move(write));
    }
  }
  const auto rejections =
      target_.TryWrite(target_.MasterOf(keys.front().name), db, std::move(writes));
  absl::Status status = rejections.status();
  for (size_t i = 0; status.ok() && i < written.size(); ++i) {
    if (!(*rejections)[i].empty()) status = LeaveOut(db, *written[i], (*rejections)[i]);
  }
  if (!status.ok()) return status;
  return rest;
}

absl::Status KeyCopier::CopyOne(int64_t db, const std::string& name, size_t lane,
                                const std::function<void(size_t)>& on_bytes) {
  const auto keys = Measure(db, {name});
  if (!keys.ok()) return keys.status();
  const MeasuredKey& key = keys->front();
  if (key.bytes <= kWholeKeyBytesMax || key.type == kJsonTypeName) {
    on_bytes(key.bytes);
    if (const auto rest = CopyWhole(db, *keys); !rest.ok() || rest->empty()) return rest.status();
  }
  omissions_.Remove(db, name);
  const std::string scratch_key = target_.ScratchKeyFor(name, lane);
  const auto loss = CopyInPages({source_, target_, db, name, scratch_key, on_bytes}, key.type);
  const bool is_rejected = absl::IsInvalidArgument(loss.status());
  if (is_rejected || absl::IsNotFound(loss.status())) {
    absl::Status status =
        target_.Write(target_.MasterOf(name), db, {CommandWords{"UNLINK", scratch_key}});
    if (!status.ok()) return status;
  }
  if (is_rejected) return LeaveOut(db, key, std::string(loss.status().message()));
  if (!loss.ok() || loss->empty()) return loss.status();
  // Only DUMP tells a stream's producers.
  if (*loss == kLosesStreamState && target_.facts().has_stream_state) {
    if (const auto rest = CopyWhole(db, *keys); !rest.ok() || rest->empty()) return rest.status();
  }
  omissions_.Add(db, name, *loss);
  return absl::OkStatus();
}

absl::Status KeyCopier::LeaveOut(int64_t db, const MeasuredKey& key, std::string_view why) {
  const bool needs_module = key.type == kJsonTypeName || key.type == kBloomTypeName;
  omissions_.Add(db, key.name,
                 fmt::format("is left out: {}{}", why,
                             needs_module ? "; it needs the module for " + key.type : ""));
  return target_.Write(target_.MasterOf(key.name), db, {CommandWords{"UNLINK", key.name}});
}

}  // namespace kindred
