// Writes stored values as JSON text. Pure functions.
#ifndef KINDRED_JSON_JSON_TEXT_H_
#define KINDRED_JSON_JSON_TEXT_H_

#include <cstddef>
#include <string>
#include <string_view>

#include "json/json_value.h"
#include "resp/reply_writer.h"

namespace kindred {

// Of one reply. A path can select a value many times, and the indentation is the client's.
inline constexpr size_t kJsonTextBytesMax = size_t{512} << 20;
// Fails the command if `bytes` are more than that.
void CheckJsonTextBytes(size_t bytes);

void AppendJsonString(std::string_view text, std::string* out);

// The options of JSON.GET.
struct JsonStyle {
  std::string_view indent = {};
  std::string_view newline = {};
  std::string_view space = {};
};

class JsonTextWriter {
 public:
  // `out` outlives it. If the text is for a `reply`, it ends where that is dropped.
  explicit JsonTextWriter(std::string* out, const JsonStyle& style = {},
                          ReplyWriter* reply = nullptr)
      : out_(out), style_(style), reply_(reply) {}

  void Value(const JsonValue& value);
  size_t style_bytes() const {
    return style_.indent.size() + style_.newline.size() + style_.space.size();
  }

  // For a container that is not stored. Item or Name comes before each of its values.
  void Open(char bracket);
  void Item();
  void Name(std::string_view name);
  void Close(char bracket);

 private:
  void NewLine();
  bool Admit(size_t bytes) { return reply_ == nullptr || reply_->Admit(out_->size() + bytes); }

  std::string* const out_;
  const JsonStyle style_;
  ReplyWriter* const reply_;
  size_t depth_ = 0;
  bool is_empty_ = true;  // the innermost open container
};

std::string JsonText(const JsonValue& value, const JsonStyle& style = {});

}  // namespace kindred

#endif  // KINDRED_JSON_JSON_TEXT_H_
