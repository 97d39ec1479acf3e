// Finds and classifies dependency cycles, and defines the anomalies that each level forbids.
#include <algorithm>

#include "sim/base/describe.h"
#include "sim/extensions/histories/transactions/dependencies.h"

namespace ballast::history {
namespace {

using Kinds = OrderGraph::Kinds;

constexpr std::size_t max_cycles = 4;  // of a kind
constexpr std::uint64_t max_steps = std::uint64_t{1} << 26;

constexpr Kinds set(Dependency kind) { return OrderGraph::set_of(kind); }

// Looks for cycles, first for those of dependencies alone, then for those that need the order of
// sessions, then for those that need real time. Whether there are any of a kind is exact; which of
// them are shown depends on a budget.
class CycleSearch {
 public:
  CycleSearch(const TransactionHistory& history, const Dependencies& dependencies,
              TransactionVerdict& verdict)
      : history_(history),
        dependencies_(dependencies),
        graph_(dependencies.graph()),
        verdict_(verdict) {}

  void run() {
    if (graph_.components(~Kinds{0}).count == 0) return;
    search(0, set(rw), ExtraOrder::nothing);
    search(set(session_order), set(rw) | set(rw_in_session), ExtraOrder::process);
    search(set(session_order) | set(real_time), set(rw) | set(rw_in_session) | set(rw_in_time),
           ExtraOrder::realtime);
  }

 private:
  // `anti` holds the kinds of anti-dependency (rw) arcs.
  void search(Kinds extra, Kinds anti, ExtraOrder what) {
    const Kinds writes = set(ww) | extra;
    const Kinds reads = writes | set(ww_later) | set(wr);
    const Kinds all = reads | anti;
    const OrderGraph::Components among = graph_.components(all);
    if (among.count == 0) return;
    if (!found(AnomalyKind::g0)) {
      const OrderGraph::Components part = graph_.components(writes);
      if (has(part, set(ww))) show(AnomalyKind::g0, what, part, set(ww), writes, 0);
    }
    if (!found(AnomalyKind::g1c)) {
      const OrderGraph::Components part = graph_.components(reads);
      if (has(part, set(wr) | set(ww_later))) {
        show(AnomalyKind::g1c, what, part, set(wr) | set(ww_later), reads, 0);
      }
    }
    if (!has(among, anti)) return;
    if (!found(AnomalyKind::g_single) && !found(AnomalyKind::g_nonadjacent) &&
        graph_.has_walk_apart(all, anti)) {
      const bool shown = show(AnomalyKind::g_single, what, among, anti, reads, 0);
      if (!shown && !show(AnomalyKind::g_nonadjacent, what, among, anti, all, anti)) {
        add(too_long(AnomalyKind::g_nonadjacent, what));
      }
    }
    if (!found(AnomalyKind::g2_item)) show_adjacent(what, among, anti, all);
  }

  static bool is_anti(const OrderGraph::Arc& arc) {
    return arc.kind == rw || arc.kind == rw_in_session || arc.kind == rw_in_time;
  }
  static bool has_two_adjacent(const std::vector<OrderGraph::Arc>& cycle) {
    for (std::size_t i = 0; i < cycle.size(); ++i) {
      const OrderGraph::Arc& next = cycle[(i + 1) % cycle.size()];
      if (is_anti(cycle[i]) && is_anti(next)) return true;
    }
    return false;
  }

  // Reports G2-item: the shortest cycles that have two adjacent anti-dependencies.
  void show_adjacent(ExtraOrder what, const OrderGraph::Components& among, Kinds anti, Kinds all) {
    std::uint64_t budget = max_steps;
    bool other = false;
    for (const auto& cycle : graph_.cycles(among, anti, all, 0, max_cycles, budget)) {
      const std::vector<OrderGraph::Arc> arcs = between_transactions(cycle);
      if (has_two_adjacent(arcs)) {
        add(to_text(AnomalyKind::g2_item, what, arcs));
      } else {
        other = true;
      }
    }
    const bool known = other || found(AnomalyKind::g_single) || found(AnomalyKind::g_nonadjacent) ||
                       found(AnomalyKind::g2_item);
    if (!known) add(too_long(AnomalyKind::g2_item, what));
  }

  static Anomaly too_long(AnomalyKind kind, ExtraOrder what) {
    return {kind, what, {}, {"a cycle too long to be shown"}, {}, "a cycle too long to be shown"};
  }

  bool has(const OrderGraph::Components& components, Kinds kinds) const {
    return components.count > 0 &&
           std::any_of(graph_.arcs().begin(), graph_.arcs().end(), [&](const OrderGraph::Arc& arc) {
             return (set(static_cast<Dependency>(arc.kind)) & kinds) != 0 && components.inside(arc);
           });
  }
  bool found(AnomalyKind kind) const { return (found_ & 1U << static_cast<unsigned>(kind)) != 0; }
  void add(Anomaly anomaly) {
    found_ |= 1U << static_cast<unsigned>(anomaly.kind);
    ++verdict_.anomaly_count;
    verdict_.anomalies.push_back(std::move(anomaly));
  }

  bool show(AnomalyKind kind, ExtraOrder what, const OrderGraph::Components& among, Kinds first,
            Kinds rest, Kinds apart) {
    std::uint64_t budget = max_steps;
    for (const auto& cycle : graph_.cycles(among, first, rest, apart, max_cycles, budget)) {
      add(to_text(kind, what, between_transactions(cycle)));
    }
    return found(kind);
  }

