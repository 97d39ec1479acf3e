// Makes a fault's random choices, other than its nodes, when it fires. The choices are recorded, so
// a replay draws nothing.
#include <algorithm>

#include "sim/fault/act.h"

namespace ballast {
namespace {

// Counts the node's durable records that no snapshot has replaced.
std::uint64_t stored_records(NodeId node, const World& world) {
  return world.machine(node).disk.durable() - world.process(node).first_record();
}

// Keeps the nodes with a durable record. Returns false if there are none.
bool keep_nodes_with_records(Selector& selector, const World& world) {
  std::erase_if(selector.parts,
                [&](const Selector::Part& part) { return stored_records(part.node, world) == 0; });
  return !selector.parts.empty();
}

// Each overload returns whether the fault can fire now. Choices that the fault already has, as in a
// replay, are kept, and there must be one for each node.
bool draw_choices(BitRot& rot, const World& world, Stream& random) {
  if (!rot.records.empty()) return rot.records.size() == rot.nodes.parts.size();
  if (!keep_nodes_with_records(rot.nodes, world)) return false;
  for (const NodeId node : nodes_of(rot.nodes)) {
    rot.records.push_back(world.process(node).first_record() +
                          random.below(stored_records(node, world)));
  }
  return true;
}

bool draw_choices(Crash& crash, const World&, Stream& random) {
  if (!crash.offsets.empty()) return crash.offsets.size() == crash.nodes.parts.size();
  if (crash.stagger == Duration{}) return true;
  const auto span = static_cast<std::uint64_t>(crash.stagger.ns) + 1;
  for (std::size_t i = 0; i < crash.nodes.parts.size(); ++i) {
    crash.offsets.push_back({static_cast<std::int64_t>(random.below(span))});
  }
  return true;
}

bool draw_choices(FireTimer& fire, const World& world, Stream&) {
  std::erase_if(fire.nodes.parts, [&](const Selector::Part& part) {
    return !find_timer(world, part.node, fire.timer);
  });
  return !fire.nodes.parts.empty();
}

bool draw_choices(ResetConnection& reset, const World& world, Stream&) {
  return world.tcp().has_open(links_of(reset, world));
}

template <class Action>
bool draw_choices(Action&, const World&, Stream&) {
  return true;
}

}  // namespace

bool resolve_random_choices(FaultAction& action, const World& world, Stream& random) {
  return action.visit([&](auto& concrete) { return draw_choices(concrete, world, random); });
}

}  // namespace ballast
