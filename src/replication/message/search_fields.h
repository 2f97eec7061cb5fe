// The fields of message/search_messages.h; field_codec.h explains the verbs.
#ifndef KINDRED_MESSAGE_SEARCH_FIELDS_H_
#define KINDRED_MESSAGE_SEARCH_FIELDS_H_

#include "message/field_codec.h"
#include "message/search_messages.h"

namespace kindred {

void Fields(auto& io, Is<SearchAsk> auto& ask) {
  io.Id(ask.id);
  io.Db("db", ask.db);
  io.Time("index", ask.index);
  io.Count("revision", ask.revision);
  io.Number("timeout-ms", ask.timeout_ms);
  io.List("", ask.args, kAsText);
  io.List("vnodes", ask.vnodes, kAsNumber);
  io.Word("relay-to", ask.relay_to);
}

inline bool HasExtension(const SearchAsk& ask) { return ask.round != 0; }
void Extension(auto& io, Is<SearchAsk> auto& ask) { io.Number("round", ask.round); }

void Fields(auto& io, Is<SearchTell> auto& tell) {
  io.Id(tell.id);
  io.Choice("", tell.what, SearchTell::What::kBuilding);
  io.Blob("bytes", tell.bytes);
}

void Fields(auto& io, Is<StampAsk::Item> auto& item) {
  io.Number("vnode", item.vnode);
  io.Word("stamp", item.stamp);
}

void Fields(auto& io, Is<StampAsk> auto& ask) {
  io.Id(ask.id);
  io.Word("actor", ask.actor);
  io.List("", ask.items, kAsFields);
  io.Count("of-epoch", ask.of_epoch);
}

void Fields(auto& io, Is<StampTell::Item> auto& item) {
  io.Number("vnode", item.vnode);
  io.Word("stamp", item.stamp);
  io.List("slots", item.slots, kAsWord);
  io.List("undecided", item.undecided, kAsText);
}

void Fields(auto& io, Is<StampTell> auto& tell) {
  io.Id(tell.id);
  io.List("", tell.items, kAsFields);
  io.List("flushed", tell.flushed, kAsTime);
}

void Fields(auto& io, Is<IndexerNews> auto& news) { io.Flag("behind", news.is_behind); }

}  // namespace kindred

#endif  // KINDRED_MESSAGE_SEARCH_FIELDS_H_
