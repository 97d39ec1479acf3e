// Builds the small run of a failure, in place of cutting down the large one.
//
// A pilot has no faults, and only the requests that the violation is about. One fault is then aimed
// at a weak spot of the pilot, or one of the original's faults is moved to the same distance from
// the subject. Pairs of faults come last. The result breaks the same promise, but perhaps by
// another fault, so a failure's folder also keeps the original.
#include <algorithm>
#include <ranges>
#include <set>

#include "sim/base/wide.h"
#include "sim/nemesis/variations.h"
#include "sim/run/metrics/failure_table.h"
#include "sim/sweep/shrink/passes.h"
#include "sim/sweep/shrink/pilot.h"

namespace ballast::shrinking {
namespace {

constexpr std::size_t max_pilots = 3;
constexpr std::size_t max_single_faults = 12;
constexpr std::size_t max_pairs = 44;
// The single faults begin with so many aimed ones, and then so many moved ones.
constexpr std::size_t first_aimed_faults = 3;
constexpr std::size_t first_moved_faults = 6;
// No wait in the small run is longer than so many timeouts.
constexpr std::int64_t reach_in_timeouts = 3;

using Faults = std::vector<Fault>;

bool ends_process(const Fault& fault) {
  return properties_of(fault.action).family == FaultFamily::restart && !fault.action.is<Restart>();
}

bool cuts_links(const Fault& fault) {
  const FaultAction& action = fault.action;
  return action.is<Isolate>() || action.is<Partition>() || action.is<Cut>() ||
         action.is<LinksOnly>() || action.is<Flap>();
}

// All times are those of the original run, until scenario_with() has placed them.
class SmallRun {
 public:
  explicit SmallRun(Search& search)
      : search_(search),
        outcome_(search.outcome()),
        base_(without_event_numbers(with_explicit_faults(search))),
        timeout_(inactivity_timeout_of(base_)),
        reach_(timeout_ * reach_in_timeouts),
        start_(outcome_.workload_start),
        subject_at_(outcome_.evidence.event ? outcome_.evidence.event->at
                                            : outcome_.subject_time()) {
    const Violation& violation = outcome_.violations.front();
    std::erase_if(base_.faults,
                  [&](const Fault& each) { return each.has_trigger() || each.at > violation.at; });
    if (has_script(base_) && !base_.workload->script->empty())
      start_ = base_.workload->script->front().at;
    request_at_ = anchor_ = start_ + reach_;
  }

  bool build() {
    // A race needs no fault, and its requests must stay together.
    const bool needs_faults =
        !base_.faults.empty() && !search_.try_change([&](Scenario& candidate) {
          candidate = base_;
          candidate.faults.clear();
        });
    if (!needs_faults || !fly_pilot()) return false;
    const Faults aimed = aimed_faults(), moved = ranked_faults();
    std::vector<Faults> trials = single_faults(aimed, moved);
    trials.append_range(pairs_of(aimed, moved));
    const Spacing spacing = search_.spacing();
    const auto candidate_at = [&](std::size_t i) -> std::optional<Scenario> {
      Scenario candidate = scenario_with(trials[i]);
      if (!spacing.allows(candidate)) return std::nullopt;
      pilot_->tie_to_event(candidate.faults);
      return candidate;
    };
    return search_.try_each(trials.size(), candidate_at).has_value();
  }

 private:
  // --- The requests ---

  // A stall needs requests until its deadline, so it keeps the whole workload.
  bool keeps_workload() const { return !base_.workload || outcome_.evidence.stall; }

  // Returns the sets of requests that the violation may be about, the likeliest first. An event
  // does not name its request, so that is the latest one of some operation.
  std::vector<std::vector<ClientOperation>> subject_requests() const {
    if (keeps_workload()) return {{}};
    if (!outcome_.evidence.requests.empty()) return {outcome_.evidence.requests};
    std::vector<ClientOperation> earlier = outcome_.requests;
    std::erase_if(earlier, [&](const ClientOperation& each) {
      return each.invoked > subject_at_ || (base_.has_template() && each.key == 0);
    });
    // A command that has failed is the subject itself.
    std::ranges::stable_partition(earlier, [&](const ClientOperation& each) {
      return each.outcome != Completion::fail || each.returned != subject_at_;
    });
    std::vector<std::vector<ClientOperation>> choices;
    std::set<Operation> operations;
    for (const ClientOperation& each : earlier | std::views::reverse) {
      if (choices.size() == max_pilots || !operations.insert(each.operation).second) continue;
      choices.push_back({each});
      // An earlier request opens the connections that the subject has found open.
      const auto first = std::ranges::find(earlier, each.operation, &ClientOperation::operation);
      if (!base_.has_template() && first->number != each.number)
        choices.back().insert(choices.back().begin(), *first);
    }
    return choices;
  }

