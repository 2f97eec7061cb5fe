#include "import/large_value.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <utility>

#include "fmt/format.h"
#include "import/expiry_check.h"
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
constexpr size_t kBuiltMembersMax = 4000;
constexpr std::string_view kEntryIsThere = "ERR The ID specified in XADD is equal or smaller";

}  // namespace

absl::Status EvictedWhileWritten(std::string_view key) {
  return absl::FailedPreconditionError(fmt::format(
      "key {} was evicted or changed while it was written; in a full cache, raise maxmemory",
      QuotedName(key)));
}

LargeValue::LargeValue(RetryingClient& target, const LoadOptions& options, std::string key)
    : target_(target),
      options_(options),
      key_(std::move(key)),
      writer_(PartWriter::Server::kKindred, key_, std::bind_front(&LargeValue::SendOrSpool, this)) {
}

template <typename Request>
absl::Status LargeValue::SendInOrder(const Request& request, RetryingClient::Harmless harmless) {
  absl::Status status = has_written_ ? target_.Flush() : target_.Ask({"DEL", key_}).status();
  has_written_ = true;
  return status.ok() ? target_.Send(request, harmless) : status;
}

absl::Status LargeValue::SendOrSpool(const PartWriter::Request& request) {
  if (request.size() == 1 && !is_spooling_) return SendInOrder(request.front());
  RetryingClient::Transaction transaction;
  for (const auto& command : request) transaction.Add(command);
  return is_spooling_ ? Spool(transaction) : SendInOrder(transaction);
}

absl::Status LargeValue::Add(RdbObject& part) {
  if (part.kind == Kind::kString) NoteFirstByte(part.string);
  size_ += part.ElementCount() + part.string.size();
  is_spooling_ = part.kind == Kind::kStream || part.kind == Kind::kBloom;
  // A list needs no sorting, so it can keep to a rate instead of arriving at once.
  const bool is_paced = part.kind == Kind::kList && options_.bytes_per_s != 0;
  return part.NeedsElements() && !is_paced ? Gather(part) : writer_.Add(part);
}

absl::Status LargeValue::Finish(RdbObject& last_part, uint64_t expires_ms,
                                const RetryingClient::OnRejected& on_rejected) {
  absl::Status status = Add(last_part);
  if (!gathered_.empty()) {
    if (size_ == 0) return target_.Send({"DEL", key_});  // All fields of a hash may have expired.
    const std::string payload = PayloadOfParts(std::exchange(gathered_, {}));
    return target_.SendOrSkip(
        {"RESTORE", key_, std::to_string(expires_ms), payload, "REPLACE", "ABSTTL"}, on_rejected);
  }
  is_spooling_ = false;
  if (status.ok()) status = writer_.Begin(last_part);
  if (status.ok()) status = SendSpooled();
  // XSETID would blame the file for a key that was evicted.
  if (status.ok() && last_part.kind == Kind::kStream) status = CheckSize(Kind::kStream);
  if (status.ok()) status = writer_.End(last_part);
  if (status.ok()) status = FinishUnordered(last_part.kind);
  if (status.ok()) status = CheckWhole(last_part.kind);
  if (!status.ok() || expires_ms == kNever) return status;
  return SendInOrder({"PEXPIREAT", key_, std::to_string(expires_ms)});
}

absl::Status LargeValue::Abandon() {
  return has_written_ ? target_.Ask({"DEL", key_}).status() : absl::OkStatus();
}

void LargeValue::NoteFirstByte(std::string_view bytes) {
  const size_t nonzero = bytes.find_first_not_of('\0');
  if (!first_nonzero_offset_.has_value() && nonzero != std::string_view::npos) {
    first_nonzero_offset_ = size_ + nonzero;
    first_nonzero_byte_ = bytes[nonzero];
  }
}

