// Suppresses the duplicates of a request in a rerun, to test whether they have caused a violation.
#pragma once

#include <memory>
#include <optional>

#include "sim/kernel/request_interceptor.h"

namespace ballast {

// Acts like a store with sessions, for a single request. From `first_event` on, no node sees a copy
// of the request. The copy gets the latest successful answer instead, if a node has sent one.
class RequestDeduplicator final : public RequestInterceptor {
 public:
  RequestDeduplicator(RequestId request, EventId first_event)
      : request_(request), first_event_(first_event) {}

  std::unique_ptr<RequestInterceptor> clone() const override {
    return std::make_unique<RequestDeduplicator>(*this);
  }
  void see_answer(const Answer& answer) override {
    if (answer.request == request_ && answer.response.outcome == Outcome::ok) answer_ = answer;
  }
  bool intercepts(const RequestId& request, EventId event) const override {
    return event >= first_event_ && request == request_;
  }
  std::optional<Answer> substitute_answer() const override { return answer_; }

 private:
  RequestId request_;
  EventId first_event_;
  std::optional<Answer> answer_;
};

}  // namespace ballast
