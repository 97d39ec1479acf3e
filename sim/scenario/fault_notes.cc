#include "sim/scenario/fault_notes.h"

#include <algorithm>

#include "sim/base/sentence.h"
#include "sim/load/dialect.h"
#include "sim/scenario/notes.h"
#include "sim/scenario/tiers.h"

namespace ballast {
namespace {

// Explains why the rest of the scenario keeps a fault from acting; returns "" if it does not.
class IdleFault {
 public:
  explicit IdleFault(const Scenario& s) : s_(s) {}

  std::string why(const Fault& fault) {
    begins_ = fault.at;
    return fault.action.visit([&](const auto& each) {
      const std::optional<Ability> needed = each.properties.ability;
      return needed && !finds_ability(each, *needed) ? why_lacking(*needed) : of(each);
    });
  }

 private:
  template <class T>
  bool finds_ability(const T& fault, Ability ability) const {
    if constexpr (requires { requires std::same_as<decltype(fault.nodes), Selector>; }) {
      return may_hit(fault.nodes, [&](const NodeGroup& group) { return s_.has(group, ability); });
    } else {
      return s_.any_has(ability);
    }
  }

  // These overloads find the options with which a fault does nothing, even to able nodes.
  template <class T>
  std::string of(const T& fault) const {
    if constexpr (requires { fault.acts(); }) {
      return fault.acts() ? "" : "its options leave every message as it is";
    } else {
      return {};
    }
  }
  std::string of(const SlowNode& slow) const {
    const auto has_costs = [&](const NodeGroup& group) {
      return s_.cpu_of(group).has_costs() || s_.has(group, Ability::gray_failures);
    };
    const bool is_idle = slow.factor && !slow.service && !may_hit(slow.nodes, has_costs);
    return is_idle ? "its nodes have no cpu costs for the factor to multiply" : "";
  }

  std::string of(const Administer& order) const {
    if (!order.node && order.command != Administration::transfer_leadership)
      return "the command " + std::string(name_of(order.command)) + " needs a \"node\"";
    const auto is_client = [&](const Selector::Part& each) {
      return each.node.value > s_.server_count();
    };
    if (order.node && std::ranges::any_of(order.node->parts, is_client))
      return R"(its "node" is a client; a server that joins later must be in its group's )"
             R"(count, and not among the first "voters")";
    return {};
  }

  std::string of(const RateChange& change) const {
    if (!may_hit_client(change.clients)) return "it names no client";
    const Workload& workload = *s_.workload;
    if (workload.stop && begins_ >= Time{} + *workload.stop)
      return "the workload has stopped by then";
    if (workload.script) return "workload.script fixes the time of every request";
    if (const std::string recording = setting_of_recording(workload); !recording.empty()) {
      return recording + " fixes the time of every request";
    }
    const auto* closed = std::get_if<Closed>(&workload.arrivals);
    if (closed != nullptr && closed->think == Distribution{})
      return "in a closed loop it scales the think time, which is 0";
    return {};
  }

  std::string of(const LinkDuplicate& fault) const { return of_copies(fault); }
  std::string of(const LinkReplay& fault) const { return of_copies(fault); }
  std::string of_copies(const OnLinks& links) const {
    const auto has_servers = [&](const std::optional<Selector>& end) {
      return !end || may_hit(*end, [](const NodeGroup&) { return true; });
    };
    const bool joins_servers = s_.server_count() > 1 && has_servers(links.nodes) &&
                               has_servers(links.from) && has_servers(links.to);
    if (joins_servers || !s_.workload || !s_.workload->has_retries_off()) return {};
    return "the clients' retries are off, so no link repeats their requests";
  }

  std::string of(const DoubleSubmit& twice) const {
    if (!may_hit_client(twice.clients)) return "it names no client";
    if (const ClientDialect* dialect = s_.dialect())
      return "a client of " + std::string(dialect->name()) + " sends each request once";
    return {};
  }

  // Whether the selector may pick a server of a group with this quality. A role may pick any
  // server.
  template <class Test>
  bool may_hit(const Selector& selector, Test has_quality) const {
    const std::vector<NodeId> named = named_nodes(selector, groups_);
    const bool has_role = std::ranges::any_of(selector.parts, selects_by_role);
    for (std::size_t i = 0; i < s_.groups.size(); ++i) {
      const auto is_inside = [&](NodeId node) {
        return node >= groups_[i].nodes.front() && node <= groups_[i].nodes.back();
      };
      if (has_quality(s_.groups[i]) && (has_role || std::ranges::any_of(named, is_inside)))
        return true;
    }
    return false;
  }

  bool may_hit_client(const Selector& selector) const {
    const std::vector<NodeId> named = named_nodes(selector, groups_);
    const auto is_client = [&](NodeId node) { return node.value > s_.server_count(); };
    return s_.workload && (std::ranges::any_of(selector.parts, selects_by_role) ||
                           std::ranges::any_of(named, is_client));
  }

