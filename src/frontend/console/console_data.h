#ifndef KINDRED_CONSOLE_CONSOLE_DATA_H_
#define KINDRED_CONSOLE_CONSOLE_DATA_H_

// The JSON that the console's page asks for. Replies of commands keep their RESP2 shape. Keys and
// values are any bytes, so each byte of a string is sent as the code point of its value (text.js).
//
// On the loop of the exchange.

#include "http/http_route.h"

namespace kindred {

// The members, and KINDRED REPORT of those that answer. The first takes ?samples=N&epoch=E, and
// adds the ring unless the page has that epoch.
void ServeCluster(HttpExchange& exchange);
void ServeSlowLog(HttpExchange& exchange);
void ServeHotKeys(HttpExchange& exchange);
void ServeIndexes(HttpExchange& exchange);
// ?key=K: its owners, type, siblings and first elements, and whether the user may write it.
void ServeKey(HttpExchange& exchange);
// ?key=K&context=C: replaces the siblings that the context covers. With ?keep=N their Nth stays as
// it is, which may be a deletion. Otherwise the body is written, to expire by ?pxat= or ?ex=.
void ServeMerge(HttpExchange& exchange);

}  // namespace kindred

#endif  // KINDRED_CONSOLE_CONSOLE_DATA_H_