  // Removes the auxiliary nodes from a cycle.
  std::vector<OrderGraph::Arc> between_transactions(std::vector<OrderGraph::Arc> cycle) const {
    const auto real = [this](const OrderGraph::Arc& arc) {
      return arc.from < history_.transactions.size();
    };
    std::rotate(cycle.begin(), std::find_if(cycle.begin(), cycle.end(), real), cycle.end());
    std::vector<OrderGraph::Arc> result;
    for (const OrderGraph::Arc& arc : cycle) {
      if (real(arc)) {
        result.push_back(arc);
      } else {
        result.back().to = arc.to;
      }
    }
    return result;
  }

  Anomaly to_text(AnomalyKind kind, ExtraOrder what, std::vector<OrderGraph::Arc> arcs) const {
    // Start the cycle at the transaction that was called first.
    std::rotate(arcs.begin(),
                std::min_element(arcs.begin(), arcs.end(),
                                 [](const OrderGraph::Arc& a, const OrderGraph::Arc& b) {
                                   return a.from < b.from;
                                 }),
                arcs.end());
    static constexpr std::array<std::string_view, 9> names{"",         "ww", "wr", "rw", "process",
                                                           "realtime", "ww", "rw", "rw"};
    Anomaly anomaly;
    anomaly.kind = kind;
    anomaly.extra = what;
    for (std::size_t i = 0; i < arcs.size(); ++i) {
      anomaly.transactions.emplace_back(arcs[i].from);
      anomaly.orders.emplace_back(names[arcs[i].kind]);
      const Dependencies::Names both{"T" + std::to_string(i + 1),
                                     "T" + std::to_string((i + 1) % arcs.size() + 1)};
      const auto why = [&](const Dependencies::Names& called) {
        return dependencies_.reason(TransactionIndex(arcs[i].from), TransactionIndex(arcs[i].to),
                                    static_cast<Dependency>(arcs[i].kind), called);
      };
      anomaly.reasons.push_back(both.it + " < " + both.other + " (" + anomaly.orders.back() +
                                "): " + why({}));
      const bool last = i + 1 == arcs.size();
      anomaly.sentence += (i == 0 ? "" : last ? ", but " : ", ") + why(both);
    }
    return anomaly;
  }

  const TransactionHistory& history_;
  const Dependencies& dependencies_;
  const OrderGraph& graph_;
  TransactionVerdict& verdict_;
  unsigned found_ = 0;
};

}  // namespace

std::string to_text(AnomalyKind kind, ExtraOrder extra) {
  static constexpr std::array<std::string_view, 3> suffixes{"", "-process", "-realtime"};
  return std::string(name_of(kind)) + std::string(suffixes[static_cast<std::size_t>(extra)]);
}

IsolationRules rules_of(Isolation isolation) {
  // committed, snapshots, repeatable, extra
  switch (isolation) {
    case Isolation::read_uncommitted:
      return {false, false, false, ExtraOrder::nothing};
    case Isolation::read_committed:
      return {true, false, false, ExtraOrder::nothing};
    case Isolation::snapshot_isolation:
      return {true, true, false, ExtraOrder::nothing};
    case Isolation::strong_session_snapshot_isolation:
      return {true, true, false, ExtraOrder::process};
    case Isolation::strong_snapshot_isolation:
      return {true, true, false, ExtraOrder::realtime};
    case Isolation::repeatable_read:
      return {true, false, true, ExtraOrder::nothing};
    case Isolation::serializable:
      return {true, true, true, ExtraOrder::nothing};
    case Isolation::strong_session_serializable:
      return {true, true, true, ExtraOrder::process};
    case Isolation::strict_serializable:
      break;
  }
  return {true, true, true, ExtraOrder::realtime};
}

bool implies(Isolation stronger, Isolation weaker) {
  const IsolationRules strong = rules_of(stronger);
  const IsolationRules weak = rules_of(weaker);
  return strong.committed >= weak.committed && strong.snapshots >= weak.snapshots &&
         strong.repeatable >= weak.repeatable && strong.extra >= weak.extra;
}

bool refutes(AnomalyKind kind, ExtraOrder extra, Isolation isolation) {
  const IsolationRules rules = rules_of(isolation);
  if (extra > rules.extra) return false;
  switch (kind) {
    case AnomalyKind::garbage_read:
    case AnomalyKind::duplicate_elements:
    case AnomalyKind::g0:
      return true;
    // Under read-uncommitted, one of two incompatible lists may have been rolled back.
    case AnomalyKind::incompatible_order:
    case AnomalyKind::aborted_read:
    case AnomalyKind::intermediate_read:
    case AnomalyKind::future_read:
    case AnomalyKind::g1c:
      return rules.committed;
    case AnomalyKind::internal:
    case AnomalyKind::lost_update:
    case AnomalyKind::g_single:
    case AnomalyKind::g_nonadjacent:
    case AnomalyKind::no_snapshot_order:
      return rules.snapshots || rules.repeatable;
    case AnomalyKind::g2_item:
    case AnomalyKind::no_serial_order:
      return rules.repeatable;
  }
  return false;
}

void find_cycles(const TransactionHistory& history, const Dependencies& dependencies,
                 TransactionVerdict& verdict) {
  CycleSearch(history, dependencies, verdict).run();
}

}  // namespace ballast::history
