#include "import/large_value.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <utility>

#include "fmt/format.h"
#include "import/held_expiry.h"
#include "rdb/encoding.h"
#include "rdb/file_parser.h"
#include "rdb/object_payloads.h"
#include "tools/rate_limiter.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

// Each of them may change another page, and a command has to end within the request timeout.
constexpr size_t kUnorderedElementsMax = 1000;
constexpr size_t kGatheredBytesMax = size_t{16} << 20;
constexpr size_t kSortedBytesMax = size_t{8} << 20;
constexpr std::string_view kEntryIsThere = "ERR The ID specified in XADD is equal or smaller";

}  // namespace

template <typename Request>
absl::Status LargeValue::SendInOrder(const Request& request, RetryingClient::Harmless harmless) {
  absl::Status status = has_written_ ? target_.Flush() : target_.Ask({"DEL", key_}).status();
  has_written_ = true;
  return status.ok() ? target_.Send(request, harmless) : status;
}

absl::Status LargeValue::Add(const RdbObject& part) {
  absl::Status status;
  const size_t count = part.ElementCount();
  if (part.kind == Kind::kString) {
    status = SendInOrder({"SETRANGE", key_, std::to_string(size_), part.string});
  } else if (part.kind == Kind::kList) {
    status = AddToList(part);
  } else if (part.kind == Kind::kStream) {
    status = SpoolEntries(part);
  } else if (part.kind == Kind::kBloom) {
    status = SpoolBits(part.string);
  } else if (part.kind == Kind::kJson) {
    status = SendInOrder({"JSON.SET", key_, "$", part.string});
  } else if (hash_order_.has_value()) {
    status = hash_order_->Add(part);
  } else {
    status = has_written_ ? AddUnordered(part) : Gather(part);
  }
  size_ += count + part.string.size();
  return status;
}

absl::Status LargeValue::Finish(const RdbObject& last_part, uint64_t expires_ms) {
  absl::Status status = Add(last_part);
  if (status.ok() && last_part.kind == Kind::kStream) status = FinishStream(last_part);
  if (status.ok() && last_part.kind == Kind::kBloom) status = FinishBloomFilter(last_part.bloom);
  if (status.ok()) status = FinishUnordered();
  if (status.ok()) status = CheckSize(last_part.kind);
  if (!status.ok() || expires_ms == kNever) return status;
  return SendInOrder({"PEXPIREAT", key_, std::to_string(expires_ms)});
}

absl::Status LargeValue::Abandon() {
  return has_written_ ? target_.Ask({"DEL", key_}).status() : absl::OkStatus();
}

// The first command removes what an earlier attempt has pushed.
absl::Status LargeValue::AddToList(const RdbObject& part) {
  RetryingClient::Transaction transaction;
  size_ == 0 ? transaction.Add({"DEL", key_})
             : transaction.Add({"LTRIM", key_, "0", std::to_string(size_ - 1)});
  std::vector<std::string_view> words = {"RPUSH", key_};
  words.insert(words.end(), part.elements.begin(), part.elements.end());
  transaction.Add(words);
  return SendInOrder(transaction);
}

absl::Status LargeValue::Gather(const RdbObject& part) {
  gathered_.kind = part.kind;
  gathered_bytes_ += BytesOfPart(part);
  if (gathered_bytes_ <= std::min({kGatheredBytesMax, target_.argument_bytes_max(),
                                   target_.command_bytes_max() / 2})) {
    std::ranges::copy(part.elements, std::back_inserter(gathered_.elements));
    std::ranges::copy(part.fields, std::back_inserter(gathered_.fields));
    std::ranges::copy(part.members, std::back_inserter(gathered_.members));
    return absl::OkStatus();
  }
  if (part.kind == Kind::kSortedSet) {
    absl::Status status = RestoreGathered();
    return status.ok() ? AddUnordered(part) : status;
  }
  absl::Status status = hash_order_.emplace().Add(std::exchange(gathered_, {}));
  return status.ok() ? hash_order_->Add(part) : status;
}

// All fields of a hash may have expired.
absl::Status LargeValue::RestoreGathered() {
  if (gathered_.ElementCount() == 0) return SendInOrder({"DEL", key_});
  const std::string payload = UnorderedPayload(std::exchange(gathered_, {}));
  return SendInOrder({"RESTORE", key_, "0", payload, "REPLACE"});
}

absl::Status LargeValue::FinishUnordered() {
  if (!hash_order_.has_value()) return has_written_ ? absl::OkStatus() : RestoreGathered();
  RateLimiter limiter(options_.bytes_per_s);
  return hash_order_->Drain(kSortedBytesMax, [&](const RdbObject& piece) {
    limiter.Wait(BytesOfPart(piece), options_.is_cancelled);
    return AddUnordered(piece);
  });
}

absl::Status LargeValue::AddUnordered(const RdbObject& part) {
  const size_t count = part.ElementCount();
  absl::Status status;
  for (size_t begin = 0, end = 0; begin < count && status.ok(); begin = end) {
    for (size_t bytes = 0; end < std::min(count, begin + kUnorderedElementsMax) &&
                           bytes < ObjectBuilder::kCollectionPartBytes;
         ++end) {
      if (part.kind == Kind::kHash)
        bytes += part.fields[end].name.size() + part.fields[end].value.size();
      if (part.kind == Kind::kSet) bytes += part.elements[end].size();
    }
    status = CheckCancelled(options_);
    if (status.ok()) status = AddUnordered(part, begin, end);
  }
  return status;
}

