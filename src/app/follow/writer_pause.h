// Stops the clients of a Redis or a Kindred from writing, for a switch-over. First their writes
// only wait (CLIENT PAUSE), which is renewed, and so ends soon if this process dies. Then the
// servers refuse writes, and their clients are disconnected: a Redis by min-replicas-to-write, and
// a Kindred by KINDRED WRITES. Unless the switch-over succeeds, both are undone.
//
// Exactness does not depend on the pause: the last changes are fetched after Refuse.
//
// The main thread.
#ifndef KINDRED_FOLLOW_WRITER_PAUSE_H_
#define KINDRED_FOLLOW_WRITER_PAUSE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "follow/pipeline.h"

namespace kindred {

class WriterPause {
 public:
  struct Server {
    std::string name;
    Connector connect;
  };
  struct Source {
    std::vector<Server> servers;  // the masters, or any one node of a Kindred
    bool is_kindred = false;
  };
  using Say = std::function<void(std::string_view line)>;

  // Fails if the source denies the commands. It holds up nobody.
  static absl::Status Check(const Source& source);

  WriterPause(Source source, Say say) : source_(std::move(source)), say_(std::move(say)) {}
  WriterPause(const WriterPause&) = delete;
  WriterPause& operator=(const WriterPause&) = delete;
  ~WriterPause();

  absl::Status Pause();
  // It disconnects the caller's own connections, too.
  absl::Status Refuse();
  // The switch-over has succeeded, so writes stay refused.
  void Keep();

 private:
  struct Refusing {
    const Server* server = nullptr;
    CommandWords undo;
  };

  absl::Status RefuseAtRedis(const Server& server);
  absl::Status RefuseAtKindred(const Server& server);

  const Source source_;
  const Say say_;
  uint64_t begun_ms_ = 0;  // 0: there is nothing to undo
  std::vector<Refusing> refusing_;
  std::jthread renewer_;
};

// Fails if an earlier switch-over has left the server refusing writes.
absl::Status CheckTakesWrites(RetryingClient& target);

std::string_view FollowingText(bool pauses_writers);
// "about 3 s"
std::string AboutSeconds(uint64_t ms);

}  // namespace kindred

#endif  // KINDRED_FOLLOW_WRITER_PAUSE_H_
