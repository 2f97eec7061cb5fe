#include "base/test_program.h"

namespace kindred {

// Alone in its object file, which the linker leaves out of a test that has its own definition.
const bool kIsTestProgram = false;

}  // namespace kindred
