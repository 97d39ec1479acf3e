// Measures inference as its clients see it, and the state of the servers.
//
// A failed request misses the objective, and ranks above all others in the times. A request
// that is open at the end counts, with its times so far, if it can no longer meet the objective.
//
// Only the first token and the last travel as messages. The longest gap of an answer is therefore
// the longest of three times: the longest gap at the server that finished it, a pause of that
// server, and the time between the first token and the last in which that server did not stream
// (the transfer to a decode pool and its queue, or a failed attempt).
#include "sim/protocol/checking/meter.h"

#include <map>

#include "algorithms/balancing/inference/facts.h"
#include "algorithms/balancing/inference/prompt.h"
#include "sim/base/rounded.h"
#include "sim/measure/histogram.h"
#include "sim/protocol/checking/fault_timeline.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast::balancing::inference_meter {
namespace {

constexpr MetricUnit duration = MetricUnit::duration;
constexpr MetricInfo first_token[] = {
    {"first_token_mean", duration, "The mean time to the first token (TTFT)."},
    {"first_token_p50", duration, "The median time to the first token."},
    {"first_token_p99", duration, "The 99th percentile of the time to the first token."}};
constexpr MetricInfo between_tokens[] = {
    {"between_tokens_mean", duration,
     "The mean time between the tokens of an answer (TPOT), averaged over the answers."},
    {"between_tokens_p50", duration, "The median TPOT of the answers."},
    {"between_tokens_p99", duration, "The 99th percentile of the TPOT of the answers."}};
constexpr MetricInfo longest_gap{
    "longest_gap", duration,
    "The longest time for which any answer stood still after its first token."};
constexpr MetricInfo longest_gap_p99{"longest_gap_p99", duration,
                                     "The 99th percentile of the longest gaps of the answers."};
constexpr MetricInfo request_mean{"request_mean", duration,
                                  "The mean time to the last token, after the warm-up."};
constexpr MetricInfo within_objective{
    "within_objective",
    MetricUnit::share,
    "Requests that met the objective. Failed and overdue requests miss it.",
    {},
    /*higher_is_better=*/true};
constexpr MetricInfo goodput{"goodput", MetricUnit::number,
                             "Requests per second that ended within the objective.", "per second",
                             /*higher_is_better=*/true};
constexpr MetricInfo tokens_per_second{"tokens_per_second",
                                       MetricUnit::count,
                                       "Tokens per second in complete answers.",
                                       {},
                                       /*higher_is_better=*/true};
constexpr MetricInfo cache_hit_rate{"cache_hit_rate",
                                    MetricUnit::share,
                                    "Prompt tokens that were found in the cache.",
                                    {},
                                    /*higher_is_better=*/true};
constexpr MetricInfo busy_share{"busy_share", MetricUnit::share,
                                "The time in which a server runs a step, however small its batch."};
constexpr MetricInfo busiest_server{
    "busiest_server", MetricUnit::share,
    "The largest share of the prompts that one server has computed."};
constexpr MetricInfo preemptions{"preemptions", MetricUnit::count,
                                 "Running requests that lost their blocks."};

class InferenceMeter final : public Meter {
 public:
  explicit InferenceMeter(std::span<const Group> groups)
      : measured_from_(groups.back().measured_from) {
    for (const Group& group : groups) {
      if (group.algorithm == "inference_server") servers_ += group.nodes.size();
      node_count_ += static_cast<std::uint32_t>(group.nodes.size());
      is_finite_ = is_finite_ || group.has_finite_workload;
    }
  }

  void subscribe(Subscriptions& to) override {
    to.subscribe<ObjectiveSet, Invoked, FirstTokenSeen, Returned, Prefilled, Preempted, Streamed,
                 DecodeRequested, BusySet>(this);
    to.faults(this);
  }

