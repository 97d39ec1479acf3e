// The metric messages_per_operation.
#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

MetricValue messages_per_operation(const MeasuredRun& run, const Metric&) {
  std::uint64_t messages = 0;
  for (NodeId node{1}; node.value <= run.world.node_count(); node = node.next()) {
    if (run.service.has_node(node)) messages += run.world.machine(node).messages_sent;
  }
  return MetricValue::quotient(MetricUnit::number, messages,
                               run.requests.all().requests().throughput.ok);
}

const RegisterMetric messages_per_operation_metric(
    {.info = {.name = "messages_per_operation",
              .unit = MetricUnit::number,
              .summary = "All messages of the service, heartbeats included, per successful "
                         "operation.",
              // The cost in messages means something only beside that of another run.
              .shown = MetricShown::over_runs},
     .rank = 90,
     .value = messages_per_operation});

}  // namespace
}  // namespace ballast
