// Faults that degrade links without cutting them. All but ResetConnection impose a condition from
// sim/kernel/link_conditions.h on directed links, and lift it at their end.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/time.h"
#include "sim/fault/properties.h"
#include "sim/fault/selector.h"
#include "sim/kernel/link_conditions.h"

namespace ballast {

// Selects directed links. The default is every link, including those of clients. A fault acts on a
// routed message at each selected hop; if only the pair itself is selected, once from end to end.
struct OnLinks {
  std::optional<Selector> nodes;
  std::optional<Selector> from;
  std::optional<Selector> to;

  // The two ways to select links exclude each other.
  std::string problem() const {
    if (!nodes || (!from && !to)) return {};
    return "say which links either by \"nodes\" or by \"from\" and \"to\"";
  }

  static constexpr auto fields =
      Fields{field("nodes", &OnLinks::nodes,
                   "All links to and from these nodes, those to clients included."),
             field("from", &OnLinks::from,
                   "The links from these nodes, to all nodes unless \"to\" is given."),
             field("to", &OnLinks::to,
                   "The links to these nodes, from all nodes unless \"from\" is given.")};
};

// The fault that imposes this condition.
template <class Condition>
struct LinkConditionFault : Condition, OnLinks {
  static constexpr std::string_view name = Condition::name;
  static constexpr auto properties = FaultProperties();  // GCC 16.2 crashes on braces here.
  static constexpr std::string_view doc = Condition::doc;
  static constexpr auto fields = Condition::fields + OnLinks::fields;
};

struct LinkDelay : LinkConditionFault<condition::Delay> {
  static constexpr FaultProperties properties{.phrase = "links of {} were slow"};
};
struct LinkLoss : LinkConditionFault<condition::Loss> {
  static constexpr FaultProperties properties{.phrase = "links of {} lost messages"};
};
struct LinkDuplicate : LinkConditionFault<condition::Duplicate> {
  static constexpr FaultProperties properties{.family = FaultFamily::copies,
                                              .ability = Ability::datagrams};
};
struct LinkReplay : LinkConditionFault<condition::Replay> {
  static constexpr FaultProperties properties{.family = FaultFamily::copies,
                                              .ability = Ability::datagrams};
};
using LinkReorder = LinkConditionFault<condition::Reorder>;
using LinkCorrupt = LinkConditionFault<condition::Corrupt>;
using LinkClog = LinkConditionFault<condition::Clog>;
struct LinkBandwidth : LinkConditionFault<condition::Bandwidth> {
  static constexpr FaultProperties properties{.limits_throughput = true};
};

struct ResetConnection : OnLinks {
  bool all = false;
  static constexpr std::string_view name = "reset_connection";
  static constexpr FaultProperties properties{
      .ability = Ability::tcp, .instant = true, .phrase = "a connection of {} was reset"};
  static constexpr std::string_view doc =
      "Resets a TCP connection on these links, as a firewall or a NAT may do. Its messages are "
      "lost, and both ends get an error. The seed picks the connection, and prefers one with data "
      "on its way. The fault waits until there is a connection. Has no duration.";
  static constexpr auto fields =
      OnLinks::fields + Fields{field("all", &ResetConnection::all,
                                     "Whether to reset every connection on these links.")};
};

// A period in which all links of a node, or one link, are clogged: they hold their messages back.
// Times are relative to the start of the Swizzle.
struct ClogSpan {
  NodeId node;
  NodeId to;  // If this is set, only the link from `node` to `to` is clogged.
  Duration begin;
  Duration end;
  static constexpr std::string_view name = "span";
  static constexpr auto fields = Fields{
      field("node", &ClogSpan::node, "The node whose links are clogged.").at_least(1).needed(),
      field("to", &ClogSpan::to, "If not 0, only the link to this node."),
      field("begin", &ClogSpan::begin, "When the clog begins, relative to the start of the fault.")
          .needed(),
      field("end", &ClogSpan::end, "When the clog ends.").needed()};
};

// Follows the "swizzle" mode of FoundationDB's RandomClogging workload.
struct Swizzle {
  Selector nodes = Selector::all();
  Duration over = 2_s;
  Ratio share{1, 2};
  std::uint64_t pairs = 0;  // This many single links are clogged too.
  std::optional<std::vector<ClogSpan>> spans;
  static constexpr std::string_view name = "swizzle";
  static constexpr FaultProperties properties{};
  static constexpr std::string_view doc =
      "Clogs some nodes one after the other and unclogs them in a different order, to test unusual "
      "orders of recovery. Each node is clogged with probability `share`, from a random time in "
      "the first half of `over` to a random time in the second half. Modelled on FoundationDB.";
  static constexpr Applies without_spans{
      [](auto& c, const FaultFacts& facts) { return !c.spans || facts.is_recorded; },
      "spans lists every clog"};
  static constexpr auto fields =
      Fields{field("nodes", &Swizzle::nodes, "The nodes to choose from.").applies(without_spans),
             field("over", &Swizzle::over, "The total duration; the fault then ends by itself.")
                 .at_least(2)
                 .only_if(
                     [](auto& c, const FaultFacts& facts) {
                       return !c.spans || facts.is_recorded || !facts.has_for;
                     },
                     without_spans.why_not),
             field("share", &Swizzle::share, "The probability that a node is clogged.")
                 .applies(without_spans),
             field("pairs", &Swizzle::pairs,
                   "The number of random directed links between the nodes that are also clogged, "
                   "each for a random interval within `over`.")
                 .at_most(10'000)
                 .applies(without_spans),
             field("spans", &Swizzle::spans,
                   "Explicit clogs instead of random ones. Runs record them for replay.")};
  Duration own_duration() const { return over; }
};

}  // namespace ballast
