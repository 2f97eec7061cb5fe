#include "import/translation.h"

#include <algorithm>

#include "base/number.h"
#include "command/handler_tools.h"

namespace kindred {
namespace {

using WordViews = std::vector<std::string_view>;

// ARGV is the command, without the options that TranslateTrimming removes.
constexpr std::string_view kStreamScript = R"lua(
local key, name = KEYS[1], ARGV[1]:lower()
local grouped = name == 'xackdel' or name == 'xnack'
local options, ids, at = {}, {}, grouped and 4 or 3
while at <= #ARGV do
  local word = ARGV[at]:lower()
  if word:find('^%d') then break end
  options[word] = true
  if word == 'ids' then
    for i = 1, tonumber(ARGV[at + 1]) do ids[i] = ARGV[at + 1 + i] end
    at = at + 1 + #ids
  elseif word == 'maxlen' or word == 'minid' or word == 'retrycount' then
    at = at + (ARGV[at + 1] == '=' and 2 or 1)
    options[word] = ARGV[at]
  end
  at = at + 1
end
if name == 'xadd' then redis.call('xadd', key, unpack(ARGV, at)) end

local groups = redis.call('xinfo', 'groups', key)
local function pending(group, id) return redis.call('xpending', key, group, id, id, 1)[1] end
local function delivered(id)
  for _, group in ipairs(groups) do
    if #redis.call('xrange', key, id, group[8], 'count', 1) == 0 then return false end
  end
  return true
end
local function release(id)
  for _, group in ipairs(groups) do
    if options.delref then redis.call('xack', key, group[2], id) end
    if options.acked and pending(group[2], id) then return false end
  end
  return not options.acked or delivered(id)
end

for _, id in ipairs(ids) do
  if not id:find('-') then id = id .. '-0' end
  if name == 'xnack' then
    local entry = pending(ARGV[3], id)
    local count = math.max((entry and entry[4] or 0) - (options.silent and 1 or 0), 0)
    if options.fatal or count > 2 ^ 53 then count = '9223372036854775807' end
    if entry or options.force then
      redis.call('xclaim', key, ARGV[3], '', 0, id, 'time', 0, 'retrycount',
                 options.retrycount or count, 'force', 'justid')
    end
  elseif (not grouped or redis.call('xack', key, ARGV[3], id) == 1) and release(id) then
    redis.call('xdel', key, id)
  end
end

local last = options.minid or '+'
if options.minid then last = '(' .. (last:find('-') and last or last .. '-0') end
local first = '-'
while (options.maxlen or options.minid) and last ~= '(0-0' do
  local size = redis.call('xlen', key)
  local entry = redis.call('xrange', key, first, last, 'count', 1)[1]
  if not entry or size <= tonumber(options.maxlen or 0) then break end
  if options.acked and not delivered(entry[1]) then break end
  if not release(entry[1]) then first = '(' .. entry[1]
  elseif first == '-' then redis.call('xtrim', key, 'maxlen', size - 1)
  else redis.call('xdel', key, entry[1]) end
end
)lua";

bool IsAnyWord(std::string_view typed, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [&](std::string_view word) { return SameWord(typed, word); });
}

void EraseWords(WordViews& words, size_t at, size_t count) {
  words.erase(words.begin() + at, words.begin() + std::min(at + count, words.size()));
}

void WrapInStreamScript(WordViews& words) {
  words.insert(words.begin(), {"EVAL", kStreamScript, "1", words[1]});
}

// The condition has held, or the command would not be here.
void TranslateSet(WordViews& words) {
  for (size_t i = 3; i < words.size(); ++i) {
    if (IsAnyWord(words[i], {"ifeq", "ifne", "ifdeq", "ifdne"})) return EraseWords(words, i, 2);
  }
}

// XADD and XTRIM. Redis makes approximate trimming exact, but leaves LIMIT, which it then ignores.
void TranslateTrimming(WordViews& words) {
  bool needs_script = false;
  for (size_t i = 2; i < words.size();) {
    if (SameWord(words[i], "keepref")) {
      EraseWords(words, i, 1);
    } else if (IsAnyWord(words[i], {"limit", "idmpauto", "idmp"})) {
      EraseWords(words, i, SameWord(words[i], "idmp") ? 3 : 2);
    } else if (IsAnyWord(words[i], {"maxlen", "minid"})) {
      i += i + 1 < words.size() && IsAnyWord(words[i + 1], {"=", "~"}) ? 3 : 2;
    } else if (IsAnyWord(words[i], {"nomkstream", "delref", "acked"})) {
      needs_script = needs_script || !SameWord(words[i], "nomkstream");
      ++i;
    } else {
      break;
    }
  }
  if (needs_script) WrapInStreamScript(words);
}

// Redis's PFCOUNT caches its result in the value, and is replicated for that. Kindred's only reads.
constexpr const char* kCacheCardinalityScript =
    "if redis.call('exists', KEYS[1]) == 1 then "
    "redis.call('setrange', KEYS[1], 8, struct.pack('<I8', redis.call('pfcount', KEYS[1]))) end";

// Redis 8 also takes options behind the fields.
void MoveFieldsLast(WordViews& command, int64_t words_per_field) {
  const auto fields = std::find_if(command.begin() + 2, command.end(),
                                   [](std::string_view word) { return SameWord(word, "fields"); });
  if (command.end() - fields < 2) return;
  const int64_t count = ParseInt64(fields[1]).value_or(-1);
  if (count < 0 || count > (command.end() - fields - 2) / words_per_field) return;
  std::rotate(fields, fields + 2 + count * words_per_field, command.end());
}

}  // namespace

WordViews TranslateWrite(std::span<const std::string_view> command) {
  const std::string_view name = command.front();
  if (IsAnyWord(name, {"ping", "publish", "spublish", "xcfgset", "xidmprecord"})) return {};
  WordViews words(command.begin(), command.end());
  if (words.size() == 2 && SameWord(name, "pfcount"))
    return {"EVAL", kCacheCardinalityScript, "1", words[1]};
  if (words.size() < 4) return words;
  if (SameWord(name, "set")) TranslateSet(words);
  // The condition has held, but might not between a held time and a very late one.
  if (IsAnyWord(name, {"expire", "pexpire", "expireat", "pexpireat"})) words.resize(3);
  if (SameWord(name, "hsetex")) MoveFieldsLast(words, 2);
  if (SameWord(name, "hpexpireat")) MoveFieldsLast(words, 1);
  if (SameWord(name, "restore-asking")) words.front() = "RESTORE";
  if (IsAnyWord(name, {"xadd", "xtrim"})) TranslateTrimming(words);
  if (IsAnyWord(name, {"xdelex", "xackdel", "xnack"})) WrapInStreamScript(words);
  return words;
}

}  // namespace kindred
