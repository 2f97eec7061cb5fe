#include "replica/record_header.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "causal/collection_head.h"
#include "store/header.h"

namespace kindred {
namespace {

std::string_view HeadOfPayload(const Version& version) {
  if (!IsCollection(version.kind)) return {};
  const std::string_view payload = version.payload;
  ByteReader in(payload);
  CollectionHead::Decode(in);
  return payload.substr(0, payload.size() - in.remaining());
}

}  // namespace

std::string RecordHeader::Encode(const Record& record) {
  constexpr size_t kUsualContentBytes = 64;
  Record outline{record.context, {}};
  for (const Version& each : record.versions) {
    outline.versions.push_back({each.dot, each.expires_ms, each.kind, each.guarded, each.renamed,
                                std::string(HeadOfPayload(each)), each.written});
  }
  std::string content;
  content.reserve(kUsualContentBytes);
  ByteWriter out(&content);
  outline.Encode(out);
  for (size_t i = 0; i < record.versions.size(); ++i)
    out.Varint(record.versions[i].payload.size() - outline.versions[i].payload.size());
  return MakeHeader(content);
}

std::optional<RecordHeader> RecordHeader::Decode(std::string_view value) {
  RecordHeader header;
  if (value.empty()) return header;
  ByteReader in(HasHeader(value) ? ContentOfHeader(value) : value);
  if (!Record::Decode(in, &header.outline_)) return {};
  if (HasHeader(value)) header.omitted_.resize(header.outline_.versions.size());
  for (uint64_t& bytes : header.omitted_) bytes = in.Varint();
  if (!in.AtEnd()) return {};
  return header;
}

// A flush removes versions from the end, and buries others in their places.
uint64_t RecordHeader::omitted_bytes() const {
  uint64_t bytes = 0;
  for (size_t i = 0; i < std::min(omitted_.size(), outline_.versions.size()); ++i) {
    if (outline_.versions[i].kind != Kind::kTombstone) bytes += omitted_[i];
  }
  return bytes;
}

void RecordHeader::DropUpTo(uint64_t watermark) {
  if (watermark != 0) outline_ = kindred::DropUpTo(std::move(outline_), watermark);
}

// Collections count a quarter, so that their usual pages stay next to each other in the tables.
bool IsLargeRecord(const Record& record, size_t bytes_min) {
  size_t bytes = 0;
  for (const Version& version : record.versions) {
    const bool is_paged = IsCollection(version.kind) || version.kind == Kind::kPage;
    bytes += version.payload.size() / (is_paged ? 4 : 1);
  }
  return bytes_min != 0 && bytes >= bytes_min;
}

}  // namespace kindred
