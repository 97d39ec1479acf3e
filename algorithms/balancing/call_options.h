// The options of an endpoint's call to a dependency. caller.h describes what it does with them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "algorithms/balancing/options.h"
#include "sim/protocol/peers.h"

namespace ballast::balancing {

BALLAST_ENUM(CallOperation, work, read, write);

struct CallOptions : RetryOptions {
  std::string to;
  std::optional<CallOperation> operation;
  Ratio probability{1, 1};
  std::uint32_t count = 1;
  bool parallel = false;
  bool optional = false;
  std::optional<BreakerOptions> breaker;

  // connect() derives the next four fields from the rest of the scenario.
  std::vector<NodeId> servers;
  Operation sent_operation = Operation::work;
  bool calls_store = false;  // No proxy lies between the caller and the store.
  std::uint64_t key_offset = 0;

  // Returns why the callee does not suit, as a sentence that begins with an option, or else "".
  std::string connect(const Peers& peers);
  void notes(const Notes& notes) const;
  // Returns how long one attempt may take.
  Duration attempt_timeout() const;

  static constexpr std::string_view name = "call";
  static constexpr auto fields = Fields{
      field("to", &CallOptions::to,
            "The group to call: endpoints, a balancer or a store. A call goes to a random node, "
            "without health checks, and a retry to any other one. Once a store has redirected a "
            "call, calls follow its leader.")
          .needed(),
      field("operation", &CallOptions::operation,
            "What the call asks for; null for work, or for read if the callee is a store."),
      field("probability", &CallOptions::probability,
            "The share of the requests that make this call.")
          .at_most(1),
      field("count", &CallOptions::count,
            "How often such a request makes the call, each time with the next key and at the next "
            "node.")
          .at_least(1)
          .at_most(10'000),
      field("parallel", &CallOptions::parallel,
            "Whether these calls begin together, along with those of neighbouring parallel "
            "entries. Otherwise each waits for the one before it."),
      field("optional", &CallOptions::optional,
            "Whether the request goes on if the call fails or its breaker is open. Its answer then "
            "counts as degraded."),
      field("timeout", &CallOptions::timeout, "How long a call may take, retries included.")
          .at_least(1),
      field("per_try_timeout", &CallOptions::per_try_timeout,
            "How long the caller waits for one attempt; 0: until the timeout.")
          .at_least(0)
          .applies(within_timeout),
      field("retries", &CallOptions::retries, "How often a call that has failed is sent again.")
          .at_most(1'000),
      field("retry_on", &CallOptions::retry_on, "The failures that are retried, as for a balancer.")
          .applies(with_retries),
      field("backoff", &CallOptions::backoff, "The wait before each retry; null: none.")
          .applies(with_retries),
      field("retry_budget", &CallOptions::retry_budget,
            "How many retries each calling node may send; null: any number.")
          .applies(with_retries),
      field("breaker", &CallOptions::breaker,
            "A circuit breaker in each calling node. While it is open, the call fails at once."),
      field("independent_attempts", &CallOptions::independent_attempts,
            "Whether each retry draws a new service time. Otherwise all attempts need the same "
            "work.")
          .applies(with_retries)
          .only_if([](auto& c) { return c.sent_operation == Operation::work; },
                   "only a job has a service time"),
      field("propagate_deadline", &CallOptions::propagate_deadline,
            "Whether each attempt says how long the caller will wait for it, so that endpoints "
            "drop it after that. A deadline that came with the request is passed on in any case.")
          .only_if([](auto& c) { return c.sent_operation == Operation::work; },
                   "only an endpoint drops expired jobs")};
};

}  // namespace ballast::balancing
