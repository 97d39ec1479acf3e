// Lets an experiment keep requests from the nodes, and answer them in their place.
#pragma once

#include <memory>
#include <optional>

#include "sim/protocol/host/payload.h"

namespace ballast {

// Unlike an Observer, an interceptor changes the run. It is therefore part of the world's state,
// and a copy of the world has a clone of it.
class RequestInterceptor {
 public:
  virtual ~RequestInterceptor() = default;
  virtual std::unique_ptr<RequestInterceptor> clone() const = 0;

  // Sees each answer as it leaves a node, whether or not it will arrive.
  virtual void see_answer(const Answer& answer) = 0;
  // Whether the request, which reaches a running node in this event, is dropped as lost.
  virtual bool intercepts(const RequestId& request, EventId event) const = 0;
  // The answer that the node sends at once for an intercepted request, if any.
  virtual std::optional<Answer> substitute_answer() const = 0;
};

}  // namespace ballast
