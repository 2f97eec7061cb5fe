// Some writes that Redis logs and replicates cannot be sent as they are. Kindred lacks some stream
// commands of Redis 8, a cluster that is being upgraded refuses the others, and an imported stream
// has other blocks to trim. This gives a command with the same effect. A pure function.
#ifndef KINDRED_IMPORT_TRANSLATION_H_
#define KINDRED_IMPORT_TRANSLATION_H_

#include <span>
#include <string_view>
#include <vector>

namespace kindred {

// `words` is a write that has succeeded in Redis. The result has views of its words and of
// constants. It is empty if there is nothing to do, and equal to `words` for most commands.
std::vector<std::string_view> TranslateWrite(std::span<const std::string_view> words);

}  // namespace kindred

#endif  // KINDRED_IMPORT_TRANSLATION_H_