  ScriptedOperation scripted(const ClientOperation& op, Time at) const {
    const bool is_start = base_.has_template();
    Command command = op.as_request().command;
    if (is_start) command.value = 0;
    ScriptedOperation each =
        ScriptedOperation::of(at, is_start ? 1 : op.client.value - base_.server_count(), command);
    if (!base_.has_pinned_clients()) each.server = is_start ? op.client : op.server;
    return each;
  }

  // Returns whether some pilot holds. It then has the requests of all trials.
  bool fly_pilot() {
    for (const std::vector<ClientOperation>& requests : subject_requests()) {
      requests_ = requests;
      const Scenario scenario = scenario_with({});
      pilot_.emplace(scenario, request_at_, outcome_.evidence.event);
      const Evaluation::Kind result = search_.evaluate(scenario, &*pilot_).kind;
      search_.count_trial();
      if (result != Evaluation::Kind::held && result != Evaluation::Kind::inconclusive) continue;
      if (!keeps_workload()) anchor_ = pilot_->subject_at().value_or(request_at_);
      if (keeps_workload() || pilot_->subject_at()) return true;
    }
    return false;
  }

  // --- The faults ---

  // The healing ends a fault at the latest.
  Time end_of(const Fault& fault) const {
    if (!has_duration(fault.action)) return fault.at;
    const Time healed = std::max(Time{} + base_.duration, fault.at + timeout_);
    return fault.lasts ? std::min(saturating_add(fault.at, *fault.lasts), healed) : healed;
  }

  // Returns the original's faults, with those first that are near the subject or the violation, and
  // long. A crash does its harm at once, whereas random delays and losses seldom do any.
  Faults ranked_faults() const {
    const Duration least = timeout_ / 4 + 1_ns;
    Faults faults = base_.faults;
    std::ranges::stable_sort(faults, {}, [&](const Fault& fault) {
      const auto distance_to = [&](Time at) {
        return std::max({fault.at - at, at - end_of(fault), Duration{}});
      };
      const Duration distance =
          std::min(distance_to(subject_at_), distance_to(outcome_.violations.front().at));
      const Duration weight = hits_messages_at_random(fault) ? least
                              : ends_process(fault)          ? reach_
                                                             : end_of(fault) - fault.at;
      constexpr WideSigned precision = 1000;
      return precision * (distance + least).ns / std::clamp(weight, least, reach_).ns;
    });
    return faults;
  }

  // Returns a fault of each family that the original has. No trial may bring a new way to
  // misbehave, so a crash is a power loss only if the original had one.
  std::vector<FaultAction> weapons() const {
    std::vector<FaultAction> actions;
    const auto is_power_loss = [](const Fault& each) {
      return each.action.is<Crash>() && !each.action.get<Crash>().refuse;
    };
    if (std::ranges::any_of(base_.faults, ends_process)) {
      Crash crash;
      crash.refuse = std::ranges::none_of(base_.faults, is_power_loss);
      actions.emplace_back(crash);
    }
    if (std::ranges::any_of(base_.faults, cuts_links)) actions.emplace_back(Isolate{});
    return actions;
  }

  bool may_be_hit(NodeId node) const {
    return node.value <= base_.server_count() &&
           !base_.find_group(group_name_of(node, base_))->is_spared;
  }

  // The user's own faults may only be moved.
  Faults aimed_faults() const {
    Faults faults;
    if (!search_.original().has_only_random_faults || !pilot_->subject_at()) return faults;
    for (const WeakSpot& spot : pilot_->weak_spots()) {
      for (const FaultAction& action :
           may_be_hit(spot.node) ? weapons() : std::vector<FaultAction>()) {
        Fault& fault = faults.emplace_back();
        fault.action = action;
        *nodes_option(fault.action) = Selector::of({spot.node});
        fault.at = subject_at_ + (spot.at - anchor_);
        fault.lasts = timeout_ * 2;
      }
    }
    return faults;
  }

  // Two faults are alike if they do the same to the same nodes, on the same side of the subject.
  std::vector<Faults> single_faults(const Faults& aimed, Faults moved) const {
    std::set<std::tuple<std::size_t, std::string, bool>> seen;
    std::erase_if(moved, [&](const Fault& each) {
      return !seen.emplace(each.action.index(), to_json(each.action), each.at < subject_at_).second;
    });
    Faults order;
    order.append_range(aimed | std::views::take(first_aimed_faults));
    order.append_range(moved | std::views::take(first_moved_faults));
    order.append_range(aimed | std::views::drop(first_aimed_faults));
    order.append_range(moved | std::views::drop(first_moved_faults));
    std::vector<Faults> trials;
    for (const Fault& each : order | std::views::take(max_single_faults)) trials.push_back({each});
    return trials;
  }

