// What the handler of a command on collections works with. A handler is a pure function:
//
//   void Hlen(CommandKeys& keys, Args args, ReplyWriter& reply) { ... }
//   {.name = "hlen", ..., .run = Run<Hlen>}
//
// It opens its keys, changes their collections in place, names its events and writes one reply. All
// of that takes effect when it returns, and nothing if it throws (tree/tree_stop.h): Fail(error)
// may be called at any point, also with some of the reply written.
//
// Values on the stack of one thread.
#ifndef KINDRED_COLLECTION_COMMAND_KEYS_H_
#define KINDRED_COLLECTION_COMMAND_KEYS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "collection/collection.h"
#include "command/blocking.h"
#include "command/row.h"
#include "tree/tree_stop.h"

namespace kindred {

class CommandKey {
 public:
  CommandKey(const KeyDraft& key, const Call& call);

  std::string_view name() const { return key_.name; }
  // What it held when the command began; null: nothing.
  const ValueView* value() const { return value_; }
  // With all siblings, as it was before the command's batch.
  const Record& record() const { return key_.draft->record(); }
  uint8_t db() const { return key_.db; }

  // Null: the key does not exist. Fails with WRONGTYPE if it is of another kind.
  Collection* Find(Kind kind);
  Collection& FindOrCreate(Kind kind);
  // Find for a command that reads the key: a hit or a miss of INFO, and a `keymiss` event.
  Collection* Read(Kind kind);
  // Only the counting.
  void CountLookup();

  // A new collection in the place of whatever is there. What was found before can still be read.
  Collection& Replace(Kind kind, uint64_t expires_ms = kNever);
  // Any other change: a string, or a deletion. Deleting costs the same however large the value is.
  void Take(Change change);
  void Delete() { Take(Change::Delete()); }
  // The key gets what `source` held, with its expiry.
  void CopyFrom(CommandKey& source);
  // The same, and `source` is deleted. Within a slot and a database no page is copied.
  void MoveFrom(CommandKey& source);

  // A keyspace event: Notify('h', "hset"). The key then counts as written, even if it stays as it
  // was. `new`, `expired`, `overwritten` and `type_changed` come by themselves with the first
  // one, and `del` behind the last if the key is gone, unless `tells_deletion` is false.
  void Notify(char letter, std::string_view event);
  bool tells_deletion = true;

 private:
  friend class CommandKeys;

  CollectionWrite WriteOf() const;
  void Finish();
  void Commit();

  const KeyDraft key_;
  const Call& call_;
  const ValueView* const value_;
  std::optional<Collection> found_;
  std::unique_ptr<Collection> created_;
  uint64_t expires_ms_ = kNever;  // of that
  Change change_;
  PageChanges pages_;
  KeyEvents* events_ = nullptr;  // the command's
  bool has_notified_ = false;
};

class CommandKeys {
 public:
  using Handler = void (*)(CommandKeys& keys, Args args, ReplyWriter& reply);

  // A row's `run`; see Run below.
  static void RunHandler(Handler handler, std::span<Draft* const> drafts, Args args,
                         const Call& call, ReplyWriter& reply);

  // In the order of KeysOf. A key that is named twice is one object.
  CommandKey& operator[](size_t i) { return *by_place_[i]; }
  size_t size() const { return by_place_.size(); }
  // Any other key of the database, to be read. REQUIRES: call().other_key
  CommandKey& Other(std::string_view name);

  const Call& call() const { return call_; }
  Random& random() { return call_.pages->random(); }

  // For a blocking command that finds nothing. True: the reply is written, and tells the session to
  // wait (command/blocking.h). False: it runs in MULTI or a script, and is to answer nil.
  bool Block(const BlockRequest& request, ReplyWriter& reply) const;

 private:
  explicit CommandKeys(const Call& call) : call_(call) {}

  CommandKey& Open(const KeyDraft& key);
  void Commit();

  const Call& call_;
  absl::InlinedVector<std::unique_ptr<CommandKey>, 2> keys_;  // each once
  absl::flat_hash_map<const Draft*, CommandKey*> by_draft_;   // once there are several
  absl::InlinedVector<CommandKey*, 2> by_place_;
  KeyEvents events_;
};

template <CommandKeys::Handler kHandler>
void Run(std::span<Draft* const> drafts, Args args, const Call& call, ReplyWriter& reply) {
  CommandKeys::RunHandler(kHandler, drafts, args, call, reply);
}

}  // namespace kindred

#endif  // KINDRED_COLLECTION_COMMAND_KEYS_H_