absl::Status LargeValue::AddUnordered(const RdbObject& part, size_t begin, size_t end) {
  const bool is_set = part.kind == Kind::kSet, is_hash = part.kind == Kind::kHash;
  std::vector<std::string_view> words = {is_set ? "SADD" : is_hash ? "HSET" : "ZADD", key_};
  std::deque<std::string> scores;
  RetryingClient::Transaction transaction;
  for (size_t i = begin; i < end; ++i) {
    if (is_set) {
      words.emplace_back(part.elements[i]);
    } else if (!is_hash) {
      words.emplace_back(scores.emplace_back(fmt::format("{}", part.members[i].score)));
      words.emplace_back(part.members[i].member);
    } else if (const DumpedField& field = part.fields[i]; field.expires_ms == kNever) {
      words.insert(words.end(), {field.name, field.value});
    } else {
      const std::string time =
          std::to_string(std::min<uint64_t>(field.expires_ms, kLastFieldExpiryMs));
      transaction.Add({"HSETEX", key_, "PXAT", time, "FIELDS", "1", field.name, field.value});
    }
  }
  if (transaction.commands == 0) return SendInOrder(words);
  if (words.size() > 2) transaction.Add(words);
  return SendInOrder(transaction);
}

absl::Status LargeValue::SpoolEntries(const RdbObject& part) {
  RetryingClient::Transaction transaction;
  for (const DumpedEntry& entry : part.entries) {
    const std::string id = entry.id.ToString();
    std::vector<std::string_view> words = {"XADD", key_, id};
    words.insert(words.end(), entry.words.begin(), entry.words.end());
    transaction.Add(words);
  }
  return Spool(transaction);
}

absl::Status LargeValue::SpoolBits(std::string_view bits) {
  if (bits.find_first_not_of('\0') == std::string_view::npos) return absl::OkStatus();
  RetryingClient::Transaction transaction;
  transaction.Add({"BF.LOADCHUNK", key_, std::to_string(size_ + bits.size() + 1), bits});
  return Spool(transaction);
}

absl::Status LargeValue::FinishBloomFilter(const BloomLayout& layout) {
  RetryingClient::Transaction transaction;
  transaction.Add({"DEL", key_});
  transaction.Add({"BF.LOADCHUNK", key_, "1", layout.Encode()});
  const absl::Status status = SendInOrder(transaction);
  return status.ok() ? SendSpooled() : status;
}

absl::Status LargeValue::Spool(const RetryingClient::Transaction& transaction) {
  if (!spool_.has_value()) {
    absl::StatusOr<InputFile> file = InputFile::Temporary();
    if (!file.ok()) return file.status();
    spool_.emplace(*std::move(file));
  }
  std::string record;
  RdbWriter out(&record);
  out.Length(transaction.commands);
  out.String(transaction.bytes);
  return spool_->Append(record);
}

absl::Status LargeValue::SendSpooled() {
  if (!spool_.has_value()) return absl::OkStatus();
  absl::Status status = spool_->Rewind();
  try {
    RateLimiter limiter(options_.bytes_per_s);
    for (RdbReader in(*spool_); status.ok() && !in.AtEnd();) {
      const RetryingClient::Transaction transaction = {in.Length(), in.String()};
      limiter.Wait(transaction.bytes.size(), options_.is_cancelled);
      status = CheckCancelled(options_);
      if (status.ok()) status = SendInOrder(transaction, kEntryIsThere);
    }
  } catch (const ReadStopped& stop) {
    return stop.status;
  } catch (const CommandError&) {
    return absl::DataLossError(fmt::format("an entry of {} is too large", QuotedName(key_)));
  }
  return status;
}

absl::Status LargeValue::FinishStream(const RdbObject& last_part) {
  absl::Status status =
      SendInOrder({"RESTORE", key_, "0", EmptyStreamPayload(last_part), "REPLACE"});
  if (status.ok()) status = SendSpooled();
  if (!status.ok()) return status;
  const Stream::Counters& counters = last_part.counters;
  return SendInOrder({"XSETID", key_, counters.last_id.ToString(), "ENTRIESADDED",
                      std::to_string(counters.entries_added), "MAXDELETEDID",
                      std::min(counters.max_deleted_id, counters.last_id).ToString()});
}

// Eviction or another client may have changed the key between two parts.
absl::Status LargeValue::CheckSize(Kind kind) {
  // The fields of a hash may have expired.
  if (kind == Kind::kHash || kind == Kind::kJson || kind == Kind::kBloom) return target_.Flush();
  const auto reply = target_.Ask({kind == Kind::kString   ? "STRLEN"
                                  : kind == Kind::kList   ? "LLEN"
                                  : kind == Kind::kSet    ? "SCARD"
                                  : kind == Kind::kStream ? "XLEN"
                                                          : "ZCARD",
                                  key_});
  if (!reply.ok() || static_cast<uint64_t>((*reply)->integer) == size_) return reply.status();
  return absl::FailedPreconditionError(
      fmt::format("key {} has the size {} instead of {}: it was changed meanwhile, or is damaged",
                  QuotedName(key_), (*reply)->integer, size_));
}

}  // namespace kindred
