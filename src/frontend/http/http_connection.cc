#include "http/http_connection.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "clients/session_errors.h"
#include "command/handler_tools.h"
#include "http/http_conditions.h"
#include "http/http_limits.h"
#include "http/http_problem.h"
#include "http/http_router.h"
#include "http/request_guards.h"
#include "resp/failure_text.h"
#include "resp/reply_writer.h"
#include "session/server.h"
#include "session/session.h"

namespace kindred {
namespace {

// A reply of up to this size is never dropped: it may tell that a write was done.
constexpr size_t kSmallReplyBytes = 4096;

// What ?db, ?r, ?w and ?quorum stand for. As commands they are subject to the user's ACL.
std::vector<HttpExchange::Command> CommandsOfQuery(const HttpRequest& request) {
  std::vector<HttpExchange::Command> commands;
  if (const auto db = request.Query("db")) commands.push_back({"SELECT", std::string(*db)});
  for (const char* name : {"r", "w"}) {
    const auto level = request.Query(name);
    if (level) commands.push_back({"CONSISTENCY", name, std::string(*level)});
  }
  if (const auto kind = request.Query("quorum"))
    commands.push_back({"CONSISTENCY", std::string(*kind)});
  return commands;
}

HttpResponse ErrorOfQuery(const std::string& error) {
  if (error == kNotInteger) return HttpError(400, "bad_request", "db has to be a number");
  return HttpErrorOfReply(error);
}

ReplyNode ErrorNode(std::string_view text) {
  ReplyNode node;
  node.type = ReplyNode::Type::kError;
  node.text = text;
  return node;
}

bool AwaitsContinue(const HttpRequest& request) {
  const auto is_continue = [](std::string_view word) { return SameWord(word, "100-continue"); };
  return !request.is_http_1_0 &&
         std::ranges::any_of(SplitHeaderList(request.Header("expect").value_or("")), is_continue);
}

// A handler that gives out an ETag has applied the conditions itself.
HttpResponse UnderConditions(const HttpRequest& request, HttpResponse response) {
  const bool reads = request.method == "GET" || request.method == "HEAD";
  const auto is_tag = [](const auto& header) { return header.first == "ETag"; };
  if (!reads || std::ranges::any_of(response.headers, is_tag)) return response;
  return HttpConditions::Of(request).ApplyToRead(std::move(response),
                                                 [](std::string_view) { return false; });
}

}  // namespace

HttpConnection::HttpConnection(std::shared_ptr<HttpSite> site, GatewayPort::Arrival arrival)
    : site_(std::move(site)), arrival_(arrival) {
  if (!arrival_.surplus) ++site_->connections;
}

HttpConnection::~HttpConnection() {
  if (!arrival_.surplus) --site_->connections;
}

void HttpConnection::Open(Session& session, RunOnWorker run_on_worker, uint64_t now_ms) {
  session_ = &session;
  run_on_worker_ = std::move(run_on_worker);
  since_ms_ = now_ms;
}

void HttpConnection::OnBytes(std::string_view bytes) {
  if (phase_ == Phase::kReading || phase_ == Phase::kHandling) input_.append(bytes);
}

size_t HttpConnection::held_bytes() const {
  return input_.size() + (reader_ ? reader_->body_bytes() : 0) + request_.body.size() +
         reply_bytes_;
}

bool HttpConnection::WantsBytes() const { return input_.size() < kHttpWaitingBytesMax; }

bool HttpConnection::Advance(Io& io) {
  io_ = &io;
  bool has_more = false;
  switch (phase_) {
    case Phase::kReading:
      has_more = Read();
      break;
    case Phase::kHandling:
      has_more = Continue();
      break;
    case Phase::kLingering:
      if (io.now_ms >= since_ms_ + kHttpLingerMs) phase_ = Phase::kClosed;
      break;
    case Phase::kClosed:
      break;
  }
  io_ = nullptr;
  return has_more;
}

std::string HttpConnection::Displace() {
  return has_responded_ ? std::string() : Encode(RejectSurplus(), /*keep_alive=*/false);
}

HttpResponse HttpConnection::RejectSurplus() {
  session_->server().statistics().OfLoop(session_->node().loop()).Add(Counter::kRejected);
  return HttpError(503, "unavailable", "too many connections");
}

// --- a request arrives

bool HttpConnection::Read() {
  // Some clients send an empty line after a body.
  if (!reader_) input_.erase(0, input_.find_first_not_of("\r\n"));
  // At most one response waits for a client, and the time for the next request begins after it.
  if (!reader_ && (io_->backed_up || !input_.empty())) since_ms_ = now_ms();
  if (!reader_ && io_->backed_up) return false;
  if (!reader_ && input_.empty()) {
    if (arrival_.surplus && now_ms() >= since_ms_ + kHttpSurplusMs) Respond(RejectSurplus());
    const uint64_t timeout_ms = has_responded_ ? kHttpIdleMs : kHttpRequestMs;
    if (now_ms() >= since_ms_ + timeout_ms) phase_ = Phase::kClosed;
    return false;
  }
  if (!reader_) reader_.emplace();
  std::string_view rest = input_;
  const HttpReader::Status status = reader_->Read(&rest);
  input_.erase(0, input_.size() - rest.size());
  switch (status) {
    case HttpReader::Status::kNeedMore:
      if (now_ms() < since_ms_ + kHttpRequestMs + reader_->body_bytes() / kHttpBodyBytesPerMs) {
        return false;
      }
      Respond(HttpError(408, "request_timeout", "the request has not arrived in time"));
      break;
    case HttpReader::Status::kHead:
      request_ = reader_->Head();
      OnHead(/*has_body=*/!reader_->is_complete());
      break;
    case HttpReader::Status::kComplete:
      request_.body = reader_->TakeBody();
      Handle();
      break;
    case HttpReader::Status::kError:
      request_ = reader_->Head();  // The answer to a HEAD has no body.
      Respond(reader_->error());
      break;
  }
  return true;
}

void HttpConnection::OnHead(bool has_body) {
  if (std::optional<HttpResponse> refusal = Admit()) return Respond(*std::move(refusal));
  if (route_->access == HttpAccess::kAnybody) return Handle();
  if (has_body && AwaitsContinue(request_)) io_->output += "HTTP/1.1 100 Continue\r\n\r\n";
}

std::optional<HttpResponse> HttpConnection::Admit() {
  if (auto refusal = ResolveTarget(&request_, io_->has_tls)) return refusal;
  if (auto refusal = CheckOrigin(request_)) return refusal;
  auto found = FindRoute(site_->routes, &request_);
  if (auto* refusal = std::get_if<HttpResponse>(&found)) return std::move(*refusal);
  route_ = std::get<const HttpRoute*>(found);
  session_->ResetState();
  if (route_->access == HttpAccess::kAnybody) return std::nullopt;
  if (arrival_.tls && !io_->has_tls) {
    return HttpError(403, "forbidden",
                     "use https://; only the health checks are served without TLS");
  }
  if (io_->lacks_certificate) {
    return HttpError(403, "forbidden", "a client certificate is required (tls-auth-clients)");
  }
  if (arrival_.surplus) return RejectSurplus();
  if (auto refusal = CheckHost(request_, site_->host_patterns)) return refusal;
  if (loading()) return HttpErrorOfReply(kHasNoCluster);
  if (auto refusal = LogIn(request_, *session_, arrival_.loopback, now_ms())) return refusal;
  has_logged_in_ = true;
  if (auto refusal = CheckContent(request_)) return refusal;
  if (route_->permission.empty()) return std::nullopt;
  return CheckPermission(route_->permission, *session_, now_ms());
}

// --- it is handled

void HttpConnection::Handle() {
  phase_ = Phase::kHandling;
  const std::vector<Command> settings = CommandsOfQuery(request_);
  if (settings.empty() || route_->access == HttpAccess::kAnybody) return route_->handle(*this);
  Run(settings, [this](HttpExchange&, const Replies& replies) {
    for (const ReplyNode& reply : replies) {
      if (reply.type == ReplyNode::Type::kError) return Respond(ErrorOfQuery(reply.text));
    }
    route_->handle(*this);
  });
}

void HttpConnection::Run(const std::vector<Command>& commands, Then then) {
  CHECK(!commands.empty());
  CHECK(route_->access == HttpAccess::kUser);
  ReplyWriter writer(&io_->commands, 2);
  for (const Command& command : commands) {
    writer.Array(command.size());
    for (const std::string& arg : command) writer.Bulk(arg);
  }
  replies_wanted_ = commands.size();
  then_ = std::move(then);
}

void HttpConnection::RespondFromWorker(std::function<HttpResponse()> make) {
  from_worker_ = std::make_shared<WorkerResponse>();
  run_on_worker_([wanted = std::weak_ptr(from_worker_), make = std::move(make),
                  wake = session_->client().wake] {
    const std::shared_ptr<WorkerResponse> result = wanted.lock();
    if (result == nullptr) return;
    result->response = make();
    result->ready = true;
    wake();
  });
}

bool HttpConnection::Continue() {
  if (from_worker_ != nullptr) {
    if (!from_worker_->ready) return false;
    Respond(std::move(std::exchange(from_worker_, nullptr)->response));
    return true;
  }
  CHECK(then_ != nullptr);
  TakeReplies(io_->replies);
  if (replies_.size() < replies_wanted_) return false;
  reply_bytes_ = 0;
  std::exchange(then_, nullptr)(*this, std::exchange(replies_, {}));
  return true;
}

void HttpConnection::TakeReplies(std::string_view bytes) {
  while (!bytes.empty() && replies_.size() < replies_wanted_) {
    const Failure failure = TakeFailureAttribute(&bytes);
    const size_t length = ReplyLength(bytes).value_or(std::nullopt).value_or(0);
    CHECK(length > 0);
    ReplyNode& reply = replies_.emplace_back();
    if (reply_bytes_ >= kHttpReplyBytesMax && length > kSmallReplyBytes) {
      reply = ErrorNode(kRepliesTooLarge);
    } else if (ParseReply(bytes, &reply).ok()) {
      reply_bytes_ += length;
    } else {
      reply = ErrorNode("ERR the reply is nested too deeply");
    }
    reply.failure = failure;
    bytes.remove_prefix(length);
  }
}

std::string HttpConnection::Encode(const HttpResponse& response, bool keep_alive) const {
  return EncodeHttpResponse(response, keep_alive, request_.method != "HEAD",
                            session_->server().host().WallUs() / 1'000'000);
}

// A client that has not shown that it may use the node does not keep a connection. Nor does one
// that came while the node was loading, as it would never learn that this has ended.
void HttpConnection::Respond(HttpResponse response) {
  const bool is_all_read = reader_.has_value() && reader_->is_complete();
  const bool keep_alive = is_all_read && reader_->keep_alive() && has_logged_in_ && !io_->draining;
  io_->output += Encode(UnderConditions(request_, std::move(response)), keep_alive);
  if (keep_alive) {
    phase_ = Phase::kReading;
  } else {
    phase_ = is_all_read && input_.empty() ? Phase::kClosed : Phase::kLingering;
    input_.clear();
  }
  if (input_.empty()) input_.shrink_to_fit();
  since_ms_ = now_ms();
  has_responded_ = true;
  reader_.reset();
  // Assignment alone would keep the memory of the body.
  std::string().swap(request_.body);
  request_ = {};
}

}  // namespace kindred
