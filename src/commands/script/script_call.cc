#include "script/script_call.h"

#include <array>

#include "base/bytes.h"
#include "base/check.h"
#include "base/number.h"

namespace kindred {
namespace {

constexpr uint8_t kReadOnly = 1, kIsFunction = 2, kIsFull = 4,
                  kLacksReplicas = 8;  // of the options
constexpr int kTracedShift = 4;

// The numbers of databases as bytes that stay.
std::string_view DbWord(uint8_t db) {
  static const std::array<char, 256> bytes = [] {
    std::array<char, 256> all{};
    for (size_t i = 0; i < all.size(); ++i) all[i] = static_cast<char>(i);
    return all;
  }();
  return {&bytes[db], 1};
}

}  // namespace

uint8_t DbOfScriptKey(Args args, size_t i, uint8_t) {
  const size_t at = kScriptKeysAt + 2 * i + 1;
  const std::string_view word = at < args.size() ? args[at] : std::string_view();
  return word.empty() ? 0 : static_cast<uint8_t>(word.front());
}

// options := flags:u8 db:u8 declared:u32 seed:u64 time_us:u64 0:u32 user
ScriptWords::ScriptWords(const ScriptCall& call) : count_(std::to_string(call.keys.size())) {
  ByteWriter out(&options_);
  out.U8(static_cast<uint8_t>((call.read_only ? kReadOnly : 0) |
                              (call.is_function ? kIsFunction : 0) | (call.is_full ? kIsFull : 0) |
                              (call.lacks_replicas ? kLacksReplicas : 0) |
                              call.traced << kTracedShift));
  out.U8(call.db);
  out.U32(call.declared);
  out.U64(call.seed);
  out.U64(call.time_us);
  out.U32(0);
  out.Raw(call.user);
  words_ = {kScriptCommand, call.sha, call.source, options_, count_};
  words_.reserve(kScriptKeysAt + 2 * call.keys.size() + call.arguments.size());
  for (const ScriptCall::Key& key : call.keys) {
    words_.push_back(key.name);
    words_.push_back(DbWord(key.db));
  }
  words_.insert(words_.end(), call.arguments.begin(), call.arguments.end());
}

bool ReadScriptCall(Args args, ScriptCall* call) {
  if (args.size() < kScriptKeysAt) return false;
  call->sha = args[1];
  call->source = args[2];
  ByteReader in(args[3]);
  const uint8_t flags = in.U8();
  call->read_only = (flags & kReadOnly) != 0;
  call->is_function = (flags & kIsFunction) != 0;
  call->is_full = (flags & kIsFull) != 0;
  call->lacks_replicas = (flags & kLacksReplicas) != 0;
  call->traced = flags >> kTracedShift;
  call->db = in.U8();
  call->declared = in.U32();
  call->seed = in.U64();
  call->time_us = in.U64();
  if (in.U32() != 0) return false;
  call->user = in.Raw(in.remaining());
  const auto keys = ParseInt64(args[4]);
  if (!in.ok() || !keys.has_value() || *keys < 0 || call->declared > *keys) return false;
  const Args rest = args.subspan(kScriptKeysAt);
  const auto pairs = static_cast<uint64_t>(*keys);
  if (pairs > rest.size() / 2) return false;
  for (size_t i = 0; i < pairs; ++i) {
    call->keys.push_back({rest[2 * i], DbOfScriptKey(args, i, 0)});
  }
  call->arguments = rest.subspan(2 * pairs);
  return true;
}

void TellAsMove(KeyEvents* events) {
  if (events == nullptr || events->size() < 2) return;
  KeyEvent& copied = (*events)[events->size() - 2];
  KeyEvent& deleted = events->back();
  if (copied.name != "copy_to" || deleted.name != "del") return;
  copied.name = "move_to";
  deleted.name = "move_from";
  std::swap(copied, deleted);
}

}  // namespace kindred
