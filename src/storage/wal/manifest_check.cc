#include "wal/manifest_check.h"

#include <filesystem>
#include <fstream>
#include <iterator>

#include "wal/log_format.h"

namespace kindred {

namespace {

// `bytes` begin with a header. Whether its checksum fits so many bytes behind it.
bool IsWholeWith(size_t length, std::string_view bytes) {
  const FragmentHeader header = FragmentHeader::Of(bytes);
  const std::string_view data = bytes.substr(kFragmentHeaderBytes, length);
  return data.size() == length && FragmentChecksum(header.type, data) == header.checksum;
}

// `rest` begins with a header whose length reaches past its end.
bool HoldsWholeFragment(std::string_view rest) {
  for (size_t i = 0; i + kFragmentHeaderBytes <= rest.size(); ++i) {
    const std::string_view later = rest.substr(i);
    if (IsWholeWith(i, rest) || IsWholeWith(FragmentHeader::Of(later).length, later)) return true;
  }
  return false;
}

}  // namespace

bool HasDamagedLength(std::string_view last_block) {
  for (std::string_view rest = last_block; rest.size() >= kFragmentHeaderBytes;) {
    const FragmentHeader header = FragmentHeader::Of(rest);
    // After a power cut, zeros may lie before later parts of a write that was not synced.
    if (header.type == FragmentType::kZero && header.length == 0) return false;
    if (kFragmentHeaderBytes + header.length > rest.size()) return HoldsWholeFragment(rest);
    rest.remove_prefix(kFragmentHeaderBytes + header.length);
  }
  return false;
}

bool ManifestHasDamagedLength(const std::string& dir) {
  std::string name;
  std::getline(std::ifstream(dir + "/CURRENT"), name);
  const std::filesystem::path path = std::filesystem::path(dir) / name;
  std::error_code error;
  const uint64_t bytes = std::filesystem::file_size(path, error);
  if (error) return false;
  std::string block(bytes % kLogBlockBytes, '\0');
  std::ifstream file(path, std::ios::binary);
  file.seekg(static_cast<std::streamoff>(bytes - block.size()));
  return file.read(block.data(), std::ssize(block)) && HasDamagedLength(block);
}

}  // namespace kindred
