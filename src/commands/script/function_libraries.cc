#include "script/function_libraries.h"

#include <algorithm>
#include <set>

#include "base/bytes.h"
#include "fmt/format.h"
#include "script/interpreter.h"
#include "script/lua_functions.h"

namespace kindred {
namespace {

absl::Status Refused(std::string error) { return absl::InvalidArgumentError(error); }

// "#!lua name=mylib": the library's name.
absl::StatusOr<std::string> NameIn(std::string_view code) {
  const size_t end = code.find('\n');
  if (!code.starts_with("#!") || end == std::string_view::npos) {
    return Refused("ERR Missing library metadata");
  }
  std::string_view line = code.substr(2, end - 2);
  std::optional<std::string> name;
  for (bool first = true; !line.empty() || first; first = false) {
    const std::string_view word = line.substr(0, line.find(' '));
    line.remove_prefix(std::min(word.size() + 1, line.size()));
    if (first) {
      if (LowerCase(word) != "lua") return Refused(fmt::format("ERR Engine '{}' not found", word));
      continue;
    }
    if (word.empty()) continue;
    constexpr std::string_view kName = "name=";
    if (LowerCase(word.substr(0, kName.size())) != kName) {
      return Refused(fmt::format("ERR Invalid metadata value given: {}", word));
    }
    if (name.has_value()) {
      return Refused("ERR Invalid metadata value, name argument was given multiple times");
    }
    name = word.substr(kName.size());
    const bool quoted = name->size() > 1 && name->front() == name->back() &&
                        (name->front() == '"' || name->front() == '\'');
    if (quoted) name = name->substr(1, name->size() - 2);
  }
  if (!name.has_value()) return Refused("ERR Library name was not given");
  if (!IsFunctionName(*name)) return Refused(fmt::format("ERR {}", kBadFunctionName));
  return *name;
}

std::shared_ptr<const Script> ScriptOf(const LibraryFunction& function,
                                       const std::shared_ptr<const std::string>& code,
                                       const std::string& digest) {
  auto script = std::make_shared<Script>();
  script->name = function.name;
  script->text = code;
  script->source = *code;
  script->library = digest;
  script->has_flags = true;
  for (const std::string& flag : function.flags) {
    if (flag == "no-writes") script->no_writes = true;
    if (flag == "no-cluster") script->no_cluster = true;
    if (flag == "allow-oom") script->allow_oom = true;
  }
  return script;
}

}  // namespace

absl::StatusOr<std::string> FunctionLibraries::Add(std::string_view code, bool replaces) {
  return Load(code, replaces, /*was_accepted=*/false);
}

absl::StatusOr<std::string> FunctionLibraries::Load(std::string_view code, bool replaces,
                                                    bool was_accepted) {
  const auto name = NameIn(code);
  if (!name.ok()) return name.status();
  const auto old = libraries_.find(*name);
  if (old != libraries_.end() && !replaces) {
    return Refused(fmt::format("ERR Library '{}' already exists", *name));
  }
  auto library = std::make_shared<Library>();
  library->name = *name;
  library->code = code;
  auto functions = Interpreter::OfThread().Load(code, was_accepted);
  if (!functions.ok()) return functions.status();
  library->functions = *std::move(functions);
  const auto shared_code = std::make_shared<const std::string>(code);
  const std::string digest = Sha1Hex(code);
  for (const LibraryFunction& function : library->functions) {
    const std::string lower = LowerCase(function.name);
    for (const auto& [other_name, other] : libraries_) {
      if (other_name == *name || !other->scripts.contains(lower)) continue;
      return Refused(fmt::format("ERR Function {} already exists", function.name));
    }
    library->scripts[lower] = ScriptOf(function, shared_code, digest);
  }
  libraries_[*name] = std::move(library);
  return *name;
}

bool FunctionLibraries::Delete(std::string_view name) {
  const auto found = libraries_.find(name);
  if (found == libraries_.end()) return false;
  libraries_.erase(found);
  return true;
}

std::shared_ptr<const Script> FunctionLibraries::Find(std::string_view function) const {
  const std::string lower = LowerCase(function);
  for (const auto& [name, library] : libraries_) {
    const auto found = library->scripts.find(lower);
    if (found != library->scripts.end()) return found->second;
  }
  return nullptr;
}

size_t FunctionLibraries::functions() const {
  size_t count = 0;
  for (const auto& [name, library] : libraries_) count += library->functions.size();
  return count;
}

std::string FunctionLibraries::Encode() const {
  std::string text;
  ByteWriter out(&text);
  for (const auto& [name, library] : libraries_) out.Bytes(library->code);
  return text;
}

FunctionLibraries FunctionLibraries::Decode(std::string_view text, const FunctionLibraries& known) {
  FunctionLibraries libraries;
  for (ByteReader in(text); in.ok() && in.remaining() > 0;) {
    const std::string_view code = in.Bytes();
    const auto name = NameIn(code);
    const auto same = name.ok() ? known.libraries_.find(*name) : known.libraries_.end();
    if (same != known.libraries_.end() && same->second->code == code) {
      libraries.libraries_.insert(*same);
      continue;
    }
    const auto unused = libraries.Load(code, /*replaces=*/true, /*was_accepted=*/true);
    static_cast<void>(unused);
  }
  return libraries;
}

void FunctionLibraries::Clear() { libraries_.clear(); }

}  // namespace kindred
