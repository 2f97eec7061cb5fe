#include "metrics/metrics_routes.h"

#include <string>
#include <utility>
#include <vector>

#include "clients/health.h"
#include "metrics/metrics_text.h"
#include "session/node_report.h"

namespace kindred {
namespace {

using HealthCheck = std::vector<std::string> (*)(const HealthFacts& facts);

// That an event loop gets to answer is all that it shows: a restart helps against nothing else.
std::vector<std::string> WhyNotLive(const HealthFacts&) { return {}; }

HttpRoute HealthRoute(Server& server, std::string_view path, HealthCheck check) {
  const auto handle = [&server, check](HttpExchange& exchange) {
    std::string reasons;
    for (const std::string& reason : check(HealthFactsOf(server, exchange.loading()))) {
      reasons += reason + "\n";
    }
    exchange.Respond({.status = reasons.empty() ? 200 : 503,
                      .content_type = "text/plain; charset=utf-8",
                      .body = reasons.empty() ? "ok\n" : reasons});
  };
  return {.method = "GET", .path = path, .access = HttpAccess::kAnybody, .handle = handle};
}

}  // namespace

HttpRoutes MetricsRoutes(Server& server, MeasureDisk measure_disk) {
  const auto scrape = [&server, measure_disk = std::move(measure_disk)](HttpExchange& exchange) {
    exchange.RespondFromWorker([&server, measure_disk, now_ms = exchange.now_ms()] {
      return HttpResponse{.content_type = "text/plain; version=0.0.4; charset=utf-8",
                          .body = MetricsText(GatherMetrics(server, measure_disk, now_ms))};
    });
  };
  return {{.method = "GET", .path = "/metrics", .permission = "info", .handle = scrape},
          HealthRoute(server, "/health/live", WhyNotLive),
          HealthRoute(server, "/health/serving", WhyNotServing),
          HealthRoute(server, "/health/ready", WhyNotReady)};
}

}  // namespace kindred
