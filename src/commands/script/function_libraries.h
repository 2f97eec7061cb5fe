// Functions that clients have loaded (FUNCTION LOAD): libraries of Lua code, each of which
// registers functions by name. All nodes have the same; their text travels and is stored in the
// roster (membership/roster.h).
//
//   text := code*          each as base/bytes.h has bytes, in the order of the libraries' names
//
// A value. Adding a library runs its code, in the interpreter of the thread.
#ifndef KINDRED_SCRIPT_FUNCTION_LIBRARIES_H_
#define KINDRED_SCRIPT_FUNCTION_LIBRARIES_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "script/script.h"

namespace kindred {

// What a library says of one of its functions.
struct LibraryFunction {
  std::string name;
  std::optional<std::string> description;
  std::vector<std::string> flags;
};

struct Library {
  std::string name;
  std::string code;
  std::vector<LibraryFunction> functions;
  std::map<std::string, std::shared_ptr<const Script>> scripts;  // by name in lower case
};

class FunctionLibraries {
 public:
  // Its name. The errors are Redis's, with their code words; then nothing has changed.
  absl::StatusOr<std::string> Add(std::string_view code, bool replaces);
  bool Delete(std::string_view name);
  void Clear();

  // In any case; null: there is none.
  std::shared_ptr<const Script> Find(std::string_view function) const;

  using Map = std::map<std::string, std::shared_ptr<const Library>, std::less<>>;
  const Map& all() const { return libraries_; }
  size_t functions() const;

  std::string Encode() const;
  // What cannot be loaded is left out: another release may have taken it.
  // Libraries that `known` has with the same code are not run again.
  static FunctionLibraries Decode(std::string_view text, const FunctionLibraries& known = {});

 private:
  absl::StatusOr<std::string> Load(std::string_view code, bool replaces, bool was_accepted);

  Map libraries_;
};

}  // namespace kindred

#endif  // KINDRED_SCRIPT_FUNCTION_LIBRARIES_H_
