// `kindred backup`, `restore` and `export`. Each returns the exit code. The main thread.
#ifndef KINDRED_BACKUP_BACKUP_COMMANDS_H_
#define KINDRED_BACKUP_BACKUP_COMMANDS_H_

#include <cstdint>
#include <string>

#include "backup/key_selection.h"
#include "tools/tls_stream.h"

namespace kindred {

struct BackupOptions {
  std::string address;  // backup: empty to only list or verify. export: it may be a backup folder.
  std::string path;     // the folder; of export, the file. Either may be an s3:// URL.
  std::string user;     // empty: the default user
  uint64_t number = 0;  // of the backup that is read; 0: the latest
  uint64_t keep = 0;    // so many of the latest backups; 0: all
  uint64_t bytes_per_s = 0;
  bool is_full = false;
  bool lists = false;
  bool verifies = false;
  bool is_partial = false;
  bool takes_over = false;
  KeySelection selection;
  bool replaces_keys = false;
  bool replaces_users = false;
  std::string redis_version;  // empty: the oldest that holds the data
  bool skip_unknown = false;  // what that version cannot hold
};

int RunBackup(const BackupOptions& options, const TlsOptions& tls);
int RunRestore(const BackupOptions& options, const TlsOptions& tls);
int RunExport(const BackupOptions& options, const TlsOptions& tls);

}  // namespace kindred

#endif  // KINDRED_BACKUP_BACKUP_COMMANDS_H_
