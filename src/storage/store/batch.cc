#include "store/batch.h"

#include <algorithm>
#include <utility>

namespace kindred {

namespace {
constexpr size_t kBufferBytesMax = size_t{8} << 10;
constexpr size_t kSmallChangeBytes = 224;
}  // namespace

void Batch::Reserve(size_t changes) {
  if (changes <= 1) return;
  bytes_.reserve(std::min(changes * kSmallChangeBytes, kBufferBytesMax));
  entries_.reserve(changes);
  digests.reserve(changes);
}

void Batch::Put(Column column, std::string_view key, std::string value) {
  Add(column, What::kPut, key, std::move(value));
}

void Batch::PutEncoded(Column column, std::string_view key, size_t value_bytes, Encode encode) {
  if (KeepsApart(value_bytes)) {
    std::string value;
    value.reserve(value_bytes);
    encode(&value);
    return Put(column, key, std::move(value));
  }
  Entry& entry = AddKey(column, What::kPut, key, value_bytes);
  encode(&bytes_);
  entry.end = bytes_.size();
}

void Batch::Patch(std::string_view key, std::string patch, Column column) {
  Add(column, What::kPatch, key, std::move(patch));
}

void Batch::Delete(Column column, std::string_view key) { AddKey(column, What::kDelete, key, 0); }

void Batch::DeleteRange(Column column, std::string_view from, std::string until) {
  Add(column, What::kDeleteRange, from, std::move(until));
}

Batch::Change Batch::operator[](size_t index) const {
  const Entry& entry = entries_[index];
  const size_t begin = index == 0 ? 0 : entries_[index - 1].end;
  const std::string_view bytes = bytes_;
  return {entry.column, entry.what, bytes.substr(begin, entry.key_end - begin),
          entry.apart != 0 ? std::string_view(apart_[entry.apart - 1])
                           : bytes.substr(entry.key_end, entry.end - entry.key_end)};
}

// A large buffer would be copied each time that it grows.
bool Batch::KeepsApart(size_t value_bytes) const {
  return value_bytes > 0 && bytes_.size() + value_bytes > kBufferBytesMax;
}

Batch::Entry& Batch::AddKey(Column column, What what, std::string_view key, size_t value_bytes) {
  bytes_.reserve(bytes_.size() + key.size() + value_bytes);
  bytes_.append(key);
  return entries_.emplace_back(Entry{column, what, 0, bytes_.size(), bytes_.size()});
}

void Batch::Add(Column column, What what, std::string_view key, std::string value) {
  if (KeepsApart(value.size())) {
    apart_.push_back(std::move(value));
    AddKey(column, what, key, 0).apart = static_cast<uint32_t>(apart_.size());
    return;
  }
  Entry& entry = AddKey(column, what, key, value.size());
  entry.end = bytes_.append(value).size();
}

}  // namespace kindred
