#include "script/scripts.h"

#include <algorithm>

#include "fmt/format.h"
#include "script/interpreter.h"

namespace kindred {
namespace {

constexpr std::string_view kFlags = "flags=";

// What stands between the separators, but for nothing.
std::vector<std::string_view> Split(std::string_view text, char separator) {
  std::vector<std::string_view> tokens;
  while (!text.empty()) {
    const std::string_view token = text.substr(0, text.find(separator));
    if (!token.empty()) tokens.push_back(token);
    text.remove_prefix(std::min(token.size() + 1, text.size()));
  }
  return tokens;
}

// "#!lua flags=no-writes,allow-stale"
absl::Status ReadFirstLine(std::string_view line, Script* script) {
  const std::vector<std::string_view> words = Split(line, ' ');
  if (words.front() != "#!lua") {
    return absl::InvalidArgumentError(
        fmt::format("ERR Unexpected engine in script shebang: {}", words.front()));
  }
  script->has_flags = true;
  for (size_t i = 1; i < words.size(); ++i) {
    if (!words[i].starts_with(kFlags)) {
      return absl::InvalidArgumentError(
          fmt::format("ERR Unknown lua shebang option: {}", words[i]));
    }
    for (std::string_view flag : Split(words[i].substr(kFlags.size()), ',')) {
      if (flag == "no-writes") {
        script->no_writes = true;
      } else if (flag == "no-cluster") {
        script->no_cluster = true;
      } else if (flag == "allow-oom") {
        script->allow_oom = true;
      } else if (flag != "allow-stale" && flag != "allow-cross-slot-keys") {
        return absl::InvalidArgumentError(
            fmt::format("ERR Unexpected flag in script shebang: {}", flag));
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::shared_ptr<const Script>> Scripts::Add(std::string_view source, bool stays) {
  std::string sha = Sha1Hex(source);
  {
    std::lock_guard lock(mutex_);
    const auto found = scripts_.find(sha);
    if (found != scripts_.end()) {
      found->second.stays = found->second.stays || stays;
      return found->second.script;
    }
  }
  auto script = std::make_shared<Script>();
  script->name = std::move(sha);
  script->text = std::make_shared<const std::string>(source);
  script->source = *script->text;
  if (source.starts_with("#!")) {
    const auto read = ReadFirstLine(source.substr(0, source.find('\n')), script.get());
    if (!read.ok()) return read;
  }
  const auto compiled = Interpreter::OfThread().Compile(*script);
  if (!compiled.ok()) return compiled;
  std::lock_guard lock(mutex_);
  const auto [found, is_new] = scripts_.try_emplace(script->name, Known{script, stays});
  if (!is_new) return found->second.script;
  bytes_ += source.size();
  if (stays) return script;
  callers_.push_back(script->name);
  while (callers_.size() > kCallersMax) {
    const auto oldest = scripts_.find(callers_.front());
    callers_.pop_front();
    if (oldest == scripts_.end() || oldest->second.stays) continue;
    bytes_ -= oldest->second.script->source.size();
    scripts_.erase(oldest);
  }
  return script;
}

std::shared_ptr<const Script> Scripts::Find(std::string_view sha) const {
  std::lock_guard lock(mutex_);
  const auto found = scripts_.find(LowerCase(sha));
  return found == scripts_.end() ? nullptr : found->second.script;
}

void Scripts::Flush() {
  Interpreter::FlushAll();
  std::lock_guard lock(mutex_);
  scripts_.clear();
  callers_.clear();
  bytes_ = 0;
}

void Scripts::set_libraries(std::string_view text) {
  if (libraries()->Encode() == text) return;
  auto next =
      std::make_shared<const FunctionLibraries>(FunctionLibraries::Decode(text, *libraries()));
  std::lock_guard lock(mutex_);
  libraries_ = std::move(next);
}

size_t Scripts::size() const {
  std::lock_guard lock(mutex_);
  return scripts_.size();
}

size_t Scripts::bytes() const {
  std::lock_guard lock(mutex_);
  return bytes_;
}

std::vector<std::string> Scripts::Stays() const {
  std::vector<std::string> texts;
  std::lock_guard lock(mutex_);
  for (const auto& [sha, known] : scripts_) {
    if (known.stays) texts.emplace_back(known.script->source);
  }
  std::ranges::sort(texts);
  return texts;
}

}  // namespace kindred
