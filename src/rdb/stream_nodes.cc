#include "rdb/stream_nodes.h"

#include <span>
#include <vector>

#include "collection/arguments.h"
#include "rdb/packed.h"
#include "resp/errors.h"

namespace kindred {
namespace {

constexpr int64_t kEntryIsDeleted = 1;
constexpr int64_t kEntryHasNodeFields = 2;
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

// Takes the elements of a node one after the other.
class StreamNodeElements {
 public:
  explicit StreamNodeElements(std::span<const std::string> elements) : rest_(elements) {}

  size_t remaining() const { return rest_.size(); }
  std::span<const std::string> Take(uint64_t count) {
    ExpectWellFormed(count <= rest_.size());
    const std::span<const std::string> taken = rest_.first(count);
    rest_ = rest_.subspan(count);
    return taken;
  }
  std::string_view Word() { return Take(1).front(); }
  int64_t Integer() { return IntegerArgument(Word(), kDumpFormat); }
  uint64_t Unsigned() { return static_cast<uint64_t>(Integer()); }

 private:
  std::span<const std::string> rest_;
};

// A field, its value, the next field, and so on.
std::vector<std::string_view> ReadEntryWords(int64_t flags, std::span<const std::string> fields,
                                             StreamNodeElements& node, RdbReader& in) {
  std::vector<std::string_view> words;
  if ((flags & kEntryHasNodeFields) != 0) {
    for (const std::string& field : fields) {
      in.CountElement(field.size());
      words.insert(words.end(), {field, node.Word()});
    }
  } else {
    for (uint64_t left = node.Unsigned(); left > 0; --left)
      words.insert(words.end(), {node.Word(), node.Word()});
  }
  ExpectWellFormed(!words.empty());
  return words;
}

void ReadStreamNode(RdbReader& in, Stream stream) {
  const StreamId base = DecodeRawStreamId(in.Element());
  const std::vector<std::string> elements = ReadListpack(in);
  StreamNodeElements node(elements);
  uint64_t live = node.Unsigned();
  uint64_t deleted = node.Unsigned();
  const std::span<const std::string> fields = node.Take(node.Unsigned());
  ExpectWellFormed(node.Integer() == 0);
  while (node.remaining() > 0) {
    const size_t before = node.remaining();
    const int64_t flags = node.Integer();
    const StreamId id = {base.ms + node.Unsigned(), base.sequence + node.Unsigned()};
    const std::vector<std::string_view> words = ReadEntryWords(flags, fields, node, in);
    const size_t taken = before - node.remaining();
    ExpectWellFormed(node.Unsigned() == taken);
    if ((flags & kEntryIsDeleted) != 0) {
      --deleted;
      continue;
    }
    --live;
    ExpectWellFormed(id > stream.counters().last_id);
    stream.Append(id, words);
  }
  ExpectWellFormed(live == 0 && deleted == 0);
}

}  // namespace

std::string EncodeRawStreamId(StreamId id) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U64(id.ms);
  out.U64(id.sequence);
  return bytes;
}

StreamId DecodeRawStreamId(std::string_view bytes) {
  ExpectWellFormed(bytes.size() == kRawStreamIdBytes);
  ByteReader in(bytes);
  return {in.U64(), in.U64()};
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

void ReadStreamNodes(RdbReader& in, Stream stream) {
  for (uint64_t left = in.Length(); left > 0; --left) ReadStreamNode(in, stream);
}

}  // namespace kindred
