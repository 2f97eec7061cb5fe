#include "wal/log_reader.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace kindred {

namespace {

uint64_t LittleEndian(std::string_view bytes) {
  uint64_t number = 0;
  for (size_t i = bytes.size(); i > 0; --i) {
    number = number << 8 | static_cast<uint8_t>(bytes[i - 1]);
  }
  return number;
}

// False: too short to be an entry.
bool Parse(LogEntry* entry) {
  const std::string_view bytes = entry->bytes;
  if (bytes.size() < kLogEntryHeaderBytes) return false;
  entry->sequence = LittleEndian(bytes.substr(0, 8));
  entry->count = static_cast<uint32_t>(LittleEndian(bytes.substr(8, 4)));
  const std::string_view changes = bytes.substr(kLogEntryHeaderBytes);
  const bool has_note = changes.starts_with("\3\1");
  entry->all_synced_before = !has_note || changes.substr(2).starts_with(kAllSyncedBefore);
  return true;
}

}  // namespace

LogReader::LogReader(const std::string& path)
    : path_(path), descriptor_(open(path.c_str(), O_RDONLY | O_CLOEXEC)) {
  if (descriptor_ < 0) Fail();
}

LogReader::~LogReader() {
  if (descriptor_ >= 0) close(descriptor_);
}

void LogReader::Fail() {
  status_ = absl::DataLossError(fmt::format("{} cannot be read: {}", path_, std::strerror(errno)));
}

bool LogReader::Next(LogEntry* entry) {
  hole_.reset();
  entry->bytes.clear();
  bool begun = false;
  uint64_t holes = holes_;
  Fragment fragment;
  while (NextFragment(&fragment)) {
    const bool begins =
        fragment.type == FragmentType::kFull || fragment.type == FragmentType::kFirst;
    const bool goes_on = begun && holes == holes_ && !begins;
    if (begun && !goes_on) NoteHole(entry->offset);
    begun = begins || goes_on;
    if (!begun) NoteHole(fragment.offset);
    if (begins) {
      entry->offset = fragment.offset;
      entry->bytes.clear();
    }
    holes = holes_;
    if (!begun) continue;
    entry->bytes.append(fragment.data);
    const bool ends = fragment.type == FragmentType::kFull || fragment.type == FragmentType::kLast;
    if (!ends) continue;
    if (Parse(entry)) return true;
    NoteHole(entry->offset);
    begun = false;
  }
  if (begun) NoteHole(entry->offset);
  return false;
}

uint64_t LogReader::SkipWholeFragments() {
  uint64_t end = 0;
  for (Fragment fragment; NextFragment(&fragment) && !hole_.has_value();) {
    end = fragment.offset + kFragmentHeaderBytes + fragment.data.size();
  }
  return end;
}

// The first one counts: it is where the damage begins.
void LogReader::NoteHole(uint64_t offset) {
  ++holes_;
  if (!hole_.has_value() || offset < *hole_) hole_ = offset;
}

bool LogReader::NextFragment(Fragment* fragment) {
  while (true) {
    if (position_ + kFragmentHeaderBytes > block_.size()) {
      if (!ReadBlock()) return false;
      continue;
    }
    const std::string_view rest = std::string_view(block_).substr(position_);
    const uint64_t offset = block_offset_ + position_;
    const auto [checksum, length, type] = FragmentHeader::Of(rest);
    const std::string_view data = rest.substr(kFragmentHeaderBytes, length);
    if (type == FragmentType::kZero || type > FragmentType::kLast || data.size() < length) {
      NoteHole(offset);
      position_ = block_.size();  // Nothing tells where the next one begins but the next block.
      continue;
    }
    position_ += kFragmentHeaderBytes + length;
    if (FragmentChecksum(type, data) == checksum) {
      *fragment = {type, offset, data};
      return true;
    }
    // If only its data is damaged the next one follows.
    NoteHole(offset);
  }
}

bool LogReader::ReadBlock() {
  if (!status_.ok()) return false;
  block_offset_ += block_.size();
  position_ = 0;
  block_.resize(kLogBlockBytes);
  size_t size = 0;
  while (size < block_.size()) {
    const ssize_t got = pread(descriptor_, block_.data() + size, block_.size() - size,
                              static_cast<off_t>(block_offset_ + size));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) Fail();
    if (got <= 0) break;
    size += static_cast<size_t>(got);
  }
  block_.resize(size);
  return size > 0 && status_.ok();
}

}  // namespace kindred
