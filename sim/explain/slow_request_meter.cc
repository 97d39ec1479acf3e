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

#include "sim/base/hash_map.h"
#include "sim/base/sentence.h"
#include "sim/base/slab.h"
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
           mask_of(OccurrenceKind::held_up) | pause_changes;
  }
  void see(const Occurrence& seen, const World& world) override;
  FactSet wanted_facts() const override { return facts<Called>(); }
  void hear(const StatedFact& heard) override;
  void line(const HistoryLine& line) override;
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
    std::uint64_t message = 0;
    EventId sent_in;  // This step has sent the message.
    Time sent = Time::max();
    Time due = Time::max();  // It reaches the machine, but a busy process receives it only later.
    Time received = Time::max();
    NodeId receiver;
  };
  static constexpr std::uint32_t none = HashIndex::none;
  // One copy of a request, and its answer.
  struct Attempt {
    RequestId request;
    RequestId parent;  // The sender works on this request. A proxy sends that very request.
    NodeId sender;
    ReturnPath path;
    // These two are indexes into Trace::attempts, and link all copies of the request.
    std::uint32_t first_copy = none;
    std::uint32_t next_copy = none;
    Incarnation incarnation = {};  // The receiver was in this one.
    Hop there = {};
    Hop back = {};
    Duration queued = {};
    EventId succeeded_in = {};  // This step has handled the answer, and that was a success.
  };
  // All that has been sent on behalf of one open request of a client.
  struct Trace {
    std::vector<Attempt> attempts;
    std::vector<RequestId> requests;  // These are the parts of the client's request, and the calls.

    // Returns the first of the linked copies that passes the test, or null.
    auto* find_copy(this auto& self, std::uint32_t first, const auto& test) {
      while (first != none && !test(self.attempts[first])) first = self.attempts[first].next_copy;
      return first == none ? nullptr : &self.attempts[first];
    }
  };
  // A request that belongs to an open trace.
  struct Member {
    std::uint32_t trace = 0;
    RequestId parent;
    std::uint32_t first_copy = none;
    std::uint32_t last_copy = none;
  };
  struct Part {
    TimeSpent spent = TimeSpent::waiting;
    NodeId node;
    BALLAST_DESCRIBE(Part, spent, node);
    bool operator==(const Part&) const = default;
  };
  // The sums of the requests whose latencies fall into one bucket of a Histogram.
  struct Bucket {
    std::uint64_t count = 0;
    HashMap<Part, Wide> nanoseconds;
  };
  class Walk;

  // The slowest requests are the top 1 %, and those that are as slow within the precision of a
  // Histogram. Those are left out if they are more than another 1 %, and would drown the rest.
  SlowRequests finish(const Scenario& scenario) const;
  void add_member(const RequestId& request, std::uint32_t trace, const RequestId& parent);
  bool may_be_among_slowest(Duration latency, Time now);
  void see_pause_change(const Occurrence& seen, const World& world);
  void begin_trace(const ClientOperation& op);
  void end_trace(const ClientOperation& op, EventId step);
  void see_request_sent(const Occurrence& seen, const World& world);
  void see_answer_sent(const Occurrence& seen, const World& world);
  static Hop hop_of(const Occurrence& sent);
  void see_arrival(const Occurrence& seen, const World& world);

  const Time measured_from_ = run_.scenario.measured_from();
  Slab<Trace> traces_;
  HashMap<RequestId, Member> members_;
  std::map<std::uint64_t, Bucket> buckets_;  // The key is the bucket's first nanosecond.
  Pauses pauses_;
  Histogram latencies_;  // of all successes
  std::uint64_t least_walked_ns_ = 0;
};

namespace {

std::string setting_behind(TimeSpent spent, const std::string& place, const Scenario& scenario) {
  const NodeGroup* group = scenario.find_group(place);
  if (spent != TimeSpent::waiting || group == nullptr) return {};
  const std::string_view option = group->traits().queueing_option;
  return option.empty() ? "" : formatted("nodes.{}.config.{}", place, option);
}

}  // namespace