  // Follows an aimed fault by a crash of the subject's node, while that copes with the fault.
  std::vector<Faults> aimed_pairs(const Faults& aimed) const {
    const auto crash = std::ranges::find_if(aimed, ends_process);
    if (crash == aimed.end() || !may_be_hit(pilot_->subject_spot().node)) return {};
    std::vector<Faults> pairs;
    for (const Fault& first : aimed | std::views::take(first_aimed_faults * 2)) {
      Fault second = *crash;
      *nodes_option(second.action) = Selector::of({pilot_->subject_spot().node});
      if (to_json(second.action) == to_json(first.action)) continue;
      second.at = first.at + timeout_ * 3 / 2;
      second.lasts = timeout_;
      pairs.push_back({first, second});
    }
    return pairs;
  }

  // The best aimed fault takes part too, because it may do what a moved one did only by luck.
  std::vector<Faults> pairs_of(const Faults& aimed, Faults moved) const {
    std::vector<Faults> pairs = aimed_pairs(aimed);
    if (!aimed.empty()) moved.insert(moved.begin(), aimed.front());
    for (std::size_t second = 1; second < moved.size(); ++second) {
      for (std::size_t first = 0; first < second && pairs.size() < max_pairs; ++first)
        pairs.push_back({moved[first], moved[second]});
    }
    return pairs;
  }

  // --- The scenario ---

  // Maps the instants of the original to the small run. They keep their order, and each gap between
  // two of them keeps its length unless that is out of reach.
  std::map<Time, Time> placed(const std::set<Time>& instants) const {
    std::map<Time, Time> places{{subject_at_, anchor_}};
    const auto later = instants.upper_bound(subject_at_);
    Time last = subject_at_;
    for (const Time at : std::ranges::subrange(later, instants.end())) {
      places[at] = places[last] + std::min(at - last, reach_);
      last = at;
    }
    const std::ranges::subrange earlier(instants.begin(), later);
    const Duration longest =
        (anchor_ - start_) / std::max<std::int64_t>(std::ranges::distance(earlier), 1);
    last = subject_at_;
    for (const Time at : earlier | std::views::reverse) {
      places[at] = places[last] - std::min(last - at, longest);
      last = at;
    }
    return places;
  }

  // The requests up to the subject's own have fixed places, so that the pilot shows what they do. A
  // later one reads what they have left, and does so once more when the faults are over.
  std::vector<ScriptedOperation> script_for(const std::map<Time, Time>& places, Time end) const {
    const auto later =
        std::ranges::upper_bound(requests_, subject_at_, {}, &ClientOperation::invoked);
    const std::int64_t count = later - requests_.begin();
    std::vector<ScriptedOperation> script;
    for (std::int64_t i = 0; i < count; ++i) {
      const Time at = i + 1 == count ? request_at_ : start_ + reach_ / count * i;
      script.push_back(scripted(requests_[static_cast<std::size_t>(i)], at));
    }
    for (const ClientOperation& each : std::ranges::subrange(later, requests_.end()))
      script.push_back(scripted(each, places.at(each.invoked)));
    if (later != requests_.end() && requests_.back().operation == Operation::read)
      script.push_back(scripted(requests_.back(), end));
    return script;
  }

  Scenario scenario_with(Faults faults) const {
    std::set<Time> instants;
    for (const Fault& each : faults) instants.insert({each.at, end_of(each)});
    for (const ClientOperation& each : requests_) {
      if (each.invoked > subject_at_) instants.insert(each.invoked);
    }
    const std::map<Time, Time> places = placed(instants);
    for (Fault& each : faults) {
      if (has_duration(each.action))
        each.lasts = std::max(places.at(end_of(each)) - places.at(each.at), 1_ns);
      each.at = places.at(each.at);
      each.id.clear();
      each.optional = true;
    }
    std::ranges::stable_sort(faults, {}, &Fault::at);
    const Time end = places.rbegin()->second + timeout_;
    Scenario small = base_;
    small.faults = std::move(faults);
    small.duration = end + timeout_ - Time{};
    small.until.reset();
    small.budget.duration_events.reset();
    if (small.workload) small.workload->final_reads.reset();
    if (outcome_.evidence.stall) return small;
    small.has_random_faults = false;
    small.check.liveness.reset();
    small.check.quorum_liveness.reset();
    small.check.stable_leader.reset();
    if (small.workload) use_script(*small.workload, script_for(places, end));
    return small;
  }

  Search& search_;
  const RunOutcome outcome_;
  Scenario base_;
  const Duration timeout_;
  const Duration reach_;
  Time start_;  // The servers are ready then.
  const Time subject_at_;
  // In the small run, the subject's request begins at the first of these, and it happens at the
  // second.
  Time request_at_;
  Time anchor_;
  std::vector<ClientOperation> requests_;  // They stand in the order of their invocations.
  std::optional<Pilot> pilot_;
};

}  // namespace

bool build_small_run(Search& search) { return SmallRun(search).build(); }

}  // namespace ballast::shrinking