  void on(const ObjectiveSet& objective, const StatedFact& heard) {
    objective_ = objective;
    objective_.from = std::max(objective.from, measured_from_);
    nodes_[heard.node].is_client = true;
  }
  void on(const Invoked& f, const StatedFact& heard) {
    Node& node = nodes_[heard.node];
    if (!node.is_client) return;
    while (node.open.size() <= f.request.session) node.open.emplace_back();
    node.open[f.request.session] = {heard.at, Time::max(), f.expected, f.request};
    ++unanswered_;
  }
  void on(const FirstTokenSeen& f, const StatedFact& heard) {
    if (Open* open = find(f.request)) open->first = heard.at;
  }
  void on(const DecodeRequested& f, const StatedFact&) { calls_[f.call] = f.request; }
  void on(const Streamed& f, const StatedFact& heard) {
    const auto call = calls_.extract(f.request);
    const RequestId request = call ? call.mapped() : f.request;
    Open* open = find(request);
    if (open == nullptr || open->request != request) return;
    open->server = heard.node;
    open->streamed = f.time;
    open->longest_gap = f.longest_gap;
  }
  void on(const Returned& f, const StatedFact& heard) {
    Open* found = find(f.request);
    if (found == nullptr) return;
    const Open open = std::exchange(*found, {});
    --unanswered_;
    last_return_ = heard.at;
    if (heard.at < objective_.from) return;
    if (f.outcome != Completion::ok) return record_failure(open);
    record(open, heard.at);
    const Duration stood = has_gaps(open) ? standstill(open, heard.at) : Duration{};
    if (has_gaps(open)) longest_.record(stood);
    tokens_ += static_cast<std::uint64_t>(open.answer);
    good_ += meets_objective(open, heard.at) && stood <= objective_.longest_gap;
  }
  void on(const Prefilled& f, const StatedFact& heard) {
    if (heard.at < objective_.from) return;
    prompt_tokens_ += f.prompt;
    cached_tokens_ += f.cached;
    ++prompts_;
    max_prompts_ = std::max(max_prompts_, ++nodes_[heard.node].prompts);
  }
  void on(const Preempted&, const StatedFact& heard) {
    preemptions_ += heard.at >= objective_.from;
  }
  void on(const BusySet& f, const StatedFact& heard) {
    rest(nodes_[heard.node], heard.at);
    if (f.busy) nodes_[heard.node].busy_since = heard.at;
  }
  void on_fault(const FaultPeriod& fault, Time) override {
    if (fault.target == FaultTarget::pause && !fault.is_open())
      nodes_[fault.node].pauses.push_back({fault.from, fault.until});
  }
  void crashed(NodeId node, Time at) override { close(nodes_[node], at); }

