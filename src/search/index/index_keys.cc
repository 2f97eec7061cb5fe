#include "index/index_keys.h"

#include "base/bytes.h"

namespace kindred::search {

std::string IndexPrefix(uint64_t index_id) {
  std::string prefix = "i";
  ByteWriter(&prefix).U64(index_id);
  return prefix;
}

std::string& IndexKeys::Begin(char kind) {
  buffer_.resize(prefix_bytes_);
  return buffer_ += kind;
}

std::string& IndexKeys::Begin(char kind, uint16_t number) {
  ByteWriter(&Begin(kind)).U16(number);
  return buffer_;
}

IndexTotals IndexTotals::Load(IndexKeys& keys, IndexReader& reader) {
  std::string bytes;
  if (!reader.Get(keys.Totals(), &bytes)) return {};
  ByteReader in(bytes);
  return {in.Varint(), in.Varint()};
}

void IndexTotals::Store(IndexKeys& keys, IndexBatch& batch) const {
  if (rows == 0) return batch.Delete(keys.Totals());
  std::string bytes;
  ByteWriter out(&bytes);
  out.Varint(rows);
  out.Varint(words);
  batch.Put(keys.Totals(), bytes);
}

std::string PrefixEnd(std::string_view prefix) {
  std::string end(prefix.substr(0, prefix.find_last_not_of('\xFF') + 1));
  end.back() = static_cast<char>(end.back() + 1);
  return end;
}

void ScanPrefix(IndexReader& reader, std::string_view prefix, IndexReader::Visit visit,
                std::string_view first) {
  reader.Scan(std::string(prefix).append(first), PrefixEnd(prefix),
              [&](std::string_view key, std::string_view value) {
                return visit(key.substr(prefix.size()), value);
              });
}

}  // namespace kindred::search
