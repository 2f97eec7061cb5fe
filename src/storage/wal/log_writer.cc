#include "wal/log_writer.h"

#include <cstdint>

#include "base/little_endian.h"
#include "wal/log_format.h"

namespace kindred {

namespace {

FragmentType TypeOf(bool first, bool last) {
  if (first) return last ? FragmentType::kFull : FragmentType::kFirst;
  return last ? FragmentType::kLast : FragmentType::kMiddle;
}

}  // namespace

std::string LogWriter::Append(std::string_view entry) {
  std::string out;
  bool first = true;
  bool last = false;
  while (!last) {
    if (position_ + kFragmentHeaderBytes > kLogBlockBytes) {
      out.append(kLogBlockBytes - position_, '\0');
      position_ = 0;
    }
    const size_t room = kLogBlockBytes - position_ - kFragmentHeaderBytes;
    const std::string_view data = entry.substr(0, room);
    entry.remove_prefix(data.size());
    last = entry.empty();
    const FragmentType type = TypeOf(first, last);
    AppendLittleEndian(FragmentChecksum(type, data), 4, &out);
    AppendLittleEndian(static_cast<uint32_t>(data.size()), 2, &out);
    out.push_back(static_cast<char>(type));
    out.append(data);
    position_ += kFragmentHeaderBytes + data.size();
    first = false;
  }
  return out;
}

}  // namespace kindred
