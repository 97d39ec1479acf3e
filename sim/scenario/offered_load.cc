#include "sim/scenario/offered_load.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <variant>

#include "sim/base/mean.h"
#include "sim/base/text.h"
#include "sim/base/wide.h"
#include "sim/scenario/tiers.h"

namespace ballast {
namespace {

constexpr Wide milli_ns = Wide{1'000} * 1'000'000'000;

Wide milli_rate(const Rate& rate) {
  return milli_ns * rate.count / static_cast<std::uint64_t>(rate.per.ns);
}

// Requests of all clients, in thousandths per second; 0 where that depends on the answers.
Wide mean_rate(const Arrivals& arrivals) {
  if (const auto* poisson = std::get_if<Poisson>(&arrivals)) return milli_rate(poisson->rate);
  if (const auto* periodic = std::get_if<Periodic>(&arrivals)) return milli_rate(periodic->rate);
  if (const auto* bursts = std::get_if<Bursts>(&arrivals)) {
    const auto on = static_cast<std::uint64_t>(mean_of(bursts->on).ns);
    const auto off = static_cast<std::uint64_t>(mean_of(bursts->off).ns);
    if (on + off == 0) return 0;
    return (milli_rate(bursts->rate) * on + milli_rate(bursts->base_rate) * off) / (on + off);
  }
  return 0;
}

Wide offered_rate(const Workload& workload) {
  if (workload.script || workload.operations.total() == 0) return 0;
  return mean_rate(workload.arrivals) * workload.operations.work / workload.operations.total() *
         workload.fan_out;
}

// Adds up all groups, unless `only` lists some.
Wide total_capacity(const Scenario& scenario, const std::vector<const NodeGroup*>& only = {}) {
  Wide all = 0;
  std::uint32_t first = 1;
  for (const NodeGroup& group : scenario.groups) {
    if (only.empty() || std::ranges::count(only, &group) > 0) {
      for (const std::uint64_t capacity : group.capacities({first})) all += capacity;
    }
    first += group.count;
  }
  return all;
}

std::string per_second(Wide milli) {
  return fixed_point(static_cast<std::int64_t>(std::min<Wide>((milli + 50) / 100, 1'000'000'000)),
                     1);
}

struct OfferedLoad {
  Wide offered = 0;  // jobs, in thousandths per second
  Wide capacity = 0;
  std::string_view tier = {};  // This is empty unless services call each other.
  bool known() const { return offered > 0 && capacity > 0; }
};

// Returns the jobs that are addressed to the group, in thousandths per second. That is a lower
// bound: it leaves out the calls of groups that share a balancer, whose policy decides their
// shares. `known` remembers each group's result, because many paths may lead to it.
Wide rate_at(const NodeGroup& group, const Scenario& scenario,
             std::map<std::string_view, Wide>& known) {
  if (&group == &scenario.workload_target()) return offered_rate(*scenario.workload);
  const auto [entry, is_new] = known.try_emplace(group.name);
  Wide& rate = entry->second;
  if (!is_new) return rate;
  for (const NodeGroup& asked : scenario.groups) {
    const std::vector<const NodeGroup*> servers = scenario.serving_groups(asked);
    if (servers.size() != 1) continue;
    for (const Callee& each : servers.front()->callees()) {
      if (each.group != group.name) continue;
      const auto requests =
          static_cast<std::uint64_t>(std::min<Wide>(rate_at(asked, scenario, known), UINT64_MAX));
      rate += Wide{each.probability.of(requests)} * each.max_calls;
    }
  }
  return rate;
}

// A load below 1 would say little here, because workers that wait for calls lower the capacity.
OfferedLoad first_overloaded_tier(const Scenario& scenario) {
  std::map<std::string_view, Wide> known;
  for (const NodeGroup* tier : tiers_from(scenario, scenario.workload_target())) {
    const OfferedLoad load{rate_at(*tier, scenario, known),
                           total_capacity(scenario, scenario.serving_groups(*tier)), tier->name};
    if (load.known() && load.offered >= load.capacity) return load;
  }
  return {};
}

OfferedLoad offered_load(const Scenario& scenario) {
  if (!scenario.workload) return {};
  if (has_tiers(scenario)) return first_overloaded_tier(scenario);
  const Wide offered = offered_rate(*scenario.workload);
  return {offered, offered == 0 ? 0 : total_capacity(scenario)};
}

}  // namespace

Duration mean_gap(const Workload& workload) {
  const Wide rate = workload.script ? 0 : mean_rate(workload.arrivals) * workload.fan_out;
  return {rate == 0 ? 1'000'000 : static_cast<std::int64_t>(milli_ns / rate)};
}

std::string apply_load(Scenario& scenario) {
  if (!scenario.workload || !scenario.workload->load) return {};
  Workload& workload = *scenario.workload;
  const Ratio load = *workload.load;
  const std::string instead = "; give workload.arrivals a rate instead, such as \"50/s\"";
  if (workload.script) return "workload.load cannot be combined with a script";
  if (load.is_zero()) return "workload.load is 0; leave the workload out instead";
  if (workload.jobs) {
    return "workload.load cannot be combined with " + std::string(workload.jobs.name()) +
           ", where the capacity depends on the jobs" + instead;
  }
  if (has_tiers(scenario)) {
    return "workload.load cannot be combined with calls, where only `ballast curve` can tell the "
           "capacity" +
           instead;
  }
  const Wide capacity = total_capacity(scenario);
  if (capacity == 0) {
    return "workload.load is a share of what endpoints can serve, and the scenario has none" +
           instead;
  }
  if (workload.operations.work == 0) {
    return "workload.load counts jobs (operation work), and the clients ask for none" + instead;
  }
  // Requests in billionths per second.
  const Wide wanted = capacity * 1'000'000 / (Wide{workload.operations.work} * workload.fan_out) *
                      workload.operations.total() * load.numerator / load.denominator;
  const Wide mean = mean_rate(workload.arrivals);
  const auto usual_rate = []<class ArrivalProcess>(const ArrivalProcess&) {
    return mean_rate(ArrivalProcess{});
  };
  const bool has_usual_rate = mean == std::visit(usual_rate, workload.arrivals);
  // The two rates of bursts still give their proportion.
  if (!has_usual_rate && !std::holds_alternative<Bursts>(workload.arrivals)) {
    scenario.notes.push_back(
        {"no_effect", "the rate of workload.arrivals has no effect: workload.load replaces it",
         "workload.arrivals"});
  }
  const auto set = [](Rate& rate, Wide billionths) {
    constexpr Duration billion_seconds{std::int64_t{1'000'000'000} * 1'000'000'000};
    rate = Rate{static_cast<std::uint64_t>(std::min<Wide>(billionths, ~std::uint64_t{0})),
                billion_seconds}
               .reduced();
  };
  if (auto* poisson = std::get_if<Poisson>(&workload.arrivals)) {
    set(poisson->rate, wanted);
  } else if (auto* periodic = std::get_if<Periodic>(&workload.arrivals)) {
    set(periodic->rate, wanted);
  } else if (auto* bursts = std::get_if<Bursts>(&workload.arrivals); bursts && mean > 0) {
    for (Rate* rate : {&bursts->rate, &bursts->base_rate}) {
      const Wide milli = milli_rate(*rate);
      set(*rate, wanted / mean * milli + wanted % mean * milli / mean);
    }
  } else {
    return "workload.load sets the rate of poisson, periodic and bursts; these arrivals "
           "have no mean rate to set";
  }
  workload.load.reset();
  return {};
}

std::string load_of(const Scenario& scenario) {
  const OfferedLoad jobs = offered_load(scenario);
  if (!jobs.known()) return {};
  const auto load = static_cast<std::int64_t>(
      std::min<Wide>((jobs.offered * 100 + jobs.capacity / 2) / jobs.capacity, 1'000'000'000));
  const std::string place = jobs.tier.empty() ? "" : " of " + in_quotes(jobs.tier);
  return "the load" + place + " is " + fixed_point(load, 2) + ": " + per_second(jobs.offered) +
         " jobs a second are asked for and " + per_second(jobs.capacity) + " can be done";
}

bool does_traffic_follow_capacity(const Scenario& a, const Scenario& b) {
  const OfferedLoad x = offered_load(a), y = offered_load(b);
  const auto per_mille = [](const OfferedLoad& jobs) {
    return (jobs.offered * 1000 + jobs.capacity / 2) / jobs.capacity;
  };
  return a.open_keys.rate && b.open_keys.rate && x.known() && y.known() && x.offered != y.offered &&
         x.capacity != y.capacity && per_mille(x) == per_mille(y);
}

std::optional<Note> overload_warning(const Scenario& scenario) {
  const OfferedLoad jobs = offered_load(scenario);
  if (!jobs.known() || jobs.offered < jobs.capacity) return std::nullopt;
  return Note("overload", load_of(scenario) + ", so that queues grow until requests fail");
}

}  // namespace ballast
