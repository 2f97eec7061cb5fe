// The commit that the program was built from. build_commit.cmake generates the definition, which
// is linked into the executable only, so that a new commit rebuilds no library and no test.
#ifndef KINDRED_PROCESS_BUILD_COMMIT_H_
#define KINDRED_PROCESS_BUILD_COMMIT_H_

namespace kindred {

// An abbreviated hash, or "unknown" outside a Git checkout.
extern const char kBuildCommit[];

}  // namespace kindred

#endif  // KINDRED_PROCESS_BUILD_COMMIT_H_
