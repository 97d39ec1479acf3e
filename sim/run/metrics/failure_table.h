// Lists the failed requests of a run by reason and place, in the names of the scenario.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/load/history.h"
#include "sim/protocol/failure.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Describes a failure in terms of groups, so that it means the same in scenarios of other sizes.
struct FailureLabel {
  FailureReason reason = FailureReason::error;
  std::string place;    // This is the name of a group, or "client".
  std::string peer;     // The place got no answer from this group. It may be empty.
  std::string setting;  // This is a path that --set accepts. It may be empty.
  BALLAST_DESCRIBE(FailureLabel, reason, place, peer, setting);

  // Returns a phrase such as "timeout at front towards back (nodes.front.config.calls.0.timeout)".
  std::string text() const;
  friend auto operator<=>(const FailureLabel&, const FailureLabel&) = default;
};

// Returns the name of a server's group, or "client".
std::string group_name_of(NodeId node, const Scenario& scenario);
FailureLabel label_of(const RequestFailure& failure, const Scenario& scenario);

// The server that has the largest part of a row, which tells one sick server from a sick group. It
// is empty for a group of one, and for the clients.
struct LargestPart {
  NodeId server;
  std::uint64_t amount = 0;
};
LargestPart largest_part(const std::map<NodeId, std::uint64_t>& amounts, const Scenario& scenario);

struct FailureRow {
  FailureLabel label;
  std::uint64_t count = 0;
  LargestPart largest;  // A failure counts for its peer if it has one, and else for its place.
};

// Returns a row for each label, the largest first.
std::vector<FailureRow> failure_rows(const FailureCounts& counts, const Scenario& scenario);

}  // namespace ballast
