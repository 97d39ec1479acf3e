// The shrinking passes for the workload, the network, the configuration and numbers.
#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "sim/load/dialect.h"
#include "sim/run/round_trip.h"
#include "sim/scenario/json.h"
#include "sim/sweep/shrink/recorded_items.h"
#include "sim/sweep/shrink/search.h"
#include "sim/trials/random_faults.h"

namespace ballast {
namespace {

// With more explicit messages than this, the usual latency is easier to read as a distribution, and
// a random fault as a fault.
constexpr std::size_t max_messages = 6;
constexpr std::size_t max_messages_for_fault = 32;
// Messages are not made explicit in a run with more of them than this.
constexpr std::size_t max_fates = 3000;

class CrashRecorder final : public Recorder {
 public:
  OccurrenceMask wants() const override { return mask_of(OccurrenceKind::crashed); }
  void see(const Occurrence& seen, const World&) override {
    crashes_.emplace_back(seen.node, seen.at);
  }
  // The time of the first crash of one of the nodes after `since`.
  std::optional<Time> first(const Selector& nodes, Time since) const {
    for (const auto& [node, at] : crashes_) {
      if (at > since && std::ranges::count(nodes.parts, node, &Selector::Part::node) > 0) return at;
    }
    return std::nullopt;
  }

