#include "json/json_document.h"

#include <utility>

#include "base/check.h"
#include "base/splices.h"
#include "resp/errors.h"

namespace kindred {

JsonDocument::JsonDocument(CommandKey& key, JsonWork& work) : key_(key), work_(work) {
  const ValueView* const value = key.value();
  if (value == nullptr || CollectionHead::Of(value->kind, value->payload).is_empty) return;
  if (value->kind != Kind::kJson) Fail(kWrongType);
  bytes_ = value->payload;
  work.AllowFor(bytes_.size());
}

// Most commands never look at their result, so the splices are applied only here.
JsonValue JsonDocument::root() {
  if (!exists()) Fail("ERR could not perform this operation on a key that doesn't exist");
  if (spliced_ < splices_.size()) {
    work_.CopyBytes(bytes_.size());
    if (owned_.empty()) owned_ = bytes_;
    const bool fits = ApplySplices(std::string_view(splices_).substr(spliced_), &owned_);
    CHECK(fits);
    spliced_ = splices_.size();
    bytes_ = owned_;
  }
  return JsonValue(bytes_);
}

JsonEdits& JsonDocument::edits() {
  return edits_.has_value() ? *edits_ : edits_.emplace(root(), work_);
}

void JsonDocument::Assign(std::string bytes) {
  if (!exists()) work_.AllowFor(bytes.size());
  owned_ = std::move(bytes);
  bytes_ = owned_;
  splices_.clear();
  spliced_ = 0;
  is_changed_ = is_whole_ = true;
}

size_t JsonDocument::Apply() {
  if (!edits_.has_value() || edits_->empty()) return edits_.reset(), 0;
  JsonEdits::Result result = edits_->Finish();
  edits_.reset();
  is_changed_ = true;
  if (result.is_whole) {
    Assign(std::move(result.bytes));
  } else {
    splices_ += result.bytes;
  }
  return result.edits;
}

bool JsonDocument::Save(std::string_view event) {
  Apply();
  if (!is_changed_) return false;
  const ValueView* const value = key_.value();
  if (is_whole_) {
    root();
    const bool was_there = value != nullptr && value->kind == Kind::kJson;
    key_.Take(
        Change::Put({Kind::kJson, was_there ? value->expires_ms : kNever, std::move(owned_)}));
  } else {
    key_.Take(Change::Elements(*value, std::move(splices_)));
  }
  key_.Notify(kJsonEvent, event);
  return true;
}

}  // namespace kindred
