#include "sim/extensions/observability/diagnosis/reruns.h"

#include <algorithm>
#include <array>
#include <utility>

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/extensions/observability/diagnosis/collector.h"
#include "sim/extensions/observability/diagnosis/fault_experiment.h"
#include "sim/trials/interval.h"

namespace ballast::diagnosis {
namespace {

std::vector<Place> places_of(const Selector& selector, const Telemetry& telemetry) {
  std::vector<Place> places;
  for (const NodeId node : nodes_of(selector)) {
    const Place place = telemetry.place_of(node);
    if (places.empty() || places.back() != place) places.push_back(place);
  }
  return places;
}

// A fault lies at the smallest set of nodes that it names, such as the minority of a partition.
std::vector<Place> places_of(FaultAction action, const Telemetry& telemetry) {
  if (properties_of(action).needs == FaultNeeds::clients) return {telemetry.clients()};
  const Selector* fewest = nullptr;
  for_each_selector(action, [&](const Selector& selector) {
    if (selector.parts.empty()) return;
    if (fewest == nullptr || selector.parts.size() < fewest->parts.size()) fewest = &selector;
  });
  if (fewest == nullptr || action.is<LinksOnly>()) return {telemetry.network()};
  return places_of(*fewest, telemetry);
}

// Sets the places and the text of a test.
void locate(const Fault& fault, const Telemetry& telemetry, FaultTest& test) {
  test.places = places_of(fault.action, telemetry);
  const std::string places = places_text(test.places, telemetry);
  std::string& text = test.text;
  text = properties_of(fault.action).phrase;
  if (text.empty()) text = "the fault \"" + std::string(test.kind) + "\" hit {}";
  text.replace(text.find("{}"), 2, places);
  // A partition that leaves other servers alone lies at both of its sides.
  if (const auto* split = fault.action.get_if<Partition>(); split && split->groups.size() == 2) {
    const std::vector<Place> left = places_of(split->groups[0], telemetry);
    const std::vector<Place> right = places_of(split->groups[1], telemetry);
    if (left.size() + right.size() < telemetry.servers) {
      text = "a partition separated " + places_text(left, telemetry) + " from " +
             places_text(right, telemetry);
      test.places = left;
      for (const Place place : right) test.places.push_back(place);
    }
  }
  if (fault.lasts) text += " for " + rounded(*fault.lasts);
  text += " at " + to_brief_text(fault.at);
}

std::size_t rank_of(const FaultTest& test, const Ranking& ranking) {
  std::size_t rank = 0;
  for (const Suspect& suspect : ranking.suspects) {
    if (std::count(test.places.begin(), test.places.end(), suspect.place) > 0) break;
    ++rank;
  }
  return rank;
}

Scenario variant_of(const Scenario& happened, const FaultTest& test, bool with) {
  Scenario variant = happened;
  variant.faults.clear();
  for (std::size_t i = 0; i < happened.faults.size(); ++i) {
    if (i == test.fault ? !with : test.alone) continue;
    Fault fault = happened.faults[i];
    // Event numbers mean nothing once the run differs. A nanosecond keeps the fault behind the
    // event that triggered it.
    if (i > test.fault || test.alone) {
      fault.after_event.reset();
      fault.at += Duration{1};
    }
    variant.faults.push_back(fault);
  }
  return variant;
}

// Runs pairs of scenarios that differ in the fault of a test.
class Pairs {
 public:
  Pairs(const FaultTest& test, const Scenario& happened, const Question& question, WorkerPool& pool)
      : experiment_{variant_of(happened, test, true), variant_of(happened, test, false),
                    *happened.faults[test.alone ? 0 : test.fault].after_event},
        interval_(question.telemetry.interval),
        pool_(pool) {}

  // The measure of each run with the fault, and without it. Runs further pairs up to `count`.
  template <class Measure>
  const std::vector<std::array<std::uint64_t, 2>>& first(std::uint64_t count, Measure measure) {
    const std::size_t done = results_.size();
    results_.resize(static_cast<std::size_t>(count));
    pool_.run_all(2 * (results_.size() - done), [&](std::size_t i) {
      SymptomCollector collector(experiment_.with_fault, interval_);
      const std::size_t pair = done + i / 2;
      experiment_.rerun(pair, /*has_fault=*/i % 2 == 0, collector);
      results_[pair][i % 2] = measure(collector.telemetry());
    });
    return results_;
  }

