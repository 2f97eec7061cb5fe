#include "json/json_document.h"

#include <utility>

#include "resp/errors.h"

namespace kindred {

JsonDocument::JsonDocument(CommandKey& key, JsonWork& work) : key_(key), lookup_(work) {
  const ValueView* const value = key.value();
  if (value == nullptr || CollectionHead::Of(value->kind, value->payload).is_empty) return;
  if (value->kind != Kind::kJson) Fail(kWrongType);
  bytes_ = value->payload;
  work.AllowFor(bytes_.size());
}

JsonValue JsonDocument::root() const {
  if (!exists()) Fail("ERR could not perform this operation on a key that doesn't exist");
  return JsonValue(bytes_);
}

JsonEdits& JsonDocument::edits() {
  return edits_.has_value() ? *edits_ : edits_.emplace(root(), lookup_.work());
}

size_t JsonDocument::Save(std::string_view event) {
  JsonEdits::Result result = {1, true, std::move(assigned_)};
  if (result.bytes.empty()) {
    if (!edits_.has_value() || edits_->empty()) return 0;
    result = edits_->Finish();
  }
  edits_.reset();
  const ValueView* const value = key_.value();
  if (result.is_whole) {
    key_.Take(
        Change::Put({Kind::kJson, exists() ? value->expires_ms : kNever, std::move(result.bytes)}));
  } else {
    key_.Take(Change::Elements(*value, std::move(result.bytes)));
  }
  key_.Notify(kJsonEvent, event);
  return result.edits;
}

}  // namespace kindred
