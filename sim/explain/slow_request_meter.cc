// Splits the latency of each successful request along the chain of answers that ended it.
//
// The walk goes backwards. The client's request ended in the step that handled some answer. The
// server sent that answer in a step that may have handled the answer to one of its own calls, and
// so on. Of several parallel calls, the chain thus has the last to end. Suppose that a front end
// works for 1 ms and calls a database, gives up after 100 ms, and gets the answer to its retry
// after 10 ms. The request has then spent 1 ms working at the front end, 100 ms retrying there, and
// 10 ms in the database and on the way. What became of the first attempt does not matter.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include "sim/base/assert.h"
#include "sim/base/sentence.h"
#include "sim/explain/explanation.h"
#include "sim/measure/histogram.h"
#include "sim/measure/period.h"
#include "sim/run/explainer.h"
#include "sim/scenario/tiers.h"

namespace ballast {

class SlowRequestMeter final : public Explainer, public RunListener {
 public:
  using Explainer::Explainer;
  // The requests must be jobs or pass several groups, and travel as Ballast's own messages.
  static bool is_wanted(const RunView& run);

  OccurrenceMask wants() const override {
    return mask_of(OccurrenceKind::sent) | mask_of(OccurrenceKind::received) |
           mask_of(OccurrenceKind::held_up) | mask_of(OccurrenceKind::stated) | pause_changes;
  }
  void see(const Occurrence& seen, const World& world) override;
  void end_run(RunOutcome& outcome) override {
    explanation_for(outcome).slowest = finish(run_.scenario);
  }

 private:
  static constexpr OccurrenceMask pause_changes = mask_of(OccurrenceKind::paused) |
                                                  mask_of(OccurrenceKind::resumed) |
                                                  mask_of(OccurrenceKind::crashed);
  // The periods in which each node was frozen, in the order of time.
  using Pauses = std::map<NodeId, std::vector<Period>>;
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

  // The slowest requests are the top 1 %, and those that are as slow within the precision of a
  // Histogram.
  SlowRequests finish(const Scenario& scenario) const;
  Trace* trace_of(const RequestId& request);
  void close(Session session);
  void see_pause_change(const Occurrence& seen, const World& world);
  void see_fact(const Occurrence& seen);
  void see_request_sent(const Occurrence& seen, const World& world);
  void see_answer_sent(const Occurrence& seen, const World& world);
  void begin_transit(const Occurrence& seen, const Transit& transit);
  void see_received(const Occurrence& seen, const World& world);

  std::map<Session, Trace> traces_;
  std::map<RequestId, Trace*> calls_;
  std::map<std::uint64_t, Transit> in_transit_;  // The key is the number of the message.
  std::map<std::uint64_t, Bucket> buckets_;      // The key is the bucket's first nanosecond.
  Pauses pauses_;
  std::uint64_t successes_ = 0;
};

namespace {

std::string setting_behind(TimeSpent spent, const std::string& place, const Scenario& scenario) {
  const auto group = std::ranges::find(scenario.groups, place, &NodeGroup::name);
  if (spent != TimeSpent::waiting || group == scenario.groups.end()) return {};
  const std::string_view option = group->traits().queueing_option;
  return option.empty() ? "" : formatted("nodes.{}.config.{}", place, option);
}

}  // namespace

// Gives each nanosecond of a request to one node and one way of spending it, from the end to the
// start. Everything after `now_` has been given away.
class SlowRequestMeter::Walk {
 public:
  Walk(const Trace& trace, const Pauses& pauses, Time end, Bucket& sums)
      : trace_(trace), pauses_(pauses), now_(end), sums_(sums) {}

  // Explains the time for which a node has held a request, from `since` until the step that has
  // answered it. For the client, `request` is null.
  void explain_stay(NodeId node, const RequestId* request, Time since, EventId step,
                    Duration queued) {
    while (const Attempt* call = success_handled_in(step)) {
      if (call->there.sent < since || call->back.received > now_) break;
      const Attempt& sent = origin_of(*call, node);
      if (request != nullptr && sent.parent != *request) break;
      back_to(call->back.received, TimeSpent::working, node);
      explain_attempt(*call, sent);
      const Attempt& first = first_attempt_like(sent, since);
      back_to(std::max(first.there.sent, since), TimeSpent::retrying, node);
      step = first.there.sent_in;
    }
    // The node has told how long the request waited, but not when. The sums are the same.
    back_to(saturating_add(since, queued), TimeSpent::working, node);
    back_to(since, TimeSpent::waiting, node);
  }