 private:
  std::vector<std::pair<NodeId, Time>> crashes_;
};

void use_script(Workload& workload, std::vector<ScriptedOperation> operations) {
  workload.script = std::move(operations);
  workload.arrivals = Workload{}.arrivals;
  workload.operations = {};
  workload.start = {};
  workload.stop.reset();
  workload.final_reads.reset();
  workload.spread_reads = workload.sticky = workload.read_back = workload.write_once = false;
}

bool delays_messages(const Fault& fault) {
  return fault.action.is<LinkDelay>() || fault.action.is<LinkReorder>() ||
         fault.action.is<LinkBandwidth>();
}
bool drops_or_copies_messages(const Fault& fault) {
  return fault.action.is<LinkLoss>() || fault.action.is<LinkDuplicate>() ||
         fault.action.is<LinkReplay>();
}

}  // namespace

bool is_left_to_chance(const Fault& fault) {
  if (const auto* delay = fault.action.get_if<LinkDelay>())
    return delay->add.min() != delay->add.max();
  if (const auto* loss = fault.action.get_if<LinkLoss>()) return loss->rate < Ratio{1, 1};
  return fault.action.is<LinkReorder>() || drops_or_copies_messages(fault);
}

// --- Workload and network ------------------------------------------------------------------------

void ShrinkSearch::script_operations() {
  if (is_drawn_) script_healing();
  if (!result_.scenario.workload || result_.scenario.workload->script) return;
  std::vector<ScriptedOperation> operations = operations_in(result_.scenario);
  const Time end = Time{} + result_.scenario.duration;
  if (!result_.outcome.stall)
    std::erase_if(operations, [&](const auto& each) { return each.at > end; });
  attempt_change([&](Scenario& s) { use_script(*s.workload, std::move(operations)); });
}

// Delta debugging would need many runs to find out that only one key matters, or only its reads.
void ShrinkSearch::drop_other_keys() {
  if (!result_.scenario.workload || !result_.scenario.workload->script) return;
  attempt(2, [&](std::size_t keeps_updates) {
    std::optional<Scenario> s = result_.scenario;
    std::erase_if(*s->workload->script, [&](const ScriptedOperation& each) {
      const Command command = each.command();
      return !result_.outcome.violations.front().sentence.mentions(KeyId{command.key}) &&
             (keeps_updates == 0 || command.operation == Operation::read);
    });
    return s;
  });
}

// A wrong answer may come only after `liveness` has healed a core, which no schedule shows. This
// ends the faults and cuts off the other nodes explicitly.
void ShrinkSearch::script_healing() {
  const RunOutcome& outcome = result_.outcome;
  if (outcome.stall || !outcome.healed || outcome.violations.front().at < *outcome.healed) return;
  Scenario s = result_.scenario;
  use_script(*s.workload, operations_in(result_.scenario));
  s.duration = *outcome.healed - Time{};
  end_faults(s, 0);
  s.duration = outcome.ended - Time{};
  s.check.liveness.reset();
  s.budget.duration_events.reset();
  for (const NodeId node : outcome.unhealed) {
    s.faults.emplace_back().action = Isolate{Selector::of({node})};
    s.faults.back().at = *outcome.healed;
    s.faults.back().optional = true;
  }
  attempt(std::move(s));
}

// Gives each clog of a swizzle a fault of its own, which can be removed.
void ShrinkSearch::split_swizzles() {
  Scenario s = result_.scenario;
  const auto has_spans = [](const Fault& fault) {
    return fault.action.is<Swizzle>() && fault.action.get<Swizzle>().spans;
  };
  if (std::erase_if(s.faults, has_spans) == 0) return;
  for (const Fault& whole : result_.scenario.faults) {
    if (!has_spans(whole)) continue;
    for (const ClogSpan& span : *whole.action.get<Swizzle>().spans) {
      if (whole.at + span.begin > Time{} + s.duration || span.end <= span.begin) continue;
      LinkClog clog;
      (span.to ? clog.from : clog.nodes) = Selector::of({span.node});
      if (span.to) clog.to = Selector::of({span.to});
      Fault& part = s.faults.emplace_back(whole);
      part.action = clog;
      part.at += span.begin;
      part.lasts = span.end - span.begin;
    }
  }
  attempt(std::move(s));
}

// A crash at the 16th write keeps 15 other writes in the schedule. If it is armed just before it
// fires, it needs none of them.
void ShrinkSearch::arm_crashes_late() {
  if (trials_.out_of_time()) return;
  Scenario s = result_.scenario;
  std::optional<CrashRecorder> crashes;
  const auto arm_late = [&](Fault& fault, auto* action) {
    if (action == nullptr || action->nth == 1) return;
    if (!crashes) run(result_.scenario, {&crashes.emplace(), true, options_.interrupted});
    const std::optional<Time> fired = crashes->first(action->nodes, fault.at);
    if (!fired || *fired - fault.at > fault.lasts.value_or(Duration::max())) return;
    const Duration wait = *fired - fault.at - Duration{1};
    action->nth = 1;
    fault.at += wait;
    if (fault.lasts) *fault.lasts -= wait;
  };
  for (Fault& fault : s.faults) {
    arm_late(fault, fault.action.get_if<CrashAtWrite>());
    arm_late(fault, fault.action.get_if<WriteError>());
  }
  if (crashes) attempt(std::move(s));
}

// Leaves the choice of the server to the client wherever the failure allows it.
void ShrinkSearch::drop_servers() {
  const Scenario base = result_.scenario;
  if (!base.workload || !base.workload->script) return;
  std::vector<std::size_t> directed;
  for (std::size_t i = 0; i < base.workload->script->size(); ++i) {
    if ((*base.workload->script)[i].server) directed.push_back(i);
  }
  minimize(directed.size(), [&](const std::vector<bool>& kept) -> std::optional<Scenario> {
    Scenario s = base;
    for (std::size_t i = 0; i < directed.size(); ++i) {
      if (!kept[i]) (*s.workload->script)[directed[i]].server = {};
    }
    return s;
  });
}

// Whether the user has asked for links that keep the order of their messages.
bool ShrinkSearch::relies_on_order() const {
  const NetworkSpec& network = written_.network;
  return network.fifo || std::ranges::any_of(network.links, [](const LinkSpec& link) {
           return link.fifo.value_or(false);
         });
}

// The timeouts of correct code may rely on the delays that the user has given.
bool ShrinkSearch::allows_latency(Duration latency) const {
  return latency <=
         std::max(written_.network.latency.max(), result_.scenario.network.latency.max());
}

// Tries an ideal network, one setting at a time.
void ShrinkSearch::simplify_network() {
  const NetworkSpec& now = result_.scenario.network;
  const auto is_no_better = [&](const LinkSpec& link) {
    return !(link.loss.value_or(now.loss) < now.loss) &&
           !(link.duplicate.value_or(now.duplicate) < now.duplicate) &&
           link.latency.value_or(now.latency).max() >= now.latency.max() &&
           (now.fifo || !link.fifo.value_or(false)) && !link.transport;
  };
  if (std::ranges::any_of(now.links, is_no_better))
    attempt_change([&](Scenario& s) { std::erase_if(s.network.links, is_no_better); });
  const auto is_faster = [&](const ZoneLatency& each) {
    return each.latency.max() < now.latency.min();
  };
  if (std::holds_alternative<RouterGraph>(now.topology)) {
    const auto uses_routers = [](const Fault& fault) {
      return properties_of(fault.action).needs == FaultNeeds::routers;
    };
    if (std::ranges::any_of(result_.scenario.faults, uses_routers)) return;
  } else if (!now.zones.empty() && std::ranges::none_of(now.zone_latency, is_faster)) {
    attempt_change([](Scenario& s) {
      s.network.zone_latency.clear();
      s.network.zones.clear();
    });
  }
  if (!std::holds_alternative<FullMesh>(now.topology)) {
    attempt_change([](Scenario& s) {
      s.network.topology = FullMesh{};
      s.network.convergence = NetworkSpec{}.convergence;
    });
  }
  if (now.fifo && !relies_on_order()) attempt_change([](Scenario& s) { s.network.fifo = false; });
  if (!now.loss.is_zero()) attempt_change([](Scenario& s) { s.network.loss = {}; });
  if (!now.duplicate.is_zero()) attempt_change([](Scenario& s) { s.network.duplicate = {}; });
  if (now.latency.kind() == Distribution::Kind::constant) return;
  const std::uint64_t quarter = std::uint64_t{1} << 62;
  const std::vector<Duration> delays{
      now.latency.at(2 * quarter), now.latency.min(), now.latency.at(quarter),
      now.latency.at(3 * quarter), {1'000'000},       {10'000'000}};
  const Scenario base = result_.scenario;
  attempt(delays.size(), [&](std::size_t i) -> std::optional<Scenario> {
    if (!allows_latency(delays[i])) return std::nullopt;
    Scenario s = base;
    s.network.latency = Distribution::constant(delays[i]);
    return s;
  });
}

// Replaces the network's randomness with scripted messages, then removes as many of them as
// possible. Undoes the change and returns false if too many remain.
bool ShrinkSearch::pin(std::size_t most, const std::function<void(Scenario&)>& simplify) {
  const Scenario before = result_.scenario;
  const RunOutcome outcome = result_.outcome;
  const bool still_fails = attempt_change(simplify);
  if (still_fails) drop_messages();
  if (still_fails && result_.scenario.network.messages.size() <= most) return true;
  result_.scenario = before;
  result_.outcome = outcome;
  return false;
}

void ShrinkSearch::pin_messages() {
  const NetworkSpec& now = result_.scenario.network;
  const std::vector<Fault>& faults = result_.scenario.faults;
  const bool pins_delays = !relies_on_order();  // a message with a delay of its own may overtake
  const auto is_pinned = [&](const Fault& fault) {
    return drops_or_copies_messages(fault) || (pins_delays && delays_messages(fault));
  };
  const auto pin_all = [&](bool delays, std::size_t most, Distribution latency) {
    std::vector<MessageSpec> fates =
        fates_in(result_.scenario, delays ? MessageDelays::record : MessageDelays::omit);
    if (fates.size() > max_fates) return;
    pin(most, [&](Scenario& s) {
      std::erase_if(s.faults, is_pinned);
      s.network.messages = std::move(fates);
      s.network.latency = latency;
      s.network.loss = s.network.duplicate = {};
    });
  };
  const auto pinned = static_cast<std::size_t>(std::ranges::count_if(faults, is_pinned));
  const bool is_lossy = !now.loss.is_zero() || !now.duplicate.is_zero();
  if (is_lossy || pinned > 0) {
    const bool has_chance =
        (is_lossy && is_drawn_) || std::ranges::any_of(faults, is_left_to_chance);
    const std::size_t few = is_lossy ? max_messages : now.messages.size() + pinned;
    pin_all(pins_delays && (pinned > 0 || !now.messages.empty()),
            has_chance ? max_messages_for_fault : few, now.latency);
  }
  const bool is_uniform = now.links.empty() && now.zone_latency.empty();
  if (is_uniform && pins_delays && now.latency.kind() != Distribution::Kind::constant &&
      std::ranges::none_of(faults, is_pinned))
    pin_all(true, max_messages, Distribution::constant(now.latency.at(std::uint64_t{1} << 63)));
}

// --- Configuration -------------------------------------------------------------------------------

void ShrinkSearch::reset_parts() {
  const Scenario usual;
  const Scenario& now = result_.scenario;
  const auto try_unless_usual = [&](const auto& is_usual, const auto& change) {
    if (!is_usual) attempt_change(change);
  };
  try_unless_usual(to_json(now.cpu) == to_json(usual.cpu), [&](Scenario& s) { s.cpu = usual.cpu; });
  try_unless_usual(!now.nic.bandwidth, [&](Scenario& s) { s.nic = usual.nic; });
  try_unless_usual(to_json(now.disk) == to_json(usual.disk),
                   [&](Scenario& s) { s.disk = usual.disk; });
  try_unless_usual(to_json(now.clock) == to_json(usual.clock),
                   [&](Scenario& s) { s.clock = usual.clock; });
  try_unless_usual(now.ties == usual.ties, [&](Scenario& s) { s.ties = usual.ties; });
  const bool has_own_network = to_json(written_.network) != to_json(usual.network);
  try_unless_usual(has_own_network || to_json(now.network) == to_json(usual.network),
                   [&](Scenario& s) {
                     std::vector<MessageSpec> messages = std::move(s.network.messages);
                     s.network = {};
                     s.network.messages = std::move(messages);
                   });
  try_unless_usual(to_json(now.budget) == to_json(usual.budget),
                   [&](Scenario& s) { s.budget = usual.budget; });
  // A group without hardware of its own gets the scenario's, which must be ideal by now.
  for (std::size_t g = 0; g < now.groups.size(); ++g) {
    const auto inherit = [&](auto own, auto common) {
      if (now.groups[g].*own && to_json(now.*common) == to_json(usual.*common))
        attempt_change([&](Scenario& s) { (s.groups[g].*own).reset(); });
    };
    inherit(&NodeGroup::cpu, &Scenario::cpu);
    inherit(&NodeGroup::nic, &Scenario::nic);
    inherit(&NodeGroup::disk, &Scenario::disk);
    inherit(&NodeGroup::clock, &Scenario::clock);
  }
  if (!now.workload) return;
  try_unless_usual(!now.statistics, [](Scenario& s) { s.statistics.reset(); });
  const Workload plain;
  try_unless_usual(
      now.workload->keys == plain.keys || !now.workload->script || !now.workload->key_names.empty(),
      [&](Scenario& s) { s.workload->keys = plain.keys; });
  const Workload& own = *written_.workload;
  // Only a profile makes clients wait for ever.
  const Duration timeout = own.timeout == longest_wait ? plain.timeout : own.timeout;
  try_unless_usual(now.workload->timeout == timeout,
                   [&](Scenario& s) { s.workload->timeout = timeout; });
  try_unless_usual(now.workload->retry_after == own.retry_after,
                   [&](Scenario& s) { s.workload->retry_after = own.retry_after; });
}

// Tries to give each option that a profile has varied the user's value again.
void ShrinkSearch::reset_configs() {
  for (std::size_t g = 0; g < result_.scenario.groups.size(); ++g) {
    const ConfigSpec& spec = result_.scenario.groups[g].algorithm->config;
    const auto tree_of = [&](const std::any& config) {
      std::string json;
      JsonWriter w(json);
      spec.write(w, config);
      Problems none;
      return parse_json(json, "", none).value_or(Value{});
    };
    const Value usual = tree_of(
        std::ranges::find(written_.groups, result_.scenario.groups[g].name, &NodeGroup::name)
            ->config);
    for (const Value& member : usual.children) {
      // The reader gets all options, because some may be required.
      Value options = tree_of(result_.scenario.groups[g].config);
      const auto held = std::find_if(options.children.begin(), options.children.end(),
                                     [&](const Value& each) { return each.key == member.key; });
      if (held == options.children.end() || to_json(*held) == to_json(member)) continue;
      *held = member;
      Scenario candidate = result_.scenario;
      Problems problems;
      Reader reader(problems, "config");
      if (spec.read(options, candidate.groups[g].config, reader)) attempt(std::move(candidate));
    }
  }
}

// --- Values and digits ---------------------------------------------------------------------------

// Tries key 0, consecutive values and zero work in all operations.
void ShrinkSearch::simplify_values() {
  if (!result_.scenario.workload || !result_.scenario.workload->script) return;
  const auto for_all = [&](const auto& change) {
    Scenario candidate = result_.scenario;
    bool changed = false;
    std::int64_t next = 1;
    for (ScriptedOperation& each : *candidate.workload->script) {
      const Command before = each.command();
      std::visit([&](auto& body) { change(body, next); }, each.action);
      changed = changed || each.command() != before;
    }
    if (changed) attempt(std::move(candidate));
  };
  for_all([](auto& body, std::int64_t&) {
    if constexpr (requires { body.key; }) body.key = 0;
  });
  for_all([](auto& body, std::int64_t& next) {
    if constexpr (requires { body.expected; }) return;
    if (body.name == scripted::Append::name && next > greatest_element) return;
    if constexpr (requires { body.value; }) body.value = next++;
  });
  for_all([](auto& body, std::int64_t&) {
    if constexpr (requires { body.work; }) body.work = 0;
  });
}

namespace {

// Calls visit(ns, least) for every time and duration in the schedule.
template <class Visit>
void for_each_span(Scenario& s, const Visit& visit) {
  for (Fault& fault : s.faults) {
    visit(fault.at.ns, 0);
    if (fault.lasts) visit(fault.lasts->ns, 1);
    for (const FaultOption& option : options_of(fault.action)) {
      if (option.duration) visit(option.duration->ns, 1);
    }
  }
  if (s.workload && s.workload->script) {
    for (ScriptedOperation& each : *s.workload->script) visit(each.at.ns, 0);
  }
  for (MessageSpec& each : s.network.messages) {
    if (each.delay) visit(each.delay->ns, 1);
    if (each.copy) visit(each.copy->ns, 1);
  }
}

// Rounds to the nearest multiple, ties away from zero. Rounds towards zero on overflow.
std::int64_t rounded(std::int64_t ns, std::int64_t unit) {
  const std::int64_t part = ns % unit;
  const std::int64_t towards_zero = ns - part;
  std::int64_t away = 0;
  const bool far = part >= unit / 2 || -part >= unit / 2;
  if (!far || __builtin_add_overflow(towards_zero, part < 0 ? -unit : unit, &away)) {
    return towards_zero;
  }
  return away;
}

constexpr std::array<std::int64_t, 7> units{1'000'000'000, 100'000'000, 10'000'000, 1'000'000,
                                            100'000,       10'000,      1'000};

}  // namespace

// Rounds all times together, then each alone, to the coarsest unit that keeps the failure.
void ShrinkSearch::round_times() {
  const Scenario base = result_.scenario;
  attempt(units.size(), [&](std::size_t u) -> std::optional<Scenario> {
    Scenario s = base;
    bool changed = false;
    for_each_span(s, [&](std::int64_t& ns, std::int64_t least) {
      const std::int64_t round = rounded(ns, units[u]);
      if (round == ns || round < least) return;
      ns = round;
      changed = true;
    });
    if (!changed) return std::nullopt;
    return s;
  });
  std::size_t count = 0;
  for_each_span(result_.scenario, [&](std::int64_t&, std::int64_t) { ++count; });
  for (std::size_t i = 0; i < count; ++i) {
    const Scenario before = result_.scenario;
    attempt(units.size(), [&](std::size_t u) -> std::optional<Scenario> {
      Scenario s = before;
      std::size_t number = 0;
      bool changed = false;
      for_each_span(s, [&](std::int64_t& ns, std::int64_t least) {
        if (number++ != i) return;
        const std::int64_t round = rounded(ns, units[u]);
        changed = round != ns && round >= least;
        if (changed) ns = round;
      });
      if (!changed) return std::nullopt;
      return s;
    });
  }
  const Distribution latency = result_.scenario.network.latency;
  if (latency.kind() != Distribution::Kind::constant) return;
  attempt(units.size(), [&](std::size_t u) -> std::optional<Scenario> {
    const Duration round{rounded(latency.min().ns, units[u])};
    if (round == latency.min() || round.ns == 0 || !allows_latency(round)) return std::nullopt;
    Scenario s = result_.scenario;
    s.network.latency = Distribution::constant(round);
    return s;
  });
}

}  // namespace ballast
