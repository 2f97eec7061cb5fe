#include "import/rdb_loader.h"

#include "rdb/object_payloads.h"
#include "rdb/payload.h"
#include "system/wall_clock.h"

namespace kindred {
namespace {

constexpr size_t kAuxFieldsMax = 64;
constexpr size_t kAuxBytesMax = size_t{32} << 20;

}  // namespace

RdbLoader::RdbLoader(RetryingClient& target, const LoadOptions& options, LoadSummary& summary,
                     KeepsExpired keeps_expired)
    : target_(target),
      options_(options),
      summary_(summary),
      keeps_expired_(std::move(keeps_expired)),
      began_ms_(WallClockMs()) {}

void RdbLoader::OnAux(std::string_view name, std::string_view value) {
  if (name == kIndexesAuxField) return indexes_.AddScript(value);
  if (summary_.aux.size() < kAuxFieldsMax && name.size() + value.size() <= kAuxBytesMax)
    summary_.aux[std::string(name)] = value;
}

absl::Status RdbLoader::OnPart(const RdbKey& key, RdbObject& part) {
  if (absl::Status status = CheckCancelled(options_); !status.ok()) return status;
  if (!large_rejection_.empty() || IsLeftOut(key, key.expires_ms)) return absl::OkStatus();
  if (absl::Status status = target_.Select(key.database); !status.ok()) return status;
  DropExpiredFields(key, part);
  return DeferRejection(Large(key).Add(part));
}

absl::Status RdbLoader::OnValue(const RdbKey& key, RdbObject& value, RawObject raw) {
  if (absl::Status status = target_.Select(key.database); !status.ok()) return status;
  const uint64_t expires_ms = key.expires_ms;
  const bool has_field_expiry = DropExpiredFields(key, value);
  const bool is_string = value.kind == Kind::kString;
  const bool is_empty = !large_.has_value() && value.NeedsElements() && value.ElementCount() == 0;
  if (IsLeftOut(key, expires_ms) || is_empty) {
    ++summary_.expired_keys;
    // A load that was killed may have left a part of it, without an expiry time.
    return target_.Send({"DEL", key.name});
  }
  absl::Status status;
  if (!large_.has_value() && (is_string || !raw.bytes.empty())) {
    status = WriteWhole(key.name, expires_ms, value, raw, has_field_expiry);
  } else if (large_rejection_.empty()) {
    status = DeferRejection(Large(key).Finish(value, expires_ms, on_rejected_));
  }
  if (!status.ok()) return status;
  if (!large_rejection_.empty()) return OnRejectedKey(std::exchange(large_rejection_, {}));
  large_.reset();
  ++summary_.keys;
  return status;
}

absl::Status RdbLoader::OnUnknownKey(std::string_view sentence) {
  if (!options_.skip_unknown) return UnknownToKindred(sentence);
  ++summary_.skipped_keys;
  WarnOfSkipped(options_, sentence);
  return absl::OkStatus();
}

absl::Status RdbLoader::OnRejectedKey(std::string_view sentence) {
  absl::Status status = CheckMaySkip(options_, sentence);
  if (status.ok() && large_.has_value()) {
    status = DeferRejection(target_.Flush());
    if (status.ok()) status = large_->Abandon();
  }
  if (!status.ok()) return status;
  large_.reset();
  large_rejection_.clear();
  return OnUnknownKey(sentence);
}

// The rejections of all other commands go to on_rejected_.
absl::Status RdbLoader::DeferRejection(absl::Status status) {
  if (!options_.skip_unknown || !absl::IsInvalidArgument(status)) return status;
  large_rejection_ = std::string(status.message());
  return absl::OkStatus();
}

void RdbLoader::OnIndexCommand(const std::vector<std::string>& command) {
  indexes_.Add(0, std::vector<std::string_view>(command.begin(), command.end()));
}

void RdbLoader::OnLeftOutIndex(std::string_view phrase) {
  ++summary_.skipped_indexes;
  WarnOfSkipped(options_, phrase);
}

void RdbLoader::OnModuleData(std::string_view sentence) { WarnOfSkipped(options_, sentence); }

absl::Status RdbLoader::Finish(const absl::Status& outcome) {
  absl::Status status = target_.Flush();
  if (large_.has_value()) large_->Abandon().IgnoreError();
  large_.reset();
  if (status.ok() && (outcome.ok() || IsFaultOfInput(outcome))) {
    status = libraries_.SendTo(target_, options_, summary_);
    if (status.ok()) status = indexes_.SendTo(target_, options_, summary_);
  }
  return status.ok() ? outcome : status;
}

bool RdbLoader::IsLeftOut(const RdbKey& key, uint64_t expires_ms) const {
  return expires_ms != kNever && expires_ms <= began_ms_ && !keeps_expired_(key.name);
}

bool RdbLoader::DropExpiredFields(const RdbKey& key, RdbObject& object) const {
  bool has_expiry = false;
  for (const DumpedField& field : object.fields)
    has_expiry = has_expiry || field.expires_ms != kNever;
  std::erase_if(object.fields, [&](const auto& field) { return IsLeftOut(key, field.expires_ms); });
  return has_expiry;
}

absl::Status RdbLoader::WriteWhole(std::string_view key, uint64_t expires_ms,
                                   const RdbObject& value, RawObject raw, bool has_field_expiry) {
  if (value.kind == Kind::kString) {
    if (expires_ms == kNever) return target_.SendOrSkip({"SET", key, value.string}, on_rejected_);
    return target_.SendOrSkip({"SET", key, value.string, "PXAT", std::to_string(expires_ms)},
                              on_rejected_);
  }
  const std::string payload = has_field_expiry
                                  ? PayloadOfParts({&value, 1})
                                  : WithPayloadFooter(std::string(raw.bytes), raw.version);
  return target_.SendOrSkip(
      {"RESTORE", key, std::to_string(expires_ms), payload, "REPLACE", "ABSTTL"}, on_rejected_);
}

LargeValue& RdbLoader::Large(const RdbKey& key) {
  return large_.has_value() ? *large_ : large_.emplace(target_, options_, key.name);
}

}  // namespace kindred
