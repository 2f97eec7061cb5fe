#ifndef KINDRED_CONSOLE_CONSOLE_DATA_H_
#define KINDRED_CONSOLE_CONSOLE_DATA_H_

// The JSON that the console's page asks for. Replies of commands keep their RESP2 shape. Keys and
// values are any bytes, so each byte of a string is sent as the code point of its value (text.js).
//
// On the loop of the exchange.

#include "http/http_route.h"

namespace kindred {

// ?samples=N&epoch=E: the members, KINDRED REPORT LOAD, and the ring unless the page has that
// epoch.
void ServeCluster(HttpExchange& exchange);
// KINDRED REPORT SLOWLOG and HOT.
void ServeSlowLog(HttpExchange& exchange);
void ServeHotKeys(HttpExchange& exchange);
void ServeIndexes(HttpExchange& exchange);
// ?key=K: its owners, type, siblings and first elements, and whether the user may write it.
void ServeKey(HttpExchange& exchange);

}  // namespace kindred

#endif  // KINDRED_CONSOLE_CONSOLE_DATA_H_
