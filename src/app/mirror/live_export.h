// `kindred export HOST:PORT redis://...`: copies a cluster into a running server or cluster, and
// with
// --follow keeps that up to date until Ctrl-C switches over. It is a client of both.
//
// It stores no position. After a restart, or an interruption at the target, it compares all keys
// again (mirror/mirror.h).
//
// The main thread.
#ifndef KINDRED_MIRROR_LIVE_EXPORT_H_
#define KINDRED_MIRROR_LIVE_EXPORT_H_

#include <cstdint>
#include <string>

#include "tools/redis_client.h"

namespace kindred {

struct LiveExportOptions {
  std::string address;
  ConnectionOptions source;
  std::string url;        // follow/redis_url.h
  TlsOptions target_tls;  // the URL says whether they are used
  uint64_t bytes_per_s = 0;
  bool follow = false;
  bool verify = false;  // by itself it only compares
  bool replace = false;
  bool update = false;
  bool pause_writers = false;
  bool skip_unknown = false;
};

// Returns the exit code.
int RunLiveExport(const LiveExportOptions& options);

}  // namespace kindred

#endif  // KINDRED_MIRROR_LIVE_EXPORT_H_
