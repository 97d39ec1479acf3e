// Picks the outages that a reader should know of, and notes what happened during each.
#include <algorithm>

#include "sim/explain/explanation.h"
#include "sim/run/explainer.h"

namespace ballast {
namespace {

// Visits the sets to which a request belongs, except that of all requests.
void for_each_set(const ClientOperation& op, const RequestClasses& classes, const auto& visit) {
  using Kind = RequestSet::Kind;
  if (is_write(op.operation)) visit(RequestSet{Kind::writes});
  visit(RequestSet{Kind::operation, static_cast<std::uint64_t>(op.operation)});
  if (const auto shard = classes.class_of(op.operation, op.key).shard)
    visit(RequestSet{Kind::shard, *shard});
  visit(RequestSet{Kind::client, op.client.value});
}

// A request belongs to an outage if it began in it, or was not overdue when the outage began. It
// may fail long after the end, and then says nothing about a later outage.
class FailedRequest {
 public:
  FailedRequest(const HistoryLine& line, Duration slowest_success)
      : began_(line.operation->invoked), overdue_at_(saturating_add(began_, slowest_success)) {}

  bool belongs_to(const Period& outage) const {
    return outage.from <= overdue_at_ && began_ < outage.to;
  }
  bool belongs_to_ongoing(const OutageTracker& outages) const {
    return belongs_to({outages.last_ended().to, Time::max()});
  }

 private:
  Time began_;
  Time overdue_at_;
};

// Tracks the outages that hit only the writes, one kind of operation, one shard or one client.
//
// Each of these sets has outages as measure/outages.h defines them. One is partial if other
// requests succeed meanwhile, too many for bad luck to explain it, and if no outage of the whole
// service makes up the greater part of it.
class PartialOutages {
 public:
  explicit PartialOutages(const Scenario& scenario) : request_classes_(scenario) {
    const std::optional<Workload>& workload = scenario.workload;
    if (!workload) return;
    if (workload->is_closed_loop()) closed_loop_clients_ = workload->clients;
    has_one_client_ = workload->clients == 1;
    has_one_operation_ =
        !workload->script && !workload->final_reads && operations_of(*workload).size() == 1;
  }

  // `service_outage` is the outage of the whole service that this line ends, or null.
  void record(const HistoryLine& line, const Outage* service_outage, Duration slowest_success) {
    if (service_outage != nullptr) note_service_outage(*service_outage);
    const RequestCounts after{total_counts_.begun + line.invocation,
                              total_counts_.succeeded + (line.what() == RequestEvent::succeeded)};
    for_each_set(*line.operation, request_classes_, [&](const RequestSet& set) {
      if (has_all_requests(set.kind)) return;
      RequestSetState& state = sets_[set];
      if (!state.outages.has_ongoing()) state.at_outage_start = total_counts_;
      if (const Outage* ended = state.outages.record(line.what(), line.at())) {
        keep_if_worst(set, *ended, total_counts_, state);
        state.at_outage_start = after;
        state.failures.clear();
      } else if (line.what() == RequestEvent::failed) {
        state.at_last_failure = after;
        const FailedRequest request(line, slowest_success);
        if (request.belongs_to_ongoing(state.outages)) ++state.failures[line.failure];
        if (state.worst && request.belongs_to(state.worst->outage))
          ++state.worst->failures[line.failure];
      }
    });
    total_counts_ = after;
  }

  // Returns the partial outage that hit the most requests, and prefers one in which some failed.
  // `service_outage` is the ongoing outage of the whole service. Call this once, at the end.
  std::optional<OutageReport> worst(Time now, const std::optional<Outage>& service_outage) {
    if (service_outage) note_service_outage(*service_outage);
    std::vector<std::pair<RequestSet, CandidateOutage>> found;
    for (auto& [set, state] : sets_) {
      if (const std::optional<Outage> ongoing = state.outages.ongoing(now))
        keep_if_worst(set, *ongoing, ongoing->to == now ? total_counts_ : state.at_last_failure,
                      state);
      // The test is repeated, because a streak is more likely to be chance in a longer run.
      if (state.worst && is_significant(*state.worst)) found.emplace_back(set, *state.worst);
    }
    if (found.empty()) return std::nullopt;
    const auto [set, worst] =
        std::ranges::max(found, {}, [](const auto& each) { return each.second.severity(); });
    OutageReport report{set, worst.outage, worst.failures, worst.during_outage.succeeded};
    for (const auto& [other, candidate] : found) {
      report.other_affected_sets += other != set && other.kind == set.kind &&
                                    candidate.outage.overlap(worst.outage) > Duration{};
    }
    return report;
  }

 private:
  // The requests of all sets together.
  struct RequestCounts {
    std::uint64_t begun = 0;
    std::uint64_t succeeded = 0;
  };
  struct CandidateOutage {
    Outage outage;
    RequestCounts during_outage;
    FailureCounts failures = {};
    // A client of a closed loop sends nothing while it waits, so its outage may have only one
    // request. This estimates how many it would have sent, from the mean of the other clients.
    std::uint64_t unsent_requests = 0;

