#include "json/json_text.h"

#include "fmt/format.h"
#include "json/json_numbers.h"
#include "tree/tree_stop.h"

namespace kindred {
namespace {

void AppendEscape(char c, std::string* out) {
  constexpr std::string_view kEscaped = "\"\\\b\f\n\r\t", kLetters = "\"\\bfnrt";
  constexpr std::string_view kDigits = "0123456789abcdef";
  if (const size_t at = kEscaped.find(c); at != std::string_view::npos) {
    out->append({'\\', kLetters[at]});
  } else {
    out->append({'\\', 'u', '0', '0', kDigits[c >> 4], kDigits[c & 15]});
  }
}

}  // namespace

void CheckJsonTextBytes(size_t bytes) {
  if (bytes > kJsonTextBytesMax) Fail("ERR the JSON text would have more than 512 MiB");
}

void AppendJsonString(std::string_view text, std::string* out) {
  out->push_back('"');
  size_t plain = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    if (static_cast<uint8_t>(text[i]) >= ' ' && text[i] != '"' && text[i] != '\\') continue;
    AppendEscape(text[i], &out->append(text.substr(plain, i - plain)));
    CheckJsonTextBytes(out->size());
    plain = i + 1;
  }
  out->append(text.substr(plain)).push_back('"');
}

void JsonTextWriter::Value(const JsonValue& value) {
  if (!Admit(0)) return;
  if (value.is_container()) {
    Open(value.is_array() ? '[' : '{');
    for (JsonChildren children(value); Admit(0) && children.Next();) {
      value.is_array() ? Item() : Name(children->name);
      Value(children->value);
    }
    Close(value.is_array() ? ']' : '}');
  } else if (value.is_string()) {
    AppendJsonString(value.string(), out_);
  } else if (value.type() == JsonType::kFloat) {
    AppendJsonFloat(value.number(), out_);
  } else if (value.is_number()) {
    const auto append = [this](const fmt::format_int& text) {
      out_->append(text.data(), text.size());
    };
    value.type() == JsonType::kInteger ? append(fmt::format_int(value.integer()))
                                       : append(fmt::format_int(value.unsigned_integer()));
  } else {
    out_->append(!value.is_bool() ? "null" : value.type() == JsonType::kTrue ? "true" : "false");
  }
  CheckJsonTextBytes(out_->size());
}

void JsonTextWriter::Open(char bracket) {
  out_->push_back(bracket);
  ++depth_;
  is_empty_ = true;
}

void JsonTextWriter::Item() {
  if (!is_empty_) out_->push_back(',');
  is_empty_ = false;
  NewLine();
}

void JsonTextWriter::Name(std::string_view name) {
  Item();
  if (!Admit(name.size() + style_.space.size())) return;
  AppendJsonString(name, out_);
  out_->push_back(':');
  out_->append(style_.space);
}

void JsonTextWriter::Close(char bracket) {
  --depth_;
  if (!is_empty_) NewLine();
  is_empty_ = false;
  out_->push_back(bracket);
}

void JsonTextWriter::NewLine() {
  if (style_.newline.empty() && style_.indent.empty()) return;
  const size_t bytes = style_.newline.size() + depth_ * style_.indent.size();
  if (!Admit(bytes)) return;
  CheckJsonTextBytes(out_->size() + bytes);
  out_->append(style_.newline);
  for (size_t i = 0; i < depth_; ++i) out_->append(style_.indent);
}

std::string JsonText(const JsonValue& value, const JsonStyle& style) {
  std::string text;
  JsonTextWriter(&text, style).Value(value);
  return text;
}

}  // namespace kindred
