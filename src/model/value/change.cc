#include "value/change.h"

#include <utility>

#include "base/check.h"
#include "causal/collection_head.h"
#include "value/type.h"

namespace kindred {
namespace {

bool Operate(Kind kind, std::string_view operations, std::string* value) {
  if (operations.empty()) return true;
  const ValueType* type = TypeOf(kind);
  return type != nullptr && type->change != nullptr && type->change(operations, value);
}

// A copy with room for what operations are likely to add.
std::string CopyFor(std::string_view operations, std::string_view value) {
  std::string copy;
  copy.reserve(value.size() + operations.size());
  copy = value;
  return copy;
}

// One write may have tens of thousands of pages, and each passes through many hands.
void ShareIfPage(Change* change) {
  constexpr size_t kSharedPageBytesMin = 256;
  if (change->kind == Kind::kPage && change->bytes.size() >= kSharedPageBytesMin)
    change->bytes.Share();
}

}  // namespace

void Change::Add(Change next) {
  if (next.what == What::kNone) return;
  if (next.what != What::kDelta || what == What::kNone) {
    *this = std::move(next);
    return ShareIfPage(this);
  }
  CHECK(what != What::kDelete && next.kind == kind);
  expires_ms = next.expires_ms;
  if (next.bytes.empty()) return;
  std::string both = std::move(bytes).Release(next.bytes.size());
  if (what == What::kDelta) {
    both += next.bytes.str();
  } else {
    const bool fits = Operate(kind, next.bytes, &both);
    CHECK(fits);
  }
  bytes = std::move(both);
}

bool Change::Complete(const Version* newest) {
  if (what != What::kDelta) return true;
  if (newest == nullptr || newest->kind != kind) return false;
  if (bytes.empty()) {
    bytes = newest->payload;
  } else if (kind == Kind::kString) {
    SharedBytes value = newest->payload;
    if (!value.Edit(bytes)) return false;
    bytes = std::move(value);
  } else {
    std::string value = CopyFor(bytes, newest->payload);
    if (!Operate(kind, bytes, &value)) return false;
    bytes = std::move(value);
    ShareIfPage(this);
  }
  what = What::kPut;
  return true;
}

void Change::Encode(ByteWriter& out) const {
  out.U8(static_cast<uint8_t>(what));
  if (what != What::kPut && what != What::kDelta) return;
  out.U8(static_cast<uint8_t>(kind));
  out.U64(expires_ms);
  bytes.Encode(out);
}

bool Change::Decode(ByteReader& in, Change* out) {
  const uint8_t what = in.U8();
  if (!in.ok() || what > static_cast<uint8_t>(What::kDelete)) return false;
  *out = {};
  out->what = static_cast<What>(what);
  if (out->what != What::kPut && out->what != What::kDelta) return true;
  out->kind = static_cast<Kind>(in.U8());
  out->expires_ms = in.U64();
  out->bytes.Assign(in.Bytes());
  ShareIfPage(out);
  return in.ok() && out->kind != Kind::kTombstone && IsKind(static_cast<uint8_t>(out->kind));
}

Version VersionOf(const Dot& dot, Change change, bool guarded, bool renamed, uint64_t written) {
  CHECK(change.what == Change::What::kPut || change.what == Change::What::kDelete);
  return {dot, change.expires_ms, change.kind, guarded, renamed, std::move(change.bytes), written};
}

Change ChangeOf(const Version& version) {
  if (version.kind == Kind::kTombstone) return Change::Delete();
  return {Change::What::kPut, version.kind, version.expires_ms, version.payload};
}

const ValueView* Draft::value() {
  if (!exists_) return nullptr;
  view_.kind = changed() ? change_.kind : base_->kind;
  view_.expires_ms = changed() ? change_.expires_ms : base_->expires_ms;
  if (change_.what == Change::What::kPut || change_.bytes.empty()) {
    view_.payload.Show(change_.what == Change::What::kPut ? change_.bytes : base_->payload);
    return &view_;
  }
  const std::string_view operations = std::string_view(change_.bytes).substr(operated_);
  if (change_.kind == Kind::kString) {
    if (operated_ == 0) edited_ = base_->payload;
    const bool fits = operations.empty() || edited_.Edit(operations);
    CHECK(fits);
    view_.payload.Show(edited_);
  } else {
    if (operated_ == 0) changed_ = CopyFor(operations, base_->payload);
    const bool fits = Operate(change_.kind, operations, &changed_);
    CHECK(fits);
    view_.payload = changed_;
  }
  operated_ += operations.size();
  return &view_;
}

void Draft::Take(Change next, bool buries) {
  if (next.what == Change::What::kNone) return;
  if (next.what == Change::What::kDelete && !exists_ && !buries) return;
  exists_ = next.what != Change::What::kDelete;
  if (next.what != Change::What::kDelta) has_unmerged_edits_ = false;
  const bool leaves_pages = !pages_.pages.empty() && next.what != Change::What::kDelta &&
                            CollectionHead::Of(next.kind, next.bytes).tree != pages_.tree;
  if (leaves_pages) {
    pages_ = {};
    page_bytes_ = 0;
  }
  change_.Add(std::move(next));
}

void Draft::TakePages(PageChanges next) {
  if (next.pages.empty()) return;
  CHECK(pages_.pages.empty() || pages_.tree == next.tree);
  pages_.tree = next.tree;
  pages_.owner = std::move(next.owner);
  for (auto& [number, bytes] : next.pages) {
    std::shared_ptr<const std::string>& page = pages_.pages[number];
    page_bytes_ -= page == nullptr ? 0 : page->size();
    page_bytes_ += bytes == nullptr ? 0 : bytes->size();
    page = std::move(bytes);
  }
}

}  // namespace kindred
