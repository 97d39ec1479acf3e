// Why a request has failed. The place that fails a request gives the reason, and each caller passes
// it on with its own answer. So the client's failure names the timeout or the limit at the bottom.
//
// Reasons travel beside the messages, as tracing headers do. They cost no bytes, no fault corrupts
// them, and fingerprints leave them out. So an algorithm must never act on one.
#pragma once

#include <compare>
#include <string_view>

#include "sim/base/blob.h"
#include "sim/base/describe.h"
#include "sim/base/ids.h"

namespace ballast {

//   error               the server answered with an error, and gave no other reason
//   limit               a rate limit, a concurrency limit or a circuit breaker refused the request
//   queue_full          a queue had no room for it
//   timeout             the place stopped waiting for its peer, or for the request's turn
//   connection_refused  the peer's machine runs, but its process does not
//   connection_reset    the connection to the peer ended while the request was open
//   no_healthy_server   a balancer considered all its servers down
//   no_leader           the server does not lead, and the request reached no server that does
//   shutting_down       the server is stopping, and takes no new requests
//   client_crashed      the client crashed while the request was open
//   unfinished          the request had waited too long when the simulation could go no further
BALLAST_ENUM(FailureReason, error, limit, queue_full, timeout, connection_refused, connection_reset,
             no_healthy_server, no_leader, shutting_down, client_crashed, unfinished);

// A reason, and the setting that decided it. Making one takes a lock, so keep it in a constant:
//
//   const FailureCause rate_limited{FailureReason::limit, "rate_limit"};
class FailureCause {
 public:
  // Stands for no failure.
  FailureCause() = default;
  // `setting` is an option of the algorithm that fails the request, as in "calls.0.timeout". For a
  // client it is a key of the workload, and for a machine it begins with "cpu." or "nic.".
  FailureCause(FailureReason reason, std::string_view setting);
  // Returns the cause without a setting. This takes no lock.
  static FailureCause of(FailureReason reason);

  explicit operator bool() const { return !packed_.bytes().empty(); }
  // Both REQUIRE a failure.
  FailureReason reason() const { return static_cast<FailureReason>(packed_.bytes().front()); }
  std::string_view setting() const { return packed_.bytes().substr(1); }

  friend auto operator<=>(const FailureCause&, const FailureCause&) = default;

 private:
  // Holds the reason in the first byte, and then the setting. One word leaves room in a fact.
  Blob packed_;
};

struct RequestFailure {
  FailureCause cause;
  NodeId place;      // This node has failed the request.
  NodeId peer = {};  // The place had sent the request to this node, and got no answer.

  explicit operator bool() const { return static_cast<bool>(cause); }
  friend auto operator<=>(const RequestFailure&, const RequestFailure&) = default;
};

}  // namespace ballast