  const Scenario& s_;
  const std::vector<Group> groups_ = s_.named_groups();
  Time begins_;  // at the earliest
};

// Neither a balancer nor a service has a leader. A program behind them may turn out to state one.
bool selects_role_of_front_end(const Scenario& s, FaultAction action) {
  bool found = false;
  for_each_selector(action, [&](const Selector& selector) {
    for (const Selector::Part& part : selector.parts) {
      found |= part.is(Role::candidate) ||
               (part.asks_for_leader() && &s.scope_of(part) == &s.groups.front() &&
                s.all_have(Ability::declared_types));
    }
  });
  return found && (s.groups.front().forwards() ||
                   (has_tiers(s) && s.groups.front().traits().independent_nodes));
}

// {"partition": ["leader", "all"]} reads as if it cut the leader off from its followers.
void note_roles_of_two_groups(const Scenario& s, FaultAction action, const std::string& setting,
                              const Notes& notes) {
  const NodeGroup* led = nullptr;
  std::optional<Role> other;
  for_each_selector(action, [&](const Selector& selector) {
    for (const Selector::Part& part : selector.parts) {
      if (!selects_by_role(part)) continue;
      if (&s.scope_of(part) != &s.groups.front()) led = &s.scope_of(part);
      if (!part.asks_for_leader() && part.role < Role::balancer) other = part.role;
    }
  });
  if (led == nullptr || !other) return;
  notes.add("roles_of_two_groups", setting,
            formatted("finds the leader in {}, but \"{}\" selects in the first group, {}; name the "
                      "nodes or the group instead",
                      in_quotes(led->name), *other, in_quotes(s.groups.front().name)));
}

// Whether the fault draws one node, and leaves it up, so that a later fault may draw it again.
bool draws_node_that_stays_up(const Fault& fault, Role role) {
  FaultAction action = fault.action;
  if (!has_duration(action) || action.get_if<Crash>() || action.get_if<GracefulStop>())
    return false;
  std::vector<Selector> selectors;
  for_each_selector(action, [&](const Selector& each) { selectors.push_back(each); });
  return selectors == std::vector{Selector::of(role)};
}

// Whoever slows a follower twice at the same time probably means two followers.
void note_coinciding_targets(const Scenario& s, Role role, const Notes& notes) {
  std::vector<std::size_t> drawing;
  for (std::size_t i = 0; i < s.faults.size(); ++i) {
    const Fault& fault = s.faults[i];
    const bool has_known_times = !fault.has_trigger() && !fault.until && !fault.random_duration;
    if (has_known_times && draws_node_that_stays_up(fault, role)) drawing.push_back(i);
  }
  std::ranges::stable_sort(drawing, {}, [&](std::size_t i) {
    return std::pair(name_of(s.faults[i].action), s.faults[i].at);
  });
  const auto first = std::ranges::adjacent_find(drawing, [&](std::size_t a, std::size_t b) {
    const Fault& earlier = s.faults[a];
    const std::optional<Duration> lasts =
        earlier.lasts ? earlier.lasts : own_duration(earlier.action);
    return name_of(earlier.action) == name_of(s.faults[b].action) &&
           (!lasts || s.faults[b].at - earlier.at < *lasts);
  });
  if (first == drawing.end()) return;
  const std::size_t second = *std::next(first);
  const std::string word = in_quotes(name_of(role));
  notes.add("targets_may_coincide",
            formatted("faults.{}.{}", second, name_of(s.faults[second].action)),
            formatted("may pick the same node as faults.{}, because each fault draws on its own; "
                      "only the roles of one list, as in [{}, {}], pick different nodes",
                      *first, word, word));
}

}  // namespace

std::string why_lacking(Ability ability) {
  switch (ability) {
    case Ability::disk:
      return "its nodes keep nothing on disk";
    case Ability::threads:
      return R"(its nodes run no program with "threads")";
    case Ability::commands:
      return "its nodes do not serve the operation administer; a real server needs a workload, "
             R"(and a client with "commands")";
    case Ability::named_timers:
      return "its nodes keep their timers to themselves";
    case Ability::gray_failures:
      return "its nodes are no endpoints";
    case Ability::tcp:
      return R"(the network needs "transport": "tcp")";
    case Ability::datagrams:
      return "TCP removes duplicates";
    case Ability::routes:
      return "a full mesh has no routes; choose a topology";
    default:
      return "its nodes do not support it";
  }
}

void note_faults(const Scenario& s, const Notes& notes) {
  for (const Role role : {Role::follower, Role::any}) note_coinciding_targets(s, role, notes);
  IdleFault idle(s);
  for (std::size_t i = 0; i < s.faults.size(); ++i) {
    const Fault& fault = s.faults[i];
    const std::string setting = formatted("faults.{}.{}", i, name_of(fault.action));
    if (fault.after && fault.at != Time{} && !s.has_random_faults)
      notes.add("time_beside_after", formatted("faults.{}.at", i),
                R"(does not postpone a fault with "after"; "delay" does)");
    note_roles_of_two_groups(s, fault.action, setting, notes);
    std::string why;
    if (!selects_role_of_front_end(s, fault.action)) {
      why = idle.why(fault);
    } else if (s.groups.front().forwards()) {
      why =
          "roles select nodes of the first group, and a balancer has no leader; list the store "
          "first, and name the balancer in workload.target";
    } else {
      notes.add("role_of_service", setting,
                "selects a role in the first group, which is no store; list the store first, and "
                "name the front end in workload.target");
    }
    notes.no_effect(setting, why);
    if (!why.empty()) continue;
    const FaultFacts facts{.is_recorded = fault.after_event || s.has_random_faults,
                           .has_for = fault.lasts.has_value()};
    fault.action.visit([&](const auto& action) { note_unused(notes, setting, action, facts); });
  }
}

}  // namespace ballast