// Gives each nanosecond of a request to one node and one way of spending it, from the end to the
// start. Everything after `now_` has been given away.
class SlowRequestMeter::Walk {
 public:
  Walk(const Trace& trace, const Pauses& pauses, Time end, Bucket& sums)
      : trace_(trace), pauses_(pauses), now_(end), sums_(sums) {
    for (const Attempt& each : trace.attempts) {
      if (each.succeeded_in) successes_[each.succeeded_in] = &each;
    }
  }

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
    // The request has gone on after a call that it had waited for in vain.
    if (const Attempt* failed =
            request != nullptr ? last_failed_call(*request, node, since) : nullptr) {
      const Attempt& first = first_attempt_like(*failed, since);
      back_to(std::max(first.there.sent, since), TimeSpent::retrying, node);
      return explain_stay(node, request, since, first.there.sent_in, queued);
    }
    // The node has told how long the request waited, but not when. The sums are the same.
    // A client does no work.
    if (request != nullptr) back_to(saturating_add(since, queued), TimeSpent::working, node);
    back_to(since, TimeSpent::waiting, node);
  }

 private:
  const Attempt* last_failed_call(const RequestId& request, NodeId node, Time since) const {
    const Attempt* last = nullptr;
    for (const Attempt& each : trace_.attempts) {
      if (each.sender == node && each.parent == request && !each.succeeded_in &&
          since <= each.there.sent && each.there.sent < now_)
        last = &each;
    }
    return last;
  }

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
    const auto found = successes_.find(step);
    return found == successes_.end() ? nullptr : found->second;
  }

  // Returns the copy that the attempt's sender had last received, or null.
  const Attempt* forwarded_from(const Attempt& attempt) const {
    const Attempt* latest = nullptr;
    for (const Attempt* each = &trace_.attempts[attempt.first_copy]; each != &attempt;
         each = &trace_.attempts[each->next_copy]) {
      if (each->there.receiver == attempt.sender && each->there.received <= attempt.there.sent)
        latest = each;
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
    const Attempt* first = trace_.find_copy(sent.first_copy, [&](const Attempt& each) {
      return each.sender == sent.sender && each.there.sent >= since &&
             (is_own_request || each.path == sent.path);
    });
    return first != nullptr ? *first : sent;
  }

  const Trace& trace_;
  std::map<EventId, const Attempt*> successes_;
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
  if ((mask_of(seen.what) & pause_changes) != 0) return see_pause_change(seen, world);
  if (seen.what != OccurrenceKind::sent) {
    see_arrival(seen, world);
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

void SlowRequestMeter::add_member(const RequestId& request, std::uint32_t trace,
                                  const RequestId& parent) {
  members_[request] = {trace, parent};
  traces_[trace].requests.push_back(request);
}

void SlowRequestMeter::hear(const StatedFact& heard) {
  const Called& called = heard.fact->get<Called>();
  const Member* parent = members_.find(called.parent);
  if (parent != nullptr && members_.find(called.request) == nullptr)
    add_member(called.request, parent->trace, called.parent);
}

void SlowRequestMeter::line(const HistoryLine& line) {
  line.invocation ? begin_trace(*line.operation) : end_trace(*line.operation, line.event);
}

void SlowRequestMeter::begin_trace(const ClientOperation& op) {
  const std::uint32_t trace = traces_.acquire();
  // The parts of a request have successive numbers.
  RequestId part = op.request;
  for (std::uint32_t i = 0; i < run_.scenario.workload->fan_out; ++i, ++part.sequence)
    add_member(part, trace, part);
}

void SlowRequestMeter::end_trace(const ClientOperation& op, EventId step) {
  const Member* own = members_.find(op.request);
  if (own == nullptr) return;
  Trace& trace = traces_[own->trace];
  traces_.release(own->trace);
  const Duration latency = op.returned - op.invoked;
  if (op.succeeded() && op.invoked >= measured_from_ &&
      may_be_among_slowest(latency, op.returned)) {
    Bucket& sums = buckets_[Histogram::bucket_around(latency).first];
    ++sums.count;
    Walk(trace, pauses_, op.returned, sums).explain_stay(op.client, nullptr, op.invoked, step, {});
  }
  for (const RequestId& each : trace.requests) members_.take(each);
  trace.requests.clear();
  trace.attempts.clear();
}

// Counts a success. A walk is costly, so it is left out if enough slower requests have come: four
// times as many as the slowest 1 % of the whole run will have at the rate so far.
bool SlowRequestMeter::may_be_among_slowest(Duration latency, Time now) {
  constexpr std::uint64_t successes_per_bound = 1024, walked_one_in = 25;
  latencies_.record(latency);
  if (latencies_.count() % successes_per_bound == 0) {
    const auto passed = static_cast<std::uint64_t>(now.ns) + 1;
    const std::uint64_t walked =
        std::max(static_cast<std::uint64_t>(run_.scenario.length().ns), passed) / walked_one_in;
    const Ratio skipped{passed - std::min(walked, passed), passed};
    least_walked_ns_ = Histogram::bucket_around(latencies_.quantile(skipped)).first;
  }
  return static_cast<std::uint64_t>(latency.ns) >= least_walked_ns_;
}

void SlowRequestMeter::see_request_sent(const Occurrence& seen, const World& world) {
  const Pool<Request>& requests = world.pools().requests();
  const RequestId request = requests[seen.payload.slot].id;
  Member* member = members_.find(request);
  if (member == nullptr) return;
  std::vector<Attempt>& attempts = traces_[member->trace].attempts;
  const auto index = static_cast<std::uint32_t>(attempts.size());
  (member->last_copy == none ? member->first_copy : attempts[member->last_copy].next_copy) = index;
  member->last_copy = index;
  attempts.push_back({.request = request,
                      .parent = request.client == seen.node ? member->parent : request,
                      .sender = seen.node,
                      .path = requests.path(seen.payload.slot),
                      .first_copy = member->first_copy,
                      .there = hop_of(seen)});
}

// An answer belongs to a copy of its request that has arrived and is not answered yet. A store may
// answer from another node than it was asked at, and without the ticket, so the closest match
// counts. Among equal copies, that is the one which the server has held for as long as it says.
void SlowRequestMeter::see_answer_sent(const Occurrence& seen, const World& world) {
  const Answer& answer = world.pools().answers()[seen.payload.slot];
  const Member* member = members_.find(answer.request);
  if (member == nullptr) return;
  const ReturnPath path = world.pools().path_of(seen.payload);
  const auto mismatch = [&](const Attempt& each) {
    const Duration error = answer.header.held - (seen.at - each.there.received);
    return std::tuple(each.there.receiver != seen.node, each.incarnation != seen.incarnation,
                      each.path != path, std::max(error, -error));
  };
  std::vector<Attempt>& attempts = traces_[member->trace].attempts;
  Attempt* best = nullptr;
  for (std::uint32_t at = member->first_copy; at != none; at = attempts[at].next_copy) {
    Attempt& each = attempts[at];
    const bool shares_an_end = each.there.receiver == seen.node || each.sender == seen.peer;
    if (each.there.received > seen.at || each.back.receiver || !shares_an_end) continue;
    if (best == nullptr || mismatch(each) < mismatch(*best)) best = &each;
  }
  if (best == nullptr) return;
  best->queued = answer.header.queued;
  best->back = hop_of(seen);
}

SlowRequestMeter::Hop SlowRequestMeter::hop_of(const Occurrence& sent) {
  const std::span arrivals = std::span(sent.delivery->at).first(sent.delivery->arrivals);
  return {.message = sent.message,
          .sent_in = sent.cause,
          .sent = sent.at,
          .due = arrivals.empty() ? Time::max() : std::ranges::min(arrivals),
          .receiver = sent.peer};
}

// Takes the first arrival of a message at its process, or at a machine that has to hold it up.
void SlowRequestMeter::see_arrival(const Occurrence& seen, const World& world) {
  const Answer* answer = seen.payload.type == Pools::answer_type
                             ? &world.pools().answers()[seen.payload.slot]
                             : nullptr;
  if (answer == nullptr && seen.payload.type != Pools::request_type) return;
  const Member* member = members_.find(
      answer != nullptr ? answer->request : world.pools().requests()[seen.payload.slot].id);
  if (member == nullptr) return;
  Hop Attempt::* const way = answer != nullptr ? &Attempt::back : &Attempt::there;
  Attempt* attempt = traces_[member->trace].find_copy(
      member->first_copy, [&](const Attempt& each) { return (each.*way).message == seen.message; });
  if (attempt == nullptr || (attempt->*way).received != Time::max()) return;
  if (seen.what == OccurrenceKind::held_up) {
    (attempt->*way).due = seen.at;
    return;
  }
  (attempt->*way).received = seen.at;
  if (answer == nullptr) attempt->incarnation = seen.incarnation;
  if (answer != nullptr && answer->response.outcome == Outcome::ok)
    attempt->succeeded_in = seen.event;
}

SlowRequests SlowRequestMeter::finish(const Scenario& scenario) const {
  SlowRequests slowest;
  HashMap<Part, Wide> sums;
  const std::uint64_t wanted = (latencies_.count() + 99) / 100;
  for (auto at = buckets_.rbegin(); at != buckets_.rend() && slowest.count < wanted; ++at) {
    const Bucket& bucket = at->second;
    const std::uint64_t taken =
        slowest.count + bucket.count > 2 * wanted ? wanted - slowest.count : bucket.count;
    slowest.count += taken;
    for (const auto& [part, nanoseconds] : bucket.nanoseconds)
      sums[part] += nanoseconds * taken / bucket.count;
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
