// Implements validate_fault().
#include <algorithm>
#include <set>

#include "sim/base/similar_names.h"
#include "sim/base/text.h"
#include "sim/scenario/event_names.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/validator.h"

namespace ballast {
namespace {

class FaultValidator : Validator {
 public:
  FaultValidator(Scenario& scenario, const Fault& fault, Reader& r)
      : Validator(scenario, r, fault.where), fault_(fault) {}

  bool check(bool has_valid_names) {
    if (fault_.at > Time{} + scenario_.duration) {
      wrong(ErrorCode::conflict,
            formatted("a fault begins at {}, after the end of the run at {}",
                      to_text(fault_.at - Time{}), to_text(scenario_.duration)));
    }
    check_trigger();
    if (has_valid_names) check_action();
    return good_;
  }

 private:
  void check_action() {
    check_group_of_leader();
    if (const auto* partition = fault_.action.get_if<Partition>()) {
      check_partition(*partition);
    } else if (const auto* flap = fault_.action.get_if<Flap>()) {
      if (flap->between.size() != 2) {
        wrong(ErrorCode::wrong_value,
              "flap: between takes two ends, got " + std::to_string(flap->between.size()));
      }
    } else if (const auto* bridge = fault_.action.get_if<Bridge>()) {
      check_one_node(bridge->node);
    } else if (const auto* star = fault_.action.get_if<Star>()) {
      check_one_node(star->center);
    } else if (const auto* election = fault_.action.get_if<ConstrainedElection>()) {
      check_one_node(election->center);
    } else if (const auto* swizzle = fault_.action.get_if<Swizzle>()) {
      check_spans(*swizzle);
    } else if (const auto* rate = fault_.action.get_if<RateChange>()) {
      if (rate->factor < Ratio{1, 1000})
        wrong(ErrorCode::wrong_value, "rate: the factor is below 1/1000");
    } else if (const auto* crash = fault_.action.get_if<Crash>()) {
      check_for_each("offsets", crash->offsets.size(), crash->nodes);
    } else if (const auto* rot = fault_.action.get_if<BitRot>()) {
      check_for_each("records", rot->records.size(), rot->nodes);
      if (!rot->file.empty() && !scenario_.any_has(Ability::threads))
        wrong(ErrorCode::conflict,
              "bit_rot: only a server or a program with threads has files; remove \"file\"");
    } else if (const auto* fire = fault_.action.get_if<FireTimer>()) {
      check_timer(*fire);
    } else if (const auto* rolling = fault_.action.get_if<RollingRestart>()) {
      check_rolling_restart(*rolling);
      check_version(rolling->nodes, rolling->version);
    } else if (const auto* stop = fault_.action.get_if<GracefulStop>()) {
      check_version(stop->nodes, stop->version);
    } else if (const auto* restart = fault_.action.get_if<Restart>()) {
      for (const Selector::Part& part : restart->nodes.parts) {
        const bool is_random = part.role >= Role::any && part.role <= Role::random;
        if (!selects_by_role(part) || is_random || part.role == Role::trigger) continue;
        wrong(ErrorCode::wrong_value, part.at,
              "restart: a " + std::string(name_of(part.role)) +
                  " is up; name nodes, or \"any\" of those that are down, or \"all\"");
      }
    }
  }

  // Returns the nodes that a selector may pick. REQUIRES that it does not have the role trigger.
  std::vector<NodeId> candidates_of(Selector selector) const {
    for (Selector::Part& part : selector.parts) {
      if (selects_by_role(part)) part.group = scenario_.scope_of(part).name;
    }
    return named_nodes(selector, scenario_.named_groups());
  }

  // A random fault may take any group's leader, and so needs no name.
  void check_group_of_leader() {
    if (fault_.optional && scenario_.has_random_faults) return;
    for (const Selector::Part& part : leader_parts_of(fault_)) {
      std::vector<std::string> choices;
      for (const NodeGroup& group : scenario_.groups) {
        if (group.states_leader()) choices.push_back(formatted("{}/{}", group.name, part.role));
      }
      if (!part.within.empty() || choices.size() < 2) continue;
      wrong(
          ErrorCode::conflict, part.at.line == 0 ? at_ : part.at,
          formatted("{}: several groups have a {}; expected {}", name_of(fault_.action), part.role,
                    one_of(std::vector<std::string_view>(choices.begin(), choices.end()))),
          choices.front());
    }
  }

