// Splits the latency of each successful request along the chain of answers that ended it.
//
// The walk goes backwards. The client's request ended in the step that handled some answer. The
// server sent that answer in a step that may have handled the answer to one of its own calls, and
// so on. Of several parallel calls, the chain thus has the last to end. Suppose that a front end
// works for 1 ms and calls a database, gives up after 100 ms, and gets the answer to its retry
// after 10 ms. The request has then spent 1 ms working at the front end, 100 ms retrying there, and
// 10 ms in the database and on the way. What became of the first attempt does not matter.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "sim/kernel/world.h"
#include "sim/run/metrics/slow_requests.h"
#include "sim/scenario/scenario.h"

namespace ballast {

class SlowRequestMeter {
 public:
  static constexpr OccurrenceMask wants =
      mask_of(OccurrenceKind::sent) | mask_of(OccurrenceKind::received) |
      mask_of(OccurrenceKind::held_up) | mask_of(OccurrenceKind::stated);

  // Whether the requests are jobs or pass several groups, and travel as Ballast's own messages.
  static bool suits(const Scenario& scenario);

  // Ignores the occurrences that it does not want.
  void see(const Occurrence& seen, const World& world);
  // The slowest requests are the top 1 %, and those that are as slow within the precision of a
  // Histogram.
  SlowRequests finish(const Scenario& scenario) const;

 private:
  // The trip of one message.
  struct Hop {
    EventId sent_in;  // This step has sent the message.
    Time sent = Time::max();
    Time due = Time::max();  // It reaches the machine, but a busy process receives it only later.
    Time received = Time::max();
    NodeId receiver;
  };
  // One copy of a request, and its answer.
  struct Attempt {
    RequestId request;
    RequestId parent;  // The sender works on this request. A proxy sends that very request.
    NodeId sender;
    ReturnPath path;
    Incarnation incarnation = {};  // The receiver was in this one.
    Hop there = {};
    Hop back = {};
    Duration queued = {};
  };
  // All that has been sent on behalf of one open request of a client.
  struct Trace {
    RequestId request;
    Time began;
    std::vector<Attempt> attempts = {};
    // These two hold indexes into `attempts`. The key of a success is the step that has handled it.
    std::multimap<RequestId, std::size_t> by_request = {};
    std::map<EventId, std::size_t> successes = {};
    std::map<RequestId, RequestId> parent_of_call = {};
    std::vector<std::uint64_t> messages = {};
  };
  // A session has one open request at a time, but may send it in parts with successive numbers.
  using Session = std::pair<NodeId, std::uint32_t>;
  struct Transit {
    Trace* trace = nullptr;
    std::size_t attempt = 0;
    bool is_answer = false;
    Hop& hop() const {
      return is_answer ? trace->attempts[attempt].back : trace->attempts[attempt].there;
    }
  };
  // The sums of the requests whose latencies fall into one bucket of a Histogram.
  struct Bucket {
    std::uint64_t count = 0;
    std::map<std::pair<TimeSpent, NodeId>, Wide> nanoseconds;
  };
  class Walk;

  Trace* trace_of(const RequestId& request);
  void close(Session session);
  void see_fact(const Occurrence& seen);
  void see_request_sent(const Occurrence& seen, const World& world);
  void see_answer_sent(const Occurrence& seen, const World& world);
  void begin_transit(const Occurrence& seen, const Transit& transit);
  void see_received(const Occurrence& seen, const World& world);

  std::map<Session, Trace> traces_;
  std::map<RequestId, Trace*> calls_;
  std::map<std::uint64_t, Transit> in_transit_;  // The key is the number of the message.
  std::map<std::uint64_t, Bucket> buckets_;      // The key is the bucket's first nanosecond.
  std::uint64_t successes_ = 0;
};

}  // namespace ballast