    std::pair<bool, std::uint64_t> severity() const {
      return {outage.failures > 0, outage.requests + unsent_requests};
    }
  };
  struct RequestSetState {
    OutageTracker outages;
    RequestCounts at_outage_start;
    RequestCounts at_last_failure;
    FailureCounts failures;  // These belong to the ongoing outage.
    std::optional<CandidateOutage> worst;
  };

  // The outages of such a set are those of the whole service.
  bool has_all_requests(RequestSet::Kind kind) const {
    return kind == RequestSet::Kind::client ? has_one_client_
                                            : kind != RequestSet::Kind::shard && has_one_operation_;
  }

  void note_service_outage(const Outage& outage) {
    while (!longest_service_outages_.empty() &&
           longest_service_outages_.back().length() <= outage.length())
      longest_service_outages_.pop_back();
    longest_service_outages_.push_back(outage);
  }

  void keep_if_worst(const RequestSet& set, const Outage& outage, const RequestCounts& at_end,
                     RequestSetState& state) const {
    CandidateOutage candidate{outage,
                              {at_end.begun - state.at_outage_start.begun,
                               at_end.succeeded - state.at_outage_start.succeeded}};
    if (candidate.during_outage.succeeded == 0) return;
    if (set.kind == RequestSet::Kind::client && closed_loop_clients_ > 1 &&
        outage.pause == Duration{})
      candidate.unsent_requests = candidate.during_outage.succeeded / (closed_loop_clients_ - 1);
    if (state.worst && candidate.severity() <= state.worst->severity()) return;
    // An outage is not partial if the whole service was down for more than half of it.
    const auto service_outage =
        std::ranges::upper_bound(longest_service_outages_, outage.from, {}, &Outage::to);
    if (service_outage != longest_service_outages_.end() &&
        service_outage->overlap(outage) > outage.downtime() / 2)
      return;
    if (is_significant(candidate)) state.worst.emplace(candidate).failures = state.failures;
  }

  bool is_significant(const CandidateOutage& candidate) const {
    const std::uint64_t begun = candidate.during_outage.begun + candidate.unsent_requests;
    const std::uint64_t succeeded = candidate.during_outage.succeeded;
    const std::uint64_t streak = candidate.outage.requests + candidate.unsent_requests;
    const std::uint64_t unserved = std::max(streak, begun - std::min(begun, succeeded));
    return is_streak_significant(streak, unserved, begun, total_counts_.begun);
  }

  RequestClasses request_classes_;
  std::uint32_t closed_loop_clients_ = 0;
  bool has_one_client_ = false;
  bool has_one_operation_ = false;
  std::map<RequestSet, RequestSetState> sets_;
  RequestCounts total_counts_;
  // The outages of the whole service that no later one exceeds, in the order of time. The first
  // that ends after some moment is thus the longest since then.
  std::vector<Outage> longest_service_outages_;
};

// Whether requests failed in the outage. If it lasts to the end of the run, the open requests that
// are going to fail count too.
bool has_failures(const OutageReport& report, const MeasuredRun& run) {
  if (report.outage.failures > 0) return true;
  if (!report.outage.is_final) return false;
  const AvailabilityTally& open = run.requests.measured().open_requests().availability;
  return report.requests.kind == RequestSet::Kind::all ? run.requests.measured().is_down()
                                                       : open.good < open.all;
}

// See OutageReport::harm.
std::uint64_t harm_of(const OutageReport& report, const MeasuredRun& run) {
  const Workload& workload = *run.scenario.workload;
  const RequestSet::Kind kind = report.requests.kind;
  Wide part = report.outage.requests, whole = run.requests.measured().begun();
  if (workload.is_closed_loop() &&
      (kind == RequestSet::Kind::all || kind == RequestSet::Kind::client)) {
    part = static_cast<Wide>(report.outage.downtime().ns);
    whole = Wide{run.requests.measured().requests().throughput.ns} *
            (kind == RequestSet::Kind::client ? workload.clients : 1);
  }
  return MetricValue::quotient(MetricUnit::share, part, whole).value;
}

class Outages final : public Explainer, public RunListener {
 public:
  using Explainer::Explainer;
  static bool is_wanted(const RunView& run) {
    return run.is_recorded() && !run.scenario.has_template();
  }

  void line(const HistoryLine& line) override {
    const Outage* ended = line.what() == RequestEvent::succeeded ? &outages_.last_ended() : nullptr;
    if (line.operation->invoked >= run_.scenario.measured_from()) {
      const Duration slowest = measured_.requests().answered.max();
      partial_outages_.record(line, ended, slowest);
      if (line.what() == RequestEvent::failed) count_failure(line.failure, {line, slowest});
    }
    if (ended == nullptr) return;
    EndedOutage& longest = ended->is_first ? first_ : longest_later_;
    if (ended->downtime() > longest.outage.downtime()) longest = {*ended, failures_since_success_};
    failures_since_success_.clear();
  }