absl::Status LargeValue::Gather(RdbObject& part) {
  gathered_bytes_ += BytesOfPart(part);
  gathered_.push_back(std::move(part));
  if (gathered_bytes_ <=
      std::min({kGatheredBytesMax, target_.argument_bytes_max(), target_.command_bytes_max() / 2}))
    return absl::OkStatus();
  for (const RdbObject& each : std::exchange(gathered_, {})) {
    if (absl::Status status = WriteOrSort(each); !status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status LargeValue::WriteOrSort(const RdbObject& part) {
  if (part.kind == Kind::kList) return writer_.Add(part);
  absl::Status status = by_hash_.Add(part);
  return status.ok() && part.kind == Kind::kSortedSet ? by_score_.Add(part) : status;
}

absl::Status LargeValue::FinishUnordered(Kind kind) {
  if (kind == Kind::kSortedSet) return BuildSortedSet();
  if (kind != Kind::kSet && kind != Kind::kHash) return absl::OkStatus();
  return SendSorted(by_hash_, kUnorderedElementsMax,
                    std::bind_front(&LargeValue::AddElements, this));
}

absl::Status LargeValue::SendSorted(PageOrder& order, size_t elements_max,
                                    PageOrder::OnPiece send) {
  RateLimiter limiter(options_.bytes_per_s);
  return order.Drain(elements_max, [&](const RdbObject& piece) {
    limiter.Wait(BytesOfPart(piece), options_.is_cancelled);
    absl::Status status = CheckCancelled(options_);
    return status.ok() ? send(piece) : status;
  });
}

// A user may lack the permission for ZBUILD. Without members it does nothing.
absl::Status LargeValue::BuildSortedSet() {
  const auto probe = target_.AskAll({{"DEL", key_}, {"ZBUILD", key_, "BYSCORE", "0"}}, "");
  if (!probe.ok()) return probe.status();
  if (probe->back()->type == REDIS_REPLY_ERROR)
    return SendSorted(by_score_, kUnorderedElementsMax,
                      std::bind_front(&LargeValue::AddElements, this));
  absl::Status status = BuildTree(by_score_, "BYSCORE");
  if (status.ok()) status = BuildTree(by_hash_, "BYHASH");
  return status.ok() ? SendInOrder({"ZBUILD", key_, "COMMIT"}) : status;
}

absl::Status LargeValue::BuildTree(PageOrder& order, std::string_view name) {
  uint64_t sent = 0;
  return SendSorted(order, kBuiltMembersMax, [&](const RdbObject& piece) {
    const std::string offset = std::to_string(sent);
    sent += piece.members.size();
    std::vector<std::string_view> words = {"ZBUILD", key_, name, offset};
    std::deque<std::string> scores;
    for (const auto& [member, score] : piece.members)
      words.insert(words.end(), {scores.emplace_back(fmt::format("{}", score)), member});
    // A key needs a member to exist.
    absl::Status status =
        has_written_ ? absl::OkStatus()
                     : SendInOrder({"ZADD", key_, scores.front(), piece.members.front().member});
    return status.ok() ? SendInOrder(words) : status;
  });
}

absl::Status LargeValue::AddElements(const RdbObject& part) {
  NoteFirstField(part);
  return writer_.Add(part);
}

void LargeValue::NoteFirstField(const RdbObject& part) {
  if (part.fields.empty()) return;
  const auto end_of = [](const DumpedField& field) { return EndOfLifeMs(field.expires_ms); };
  const DumpedField& field = *std::ranges::max_element(part.fields, {}, end_of);
  if (first_fields_.empty() || end_of(field) > end_of(first_fields_.back()))
    first_fields_.push_back({field.name, "", field.expires_ms});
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

// A JSON document has one part, and the chunks of a Bloom filter need their key.
absl::Status LargeValue::CheckWhole(Kind kind) {
  absl::Status status = target_.Flush();
  if (!status.ok() || kind == Kind::kJson || kind == Kind::kBloom) return status;
  if (kind == Kind::kHash) return CheckFirstFields();
  status = CheckSize(kind);
  return status.ok() ? CheckFirstByte() : status;
}

absl::Status LargeValue::CheckSize(Kind kind) {
  const auto reply = target_.Ask({kind == Kind::kString   ? "STRLEN"
                                  : kind == Kind::kList   ? "LLEN"
                                  : kind == Kind::kSet    ? "SCARD"
                                  : kind == Kind::kStream ? "XLEN"
                                                          : "ZCARD",
                                  key_});
  if (!reply.ok() || static_cast<uint64_t>((*reply)->integer) == size_) return reply.status();
  return absl::FailedPreconditionError(fmt::format(
      "key {} has the size {} instead of {}: it is damaged, or was evicted or changed meanwhile; "
      "in a full cache, raise maxmemory",
      QuotedName(key_), (*reply)->integer, size_));
}

absl::Status LargeValue::CheckFirstByte() {
  if (!first_nonzero_offset_.has_value()) return absl::OkStatus();
  const std::string offset = std::to_string(*first_nonzero_offset_);
  const auto reply = target_.Ask({"GETRANGE", key_, offset, offset});
  if (!reply.ok()) return reply.status();
  const bool is_there = StringIn(**reply) == std::string_view(&first_nonzero_byte_, 1);
  return is_there ? absl::OkStatus() : EvictedWhileWritten(key_);
}

absl::Status LargeValue::CheckFirstFields() {
  for (const DumpedField& field : first_fields_) {
    const auto exists = target_.Ask({"HEXISTS", key_, field.name});
    if (!exists.ok() || (*exists)->integer != 0) return exists.status();
    if (EndOfLifeMs(field.expires_ms) > ExpiryHorizonMs()) return EvictedWhileWritten(key_);
  }
  return absl::OkStatus();
}

}  // namespace kindred
