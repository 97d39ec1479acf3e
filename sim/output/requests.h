// The tables that say why requests failed, and why the slowest were slow.
// scenarios/guide/reference/results.md defines them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/explain/slow_requests.h"
#include "sim/output/result.h"
#include "sim/scenario/selection.h"

namespace ballast {

// Returns a latency of the requests, such as "p90", "mean" or "max".
ResultCell latency_cell(const Requests& requests, std::string_view name);
// Takes ServiceReport::phases, and has a row for each phase that has requests.
ResultTable phase_table(const std::vector<SelectedRequests>& phases);

// Returns the cells that files have for a label: reason, place, peer, setting and text.
ResultRow failure_label_cells(const FailureLabel& label);
ResultTable failure_table(const std::vector<FailureRow>& rows, const NodeNames& names);
// Returns a phrase such as "812 of 830 failures: limit at lb (nodes.lb.config.rate_limit)", or an
// empty string if no request has failed.
std::string largest_failure_text(const std::vector<FailureRow>& rows);

ResultTable slow_request_table(const SlowRequests& slowest, const NodeNames& names);

}  // namespace ballast
