#include "follow/page_reader.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "value/type.h"

namespace kindred {
namespace {

constexpr uint64_t kReadPageBytes = uint64_t{256} << 10;

std::vector<std::string> StringsIn(const redisReply& list) {
  std::vector<std::string> strings;
  strings.reserve(list.elements);
  for (const redisReply* element : ElementsIn(list)) strings.emplace_back(StringIn(*element));
  return strings;
}

}  // namespace

CommandWords PageReader::Range(const char* name, uint64_t count) const {
  return {name, key_, std::to_string(offset_), std::to_string(offset_ + count - 1)};
}

CommandWords PageReader::Question() const {
  if (!fields_.empty()) {
    CommandWords command = {"HPEXPIRETIME", key_, "FIELDS", std::to_string(fields_.size())};
    for (const DumpedField& field : fields_) command.push_back(field.name);
    return command;
  }
  if (kind_ == Kind::kString) return Range("GETRANGE", kReadPageBytes);
  if (kind_ == Kind::kList) return Range("LRANGE", count_);
  if (kind_ == Kind::kJson) return {"JSON.GET", key_};
  if (kind_ == Kind::kBloom) return {"BF.SCANDUMP", key_, cursor_};
  if (kind_ == Kind::kStream)
    return {"XRANGE", key_, cursor_, options_.last_id.ToString(), "COUNT", std::to_string(count_)};
  const char* scan = kind_ == Kind::kSet ? "SSCAN" : kind_ == Kind::kHash ? "HSCAN" : "ZSCAN";
  return {scan, key_, cursor_, "COUNT", std::to_string(count_)};
}

RdbObject PageReader::Take(const redisReply& reply) {
  RdbObject part;
  part.kind = kind_;
  if (!fields_.empty()) {
    TakeFieldExpiry(reply, part);
    return part;
  }
  if (kind_ == Kind::kString || kind_ == Kind::kJson) {
    part.string = StringIn(reply);
    is_last_page_ = kind_ == Kind::kJson || reply.len < kReadPageBytes;
  } else if (kind_ == Kind::kList) {
    part.elements = StringsIn(reply);
    is_last_page_ = reply.elements < count_ || offset_ + count_ >= options_.length_max;
  } else if (kind_ == Kind::kStream) {
    TakeEntries(reply, part);
  } else if (kind_ == Kind::kBloom) {
    TakeBloomChunk(reply, part);
  } else {
    TakeScanned(reply, part);
  }
  offset_ += part.ElementCount() + part.string.size();
  const uint64_t fitting = count_ * kReadPageBytes / (BytesInReply(reply) + 1);
  count_ = std::clamp<uint64_t>(fitting, 1, std::min(2 * count_, options_.count_max));
  if (options_.reads_field_expiry) fields_.swap(part.fields);
  return part;
}

void PageReader::TakeScanned(const redisReply& page, RdbObject& part) {
  cursor_ = StringIn(ElementAt(page, 0));
  is_last_page_ = cursor_ == "0";
  const redisReply& words = ElementAt(page, 1);
  if (kind_ == Kind::kSet) {
    part.elements = StringsIn(words);
    return;
  }
  for (size_t i = 0; i < words.elements; i += 2) {
    std::string name(StringIn(ElementAt(words, i)));
    const std::string_view value = StringIn(ElementAt(words, i + 1));
    if (kind_ == Kind::kHash) {
      part.fields.push_back({std::move(name), std::string(value)});
    } else {
      part.members.push_back({std::move(name)});
      std::from_chars(value.data(), value.data() + value.size(), part.members.back().score);
    }
  }
}

// The time is -1 for a field that does not expire, and -2 for one that has gone since it was read.
void PageReader::TakeFieldExpiry(const redisReply& times, RdbObject& part) {
  for (size_t i = 0; i < fields_.size(); ++i) {
    const int64_t time = ElementAt(times, i).integer;
    if (time > 0) fields_[i].expires_ms = static_cast<uint64_t>(time);
    if (time > 0 || time == -1) part.fields.push_back(std::move(fields_[i]));
  }
  fields_.clear();
}

// Redis 5 has no exclusive ranges.
void PageReader::TakeEntries(const redisReply& page, RdbObject& part) {
  for (const redisReply* entry : ElementsIn(page))
    part.entries.push_back({StreamIdIn(ElementAt(*entry, 0)), StringsIn(ElementAt(*entry, 1))});
  is_last_page_ = page.elements < count_ || part.entries.back().id >= options_.last_id;
  if (!is_last_page_) cursor_ = StreamIdRange::After(part.entries.back().id).first.ToString();
}

void PageReader::TakeBloomChunk(const redisReply& page, RdbObject& part) {
  const std::string_view chunk = StringIn(ElementAt(page, 1));
  if (cursor_ == "0") {
    part.bloom = BloomLayout::Decode(chunk).value_or(BloomLayout());
  } else {
    part.string = chunk;
  }
  cursor_ = std::to_string(ElementAt(page, 0).integer);
  is_last_page_ = cursor_ == "0" || chunk.empty();
}

std::optional<Kind> KindOfType(std::string_view type) {
  for (const Kind kind : {Kind::kString, Kind::kHash, Kind::kList, Kind::kSet, Kind::kSortedSet,
                          Kind::kStream, Kind::kBloom, Kind::kJson}) {
    if (IsTypeNamed(kind, type)) return kind;
  }
  return std::nullopt;
}

bool SaysKeyHasChanged(std::string_view error) {
  return error.starts_with("WRONGTYPE") || error.starts_with("NOGROUP") ||
         error.starts_with("ERR no such key") || error.starts_with("ERR not found");
}

size_t BytesInReply(const redisReply& reply) {
  size_t bytes = reply.len;
  for (const redisReply* element : ElementsIn(reply)) bytes += BytesInReply(*element);
  return bytes;
}

StreamId StreamIdIn(const redisReply& reply) {
  return StreamId::Parse(StringIn(reply)).value_or(StreamId());
}

}  // namespace kindred