 private:
  void back_to(Time time, TimeSpent spent, NodeId node) {
    if (time >= now_) return;
    const bool is_at_node = spent == TimeSpent::working || spent == TimeSpent::waiting;
    const Duration frozen = is_at_node ? time_frozen(node, time) : Duration{};
    if (frozen > Duration{})
      sums_.nanoseconds[{TimeSpent::stalled, node}] += static_cast<Wide>(frozen.ns);
    sums_.nanoseconds[{spent, node}] += static_cast<Wide>((now_ - time - frozen).ns);
    now_ = time;
  }

  // Returns for how long the node was frozen between `since` and `now_`.
  Duration time_frozen(NodeId node, Time since) const {
    const auto own = pauses_.find(node);
    if (own == pauses_.end()) return {};
    Duration sum;
    for (auto each = std::ranges::upper_bound(own->second, since, {}, &Period::to);
         each != own->second.end() && each->from < now_; ++each)
      sum += std::min(each->to, now_) - std::max(each->from, since);
    return sum;
  }

  void explain_hop(const Hop& hop, NodeId server) {
    back_to(hop.due, TimeSpent::stalled, hop.receiver);
    back_to(hop.sent, TimeSpent::network, server);
  }

  // `origin` differs from `answered` if the request was forwarded; see origin_of().
  void explain_attempt(const Attempt& answered, const Attempt& origin) {
    const Hop& there = answered.there;
    explain_hop(answered.back, there.receiver);
    explain_stay(there.receiver, &answered.request, there.received, answered.back.sent_in,
                 answered.queued);
    explain_hop(there, there.receiver);
    for (const Attempt* each = &answered; each != &origin;) {
      each = forwarded_from(*each);
      back_to(each->there.received, TimeSpent::working, each->there.receiver);
      explain_hop(each->there, each->there.receiver);
    }
  }

  const Attempt* success_handled_in(EventId step) const {
    const auto found = trace_.successes.find(step);
    return found == trace_.successes.end() ? nullptr : &trace_.attempts[found->second];
  }

  // Returns the copy that the attempt's sender had last received, or null.
  const Attempt* forwarded_from(const Attempt& attempt) const {
    const Attempt* latest = nullptr;
    const auto [first, last] = trace_.by_request.equal_range(attempt.request);
    for (auto at = first; at != last && &trace_.attempts[at->second] != &attempt; ++at) {
      const Attempt& each = trace_.attempts[at->second];
      if (each.there.receiver == attempt.sender && each.there.received <= attempt.there.sent)
        latest = &each;
    }
    return latest;
  }

  // A server may answer a request that another has forwarded to it, as behind a balancer in the
  // mode `direct`. Returns the attempt that the receiver of the answer has sent itself.
  const Attempt& origin_of(const Attempt& answered, NodeId caller) const {
    const Attempt* earlier = answered.sender == caller ? nullptr : forwarded_from(answered);
    return earlier == nullptr ? answered : origin_of(*earlier, caller);
  }

  // A proxy may hold two copies of a request at once, and tells them apart by their tickets.
  const Attempt& first_attempt_like(const Attempt& sent, Time since) const {
    const bool is_own_request = sent.request.client == sent.sender;
    const auto [first, last] = trace_.by_request.equal_range(sent.request);
    for (auto at = first; at != last; ++at) {
      const Attempt& each = trace_.attempts[at->second];
      if (each.sender == sent.sender && each.there.sent >= since &&
          (is_own_request || each.path == sent.path))
        return each;
    }
    return sent;
  }

