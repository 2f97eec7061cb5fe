#include "causal/shared_bytes.h"

#include <algorithm>

#include "base/edits.h"

namespace kindred {
namespace {

// The changed chunks are folded into a new base when they take more than this part of the size.
constexpr size_t kTreeDivisor = 4;

}  // namespace

void SharedBytes::Share() {
  if (std::string* own = std::get_if<std::string>(&bytes_))
    bytes_ = std::make_shared<std::string>(std::move(*own));
}

std::string SharedBytes::Release(size_t more) && {
  // Unlike use_count(), making a copy orders this thread behind those that have dropped theirs.
  if (const Shared* bytes = std::get_if<Shared>(&bytes_);
      bytes != nullptr && Shared(*bytes).use_count() == 2)
    return std::move(**bytes);
  std::string copy;
  copy.reserve(size() + more);
  if (edited() != nullptr) {
    edited()->AppendTo(&copy, 0, size());
  } else {
    copy = str();
  }
  return copy;
}

bool SharedBytes::Edit(std::string_view edits) {
  const std::optional<size_t> end = EndOfEdits(edits);
  if (!end.has_value()) return false;
  const size_t tree_bytes = edits.size() + (edited() != nullptr ? edited()->tree_bytes() : 0);
  if (size() < kEditedMin || tree_bytes > size() / kTreeDivisor) {
    const size_t growth = *end - std::min(*end, size());
    std::string bytes = std::move(*this).Release(growth);
    ApplyEdits(edits, &bytes);
    *this = std::move(bytes);
    return true;
  }
  auto next = std::make_shared<EditedBytes>(AsEdited());
  for (ByteReader in(edits); in.remaining() > 0;) {
    const uint64_t offset = in.Varint();
    next->Write(offset, in.Bytes());
  }
  bytes_ = Edited(std::move(next));
  return true;
}

std::optional<std::string> SharedBytes::EditsSince(const SharedBytes& before,
                                                   size_t bytes_max) const {
  if (edited() == nullptr && before.edited() == nullptr)
    return EditsBetween(before, *this, bytes_max);
  if (size() < before.size()) return {};
  const EditedBytes was = before.AsEdited(), is = AsEdited();
  if (is.SharesBase(was)) return is.EditsSince(was, bytes_max);
  return EditsBetween(before.edited() != nullptr ? was.joined() : before.str(),
                      edited() != nullptr ? is.joined() : str(), bytes_max);
}

void SharedBytes::Encode(ByteWriter& out) const {
  if (edited() == nullptr) return out.Bytes(str());
  out.Varint(size());
  edited()->AppendTo(out.WithRoomFor(size()), 0, size());
}

const std::string& SharedBytes::shared() const {
  static const std::string kNothing;
  const Shared* const bytes = std::get_if<Shared>(&bytes_);
  if (bytes != nullptr && *bytes != nullptr) return **bytes;
  return edited() != nullptr ? edited()->joined() : kNothing;
}

EditedBytes SharedBytes::AsEdited() const {
  if (edited() != nullptr) return *edited();
  return EditedBytes(size() >= kSharedMin ? std::get<Shared>(bytes_)
                                          : std::make_shared<std::string>(str()));
}

}  // namespace kindred
