#include "json/json_parser.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "fmt/format.h"
#include "json/json_lookup.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

constexpr size_t kComparedNamesMax = 12;
constexpr size_t kNarrowingBytes = 32;  // to round a number takes as long as to parse so many

[[noreturn]] void FailAsInvalidJson(size_t offset, std::string_view why) {
  Fail(fmt::format("ERR invalid JSON at byte {}: {}", offset, why));
}

// False only if all names differ. It is cheaper than a hash table for the usual small object.
bool MayRepeatName(const JsonValue& object) {
  if (object.size() > kComparedNamesMax) return true;
  absl::InlinedVector<std::string_view, kComparedNamesMax> names;
  for (JsonChildren members(object); members.Next();) {
    if (std::ranges::count(names, members->name) > 0) return true;
    names.push_back(members->name);
  }
  return false;
}

// Nothing: no name is there twice.
std::optional<std::string> WithoutRepeatedNames(const JsonValue& object) {
  if (!MayRepeatName(object)) return std::nullopt;
  const MemberIndex index(object);
  if (index.names() == object.size()) return std::nullopt;
  std::vector<bool> is_written(object.bytes().size());  // by the offset of a name's last member
  std::string bytes;
  JsonEncoder out(&bytes);
  out.Open(JsonType::kObject);
  for (JsonChildren members(object); members.Next();) {
    const JsonChild last = index.Find(members->name).value_or(*members);
    if (is_written[last.begin - object.begin()]) continue;
    is_written[last.begin - object.begin()] = true;
    out.Name(members->name);
    bytes += last.value.bytes();
  }
  out.Close(0, index.names());
  return bytes;
}

class JsonEvents final : public nlohmann::json_sax<nlohmann::json> {
 public:
  JsonEvents(JsonWork& work, const std::optional<FloatFormat>& arrays)
      : work_(work), arrays_(arrays) {}

  ParsedJson Take() { return std::move(parsed_); }

  bool null() override { return out_.Null(), Added(); }
  bool boolean(bool value) override { return out_.Bool(value), Added(); }
  bool number_integer(int64_t value) override {
    return AddNarrowed(static_cast<double>(value)) || (out_.Integer(value), Added());
  }
  bool number_unsigned(uint64_t value) override {
    return AddNarrowed(static_cast<double>(value)) || (out_.Unsigned(value), Added());
  }
  bool number_float(double value, const std::string& /*text*/) override {
    return AddNarrowed(value) || (out_.Float(value), Added());
  }
  bool string(std::string& value) override { return out_.String(value), Added(); }
  bool binary(binary_t& /*value*/) override { return false; }
  bool key(std::string& name) override { return out_.Name(name), true; }
  bool start_array(size_t /*count*/) override { return Open(JsonType::kArray); }
  bool start_object(size_t /*count*/) override { return Open(JsonType::kObject); }
  bool end_array() override { return Close(), Added(); }

  bool end_object() override {
    const size_t begin = Close();
    const JsonValue object(std::string_view(parsed_.bytes).substr(begin));
    if (const std::optional<std::string> shorter = WithoutRepeatedNames(object)) {
      work_.CopyBytes(shorter->size());
      parsed_.bytes.replace(begin, std::string::npos, *shorter);
    }
    return Added();
  }

  // The library's sentence has its own prefix, and goes on to quote the input.
  bool parse_error(size_t offset, const std::string& /*token*/,
                   const nlohmann::json::exception& error) override {
    std::string_view why = error.what();
    const size_t dash = why.find(" - ");
    if (error.id != kSyntaxErrorId || dash == std::string_view::npos)
      FailAsInvalidJson(offset, "a number is out of range");
    why.remove_prefix(dash + 3);
    FailAsInvalidJson(offset, why.substr(0, why.find("; last read")));
  }

 private:
  static constexpr int kSyntaxErrorId = 101;

  struct Container {
    size_t begin = 0;
    size_t count = 0;
    bool narrows = false;  // an array that has only numbers so far
  };

  bool Open(JsonType type) {
    if (open_.size() == kJsonDepthMax) Fail(kJsonTooDeep);
    open_.push_back({out_.Open(type), 0, type == JsonType::kArray && arrays_.has_value()});
    parsed_.depth = std::max(parsed_.depth, open_.size());
    return true;
  }

  size_t Close() {
    const Container closed = open_.back();
    open_.pop_back();
    out_.Close(closed.begin, closed.count);
    return closed.begin;
  }

  bool Added(bool is_narrowed = false) {
    if (parsed_.bytes.size() > kJsonBytesMax) Fail(kJsonTooLarge);
    if (open_.empty()) return true;
    ++open_.back().count;
    open_.back().narrows = is_narrowed;
    return true;
  }

  bool AddNarrowed(double value) {
    if (open_.empty() || !open_.back().narrows || !arrays_.has_value()) return false;
    work_.ConvertBytes(kNarrowingBytes);
    const std::optional<double> narrowed = arrays_->Narrow(value);
    if (!narrowed.has_value()) Fail("ERR value out of range for the FPHA type");
    out_.Float(*narrowed);
    return Added(/*is_narrowed=*/true);
  }

  JsonWork& work_;
  const std::optional<FloatFormat> arrays_;
  ParsedJson parsed_;
  JsonEncoder out_{&parsed_.bytes};
  absl::InlinedVector<Container, 8> open_;
};

}  // namespace

ParsedJson ParseJson(std::string_view text, JsonWork& work,
                     const std::optional<FloatFormat>& arrays) {
  work.ConvertBytes(text.size());
  // The library takes a zero byte for the end.
  if (const size_t zero = text.find('\0'); zero != std::string_view::npos)
    FailAsInvalidJson(zero + 1, "unexpected zero byte");
  JsonEvents events(work, arrays);
  nlohmann::json::sax_parse(text.begin(), text.end(), &events,
                            nlohmann::json::input_format_t::json);
  return events.Take();
}

}  // namespace kindred