  const Trace& trace_;
  const Pauses& pauses_;
  Time now_;
  Bucket& sums_;
};

const RegisterExplainer<SlowRequestMeter> slow_request_meter_explainer(70);

bool SlowRequestMeter::is_wanted(const RunView& run) {
  const Scenario& scenario = run.scenario;
  if (run.options.recorder == nullptr || !run.options.recorder->wants_tiers()) return false;
  if (!scenario.workload || scenario.has_template() || scenario.dialect() != nullptr) return false;
  return scenario.workload->operations.work > 0 ||
         tiers_from(scenario, scenario.workload_target()).size() > 1;
}

void SlowRequestMeter::see(const Occurrence& seen, const World& world) {
  if (seen.what == OccurrenceKind::stated) return see_fact(seen);
  if ((mask_of(seen.what) & pause_changes) != 0) return see_pause_change(seen, world);
  if (seen.what == OccurrenceKind::held_up) {
    const auto transit = in_transit_.find(seen.message);
    if (transit != in_transit_.end()) transit->second.hop().due = seen.at;
  } else if (seen.what == OccurrenceKind::received) {
    see_received(seen, world);
  } else if (seen.payload.type == Pools::request_type) {
    see_request_sent(seen, world);
  } else if (seen.payload.type == Pools::answer_type) {
    see_answer_sent(seen, world);
  }
}

// Pauses may overlap, and a crash ends them all.
void SlowRequestMeter::see_pause_change(const Occurrence& seen, const World& world) {
  std::vector<Period>& own = pauses_[seen.node];
  const bool was_frozen = !own.empty() && own.back().to == Time::max();
  const bool is_frozen = seen.what != OccurrenceKind::crashed && world.is_paused(seen.node);
  if (is_frozen && !was_frozen) own.push_back({seen.at, Time::max()});
  if (was_frozen && !is_frozen) own.back().to = seen.at;
}

// Returns null if the client's request has ended.
SlowRequestMeter::Trace* SlowRequestMeter::trace_of(const RequestId& request) {
  if (const auto call = calls_.find(request); call != calls_.end()) return call->second;
  const auto own = traces_.find({request.client, request.session});
  const bool is_open = own != traces_.end() && request.sequence >= own->second.request.sequence;
  return is_open ? &own->second : nullptr;
}

void SlowRequestMeter::close(Session session) {
  const auto closed = traces_.extract(session);
  if (!closed) return;
  for (const auto& [call, parent] : closed.mapped().parent_of_call) calls_.erase(call);
  for (const std::uint64_t message : closed.mapped().messages) in_transit_.erase(message);
}

void SlowRequestMeter::see_fact(const Occurrence& seen) {
  if (const auto* invoked = seen.fact->get_if<Invoked>()) {
    const Session session{invoked->request.client, invoked->request.session};
    close(session);
    traces_[session] = {invoked->request, seen.at};
  } else if (const auto* called = seen.fact->get_if<Called>()) {
    Trace* trace = trace_of(called->parent);
    if (trace != nullptr && calls_.try_emplace(called->request, trace).second)
      trace->parent_of_call[called->request] = called->parent;
  } else if (const auto* returned = seen.fact->get_if<Returned>()) {
    const Trace* trace = trace_of(returned->request);
    if (trace != nullptr && returned->outcome == Completion::ok &&
        trace->began >= run_.scenario.measured_from()) {
      Bucket& sums = buckets_[Histogram::bucket_around(seen.at - trace->began).first];
      ++sums.count;
      ++successes_;
      Walk(*trace, pauses_, seen.at, sums)
          .explain_stay(seen.node, nullptr, trace->began, seen.cause, {});
    }
    close({returned->request.client, returned->request.session});
  }
}

void SlowRequestMeter::see_request_sent(const Occurrence& seen, const World& world) {
  const auto& requests = static_cast<const Pool<Request>&>(world.pools()[seen.payload]);
  const RequestId request = requests[seen.payload.slot].id;
  Trace* trace = trace_of(request);
  if (trace == nullptr) return;
  const auto call = trace->parent_of_call.find(request);
  const bool is_own_call = call != trace->parent_of_call.end() && request.client == seen.node;
  trace->by_request.emplace(request, trace->attempts.size());
  trace->attempts.push_back(
      {request, is_own_call ? call->second : request, seen.node, requests.path(seen.payload.slot)});
  begin_transit(seen, {trace, trace->attempts.size() - 1, /*is_answer=*/false});
}

// An answer belongs to a copy of its request that has arrived and is not answered yet. A store may
// answer from another node than it was asked at, and without the ticket, so the closest match
// counts. Among equal copies, that is the one which the server has held for as long as it says.
void SlowRequestMeter::see_answer_sent(const Occurrence& seen, const World& world) {
  const Answer& answer = world.pools().answers()[seen.payload.slot];
  Trace* trace = trace_of(answer.request);
  if (trace == nullptr) return;
  const ReturnPath path = world.pools().path_of(seen.payload);
  const auto mismatch = [&](std::size_t index) {
    const Attempt& each = trace->attempts[index];
    const Duration error = answer.header.held - (seen.at - each.there.received);
    return std::tuple(each.there.receiver != seen.node, each.incarnation != seen.incarnation,
                      each.path != path, std::max(error, -error));
  };
  std::optional<std::size_t> best;
  const auto [first, last] = trace->by_request.equal_range(answer.request);
  for (auto at = first; at != last; ++at) {
    const Attempt& each = trace->attempts[at->second];
    if (each.there.received > seen.at || each.back.receiver) continue;
    if (!best || mismatch(at->second) < mismatch(*best)) best = at->second;
  }
  if (!best) return;
  trace->attempts[*best].queued = answer.header.queued;
  begin_transit(seen, {trace, *best, /*is_answer=*/true});
}

void SlowRequestMeter::begin_transit(const Occurrence& seen, const Transit& transit) {
  const std::span arrivals = std::span(seen.delivery->at).first(seen.delivery->arrivals);
  transit.hop() = {.sent_in = seen.cause,
                   .sent = seen.at,
                   .due = arrivals.empty() ? Time::max() : std::ranges::min(arrivals),
                   .receiver = seen.peer};
  transit.trace->messages.push_back(seen.message);
  in_transit_[seen.message] = transit;
}

void SlowRequestMeter::see_received(const Occurrence& seen, const World& world) {
  if (seen.payload.type > Pools::answer_type) return;
  const auto arrived = in_transit_.extract(seen.message);
  if (!arrived) return;
  const Transit& transit = arrived.mapped();
  transit.hop().received = seen.at;
  if (!transit.is_answer) {
    transit.trace->attempts[transit.attempt].incarnation = seen.incarnation;
  } else if (world.pools().answers()[seen.payload.slot].response.outcome == Outcome::ok) {
    transit.trace->successes[seen.event] = transit.attempt;
  }
}

SlowRequests SlowRequestMeter::finish(const Scenario& scenario) const {
  SlowRequests slowest;
  std::map<std::pair<TimeSpent, NodeId>, Wide> sums;
  for (auto at = buckets_.rbegin(); slowest.count * 100 < successes_; ++at) {
    SIM_ASSERT(at != buckets_.rend(), "each success is in a bucket");
    slowest.count += at->second.count;
    for (const auto& [part, nanoseconds] : at->second.nanoseconds) sums[part] += nanoseconds;
  }
  std::map<std::pair<TimeSpent, std::string>, std::map<NodeId, std::uint64_t>> means;
  for (const auto& [part, nanoseconds] : sums) {
    const auto [spent, node] = part;
    means[{spent, group_name_of(node, scenario)}][node] =
        static_cast<std::uint64_t>(nanoseconds / slowest.count);
  }
  for (const auto& [part, by_node] : means) {
    SlowRequests::Row row{part.first,
                          part.second,
                          setting_behind(part.first, part.second, scenario),
                          {},
                          largest_part(by_node, scenario)};
    for (const auto& [node, mean] : by_node) row.mean.ns += static_cast<std::int64_t>(mean);
    slowest.mean_latency += row.mean;
    if (row.mean > Duration{}) slowest.rows.push_back(std::move(row));
  }
  std::ranges::stable_sort(slowest.rows, std::greater(), &SlowRequests::Row::mean);
  return slowest;
}

}  // namespace ballast
