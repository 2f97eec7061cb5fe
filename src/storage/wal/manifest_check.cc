#include "wal/manifest_check.h"

#include <charconv>
#include <fstream>
#include <system_error>

#include "wal/log_reader.h"
#include "wal/sync_mark.h"

namespace kindred {

std::optional<uint64_t> ManifestNumber(std::string_view name) {
  constexpr std::string_view kPrefix = "MANIFEST-";
  if (!name.starts_with(kPrefix)) return std::nullopt;
  uint64_t number = 0;
  const char* const last = name.data() + name.size();
  const auto [end, error] = std::from_chars(name.data() + kPrefix.size(), last, number);
  return error == std::errc() && end == last ? std::optional(number) : std::nullopt;
}

std::optional<uint64_t> FindManifestDamage(const std::string& dir) {
  // The mark is read first, as another process may be writing both.
  const std::optional<SyncMark> mark = ReadSyncMark(dir, MarkedFile::kManifest);
  std::string name;
  std::getline(std::ifstream(dir + "/CURRENT"), name);
  if (!mark.has_value() || ManifestNumber(name) != mark->number) return std::nullopt;
  LogReader reader(dir + "/" + name);
  const uint64_t whole = reader.SkipWholeFragments();
  return reader.status().ok() && whole < mark->bytes ? std::optional(whole) : std::nullopt;
}

}  // namespace kindred
