#include "sim/protocol/failure.h"

#include <string>
#include <vector>

#include "sim/protocol/request.h"

namespace ballast {

FailureCause::FailureCause(FailureReason reason, std::string_view setting)
    : packed_(static_cast<char>(reason) + std::string(setting)) {}

FailureCause FailureCause::of(FailureReason reason) {
  static const std::vector<FailureCause> plain_causes = [] {
    std::vector<FailureCause> all;
    for (std::size_t i = 0; i < enumerators(FailureReason{}).size(); ++i)
      all.emplace_back(static_cast<FailureReason>(i), "");
    return all;
  }();
  return plain_causes[static_cast<std::size_t>(reason)];
}

RequestFailure Answer::failure(NodeId sender) const {
  if (header.failure) return header.failure;
  const FailureReason reason = response.outcome == Outcome::redirect     ? FailureReason::no_leader
                               : response.outcome == Outcome::overloaded ? FailureReason::limit
                                                                         : FailureReason::error;
  return {FailureCause::of(reason), sender};
}

RequestFailure ConnectionError::request_failure(NodeId self) const {
  const FailureReason reason =
      failure == ConnectionFailure::refused ? FailureReason::connection_refused
      : failure == ConnectionFailure::reset ? FailureReason::connection_reset
                                            : FailureReason::timeout;
  return {FailureCause::of(reason), self, peer};
}

}  // namespace ballast
