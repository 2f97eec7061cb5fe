#include "resp/reply_writer.h"

#include <charconv>

#include "base/check.h"
#include "resp/double_text.h"
#include "resp/errors.h"

namespace kindred {
namespace {

constexpr std::string_view kLineEnd = "\r\n";
constexpr size_t kHeaderBytesMax = 32;

}  // namespace

ReplyWriter::ReplyWriter(std::string* out, int protocol, size_t bytes_max)
    : out_(out),
      protocol_(protocol),
      begin_(out->size()),
      end_max_(begin_ + std::min(bytes_max, SIZE_MAX - begin_)) {
  CHECK(protocol == 2 || protocol == 3);
}

void ReplyWriter::Simple(std::string_view text) { Line('+', text); }

void ReplyWriter::Error(std::string_view text) {
  const size_t begin = out_->size() + 1;
  Line('-', text);
  if (is_dropped_) return;
  for (size_t i = begin; i < begin + text.size(); ++i) {
    char& c = (*out_)[i];
    if (c == '\r' || c == '\n') c = ' ';
  }
}

void ReplyWriter::Integer(int64_t value) { Header(':', value); }

void ReplyWriter::Bulk(std::string_view bytes) {
  Bulk(bytes.size(), [bytes](std::string* out) { out->append(bytes); });
}

void ReplyWriter::Bulk(size_t size, absl::FunctionRef<void(std::string*)> append) {
  if (!Admit(size)) return;
  // All at once: a string that grows doubles, and a large value would do so for its line's end.
  const size_t end = out_->size() + kHeaderBytesMax + size + kLineEnd.size();
  if (end > out_->capacity()) out_->reserve(end);
  Header('$', static_cast<int64_t>(size));
  append(out_);
  out_->append(kLineEnd);
}

void ReplyWriter::Nil() { Raw(resp3() ? "_\r\n" : "$-1\r\n"); }

void ReplyWriter::NilArray() { Raw(resp3() ? "_\r\n" : "*-1\r\n"); }

void ReplyWriter::Array(size_t elements) { Header('*', static_cast<int64_t>(elements)); }

void ReplyWriter::Map(size_t pairs) {
  if (resp3()) {
    Header('%', static_cast<int64_t>(pairs));
  } else {
    Array(2 * pairs);
  }
}

void ReplyWriter::Set(size_t elements) {
  Header(resp3() ? '~' : '*', static_cast<int64_t>(elements));
}

void ReplyWriter::Push(size_t elements) {
  Header(resp3() ? '>' : '*', static_cast<int64_t>(elements));
}

void ReplyWriter::Double(double value) {
  char buffer[kDoubleTextMax];
  DoubleAsText(DoubleText(value, buffer));
}

void ReplyWriter::DoubleAsText(std::string_view text) {
  if (resp3()) {
    Line(',', text);
  } else {
    Bulk(text);
  }
}

void ReplyWriter::Bool(bool value) {
  if (resp3()) {
    Raw(value ? "#t\r\n" : "#f\r\n");
  } else {
    Integer(value ? 1 : 0);
  }
}

void ReplyWriter::Verbatim(std::string_view text, std::string_view format) {
  if (!resp3()) {
    Bulk(text);
    return;
  }
  CHECK(format.size() == 3);
  if (!Admit(text.size())) return;
  Header('=', static_cast<int64_t>(format.size() + 1 + text.size()));
  out_->append(format);
  out_->push_back(':');
  out_->append(text);
  out_->append(kLineEnd);
}

void ReplyWriter::BigNumber(std::string_view digits) {
  if (resp3()) {
    Line('(', digits);
  } else {
    Bulk(digits);
  }
}

void ReplyWriter::Replace(std::string_view error) {
  const bool was_most = out_->size() > 2 * begin_;
  out_->resize(begin_);
  if (was_most) out_->shrink_to_fit();
  ReplyWriter(out_, protocol_).Error(error.empty() ? kReplyTooLarge : error);
}

void ReplyWriter::Header(char type, int64_t number) {
  char buffer[kHeaderBytesMax];
  buffer[0] = type;
  char* end = std::to_chars(buffer + 1, buffer + sizeof(buffer) - kLineEnd.size(), number).ptr;
  *end++ = '\r';
  *end++ = '\n';
  Raw({buffer, static_cast<size_t>(end - buffer)});
}

void ReplyWriter::Line(char type, std::string_view text) {
  if (!Admit(text.size())) return;
  out_->push_back(type);
  out_->append(text);
  out_->append(kLineEnd);
}

}  // namespace kindred
