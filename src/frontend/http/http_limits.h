#ifndef KINDRED_HTTP_HTTP_LIMITS_H_
#define KINDRED_HTTP_HTTP_LIMITS_H_

// The limits of the HTTP port, each with what happens at it. docs/develop/http.md lists them for
// users.

#include <cstddef>
#include <cstdint>

namespace kindred {

// Of a node; they also count for maxclients. Further ones get 503, except for health checks.
inline constexpr size_t kHttpConnectionsMax = 1024;
// The request line and the headers; beyond it, 414 or 431.
inline constexpr size_t kHttpHeadBytesMax = size_t{32} << 10;
// Beyond it, 413.
inline constexpr size_t kHttpBodyBytesMax = size_t{16} << 20;
// Reading pauses while so much waits behind the request that is being handled.
inline constexpr size_t kHttpWaitingBytesMax = size_t{256} << 10;
// Once the replies of one pipeline have so many bytes, further large ones are replaced by an error.
inline constexpr size_t kHttpReplyBytesMax = size_t{64} << 20;

// A request has so long to arrive, and a millisecond more for so many bytes of its body; then 408.
inline constexpr uint64_t kHttpRequestMs = 10000;
inline constexpr size_t kHttpBodyBytesPerMs = 64;
// A surplus connection (network/gateway.h) that is silent for so long gets 503.
inline constexpr uint64_t kHttpSurplusMs = 2000;
// A connection without a request is closed after so long; a new one after kHttpRequestMs.
inline constexpr uint64_t kHttpIdleMs = 75000;
// The rest of a refused request is read and dropped for so long. Closing at once would reset the
// connection, and the client might never see the response.
inline constexpr uint64_t kHttpLingerMs = 2000;

}  // namespace kindred

#endif  // KINDRED_HTTP_HTTP_LIMITS_H_
