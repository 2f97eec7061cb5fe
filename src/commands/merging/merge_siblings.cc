#include "merging/merge_siblings.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "collection/command_keys.h"
#include "hashes/hash.h"
#include "sets/set.h"
#include "tree/dictionary.h"
#include "value/type.h"

namespace kindred {
namespace {

// To find what an edit has removed takes a walk over all elements. A collection that has grown
// beyond this meanwhile gets only the adds.
constexpr uint64_t kWalkedPagesMax = 256;

// The value of every element of a hash or a set begins with it.
Stamp StampOf(std::string_view value) {
  ByteReader in(value);
  return DecodeStamp(in);
}

void MergeRemoves(Collection& edit, Collection& into, uint64_t now_ms) {
  if (into.head().pages > kWalkedPagesMax) return;
  Dictionary edited(edit.tree());
  std::vector<std::string> removed;
  Dictionary(into.tree()).ForEach([&](const Dictionary::Item& item) {
    const bool was_seen = edit.history().HasSeen(StampOf(item.value), into.history());
    if (was_seen && !edited.Find(item.name).value.has_value()) removed.emplace_back(item.name);
  });
  ForEachElement(removed.size(), [&](size_t i) {
    into.kind() == Kind::kSet ? Set(into).Remove(removed[i])
                              : Hash(into, now_ms).Remove(removed[i]);
  });
}

void MergeAdds(Collection& edit, Collection& into, uint64_t now_ms) {
  const AddHistory &theirs = edit.history(), &ours = into.history();
  Dictionary(edit.tree()).ForEach([&](const Dictionary::Item& item) {
    const Stamp stamp = StampOf(item.value);
    if (stamp.actor == 0 || theirs.decided.Covers(stamp) || ours.unguarded.Covers(stamp)) return;
    if (const auto there = Dictionary(into.tree()).Find(item.name).value) {
      const Stamp its = StampOf(*there);
      if (!theirs.HasSeen(its, ours) && ours.TimeOf(its) > stamp.time) return;
    }
    into.set_stamp(stamp);
    if (into.kind() == Kind::kSet) {
      Set(into).Renew(item.name);
    } else if (const std::optional<Hash::Field> field = Hash(edit, now_ms).Find(item.name)) {
      Hash(into, now_ms).Put(*field);
    }
  });
}

// An edit stays beside the guarded version that has absorbed it until that is decided. So what it
// has added is not decided, whatever that version has seen.
Context WithoutAddsOf(const AddHistory& edit, const Context& decided) {
  Context rest;
  for (Dot dot : decided) {
    const uint64_t before = edit.decided.TimeOf(dot.actor);
    if (edit.unguarded.TimeOf(dot.actor) > before) dot.time = std::min(dot.time, before);
    if (dot.time != 0) rest.Add(dot);
  }
  return rest;
}

AddHistory HistoryOf(std::string_view payload) {
  ByteReader in(payload);
  CollectionHead::Decode(in);
  return AddHistory::Decode(in.Bytes());
}

// Replies 1 if the key now holds the merged value.
void MergeEdits(CommandKeys& keys, Args, ReplyWriter& reply) {
  CommandKey& key = keys[0];
  const uint64_t now_ms = keys.call().now_ms;
  const Version* const newest = Newest(key.record());
  Collection* into = nullptr;
  for (const Version& version : key.record().versions) {
    if (AncestorOf(version) == 0 || version.DeadAt(now_ms)) continue;
    if (version.kind != Kind::kHash && version.kind != Kind::kSet) continue;
    if (into == nullptr && key.value() == nullptr)
      into = &key.Replace(version.kind, version.expires_ms);
    if (into == nullptr && key.value()->kind == version.kind) into = key.Find(version.kind);
    if (into == nullptr || into->kind() != version.kind || &version == newest) continue;
    NoPages no_pages;
    const PageChanges no_changes;
    const ValueView value = ViewOf(version);
    Collection edit(version.kind, &value, no_pages, key.name(), key.db(), no_changes);
    MergeRemoves(edit, *into, now_ms);
    MergeAdds(edit, *into, now_ms);
    into->history().AddUnguarded(edit.history().unguarded);
    into->history().decided = WithoutAddsOf(edit.history(), into->history().decided);
  }
  if (into != nullptr) key.Notify('g', {});
  reply.Integer(into != nullptr ? 1 : 0);
}

constexpr CommandRow kMergeRow = {.name = "_merge",
                                  .arity = 2,
                                  .flags = kFlagWrite | kFlagCollection,
                                  .keys = kFirstKey,
                                  .kind = RowKind::kWrite,
                                  .run = Run<MergeEdits>};

void WriteElements(Collection& collection, uint64_t now_ms, ReplyWriter& reply) {
  if (collection.kind() == Kind::kSet) {
    Set set(collection);
    reply.Set(set.size());
    return set.ForEach([&](std::string_view member) { reply.Bulk(member); });
  }
  Hash hash(collection, now_ms);
  reply.Map(hash.size());
  hash.ForEach([&](const Hash::Field& field) {
    reply.Bulk(field.name);
    reply.Bulk(field.value);
  });
}

}  // namespace

void MergeSiblings(const KeyDraft& key, Call call) {
  Draft& draft = *key.draft;
  if (draft.changed() || draft.has_unmerged_edits() || !NeedsMerge(draft.record())) return;
  call.row = &kMergeRow;
  call.db = key.db;
  call.lookups = nullptr;
  call.events = nullptr;
  const std::string_view args[] = {kMergeRow.name, key.name};
  std::string reply;
  ReplyWriter writer(&reply, 2);
  CommandKeys::RunHandler(MergeEdits, {&key.draft, 1}, args, call, writer);
  if (reply.starts_with('-')) draft.NoteUnmergedEdits();
  if (reply != ":1\r\n") return;
  // Whole: replicas that have not buried the same siblings may differ about which is the newest.
  const ValueView* const value = draft.value();
  draft.Take(value == nullptr
                 ? Change::Delete()
                 : Change::Put({value->kind, value->expires_ms, std::string(value->payload)}),
             /*buries=*/true);
}

bool HasAbsorbed(const ValueView& value, const Version& edit) {
  try {
    return value.kind == edit.kind &&
           HistoryOf(value.payload).unguarded.CoversAll(HistoryOf(edit.payload).unguarded);
  } catch (const CommandError&) {
    return false;
  }
}

void ReplyWithSibling(const Version& version, uint64_t now_ms, ReplyWriter& reply) {
  const size_t reply_begin = reply.out()->size();
  const bool has_elements = version.kind == Kind::kHash || version.kind == Kind::kSet;
  if (has_elements && CollectionHead::Of(version).pages == 0) {
    try {
      NoPages no_pages;
      const PageChanges no_changes;
      const ValueView value = ViewOf(version);
      Collection collection(version.kind, &value, no_pages, {}, 0, no_changes);
      return WriteElements(collection, now_ms, reply);
    } catch (const PageMissing&) {
      reply.out()->resize(reply_begin);
    } catch (const CommandError&) {
      reply.out()->resize(reply_begin);
    }
  }
  reply.Simple(TypeOf(version.kind)->name);
}

}  // namespace kindred
