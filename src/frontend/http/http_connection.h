#ifndef KINDRED_HTTP_HTTP_CONNECTION_H_
#define KINDRED_HTTP_HTTP_CONNECTION_H_

// One client of the HTTP port. It reads a request, checks it, calls its route's handler and sends
// the response; then the next. Each request finds the session as a new connection would, so no
// user, database or transaction carries over.
//
// Owned by its Connection, on that one's loop.

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "http/http_codec.h"
#include "http/http_route.h"
#include "network/gateway.h"

namespace kindred {

// What the connections of a port share. Any thread; only the count changes.
struct HttpSite {
  HttpRoutes routes;
  std::vector<std::string> host_patterns;
  std::atomic<size_t> connections{0};  // Without surplus ones.
};

class HttpConnection final : public Gateway, private HttpExchange {
 public:
  HttpConnection(std::shared_ptr<HttpSite> site, GatewayPort::Arrival arrival);
  ~HttpConnection() override;

  void Open(Session& session, RunOnWorker run_on_worker, uint64_t now_ms) override;
  void OnBytes(std::string_view bytes) override;
  bool Advance(Io& io) override;
  std::string Displace() override;
  bool surplus() const override { return arrival_.surplus; }
  size_t held_bytes() const override;
  bool WantsBytes() const override;
  bool busy() const override { return phase_ == Phase::kHandling; }
  bool closed() const override { return phase_ == Phase::kClosed; }

 private:
  enum class Phase : uint8_t { kReading, kHandling, kLingering, kClosed };
  // Shared with the worker that makes the response.
  struct WorkerResponse {
    HttpResponse response;
    std::atomic<bool> ready{false};
  };

  const HttpRequest& request() const override { return request_; }
  Session& session() override { return *session_; }
  uint64_t now_ms() const override { return io_->now_ms; }
  bool loading() const override { return arrival_.loading; }
  void Respond(HttpResponse response) override;
  void Run(const std::vector<Command>& commands, Then then) override;
  void RespondFromWorker(std::function<HttpResponse()> make) override;

  bool Read();
  void OnHead(bool has_body);
  std::optional<HttpResponse> Admit();
  HttpResponse RejectSurplus();
  void Handle();
  bool Continue();
  void TakeReplies(std::string_view bytes);
  std::string Encode(const HttpResponse& response, bool keep_alive) const;

  const std::shared_ptr<HttpSite> site_;
  const GatewayPort::Arrival arrival_;
  Session* session_ = nullptr;
  RunOnWorker run_on_worker_;
  Io* io_ = nullptr;  // During Advance.

  Phase phase_ = Phase::kReading;
  uint64_t since_ms_ = 0;  // When the request began to arrive, or the wait for it, or lingering.
  bool has_responded_ = false;
  bool has_logged_in_ = false;  // With any of its requests.
  std::string input_;

  // Of the current request.
  std::optional<HttpReader> reader_;  // Empty until its first byte.
  HttpRequest request_;
  const HttpRoute* route_ = nullptr;
  Then then_;
  Replies replies_;
  size_t replies_wanted_ = 0;
  size_t reply_bytes_ = 0;
  std::shared_ptr<WorkerResponse> from_worker_;
};

}  // namespace kindred

#endif  // KINDRED_HTTP_HTTP_CONNECTION_H_