  void report(MetricValues& out, Time ended) override {
    // Rates refer to the time in which the workload ran.
    if (is_finite_ && unanswered_ == 0) ended = last_return_;
    if (ended <= objective_.from) return;
    for (std::uint32_t node = 1; node <= node_count_; ++node) close(nodes_[NodeId{node}], ended);
    const auto span = static_cast<Wide>((ended - objective_.from).ns);
    out.set(within_objective, good_, whole_.count());
    out.set(goodput, Wide{good_} * 1'000'000'000, span);
    summarise(first_, first_token, out);
    summarise(between_, between_tokens, out);
    if (longest_.count() > 0) {
      out.set(longest_gap, longest_.quantile({1, 1}));
      out.set(longest_gap_p99, longest_.quantile({99, 100}));
    }
    if (whole_.count() > 0) out.set(request_mean, mean_of_successes(whole_));
    out.set(tokens_per_second, Wide{tokens_} * 1'000'000'000, span);
    out.set(cache_hit_rate, cached_tokens_, prompt_tokens_);
    out.set(busy_share, busy_, span * servers_);
    out.set(busiest_server, max_prompts_, prompts_);
    out.set(preemptions, preemptions_);
  }

  void tell(Findings& findings, Time) const override {
    if (whole_.count() == 0) return;
    findings.add("objective_share",
                 {"{} of the requests met the objective: the first token within {}, {} "
                  "between tokens, and no gap over {}",
                  share_text(good_, whole_.count()), rounded(objective_.first_token),
                  rounded(objective_.between_tokens), rounded(objective_.longest_gap)});
    if (objective_.from == measured_from_) return;
    findings
        .add("warmup_left_out",
             {"That share and the measured values leave out the warm-up until {}; the "
              "latency begins earlier",
              objective_.from})
        .with("until", objective_.from);
  }

 private:
  struct Open {
    Time sent;
    Time first;               // Time::max() until the first token
    std::int64_t answer = 0;  // tokens; 0: the session has no open request
    RequestId request;
    NodeId server = {};  // this and the next two: from the latest Streamed
    Duration streamed = {};
    Duration longest_gap = {};
  };
  struct Pause {
    Time from;
    Time until;
  };
  struct Node {
    bool is_client = false;
    std::vector<Open> open;  // by session
    Time busy_since = Time::max();
    std::uint64_t prompts = 0;
    std::vector<Pause> pauses;
  };

  Open* find(RequestId request) {
    std::vector<Open>& open = nodes_[request.client].open;
    return request.session < open.size() ? &open[request.session] : nullptr;
  }
  static bool has_gaps(const Open& open) { return open.first != Time::max() && open.answer > 1; }
  static Duration gap(const Open& open, Time last) {
    return (last - open.first) / (open.answer - 1);
  }
  Duration standstill(const Open& open, Time last) {
    Duration longest = std::max(open.longest_gap, last - open.first - open.streamed);
    if (!open.server) return longest;
    for (const Pause& pause : nodes_[open.server].pauses)
      longest = std::max(longest, std::min(pause.until, last) - std::max(pause.from, open.first));
    return longest;
  }

  bool meets_objective(const Open& open, Time last) const {
    return std::min(open.first, last) - open.sent <= objective_.first_token &&
           (!has_gaps(open) || gap(open, last) <= objective_.between_tokens);
  }
  void record(const Open& open, Time last) {
    first_.record(std::min(open.first, last) - open.sent);
    if (has_gaps(open)) between_.record(gap(open, last));
    whole_.record(last - open.sent);
  }
  void record_failure(const Open& open) {
    open.first == Time::max() ? first_.record_failures(1) : first_.record(open.first - open.sent);
    between_.record_failures(has_gaps(open));
    longest_.record_failures(has_gaps(open));
    whole_.record_failures(1);
  }
  static Duration mean_of_successes(const Histogram& times) {
    return times.quantile({1, times.count()}) == Duration::max() ? Duration::max() : times.mean();
  }
  void rest(Node& node, Time at) {
    const Time since = std::max(std::exchange(node.busy_since, Time::max()), objective_.from);
    if (since < at) busy_ += static_cast<Wide>((at - since).ns);
  }
  void close(Node& node, Time at) {
    rest(node, at);
    for (Open& open : node.open) {
      if (open.answer == 0 || at < objective_.from || meets_objective(open, at)) continue;
      // The gap of an unfinished answer is a lower bound, and counts only if it is too long
      // already.
      if (has_gaps(open) && gap(open, at) <= objective_.between_tokens) open.answer = 1;
      record(open, at);
    }
    node.open.clear();
  }
  static void summarise(const Histogram& times, const MetricInfo (&metrics)[3], MetricValues& out) {
    if (times.count() == 0) return;
    out.set(metrics[0], mean_of_successes(times));
    out.set(metrics[1], times.quantile({1, 2}));
    out.set(metrics[2], times.quantile({99, 100}));
  }

  Time measured_from_;
  ObjectiveSet objective_;
  PerNode<Node> nodes_;
  std::map<RequestId, RequestId> calls_;  // see DecodeRequested
  std::uint32_t node_count_ = 0;
  bool is_finite_ = false;
  std::uint64_t unanswered_ = 0;
  Time last_return_;
  std::uint64_t servers_ = 0;
  Histogram first_, between_, longest_, whole_;
  std::uint64_t good_ = 0, tokens_ = 0, prompt_tokens_ = 0, cached_tokens_ = 0;
  std::uint64_t prompts_ = 0, max_prompts_ = 0, preemptions_ = 0;
  Wide busy_ = 0;
};

const RegisterMeter<InferenceMeter> registered(
    {"inference_server"},
    {within_objective, goodput, first_token[0], first_token[1], first_token[2], between_tokens[0],
     between_tokens[1], between_tokens[2], longest_gap, longest_gap_p99, request_mean,
     tokens_per_second, cache_hit_rate, busy_share, busiest_server, preemptions});

}  // namespace
}  // namespace ballast::balancing::inference_meter
