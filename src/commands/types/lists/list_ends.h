// Pushes and pops as commands do them, with their keyspace events. Each function may throw
// (tree/tree_stop.h).
//
// Pure functions, any thread.
#ifndef KINDRED_LISTS_LIST_ENDS_H_
#define KINDRED_LISTS_LIST_ENDS_H_

#include <cstdint>
#include <span>
#include <string_view>

#include "collection/command_keys.h"
#include "lists/list.h"
#include "resp/reply_writer.h"

namespace kindred {

// LEFT or RIGHT.
List::End ListEndArgument(std::string_view text);

// Creates the list if the key does not exist. Returns its new size.
uint64_t PushToList(CommandKey& key, List::End end, std::span<const std::string_view> elements);

// In the following, `list` is what `key` holds.

// Removes elements without reading them. REQUIRES: 0 < count <= list.size()
void DropFromList(CommandKey& key, List& list, List::End end, uint64_t count);
// Replies with the element.
void PopFromList(CommandKey& key, List& list, List::End end, ReplyWriter& reply);
// Replies with an array of at most `count_max` elements.
void PopManyFromList(CommandKey& key, List& list, List::End end, uint64_t count_max,
                     ReplyWriter& reply);

}  // namespace kindred

#endif  // KINDRED_LISTS_LIST_ENDS_H_
