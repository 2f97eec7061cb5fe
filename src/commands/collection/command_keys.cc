#include "collection/command_keys.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "base/check.h"
#include "command/key_events.h"
#include "resp/errors.h"

namespace kindred {

CommandKey::CommandKey(const KeyDraft& key, const Call& call)
    : key_(key), call_(call), value_(key.draft->value()) {}

// An unguarded RESTORE replaces the value, as a SET does. Only a merge can have changed the draft
// of an unguarded write.
CollectionWrite CommandKey::WriteOf() const {
  if (call_.unguarded_dot.time == 0 || (call_.row->flags & kFlagCollection) == 0) {
    return {.now_ms = call_.time_ms(), .pruned_pages_max = call_.pruned_pages_max};
  }
  const Version* const newest = Newest(record());
  if (newest == nullptr) return {call_.time_ms(), call_.unguarded_dot, kNeverWritten};
  const uint64_t ancestor = AncestorOf(*newest);
  return {call_.time_ms(), call_.unguarded_dot, ancestor != 0 ? ancestor : newest->WrittenAt(),
          ancestor != 0 || key_.draft->changed()};
}

Collection* CommandKey::Find(Kind kind) {
  if (created_ != nullptr && created_->kind() != kind) Fail(kWrongType);
  if (created_ != nullptr) return created_.get();
  if (value_ == nullptr || change_.what == Change::What::kDelete) return nullptr;
  if (value_->kind != kind && CollectionHead::Of(value_->kind, value_->payload).is_empty)
    return nullptr;
  if (value_->kind != kind) Fail(kWrongType);
  if (key_.draft->has_unmerged_edits()) FailAsDamaged();
  if (!found_.has_value())
    found_.emplace(kind, value_, *call_.pages, key_.name, key_.db, key_.draft->pages(), WriteOf());
  return &*found_;
}

Collection& CommandKey::FindOrCreate(Kind kind) {
  Collection* const found = Find(kind);
  return found != nullptr ? *found : Replace(kind);
}

Collection* CommandKey::Read(Kind kind) {
  CountLookup();
  return Find(kind);
}

void CommandKey::CountLookup() {
  if (call_.lookups != nullptr) call_.lookups->Add(value_ != nullptr);
  if (value_ == nullptr && events_ != nullptr)
    events_->push_back({std::string(key_.name), key_.db, 'm', "keymiss"});
}

Collection& CommandKey::Replace(Kind kind, uint64_t expires_ms) {
  CollectionWrite write = WriteOf();
  if (MakesCollection(*call_.row) && call_.may_block) write.pages_max = call_.made_pages_max;
  created_ = std::make_unique<Collection>(kind, nullptr, *call_.pages, key_.name, key_.db,
                                          key_.draft->pages(), write);
  expires_ms_ = expires_ms;
  change_ = Change::None();
  return *created_;
}

void CommandKey::Take(Change change) {
  created_.reset();
  change_ = std::move(change);
}

void CommandKey::CopyFrom(CommandKey& source) {
  const ValueView& value = *source.value();
  if (CollectionHead::Of(value.kind, value.payload).tree.time == 0)
    return Take(Change::Put({value.kind, value.expires_ms, std::string(value.payload)}));
  Replace(value.kind, value.expires_ms).CopyFrom(*source.Find(value.kind));
}

void CommandKey::MoveFrom(CommandKey& source) {
  const ValueView& value = *source.value();
  const bool hands_over = call_.hands_over_pages &&
                          CollectionHead::Of(value.kind, value.payload).pages > 0 &&
                          db() == source.db() && name().size() <= PageSet::kOwnerBytesMax &&
                          call_.topology->SlotOf(name()) == call_.topology->SlotOf(source.name());
  if (hands_over) {
    Take(Change::Put(
        {value.kind, value.expires_ms, source.Find(value.kind)->HandOver(name(), &pages_)}));
  } else {
    CopyFrom(source);
  }
  source.Delete();
}

void CommandKey::Notify(char letter, std::string_view event) {
  const bool is_first = !std::exchange(has_notified_, true);
  if (events_ == nullptr) return;
  const bool is_made = created_ != nullptr || change_.what == Change::What::kPut;
  const bool overwrites = is_first && is_made && value_ != nullptr &&
                          change_.what != Change::What::kDelete && MakesCollection(*call_.row);
  const auto note_overwritten = [this] {
    const Kind kind = created_ != nullptr ? created_->kind() : change_.kind;
    NoteOverwritten(key_.name, key_.db, value_->kind, kind, events_);
  };
  // For RENAME, COPY and RESTORE, Redis deletes the key, adds it anew, and tells of that last.
  const bool is_made_anew = overwrites && letter == 'g';
  if ((is_first && is_made && value_ == nullptr) || is_made_anew) {
    NoteExpired(key_.name, key_.db, *key_.draft, events_);
    events_->push_back({std::string(key_.name), key_.db, 'n', "new"});
  }
  if (overwrites && !is_made_anew) note_overwritten();
  events_->push_back({std::string(key_.name), key_.db, letter, std::string(event)});
  if (is_made_anew) note_overwritten();
}

// It may still throw.
void CommandKey::Finish() {
  bool deletes = change_.what == Change::What::kDelete;
  if (change_.what == Change::What::kNone && (created_ != nullptr || found_.has_value())) {
    Collection& collection = created_ != nullptr ? *created_ : *found_;
    const uint64_t expires_ms = created_ != nullptr ? expires_ms_ : value_->expires_ms;
    const bool is_empty = collection.IsEmpty();
    change_ = is_empty && !WriteOf().is_edit()
                  ? Change::Delete()
                  : collection.Finish(expires_ms, has_notified_, &pages_);
    deletes = is_empty;
  }
  if (change_.what == Change::What::kNone || (deletes && value_ == nullptr)) return;
  // Also a change without an event ends the copies that clients keep.
  if (deletes && tells_deletion) return Notify('g', "del");
  if (!has_notified_) Notify('g', {});
}

void CommandKey::Commit() {
  key_.draft->Take(std::move(change_));
  key_.draft->TakePages(std::move(pages_));
}

void CommandKeys::RunHandler(Handler handler, std::span<Draft* const> drafts, Args args,
                             const Call& call, ReplyWriter& reply) {
  const size_t reply_begin = reply.out()->size();
  const size_t missed_before = call.pages->missed();
  CommandKeys keys(call);
  const KeyRange range = KeysOf(*call.row, args);
  for (size_t i = 0; i < drafts.size(); ++i) {
    const uint8_t db = StoredDbOfKey(*call.row, args, i, call.db, call.databases());
    keys.by_place_.push_back(&keys.Open({args[range.At(i)], db, drafts[i]}));
  }
  std::string error;
  try {
    handler(keys, args, reply);
    if (call.pages->missed() == missed_before) return keys.Commit();
  } catch (const PageMissing&) {
    error = kCollectionDamaged;  // unless the source knows what is missing
  } catch (CommandError& thrown) {
    error = std::move(thrown.text);
  }
  // Behind a missing page an error says nothing. With nil a script is likelier to go on, and to
  // show what else it lacks.
  reply.out()->resize(reply_begin);
  call.pages->missed() > missed_before ? reply.Nil() : reply.Error(error);
}

CommandKey& CommandKeys::Other(std::string_view name) { return Open((*call_.other_key)(name)); }

CommandKey& CommandKeys::Open(const KeyDraft& key) {
  if (!keys_.empty()) {
    if (by_draft_.empty()) by_draft_[keys_.front()->key_.draft] = keys_.front().get();
    if (const auto found = by_draft_.find(key.draft); found != by_draft_.end())
      return *found->second;
  }
  CommandKey& opened = *keys_.emplace_back(std::make_unique<CommandKey>(key, call_));
  if (call_.events != nullptr) opened.events_ = &events_;
  if (keys_.size() > 1) by_draft_[key.draft] = &opened;
  return opened;
}

void CommandKeys::Commit() {
  if ((call_.row->flags & kFlagWrite) != 0) {
    for (const auto& key : keys_) key->Finish();
    for (const auto& key : keys_) key->Commit();
  }
  if (call_.events != nullptr) std::ranges::move(events_, std::back_inserter(*call_.events));
}

bool CommandKeys::Block(const BlockRequest& request, ReplyWriter& reply) const {
  if (call_.may_block) reply.Error(request.Encode());
  return call_.may_block;
}

}  // namespace kindred
