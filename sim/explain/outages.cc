// Picks the outages that a reader should know of, and notes what happened during each.
#include <algorithm>

#include "sim/explain/explanation.h"
#include "sim/explain/partial_outages.h"
#include "sim/run/explainer.h"

namespace ballast {
namespace {

// Whether requests failed in the outage. If it lasts to the end of the run, the open requests that
// are going to fail count too.
bool has_failures(const OutageReport& report, const MeasuredRun& run) {
  if (report.outage.failures > 0) return true;
  if (!report.outage.is_final) return false;
  const AvailabilityTally& open = run.requests.all().open_requests().availability;
  return report.requests.kind == RequestSet::Kind::all ? run.requests.all().is_down()
                                                       : open.good < open.all;
}

// See OutageReport::harm.
std::uint64_t harm_of(const OutageReport& report, const MeasuredRun& run) {
  const Workload& workload = *run.scenario.workload;
  const RequestSet::Kind kind = report.requests.kind;
  Wide part = report.outage.requests, whole = run.observer.history().invoked_count();
  if (workload.is_closed_loop() &&
      (kind == RequestSet::Kind::all || kind == RequestSet::Kind::client)) {
    part = static_cast<Wide>(report.outage.downtime().ns);
    whole = Wide{run.requests.all().requests().throughput.ns} *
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
    const Outage* ended = outages_.record(line.what(), line.at());
    partial_outages_.record(line, ended);
    if (line.what() == RequestEvent::failed) ++failures_since_success_[line.failure];
    if (ended == nullptr || failures_since_success_.empty()) return;
    if (ended->is_first || outages_.longest_after_first_success(line.at())->from == ended->from)
      failures_by_outage_[ended->from] = failures_since_success_;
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
    if (run.requests.all().is_down()) {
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

  // The voters change after the listeners have seen the occurrence that changes them.
  void keep_voters() {
    const std::uint64_t changes = run_.observer.connectivity_changes();
    if (std::exchange(connectivity_changes_, changes) != changes)
      voters_since_.insert_or_assign(last_seen_at_, run_.observer.voters());
  }

  void add(const std::optional<Outage>& outage) {
    const auto is_same = [&](const OutageReport& each) { return each.outage.from == outage->from; };
    if (!outage || std::ranges::any_of(reports_, is_same)) return;
    reports_.push_back(
        {{},
         *outage,
         outage->is_final ? failures_since_success_ : failures_by_outage_[outage->from]});
  }

  void observe(const MeasuredRun& run, OutageReport& report) const {
    const auto is_during = [&](const Period& each) {
      return each.overlap(report.outage) > Duration{};
    };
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

  OutageTracker outages_;
  PartialOutages partial_outages_{run_.scenario};
  FailureCounts failures_since_success_;
  // Has the outages that were the longest when they ended. The key is the start.
  std::map<Time, FailureCounts> failures_by_outage_;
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
}  // namespace ballast
