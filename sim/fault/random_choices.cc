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

// Each overload returns whether the fault can fire now. Choices that the fault already has, as in a
// replay, are kept, and there must be one for each node.
//
// Only a node's next start can choose among its files, so a fault for such nodes alone has no
// records.
bool draw_choices(BitRot& rot, const World& world, Stream& random) {
  if (!rot.records.empty()) return rot.records.size() == rot.nodes.parts.size();
  const auto loses_file = [&](NodeId node) {
    return rot.on_recovery != Finding::refuse && world.process(node).keeps_files();
  };
  std::erase_if(rot.nodes.parts, [&](const Selector::Part& part) {
    return !loses_file(part.node) && (!rot.file.empty() || stored_records(part.node, world) == 0);
  });
  const std::vector<NodeId> nodes = nodes_of(rot.nodes);
  if (rot.file.empty() && std::ranges::any_of(nodes, loses_file)) rot.file = FileDamage::any_file;
  if (std::ranges::all_of(nodes, loses_file)) return !nodes.empty();
  for (const NodeId node : nodes) {
    rot.records.push_back(loses_file(node) ? 0
                                           : world.process(node).first_record() +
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
