#ifndef KINDRED_SYSTEM_HIDDEN_ARGUMENTS_H_
#define KINDRED_SYSTEM_HIDDEN_ARGUMENTS_H_

// Every user of the machine can read the command line of a process, as `ps` does.

#include <string>

namespace kindred {

// Overwrites the passwords among main's arguments with asterisks: the values of options such as
// --requirepass, and the credentials of a URL. To be called once they have been copied.
void HidePasswords(int argc, char** argv);

// Does the same, also where `message` quotes these arguments.
std::string HidePasswordsIn(std::string message, int argc, char** argv);

}  // namespace kindred

#endif  // KINDRED_SYSTEM_HIDDEN_ARGUMENTS_H_
