// `kindred export HOST:PORT redis://...`: copies a cluster into a running Redis or Valkey, and with
// --follow keeps that up to date until Ctrl-C switches over. It is a client of both.
//
// It keeps no position. After any interruption it compares all keys again (mirror/mirror.h). The
// switch-over copies all, because the source does not announce a write whose outcome was unknown.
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
  bool skip_unknown = false;
};

// Returns the exit code.
int RunLiveExport(const LiveExportOptions& options);

}  // namespace kindred

#endif  // KINDRED_MIRROR_LIVE_EXPORT_H_