  OccurrenceMask wants() const override {
    return mask_of(OccurrenceKind::stated) | mask_of(OccurrenceKind::crashed) |
           mask_of(OccurrenceKind::booted);
  }
  void see(const Occurrence& seen, const World& /*world*/) override {
    keep_voters();
    last_seen_at_ = seen.at;
    if (seen.what != OccurrenceKind::stated) return;
    const auto* chunk = seen.fact->get_if<Downloaded>();
    if (chunk == nullptr) return;
    Download& download = downloads_[seen.node];
    const bool is_same_download = download.bytes > 0 && chunk->bytes > download.bytes;
    download = {{is_same_download ? download.period.from : seen.at, seen.at},
                chunk->bytes < chunk->size ? chunk->bytes : 0};
  }

  void end_duration(const MeasuredRun& run) override {
    keep_voters();
    const Time now = run.world.now();
    add(outages_.longest(now));
    // The wait for a service to boot must not hide what happened later.
    add(outages_.longest_after_first_success(now));
    if (run.requests.measured().is_down()) {
      add(outages_.ongoing(now));
      down_since_ = outages_.ongoing(now)->from;
      final_blockages_ = blockages_at(run, now, run.observer.voters());
    }
    if (const auto partial = partial_outages_.worst(now, outages_.ongoing(now)))
      reports_.push_back(*partial);
    for (OutageReport& each : reports_) observe(run, each);
    // Without clients, no outage shows that the service is down.
    for (const Failover& each : run.service.failovers()) {
      if (!run.scenario.workload && !each.is_complete)
        down_since_ = std::min(down_since_.value_or(Time::max()), each.from);
    }
  }

  void end_run(RunOutcome& outcome) override {
    Explanation& explanation = explanation_for(outcome);
    explanation.outages = std::move(reports_);
    explanation.down_since = down_since_;
    explanation.final_blockages = std::move(final_blockages_);
  }

 private:
  struct Download {
    Period period;
    std::uint64_t bytes = 0;  // This is 0 once the download is complete.
  };

  struct EndedOutage {
    Outage outage;
    FailureCounts failures;
  };

  void count_failure(const RequestFailure& failure, const FailedRequest& request) {
    if (request.belongs_to_ongoing(outages_)) ++failures_since_success_[failure];
    for (EndedOutage* each : {&first_, &longest_later_}) {
      if (request.belongs_to(each->outage)) ++each->failures[failure];
    }
  }

  // The voters change after the listeners have seen the occurrence that changes them.
  void keep_voters() {
    const std::uint64_t changes = run_.observer.connectivity_changes();
    if (std::exchange(connectivity_changes_, changes) != changes)
      voters_since_.insert_or_assign(last_seen_at_, run_.observer.voters());
  }

  void add(const std::optional<Outage>& outage) {
    const auto is_same = [&](const OutageReport& each) { return each.outage.from == outage->from; };
    if (!outage || std::ranges::any_of(reports_, is_same)) return;
    const EndedOutage& ended = outage->is_first ? first_ : longest_later_;
    reports_.push_back({{}, *outage, outage->is_final ? failures_since_success_ : ended.failures});
  }

  void observe(const MeasuredRun& run, OutageReport& report) const {
    const auto is_during = [&](const Period& each) {
      return each.overlap(report.outage) > Duration{};
    };
    report.outage.failures = 0;
    for (const auto& [failure, count] : report.failures) report.outage.failures += count;
    report.harm = harm_of(report, run);
    report.has_failures = has_failures(report, run);
    std::ranges::copy_if(run.service.failovers(), std::back_inserter(report.leaderless), is_during);
    report.is_worth_reporting = report.has_failures || !report.leaderless.empty();
    report.blockages = blockages_at(run, report.middle(),
                                    std::prev(voters_since_.upper_bound(report.middle()))->second);
    for (const auto& [node, download] : downloads_) {
      if (run.service.has_node(node) && is_during(download.period))
        report.downloads[node] = download.period;
    }
    const auto& [path, length, until] = run.world.counters().longest_hold;
    if (is_during({until - length, until}) && until <= report.outage.to &&
        run.service.has_node(path.from))
      report.tcp_backoff_until = until;
  }

  // It has taken each line before the listeners get it.
  const RequestTally& measured_ = run_.observer.metrics().measured();
  const OutageTracker& outages_ = measured_.outages();
  PartialOutages partial_outages_{run_.scenario};
  FailureCounts failures_since_success_;
  EndedOutage first_;
  EndedOutage longest_later_;
  std::map<NodeId, Download> downloads_;  // Has the latest of each node.
  std::map<Time, std::vector<Voters>> voters_since_{{Time{}, run_.observer.voters()}};
  std::uint64_t connectivity_changes_ = 0;
  Time last_seen_at_;

  std::vector<OutageReport> reports_;
  std::optional<Time> down_since_;
  std::vector<Blockage> final_blockages_;
};

const RegisterExplainer<Outages> outages_explainer(10);

}  // namespace

bool belongs_to(const ClientOperation& op, const RequestSet& set, const RequestClasses& classes) {
  bool belongs = set.kind == RequestSet::Kind::all;
  for_each_set(op, classes, [&](const RequestSet& each) { belongs |= each == set; });
  return belongs;
}

}  // namespace ballast
