#ifndef KINDRED_FOLLOW_LIVE_IMPORT_H_
#define KINDRED_FOLLOW_LIVE_IMPORT_H_

// `kindred import redis://...`: copies a running Redis or Redis Cluster, and with --follow applies
// its writes until the switch-over. Ctrl-C switches over if the source is quiet, and pauses
// otherwise. A paused or killed import resumes from its state in the target
// (follow/import_state.h).
//
// The main thread.

#include "import/import_file.h"
#include "tools/tls_stream.h"

namespace kindred {

// The source is a URL (follow/redis_url.h).
struct LiveImportOptions : ImportOptions {
  TlsOptions source_tls;  // the URL says whether they are used
  TlsOptions target_tls;
  bool follow = false;
  bool verify = false;   // by itself it only compares
  bool replace = false;  // --follow may delete what the target holds
  bool finish = false;   // switch over without the source
  bool scan = false;
  bool pause_writers = false;
};

// Returns the exit code.
int RunLiveImport(const LiveImportOptions& options);

}  // namespace kindred

#endif  // KINDRED_FOLLOW_LIVE_IMPORT_H_
