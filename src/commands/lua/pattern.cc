#include "lua/pattern.h"

#include <algorithm>

namespace kindred {
namespace {

bool IsBetween(uint8_t c, uint8_t first, uint8_t last) { return c >= first && c <= last; }

// `name` is what follows a '%'. An upper-case class is the complement; other characters stand for
// themselves.
bool IsInClass(uint8_t c, uint8_t name) {
  const bool is_complement = IsBetween(name, 'A', 'Z');
  const bool is_letter = IsBetween(c | 0x20, 'a', 'z');
  const bool is_digit = IsBetween(c, '0', '9');
  const auto answer = [&](bool is_member) { return is_member != is_complement; };
  switch (is_complement ? name | 0x20 : name) {
    case 'a':
      return answer(is_letter);
    case 'c':
      return answer(c < ' ' || c == 0x7f);
    case 'd':
      return answer(is_digit);
    case 'l':
      return answer(IsBetween(c, 'a', 'z'));
    case 'p':
      return answer(IsBetween(c, '!', '~') && !is_letter && !is_digit);
    case 's':
      return answer(c == ' ' || IsBetween(c, '\t', '\r'));
    case 'u':
      return answer(IsBetween(c, 'A', 'Z'));
    case 'w':
      return answer(is_letter || is_digit);
    case 'x':
      return answer(is_digit || IsBetween(c | 0x20, 'a', 'f'));
    case 'z':
      return answer(c == 0);
    default:
      return c == name;
  }
}

// `next` is behind the '[', and `close` at the ']'.
bool IsInSet(uint8_t c, const char* next, const char* close) {
  const bool is_complement = *next == '^';
  if (is_complement) ++next;
  bool found = false;
  while (!found && next < close) {
    if (*next == '%') {
      found = IsInClass(c, next[1]);
      next += 2;
    } else if (next[1] == '-' && next + 2 < close) {
      found = IsBetween(c, next[0], next[2]);
      next += 3;
    } else {
      found = c == static_cast<uint8_t>(*next++);
    }
  }
  return found != is_complement;
}

}  // namespace

PatternMatcher::PatternMatcher(lua_State* lua, std::string_view subject, const char* pattern)
    : lua_(lua),
      meter_(LuaMeter::Of(lua)),
      begin_(subject.data()),
      end_(subject.data() + subject.size()),
      pattern_(pattern) {}

bool PatternMatcher::MatchAt(size_t offset) {
  capture_count_ = 0;
  const char* from = begin_ + offset;
  const char* to = Match(from, pattern_, 0);
  if (to != nullptr) match_ = {from, static_cast<size_t>(to - from)};
  return to != nullptr;
}

PatternMatcher::Item PatternMatcher::ItemAt(const char* pattern) const {
  if (*pattern == '%') {
    if (pattern[1] == '\0') luaL_error(lua_, "malformed pattern (ends with '%%')");
    return {pattern, pattern + 2};
  }
  if (*pattern != '[') return {pattern, pattern + 1};
  const char* next = pattern + (pattern[1] == '^' ? 2 : 1);
  do {  // the first member may be a ']'
    if (*next == '\0') luaL_error(lua_, "malformed pattern (missing ']')");
    next += *next == '%' && next[1] != '\0' ? 2 : 1;
  } while (*next != ']');
  meter_.Charge(lua_, static_cast<uint64_t>(next - pattern) / 4);
  return {pattern, next + 1};
}

bool PatternMatcher::Accepts(Item item, const char* at) {
  if (at == end_) return false;
  switch (*item.begin) {
    case '.':
      return true;
    case '%':
      return IsInClass(*at, item.begin[1]);
    case '[':
      meter_.Charge(lua_, static_cast<uint64_t>(item.end - item.begin) / 4);
      return IsInSet(*at, item.begin + 1, item.end - 1);
    default:
      return *item.begin == *at;
  }
}

const char* PatternMatcher::Match(const char* at, const char* pattern, int depth) {
  if (++depth > kDepthMax) luaL_error(lua_, "pattern too complex");
  while (at != nullptr) {
    meter_.Charge(lua_, 1);
    const char first = *pattern;
    if (first == '\0') return at;
    if (first == '(') return OpenCapture(at, pattern + 1, depth);
    if (first == ')') return CloseCapture(at, pattern + 1, depth);
    const char second = pattern[1];
    if (first == '$' && second == '\0') return at == end_ ? at : nullptr;
    if (first == '%' && (second == 'b' || second == 'f' || IsBetween(second, '0', '9'))) {
      at = second == 'b'   ? MatchBalanced(at, &pattern)
           : second == 'f' ? MatchFrontier(at, &pattern)
                           : MatchBackReference(at, &pattern);
      continue;
    }
    const Item item = ItemAt(pattern);
    const char repetition = *item.end;
    if (repetition == '*') return MatchGreedy(at, item, depth);
    if (repetition == '-') return MatchLazy(at, item, depth);
    const bool accepts = Accepts(item, at);
    if (repetition == '+') return accepts ? MatchGreedy(at + 1, item, depth) : nullptr;
    if (repetition == '?') {
      pattern = item.end + 1;
      const char* with_it = accepts ? Match(at + 1, pattern, depth) : nullptr;
      if (with_it != nullptr) return with_it;
    } else {
      pattern = item.end;
      at = accepts ? at + 1 : nullptr;
    }
  }
  return nullptr;
}

const char* PatternMatcher::MatchGreedy(const char* at, Item item, int depth) {
  const char* last = *item.begin == '.' ? end_ : at;
  for (; Accepts(item, last); ++last) meter_.Charge(lua_, 1);
  for (;; --last) {
    const char* rest = Match(last, item.end + 1, depth);
    if (rest != nullptr || last == at) return rest;
  }
}

const char* PatternMatcher::MatchLazy(const char* at, Item item, int depth) {
  for (;; ++at) {
    const char* rest = Match(at, item.end + 1, depth);
    if (rest != nullptr || !Accepts(item, at)) return rest;
  }
}

const char* PatternMatcher::OpenCapture(const char* at, const char* pattern, int depth) {
  if (capture_count_ == LUA_MAXCAPTURES) {
    luaL_error(lua_, "too many captures");
    return nullptr;
  }
  const bool is_position = *pattern == ')';
  captures_[capture_count_++] = {at, 0,
                                 is_position ? Capture::Kind::kPosition : Capture::Kind::kOpen};
  const char* rest = Match(at, is_position ? pattern + 1 : pattern, depth);
  if (rest == nullptr) --capture_count_;
  return rest;
}

const char* PatternMatcher::CloseCapture(const char* at, const char* pattern, int depth) {
  for (int i = capture_count_ - 1; i >= 0; --i) {
    Capture& capture = captures_[i];
    if (capture.kind != Capture::Kind::kOpen) continue;
    capture.kind = Capture::Kind::kClosed;
    capture.length = static_cast<size_t>(at - capture.begin);
    const char* rest = Match(at, pattern, depth);
    if (rest == nullptr) capture.kind = Capture::Kind::kOpen;
    return rest;
  }
  luaL_error(lua_, "invalid pattern capture");
  return nullptr;
}

const char* PatternMatcher::MatchBalanced(const char* at, const char** pattern) {
  const char* pair = *pattern + 2;
  if (pair[0] == '\0' || pair[1] == '\0') luaL_error(lua_, "unbalanced pattern");
  *pattern = pair + 2;
  if (at == end_ || *at != pair[0]) return nullptr;
  size_t open = 1;
  for (++at; at != end_ && open > 0; ++at) {
    meter_.Charge(lua_, 1);
    if (*at == pair[1]) {
      --open;
    } else if (*at == pair[0]) {
      ++open;
    }
  }
  return open == 0 ? at : nullptr;
}

const char* PatternMatcher::MatchFrontier(const char* at, const char** pattern) {
  if ((*pattern)[2] != '[') luaL_error(lua_, "missing '[' after '%%f' in pattern");
  const Item set = ItemAt(*pattern + 2);
  *pattern = set.end;
  const bool was_in = IsInSet(at == begin_ ? '\0' : at[-1], set.begin + 1, set.end - 1);
  const bool is_in = IsInSet(at == end_ ? '\0' : *at, set.begin + 1, set.end - 1);
  return !was_in && is_in ? at : nullptr;
}

const char* PatternMatcher::MatchBackReference(const char* at, const char** pattern) {
  const int index = (*pattern)[1] - '1';
  *pattern += 2;
  if (index < 0 || index >= capture_count_ || captures_[index].kind == Capture::Kind::kOpen) {
    luaL_error(lua_, "invalid capture index");
    return nullptr;
  }
  const Capture& capture = captures_[index];
  if (capture.kind == Capture::Kind::kPosition) return nullptr;
  meter_.ChargeBytes(lua_, capture.length);
  const std::string_view rest(at, static_cast<size_t>(end_ - at));
  return rest.starts_with({capture.begin, capture.length}) ? at + capture.length : nullptr;
}

void PatternMatcher::PushCapture(int index) const {
  if (index >= capture_count_) {
    if (index != 0) luaL_error(lua_, "invalid capture index");
    return PushText(lua_, match_);
  }
  const Capture& capture = captures_[index];
  switch (capture.kind) {
    case Capture::Kind::kOpen:
      luaL_error(lua_, "unfinished capture");
      return;
    case Capture::Kind::kClosed:
      return PushText(lua_, {capture.begin, capture.length});
    case Capture::Kind::kPosition:
      return lua_pushinteger(lua_, capture.begin - begin_ + 1);
  }
}

int PatternMatcher::PushCaptures() const {
  const int count = std::max(capture_count_, 1);
  luaL_checkstack(lua_, count, "too many captures");
  for (int i = 0; i < count; ++i) PushCapture(i);
  return count;
}

}  // namespace kindred
