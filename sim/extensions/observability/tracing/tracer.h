// Derives spans from the causes of a run's events. Algorithms need no instrumentation.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/extensions/observability/tracing/details.h"
#include "sim/extensions/observability/tracing/spans.h"
#include "sim/run/run.h"

namespace ballast::tracing {

// An execution of a handler, in true time.
struct TracedStep {
  NodeId node;
  Time at;
  std::string trigger;         // "timer election", "boot", "AppendReply from n3"
  std::size_t message = none;  // the message that the step handled
  Time arrived;                // of that message; a paused or busy node handles it later
  std::size_t scope = none;    // the span in which the step ran
};

// The source of a message or of a request's end. A step may act for a span other than its scope,
// as when a server takes the next job from its queue.
struct Origin {
  std::size_t step = none;
  std::size_t span = none;
  std::size_t first_step = none;     // of the span
  std::size_t previous_step = none;  // the last step that ran in the span
};

struct TracedMessage {
  Origin origin;
  std::string name;
  Time sent;
  Duration paused;  // the part of the time between step and sending in which the node was paused
  std::array<Time, Delivery::most> due{};  // of the copies in flight; Time::max() for the others
  std::size_t call = none;                 // the span that the message opens or answers
  bool is_answer = false;
};

// A time in which a node could not answer: its disk stalled or was slow, or it was paused or down.
struct Hindrance {
  NodeId node;
  std::string_view name;  // of the fault; has static storage
  Time from;
  Time to = Time::max();
};

struct TracedRun {
  std::vector<Span> spans;
  std::vector<TracedStep> steps;
  std::vector<TracedMessage> messages;
  std::vector<Origin> returns;  // of the requests that returned, in order
  std::vector<Hindrance> hindrances;
  bool full = false;  // the tracer stopped early, at Tracer::max_records
  Time ended;
};

// Pass a Tracer to run() as the recorder, then call take().
class Tracer final : public Recorder {
 public:
  static constexpr std::size_t max_records = 500'000;  // steps and spans; bounds the memory

  // Traces the events between these two true times.
  explicit Tracer(Time from = {}, Time until = Time::max()) : from_(from), until_(until) {}

  OccurrenceMask wants() const override;
  void see(const Occurrence& seen, const World& world) override;
  void begin(const Scenario& scenario, const World& world) override;
  // Takes the place of a run.
  void read(const StoredTrace& trace, const Scenario& outline);

  // Ends the open spans and moves the result out.
  TracedRun take();

 private:
  // The tracer's notes on a span.
  struct Context {
    RequestId request;  // for which the span works, if known
    Incarnation incarnation;
    std::int64_t drift_ppb = 0;
    std::size_t first_step = none;
    std::size_t last_step = none;
    bool closed = false;
    bool is_request = false;  // a call that only a Response can answer
    bool has_called = false;  // The server has made a call for this copy of the request.
    bool delivered = false;   // a call that has reached its peer
  };
  // The last step that has begun a trace with packets, and the spans of those that carry bytes.
  struct EarlyPackets {
    std::size_t step;
    std::vector<std::size_t> data;
  };
  struct Pause {
    Time from;
    Time to;
  };
  using Key = std::array<std::uint64_t, 4>;
  using Index = std::map<Key, std::size_t>;
  static Key key(const RequestId& request, NodeId node);
  static std::size_t find(const Index& index, const Key& wanted);

  void prepare(const Scenario& scenario);
  void follow(const Occurrence& seen, const OccurrenceDetails& details);
  std::size_t add_step(const Occurrence& seen, std::string trigger);
  std::size_t open(const Occurrence& seen, std::string_view name, std::size_t parent,
                   std::size_t step);
  void extend(std::size_t span, Time to);
  void close(std::size_t span, Time at, std::string_view error);
  Origin origin(std::size_t step, std::size_t span) const;
  std::size_t scope_of(const Occurrence& seen, std::size_t step, RequestId& request);
  std::size_t answered_call(const Occurrence& seen, std::size_t scope,
                            const RequestId& request) const;
  std::size_t calling_copy(const Occurrence& seen, std::size_t step, const RequestId& request);
  std::size_t answered_copy(const Occurrence& seen, std::size_t step, const RequestId& request);
  void forget_copies(NodeId node, Time at, std::string_view error);
  std::size_t scope_of_segment(const Occurrence& seen, const StreamSegment& segment);
  std::size_t open_request(const Occurrence& seen, std::size_t step, const Invoked& invoked);
  void stated(const Occurrence& seen);
  void sent(const Occurrence& seen);
  void received(const Occurrence& seen);
  void dropped(const Occurrence& seen);
  void crashed(const Occurrence& seen);
  void track_hindrances(const Occurrence& seen);

  Time from_;
  Time until_;
  const OccurrenceDetails* details_ = nullptr;  // It is valid only within follow().
  NodeNames names_;
  std::uint32_t fan_out_ = 1;
  std::size_t invocations_ = 0;
  TracedRun run_;
  std::vector<Context> contexts_;                    // parallel to the spans
  std::vector<Pause> pauses_;                        // the latest of each node
  std::vector<std::pair<Time, LinkSet>> unclogged_;  // the ends of clogs
  Index steps_;                                      // by event
  Index messages_;                                   // by message number
  Index handlers_;                                   // the span in which a node works on a request
  // A node has these spans open for a request, one for each copy that it has got, oldest first.
  std::map<Key, std::vector<std::size_t>> copies_;
  std::set<NodeId> answers_each_copy_;  // Others may answer several copies at once.
  Index connections_;  // the span of the request that a real server has last got on each
  std::optional<EarlyPackets> early_packets_;
  Index attempts_;       // the latest call with which a node sent a request
  Index open_requests_;  // their roots
};

}  // namespace ballast::tracing
