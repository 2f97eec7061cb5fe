#include "session/client_words.h"

#include "session/server.h"
#include "session/session.h"

namespace kindred {

bool IsClientWord(std::string_view word) {
  return std::all_of(word.begin(), word.end(), [](char c) { return c >= '!' && c <= '~'; });
}

void SetClientName(Session& session, std::string_view name) {
  session.server().clients().ChangeWords(session.client(),
                                         [name](ClientWords& words) { words.name = name; });
}

}  // namespace kindred
