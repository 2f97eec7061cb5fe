#ifndef KINDRED_CAUSAL_TOKEN_H_
#define KINDRED_CAUSAL_TOKEN_H_

// How clients see a context: an opaque, printable word that SIBLINGS hands out and WITH CONTEXT
// takes back. A checksum catches what was cut or mistyped; it is no signature, so the times in a
// token are as little to be trusted as any other number that a client sends. Pure functions.

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "causal/record.h"

namespace kindred {

// The empty context is the empty token.
std::string EncodeToken(const Context& context);

// InvalidArgument for anything that EncodeToken would not have returned.
absl::StatusOr<Context> DecodeToken(std::string_view token);

// The token that a reader of `record` gets. Beside the context it tells when the newest version was
// written, which stays the same when a primary confirms that version under a new dot.
std::string TokenOfRecord(const Record& record);

// Whether the key has versions, and none was written since `token` was given out. False for what is
// no token. Payloads are not looked at.
bool IsCurrentToken(std::string_view token, const Record& record);

}  // namespace kindred

#endif  // KINDRED_CAUSAL_TOKEN_H_