  void check_version(const Selector& nodes, const std::string& version) {
    if (version.empty()) return;
    const std::string subject =
        formatted("{}: the version {}", name_of(fault_.action), in_quotes(version));
    if (std::ranges::any_of(nodes.parts, [](const auto& part) { return part.is(Role::trigger); })) {
      wrong(ErrorCode::conflict,
            subject + " cannot go to the trigger, whose group is unknown; name nodes or a group");
      return;
    }
    std::vector<NodeId> targets = candidates_of(nodes);
    std::uint32_t last = 0;
    for (const NodeGroup& group : scenario_.groups) {
      last += group.count;
      if (std::erase_if(targets, [&](NodeId node) { return node.value <= last; }) == 0) continue;
      std::vector<std::string_view> known;
      if (group.program)
        known.assign(group.program->versions.begin(), group.program->versions.end());
      if (std::ranges::count(known, version) > 0) continue;
      wrong(ErrorCode::wrong_value,
            formatted("{} is not in nodes.{}.versions; {}", subject, group.name,
                      known.empty() ? R"(a group with "server" can declare it, as in )"
                                      R"("versions": {"new": {"server": "./new"}})"
                                    : "expected " + one_of(known)),
            closest(version, known));
    }
    if (!targets.empty()) wrong(ErrorCode::conflict, subject + " cannot go to a client");
  }

  void refuse_catch_up(const std::string& subject) {
    wrong(ErrorCode::conflict,
          "rolling_restart: " + subject +
              " shows no replicated log, so wait_until cannot be caught_up; use ready, and a wait "
              "such as 5s",
          name_of(RestartGate::ready));
  }

  // Only a run can tell what a program states, or which node triggers a fault.
  void check_rolling_restart(const RollingRestart& rolling) {
    Selector named = rolling.nodes;
    std::erase_if(named.parts, [](const Selector::Part& part) { return part.is(Role::trigger); });
    if (named.parts.empty() && rolling.wait_until == RestartGate::caught_up &&
        !scenario_.any_has(Ability::visible_log))
      return refuse_catch_up("the scenario");
    std::vector<NodeId> targets = candidates_of(named);
    std::uint32_t last = 0;
    const auto check_group = [&](std::string_view name, std::uint32_t count, bool may_show_log,
                                 bool may_have_leader) {
      last += count;
      if (std::erase_if(targets, [&](NodeId node) { return node.value <= last; }) == 0) return;
      if (rolling.wait_until == RestartGate::caught_up && !may_show_log)
        refuse_catch_up(in_quotes(name));
      // A sweep draws orders for any group, and marks its faults as optional.
      if (rolling.asks_for_leader() && !may_have_leader && !fault_.optional) {
        wrong(ErrorCode::conflict, "rolling_restart: " + in_quotes(name) +
                                       " has no leader; use the order ascending or descending");
      }
    };
    for (const NodeGroup& group : scenario_.groups) {
      check_group(group.name, group.count, scenario_.has(group, Ability::visible_log),
                  !group.traits().independent_nodes && !group.forwards());
    }
    check_group("client", scenario_.client_count(), /*may_show_log=*/false,
                /*may_have_leader=*/false);
  }

  void check_one_node(const Selector& selector) {
    const Selector::Part& part = selector.parts.front();
    const bool one =
        part.node || (part.group.empty() && part.role != Role::all && part.role != Role::minority &&
                      part.role != Role::majority && part.role != Role::random);
    if (selector.parts.size() == 1 && one) return;
    wrong(ErrorCode::wrong_value, formatted("{}: takes exactly one node", name_of(fault_.action)));
  }

  void check_spans(const Swizzle& swizzle) {
    if (!swizzle.spans) return;
    for (const ClogSpan& span : *swizzle.spans) {
      if (span.node.value > scenario_.node_count() || span.to.value > scenario_.node_count() ||
          span.node == span.to || span.end <= span.begin) {
        wrong(ErrorCode::wrong_value,
              "swizzle: a span names one node or the link between two, and ends after it begins");
      }
    }
  }

