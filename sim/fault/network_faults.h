// Faults that cut links. Each is a described struct whose name is its key in a scenario.
#pragma once

#include <string_view>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/time.h"
#include "sim/fault/properties.h"
#include "sim/fault/selector.h"

namespace ballast {

struct Partition {
  std::vector<Selector> groups;
  static constexpr std::string_view name = "partition";
  static constexpr FaultProperties properties{.phrase = "a partition cut off {}"};
  static constexpr std::string_view doc =
      "Splits the network: nodes of different groups cannot reach each other. Nodes in no group "
      "keep all their links.";
  static constexpr std::string_view example = "[[1, 2], [3, 4, 5]]";
  static constexpr auto fields =
      Fields{field("groups", &Partition::groups, "Two or more groups of nodes; no node twice.")
                 .for_example(example)
                 .needed()};
};

struct Isolate {
  Selector nodes;
  static constexpr std::string_view name = "isolate";
  static constexpr FaultProperties properties{.phrase = "a partition isolated {}"};
  static constexpr std::string_view doc =
      "Cuts each of the nodes off from every other node, clients included, in both directions.";
  static constexpr auto fields =
      Fields{field("nodes", &Isolate::nodes, "The nodes to isolate.").needed()};
};

struct Cut {
  Selector from;
  Selector to;
  static constexpr std::string_view name = "cut";
  static constexpr FaultProperties properties{.phrase = "links of {} were cut one way"};
  static constexpr std::string_view doc =
      "Cuts links in one direction: messages from `from` to `to` are lost; messages in the other "
      "direction arrive.";
  static constexpr auto fields = Fields{field("from", &Cut::from, "The sending side.").needed(),
                                        field("to", &Cut::to, "The receiving side.").needed()};
};

struct LinkDown {
  std::vector<std::string> between;
  static constexpr std::string_view name = "link_down";
  static constexpr FaultProperties properties{.needs = FaultNeeds::routers};
  static constexpr std::string_view doc =
      "Cuts the link between two routers of network.topology, in both directions. After "
      "network.convergence the routes lead around it.";
  static constexpr auto fields =
      Fields{field("between", &LinkDown::between, "The names of the two routers.").needed()};
};

struct Bridge {
  Selector node;
  static constexpr std::string_view name = "bridge";
  static constexpr FaultProperties properties{};
  static constexpr std::string_view doc =
      "Splits the group of this node into two halves that can reach each other only through it: "
      "the "
      "first half of the other nodes by number, and the rest.";
  static constexpr auto fields =
      Fields{field("node", &Bridge::node, "The node that still reaches both halves.").needed()};
};

struct Flap {
  std::vector<Selector> between;
  Duration down = 100_ms;
  Duration up = 100_ms;
  static constexpr std::string_view name = "flap";
  static constexpr FaultProperties properties{.phrase = "links of {} flapped"};
  static constexpr std::string_view doc =
      "A flapping link: cut in both directions for `down`, then working for `up`, repeatedly until "
      "the fault ends.";
  static constexpr auto fields =
      Fields{field("between", &Flap::between, "The two ends, each one or more nodes.")
                 .for_example("[[1, 2], [3]]")
                 .needed(),
             field("down", &Flap::down, "How long the link is cut each time.").at_least(1),
             field("up", &Flap::up, "How long the link works each time.").at_least(1)};
};

}  // namespace ballast
