#include "process/background.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <initializer_list>

#include "fmt/format.h"

namespace kindred {
namespace {

// Ends the first process as the new one fares.
[[noreturn]] void EndLike(pid_t child, int from_child) {
  char ready = 0;
  ssize_t size = 0;
  do {
    size = read(from_child, &ready, 1);
  } while (size < 0 && errno == EINTR);
  if (size == 1) _exit(0);
  int status = 0;
  while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  _exit(WIFEXITED(status) && WEXITSTATUS(status) != 0 ? WEXITSTATUS(status) : 1);
}

void PointToNothing(std::initializer_list<int> files) {
  const int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);
  if (nothing < 0) return;
  for (int file : files) dup2(nothing, file);
  close(nothing);
}

}  // namespace

Background::~Background() {
  if (!pid_file_.empty()) unlink(pid_file_.c_str());
}

bool Background::IsWanted(const Config& config) {
  const bool supervised =
      config.GetText("supervised") != "no" &&
      (std::getenv("NOTIFY_SOCKET") != nullptr || std::getenv("UPSTART_JOB") != nullptr);
  return config.GetBool("daemonize") && !supervised;
}

absl::Status Background::Enter() {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) {
    return absl::UnavailableError(fmt::format("cannot create a pipe: {}", std::strerror(errno)));
  }
  const pid_t child = fork();
  if (child < 0) {
    return absl::UnavailableError(
        fmt::format("cannot fork the background process: {}", std::strerror(errno)));
  }
  if (child > 0) {
    close(ends[1]);
    EndLike(child, ends[0]);
  }
  close(ends[0]);
  first_process_ = ends[1];
  setsid();
  PointToNothing({STDIN_FILENO});
  return absl::OkStatus();
}

bool Background::Ready(const std::string& pid_file) {
  bool written = true;
  if (!pid_file.empty()) {
    std::FILE* file = std::fopen(pid_file.c_str(), "we");
    written = file != nullptr;
    if (written) {
      fmt::print(file, "{}\n", getpid());
      written = std::fclose(file) == 0;
      pid_file_ = pid_file;
    }
  }
  if (first_process_ >= 0) {
    PointToNothing({STDOUT_FILENO, STDERR_FILENO});
    static_cast<void>(!write(first_process_, "", 1));
    close(first_process_);
    first_process_ = -1;
  }
  return written;
}

}  // namespace kindred