 private:
  FaultExperiment experiment_;
  Duration interval_;
  WorkerPool& pool_;
  std::vector<std::array<std::uint64_t, 2>> results_;
};

// Counts the bad requests of the whole incident in ten pairs, unless two show no great difference.
void test_amplifier(FaultTest& test, const Scenario& happened, const Question& question,
                    WorkerPool& pool) {
  const auto count_bad = [&](const Telemetry& other) {
    return static_cast<std::uint64_t>(std::ranges::count_if(other.requests, [&](const auto& each) {
      return each.begun >= question.incident.from && question.objective.is_missed(each, other.end);
    }));
  };
  Pairs pairs(test, happened, question, pool);
  for (const std::uint64_t count : {2U, 10U}) {
    std::uint64_t with = 0, without = 0, worse = 0, better = 0;
    for (const auto& [bad_with, bad_without] : pairs.first(count, count_bad)) {
      with += bad_with;
      without += bad_without;
      worse += bad_with > bad_without;
      better += bad_with < bad_without;
    }
    if (with <= 2 * without) return;
    if (!failure_rates_differ(worse, 1, better, 1)) continue;
    test.is_amplifier = true;
    test.bad_with = with / count;
    test.bad_without = without / count;
  }
}

// Whether the fault began before the requests did, and lasted into an incident that came later.
bool held_throughout(const Fault& fault, const Question& question) {
  const Telemetry& telemetry = question.telemetry;
  const Time start = telemetry.requests.empty() ? Time{} : telemetry.requests.front().begun;
  return fault.at <= start + telemetry.interval &&
         question.incident.from >= start + telemetry.interval * 5 &&
         (!fault.lasts || saturating_add(fault.at, *fault.lasts) >= question.incident.evident);
}

void run_pairs(FaultTest& test, const Scenario& happened, const Question& question,
               std::uint64_t most, WorkerPool& pool) {
  const auto shows = [&](const Telemetry& other) -> std::uint64_t {
    return recurs(question.incident, other, question.objective);
  };
  Pairs pairs(test, happened, question, pool);
  std::uint64_t both = 0;
  // A fault that makes no difference in the first ten pairs gets no more.
  for (const std::uint64_t count : {std::min<std::uint64_t>(most, 10), most}) {
    test.pairs = count;
    test.with = test.without = both = 0;
    for (const auto& [with, without] : pairs.first(count, shows)) {
      test.with += with;
      test.without += without;
      both += with * without;
    }
    if (test.with == both) break;
  }
  test.confirmed = test.without * 2 <= test.with &&
                   failure_rates_differ(test.with - both, 1, test.without - both, 1);
}

}  // namespace

std::string places_text(const std::vector<Place>& places, const Telemetry& telemetry) {
  std::string text;
  for (std::size_t i = 0; i < places.size(); ++i) {
    if (i > 0) text += i + 1 == places.size() ? " and " : ", ";
    text += (places[i] < telemetry.servers ? "" : "the ") + telemetry.label(places[i]);
  }
  return text;
}

Confirmation confirm(const Scenario& scenario, const RunOutcome& outcome, const Question& question,
                     std::uint64_t pairs, WorkerPool& pool) {
  const Telemetry& telemetry = question.telemetry;
  Confirmation result;
  std::vector<FaultTest>& tests = result.tests;
  Scenario happened = scenario;
  happened.faults.clear();
  happened.statistics.reset();  // would end a run when its metrics are precise
  happened.end_at(telemetry.start_of(telemetry.interval_of(question.incident.evident) + 11) -
                  Time{});
  result.until = Time{} + happened.duration;
  for (const FaultRecord& each : outcome.faults) {
    if (!each.fired) continue;
    if (each.fault.at > question.incident.evident) {
      ++result.later;
      continue;
    }
    FaultTest test{happened.faults.size(), name_of(each.fault.action)};
    locate(each.fault, telemetry, test);
    happened.faults.push_back(each.fault);
    // Of two faults at the same place, the later one is tested first.
    auto at = tests.begin();
    const std::size_t rank = rank_of(test, question.ranking);
    while (at != tests.end() && rank_of(*at, question.ranking) < rank) ++at;
    tests.insert(at, test);
    if (tests.size() > Confirmation::max_tested) tests.pop_back();
  }
  result.untested = happened.faults.size() - tests.size();
  const auto confirms_any = [&](std::vector<FaultTest>& these, bool alone) {
    bool any = false;
    for (FaultTest& test : these) {
      test.alone = alone;
      run_pairs(test, happened, question, pairs, pool);
      any = any || test.confirmed;
    }
    return any;
  };
  if (!confirms_any(tests, false) && tests.size() >= 2) {
    std::vector<FaultTest> singly = tests;
    if (confirms_any(singly, true)) tests.swap(singly);
  }
  const auto is_trigger = [&](const FaultTest& test) {
    return test.confirmed && !held_throughout(happened.faults[test.fault], question);
  };
  if (!question.ranking.has_surge && std::ranges::none_of(tests, is_trigger)) return result;
  Scenario whole = scenario;
  whole.faults = happened.faults;
  whole.statistics.reset();
  whole.end_at(std::max(question.incident.until, result.until) - Time{});
  for (FaultTest& test : tests) {
    if (test.alone || is_trigger(test)) continue;
    test.is_condition = std::exchange(test.confirmed, false);
    if (!test.is_condition) test_amplifier(test, whole, question, pool);
  }
  return result;
}

}  // namespace ballast::diagnosis
