#ifndef KINDRED_METRICS_METRICS_TEXT_H_
#define KINDRED_METRICS_METRICS_TEXT_H_

// The body of /metrics, in Prometheus's text format. A pure function; any thread.
//
// Labels name commands of the table, members of the cluster, or fixed words. Nothing that a client
// sends becomes a label, so the number of series is bounded.

#include <string>

#include "metrics/metric_facts.h"

namespace kindred {

std::string MetricsText(const MetricFacts& facts);

}  // namespace kindred

#endif  // KINDRED_METRICS_METRICS_TEXT_H_
