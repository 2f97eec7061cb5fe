#include "lists/list_ends.h"

#include <algorithm>

#include "command/handler_tools.h"

namespace kindred {

List::End ListEndArgument(std::string_view text) {
  if (SameWord(text, "left")) return List::End::kLeft;
  if (SameWord(text, "right")) return List::End::kRight;
  Fail(kSyntax);
}

uint64_t PushToList(CommandKey& key, List::End end, std::span<const std::string_view> elements) {
  List list(key.FindOrCreate(Kind::kList));
  for (const std::string_view element : elements) list.Push(end, element);
  key.Notify('l', end == List::End::kLeft ? "lpush" : "rpush");
  return list.size();
}

void DropFromList(CommandKey& key, List& list, List::End end, uint64_t count) {
  if (count == list.size()) {
    key.Delete();
  } else {
    list.EraseEnd(end, count);
  }
  key.Notify('l', end == List::End::kLeft ? "lpop" : "rpop");
}

void PopFromList(CommandKey& key, List& list, List::End end, ReplyWriter& reply) {
  reply.Bulk(list.At(end == List::End::kLeft ? 0 : list.size() - 1));
  DropFromList(key, list, end, 1);
}

void PopManyFromList(CommandKey& key, List& list, List::End end, uint64_t count_max,
                     ReplyWriter& reply) {
  const uint64_t count = std::min(count_max, list.size());
  reply.Array(count);
  if (count == 0) return;
  list.ScanEnd(end, count, [&](std::string_view element) { reply.Bulk(element); });
  DropFromList(key, list, end, count);
}

}  // namespace kindred
