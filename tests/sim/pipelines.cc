#include "tests/sim/pipelines.h"

#include "base/check.h"

namespace kindred {
namespace {

constexpr uint64_t kIncrsMax = 8;  // on one connection

std::string KeyOf(uint32_t client) { return "p" + std::to_string(client); }

std::vector<std::string> IncrByScript(const std::string& key, const std::string& undeclared) {
  constexpr const char* kScript =
      "if ARGV[1] ~= '' then redis.call('get', ARGV[1]) end return redis.call('incr', KEYS[1])";
  return {"eval", kScript, "1", key, undeclared};
}

}  // namespace

std::vector<std::string> Pipelines::Keys(uint32_t clients) {
  std::vector<std::string> keys;
  for (uint32_t client = 0; client < clients; ++client) keys.push_back(KeyOf(client));
  return keys;
}

void Pipelines::Begin(uint32_t client, size_t node) {
  std::shared_ptr<PipelinedClient>& connection = connections_[client];
  const bool is_busy =
      (connection != nullptr && connection->open() > 0) || open_of_protocol_27_[client] > 0;
  if (is_busy || !world_.can_serve_clients(node)) return;
  Random& random = world_.random();
  if (random.Chance(0.5)) {
    connection = pairs_.Begin(client, node);
    return;
  }
  std::deque<PipelinedClient::Command> incrs;
  for (uint64_t left = 2 + random.Below(kIncrsMax - 1); left > 0; --left)
    incrs.push_back(NextIncr(client));
  if (world_.calm() && world_.batches() && !world_.scripts())
    return SendAsProtocol27(client, node, std::move(incrs));
  if (world_.batches()) Intrude(node, KeyOf(client));
  connection = std::make_shared<PipelinedClient>(world_, node, client + 1, PipelineOrder::kSlot,
                                                 timeout_ms_);
  connection->Send(std::move(incrs));
}

PipelinedClient::Command Pipelines::NextIncr(uint32_t client) {
  Op op;
  op.key = KeyOf(client);
  op.kind = OpKind::kIncr;
  op.arg = "1";
  op.start = world_.now_us();
  op.outcome = OpOutcome::kUnknown;
  history_.push_back(op);
  const auto done = [this, client, incr = history_.size()](const std::string& reply) {
    OnReply(client, incr, reply);
  };
  Random& random = world_.random();
  if (!world_.scripts() || !random.Chance(world_.batches() ? 0.3 : 0.9))
    return {{"incr", op.key}, done};
  const std::string other = world_.batches() ? "far" : "{" + op.key + "}other";
  return {IncrByScript(op.key, random.Chance(0.1) ? other : ""), done};
}

// Such a node has all writes of a key on their way at once, and relies on the primary for their
// order. What it does about faults is not simulated.
void Pipelines::SendAsProtocol27(uint32_t client, size_t node,
                                 std::deque<PipelinedClient::Command> incrs) {
  open_of_protocol_27_[client] = incrs.size();
  for (PipelinedClient::Command& incr : incrs) {
    if (world_.random().Chance(0.3)) Intrude(node, KeyOf(client));
    const auto done = [this, client, then = std::move(incr.done)](const std::string& reply) {
      --open_of_protocol_27_[client];
      then(reply);
    };
    world_.Command(node, std::move(incr.words), Consistency(), timeout_ms_, done);
  }
}

// A script of another connection, which shares a batch with the INCRs and may make it void.
void Pipelines::Intrude(size_t node, const std::string& key) {
  const std::string unknown = "{" + key + "}" + std::to_string(history_.size());
  world_.Command(node, {"eval", "return redis.call('get', ARGV[1])", "1", key, unknown},
                 Consistency(), timeout_ms_, [](const std::string&) {});
}

void Pipelines::OnReply(uint32_t client, uint64_t incr, const std::string& reply) {
  world_.Trace("reply to " + KeyOf(client) + " " + std::to_string(incr) + " " + reply);
  Op& op = history_[incr - 1];
  CHECK(op.end == 0);  // every request is answered once
  op.end = world_.now_us();
  if (reply.starts_with(':')) {
    op.outcome = OpOutcome::kDone;
    op.value = reply.substr(1, reply.size() - 3);
  } else if (reply.find("nothing was done") != std::string::npos) {
    op.outcome = OpOutcome::kRefused;
  } else if (!reply.starts_with("-NOQUORUM")) {
    wrong_ = "unexpected reply: " + reply;
  }
}

size_t Pipelines::open() const {
  size_t open = 0;
  for (const auto& [client, connection] : connections_)
    open += connection == nullptr ? 0 : connection->open();
  for (const auto& [client, incrs] : open_of_protocol_27_) open += incrs;
  return open;
}

std::string Pipelines::Wrong() const {
  std::map<std::string, int64_t> last;
  for (const Op& op : history_) {
    if (op.outcome != OpOutcome::kDone) continue;
    const int64_t seen = std::stoll(*op.value);
    int64_t& before = last[op.key];
    if (seen <= before) {
      return op.key + " counted " + *op.value + " for an INCR that was sent after the one which " +
             "counted " + std::to_string(before);
    }
    before = seen;
  }
  return wrong_.empty() ? pairs_.Wrong() : wrong_;
}

}  // namespace kindred