  // A list with one entry per node requires explicit nodes.
  void check_for_each(std::string_view list, std::size_t size, const Selector& nodes) {
    if (size == 0) return;
    const std::string what = std::string(name_of(fault_.action)) + ": " + in_quotes(list);
    if (fault_.per_node) {
      return wrong(ErrorCode::conflict,
                   what + " has one entry per node, so it cannot be combined with \"per_node\"");
    }
    for (const Selector::Part& part : nodes.parts) {
      if (part.node) continue;
      return wrong(ErrorCode::wrong_value, part.at,
                   what + " has one entry per node: name the nodes by number");
    }
    if (size == nodes.parts.size()) return;
    wrong(ErrorCode::wrong_value,
          formatted("{} has {} entries for {} nodes", what, size, nodes.parts.size()));
  }

  void check_timer(const FireTimer& fire) {
    if (fire.timer.empty()) return;
    std::vector<std::string> known;
    for (const NodeGroup& group : scenario_.groups) {
      if (is_unstarted(group)) return;
      const auto process = group.algorithm->make(group.config);
      for (std::uint32_t timer = 0; timer < process->timer_count(); ++timer) {
        known.emplace_back(process->timer_name(timer));
      }
    }
    if (const AlgorithmInfo* detector = scenario_.detector.algorithm) {
      for (const std::string_view timer : detector->timers) known.emplace_back(timer);
    }
    if (std::ranges::contains(known, fire.timer)) return;
    const std::vector<std::string_view> words(known.begin(), known.end());
    wrong(ErrorCode::unknown_name,
          "fire_timer: there is no timer " + in_quotes(fire.timer) + "; expected " + one_of(words),
          closest(fire.timer, words));
  }

  // `key` is "when" or "until".
  void check_event(const std::string& key, const When& event) {
    if (event.node && event.what >= TriggerEvent::uncommitted) {
      wrong(ErrorCode::unknown_key, key + ": " + in_quotes(name_of(event.what)) +
                                        " is a state of the whole group, so it has no \"node\"");
    }
    if (event.of.empty()) return;
    constexpr std::array named{TriggerEvent::received,  TriggerEvent::sent,
                               TriggerEvent::dropped,   TriggerEvent::fired,
                               TriggerEvent::persisted, TriggerEvent::stated};
    if (!std::ranges::contains(named, event.what)) {
      return wrong(ErrorCode::unknown_key,
                   key + ": " + in_quotes(name_of(event.what)) +
                       " has no \"of\"; messages, timers, records and facts have one");
    }
    if (event.what != TriggerEvent::stated) return;
    good_ = check_event_name(scenario_, key, event.of, at_, r_) && good_;
  }

  void check_trigger() {
    if (fault_.when) check_event("when", *fault_.when);
    if (fault_.until) check_event("until", fault_.until->as_when());
    std::vector<std::string_view> ids;
    for (const Fault& each : scenario_.faults) {
      if (!each.id.empty()) ids.push_back(each.id);
    }
    if (std::ranges::count(ids, fault_.id) > 1)
      wrong(ErrorCode::duplicate, "two faults have the id " + in_quotes(fault_.id));
    if (!fault_.after || std::ranges::contains(scenario_.faults, fault_.after->fault, &Fault::id))
      return;
    wrong(ErrorCode::unknown_name,
          "after: no fault has the id " + in_quotes(fault_.after->fault) +
              "; ids are set with \"id\"",
          closest(fault_.after->fault, ids));
  }

  void check_partition(const Partition& partition) {
    if (partition.groups.size() < 2) {
      wrong(ErrorCode::wrong_value, "a partition needs at least two groups, got " +
                                        std::to_string(partition.groups.size()));
    }
    std::set<NodeId> seen;
    for (const Selector& group : partition.groups) {
      for (const Selector::Part& part : group.parts) {
        // A group and its zone may have the same name, which then names each node once.
        const std::vector<NodeId> named = named_nodes(Selector{{part}}, scenario_.named_groups());
        for (const NodeId node : std::set(named.begin(), named.end())) {
          if (seen.insert(node).second) continue;
          wrong(ErrorCode::duplicate, part.at,
                formatted("the partition names node {} twice", node.value));
        }
      }
    }
  }

  const Fault& fault_;
};

}  // namespace

bool validate_fault(Scenario& scenario, const Fault& fault, bool has_valid_names, Reader& r) {
  return FaultValidator(scenario, fault, r).check(has_valid_names);
}

}  // namespace ballast
