#include "rest/key_state.h"

#include <algorithm>
#include <utility>

#include "resp/errors.h"
#include "resp/failure_text.h"

namespace kindred {
namespace {

// The places in the list "value" v "written" ms "expires" ms "node" id.
constexpr size_t kValuePlace = 1;
constexpr size_t kWrittenPlace = 3;
constexpr size_t kExpiresPlace = 5;

constexpr std::string_view kUnreadable = "TRYAGAIN another node's answer is not understood";

}  // namespace

bool KeyState::Exists() const {
  return std::ranges::any_of(siblings, [](const Sibling& each) { return each.value.has_value(); });
}

size_t KeyState::ValueBytes() const {
  size_t bytes = 0;
  for (const Sibling& sibling : siblings) bytes += sibling.value ? sibling.value->size() : 0;
  return bytes;
}

HttpProblem ProblemOfRead(std::string_view error, const Failure& failure) {
  if (!failure.is_unknown()) return ProblemOfReply(error, failure);
  return {503, "unavailable", RefusalText(failure)};
}

std::optional<HttpProblem> ParseKeyState(ReplyNode reply, int64_t wall_ms, KeyState* state) {
  if (reply.type == ReplyNode::Type::kError) return ProblemOfRead(reply.text, reply.failure);
  if (reply.items.size() != 2) return ProblemOfRead(kUnreadable);
  KeyState parsed{std::move(reply.items[0].text), {}};
  for (ReplyNode& version : reply.items[1].items) {
    if (version.items.size() <= kExpiresPlace) return ProblemOfRead(kUnreadable);
    ReplyNode& value = version.items[kValuePlace];
    Sibling& sibling = parsed.siblings.emplace_back();
    if (value.type == ReplyNode::Type::kBulk) {
      sibling.value = std::move(value.text);
    } else if (value.type != ReplyNode::Type::kNil) {
      return ProblemOfReply(kWrongType);
    }
    sibling.written_ms = version.items[kWrittenPlace].integer;
    const int64_t expires_ms = version.items[kExpiresPlace].integer;
    if (expires_ms >= 0) sibling.ttl_ms = std::max<int64_t>(expires_ms - wall_ms, 0);
  }
  *state = std::move(parsed);
  return std::nullopt;
}

}  // namespace kindred
