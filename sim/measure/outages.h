// Finds the outages of a service from the requests of its clients.
//
// An outage is a period in which requests wait or fail, and none succeeds. It begins as soon as a
// request is open, and ends with the next success. It has no minimum length: a healthy service has
// a short one before each answer.
//
// If no request is open for a while after the outage's last failure, that pause does not count,
// because the service may have come back at any time in it. Nor does a pause that begins with the
// crash of a client.
#pragma once

#include <cstdint>
#include <optional>

#include "sim/measure/period.h"

namespace ballast {

// A step in the life of a request. A request is abandoned if its own client crashes.
enum class RequestEvent : std::uint8_t { began, succeeded, failed, abandoned };

struct Outage : Period {
  Duration pause = {};
  std::uint64_t requests = 0;  // The number that began in the outage.
  std::uint64_t failures = 0;  // The number that failed in it.
  bool is_first = false;       // No request had succeeded before it.
  bool is_final = false;       // No request succeeded after it.

  Duration downtime() const { return length() - pause; }
};

// Remembers how the request ended that began last, among those that have ended.
class LatestRequest {
 public:
  void add(Time began, bool succeeded) {
    if (began < began_) return;
    has_failed_ = !succeeded || (began == began_ && has_failed_);
    began_ = began;
  }
  // Of requests that began at the same instant, one failure is enough.
  bool has_failed() const { return has_failed_; }

 private:
  Time began_;
  bool has_failed_ = false;
};

// Follows one set of requests in constant memory.
class OutageTracker {
 public:
  // Takes the events in the order of time. Returns the outage that the event ends, or null. The
  // pointer is valid until the next call.
  const Outage* record(RequestEvent event, Time at);
  // Does the same for the success of a request whose beginning it has not been told.
  const Outage* record_other_success(Time at);

  // While this is set, a failure may be bad luck, so the pauses before it still do not count.
  void doubt_failures(bool doubts) { doubts_failures_ = doubts; }

  // The outage that has not ended yet. It lasts until `now`, or until its last request has failed.
  std::optional<Outage> ongoing(Time now) const;
  bool has_ongoing() const { return ongoing_.has_value(); }
  // The start of the ongoing outage, as if it had had no pause; Time::max() if there is none.
  Time down_since() const {
    return ongoing_ && !is_abandoned_ ? ongoing_->from + ongoing_->pause : Time::max();
  }
  std::uint64_t open_requests() const { return open_; }
  // Returns the outage that the latest success has ended.
  const Outage& last_ended() const { return ended_; }
  // Both include the ongoing outage, and return nothing if there was none.
  std::optional<Outage> longest(Time now) const;
  std::optional<Outage> longest_after_first_success(Time now) const;

 private:
  const Outage* end_outage(Time at);

  bool doubts_failures_ = false;
  std::uint64_t open_ = 0;
  bool has_succeeded_ = false;
  std::optional<Outage> ongoing_;  // Its end is its last failure so far.
  bool is_abandoned_ = false;      // The crash of a client has left no request open.
  Duration excused_;               // The part of the pause that no later failure cancels.
  Outage ended_;
  std::optional<Outage> longest_first_;
  std::optional<Outage> longest_later_;
};

// Tells an outage from a run of bad luck. Suppose that each request goes unserved independently, as
// `unserved` of `asked` did. Returns whether the chance is below 5 % that any of `attempts`
// requests begins a streak of so many unserved ones.
bool is_streak_significant(std::uint64_t streak, std::uint64_t unserved, std::uint64_t asked,
                           std::uint64_t attempts);

}  // namespace ballast
