#include "files/folder.h"

#include <algorithm>

namespace kindred {

absl::StatusOr<std::string_view> ReadableFile::Read(uint64_t offset, std::span<char> buffer) {
  buffer = buffer.first(std::min<uint64_t>(buffer.size(), size_ - std::min(size_, offset)));
  for (size_t filled = 0; filled < buffer.size();) {
    const auto bytes = ReadSome(offset + filled, buffer.subspan(filled));
    if (!bytes.ok()) return bytes.status();
    if (*bytes == 0) return absl::DataLossError(path_ + " was truncated while it was being read");
    filled += *bytes;
  }
  return std::string_view(buffer.data(), buffer.size());
}

std::string Folder::PathOf(const std::string& name) const {
  return path_ + (path_.ends_with('/') ? "" : "/") + name;
}

}  // namespace kindred
