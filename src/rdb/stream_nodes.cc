#include "rdb/stream_nodes.h"

#include <span>
#include <vector>

#include "rdb/packed.h"

namespace kindred {
namespace {

constexpr size_t kEntryHeadElements = 3;
constexpr size_t kNodeBytesMax = 4096;  // Redis's default; the last entry goes beyond it

// A node while it is written. Its base and its fields are those of its first entry.
class StreamNodeWriter {
 public:
  bool IsFull() const {
    return count_ == Stream::kBlockEntries || entries_.element_bytes() >= kNodeBytesMax;
  }

  void Add(const StreamEntry& entry) {
    const auto words = entry.Words();
    if (count_++ == 0) {
      base_ = entry.id;
      for (size_t i = 0; i < words.size(); i += 2) fields_.emplace_back(words[i]);
    }
    const bool has_node_fields = HasNodeFields(words);
    entries_.Integer(has_node_fields ? kEntryHasNodeFields : 0);
    entries_.Integer(static_cast<int64_t>(entry.id.ms - base_.ms));
    entries_.Integer(static_cast<int64_t>(entry.id.sequence - base_.sequence));
    if (!has_node_fields) entries_.Integer(static_cast<int64_t>(words.size() / 2));
    for (size_t i = 0; i < words.size(); i += 2) {
      if (!has_node_fields) entries_.String(words[i]);
      entries_.String(words[i + 1]);
    }
    const size_t elements = has_node_fields ? fields_.size() : 1 + words.size();
    entries_.Integer(static_cast<int64_t>(kEntryHeadElements + elements));
  }

  void WriteTo(RdbWriter& out) const {
    ListpackWriter node;
    node.Integer(static_cast<int64_t>(count_));
    node.Integer(0);
    node.Integer(static_cast<int64_t>(fields_.size()));
    for (const std::string& field : fields_) node.String(field);
    node.Integer(0);
    node.Append(entries_);
    out.String(EncodeRawStreamId(base_));
    out.String(node.Finish());
  }

 private:
  bool HasNodeFields(std::span<const std::string_view> words) const {
    if (words.size() != 2 * fields_.size()) return false;
    for (size_t i = 0; i < fields_.size(); ++i) {
      if (words[2 * i] != fields_[i]) return false;
    }
    return true;
  }

  StreamId base_;
  std::vector<std::string> fields_;
  ListpackWriter entries_;
  uint64_t count_ = 0;
};

}  // namespace

std::string EncodeRawStreamId(StreamId id) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U64(id.ms);
  out.U64(id.sequence);
  return bytes;
}

void WriteStreamNodes(Stream stream, RdbWriter& out) {
  std::vector<StreamNodeWriter> nodes;
  stream.Scan({0, stream.size()}, Tree::Order::kAscending, [&](const StreamEntry& entry) {
    if (nodes.empty() || nodes.back().IsFull()) nodes.emplace_back();
    nodes.back().Add(entry);
  });
  out.Length(nodes.size());
  for (const StreamNodeWriter& node : nodes) node.WriteTo(out);
}

}  // namespace kindred
