// Decides which isolation levels a history of transactions satisfies.
#include <algorithm>

#include "sim/base/describe.h"
#include "sim/base/text.h"
#include "sim/extensions/histories/transactions/equal_writes.h"
#include "sim/extensions/histories/transactions/write_orders.h"

namespace ballast::history {
namespace {

constexpr std::uint64_t max_work = std::uint64_t{1} << 28;
// Up to this many transactions, the search tries all levels, not only the requested one.
constexpr std::size_t small = 200;

// Checks a history in which each read identifies its write.
class Judge {
 public:
  Judge(const TransactionHistory& history, TransactionModel model, Isolation wanted,
        std::uint64_t budget)
      : history_(history),
        model_(model),
        wanted_(wanted),
        budget_(budget),
        dependencies_(history, model) {}

  TransactionVerdict run() {
    verdict_.anomalies = dependencies_.anomalies();
    verdict_.anomaly_count = dependencies_.anomaly_count();
    verdict_.unchecked = dependencies_.unchecked();
    for (const OrderGraph::Arc& arc : dependencies_.graph().arcs()) {
      verdict_.dependencies +=
          arc.kind == ww || arc.kind == ww_later || arc.kind == wr || arc.kind == rw ? 1 : 0;
    }
    find_cycles(history_, dependencies_, verdict_);
    Holds answer = verdict_.unchecked.empty() ? Holds::yes : Holds::unknown;
    if (answer == Holds::yes && !is_serial_in_time()) answer = search_orders();
    if (answer == Holds::unknown && wanted_ == Isolation::read_uncommitted && is_register()) {
      answer = Holds::yes;  // this level may read any written value
    }
    list_isolations();
    verdict_.answer = is_refuted(wanted_) ? Holds::no : answer;
    if (verdict_.answer == Holds::yes) verdict_.unchecked.clear();
    return std::move(verdict_);
  }

  bool has_equal_writes() const { return !dependencies_.unchecked().empty(); }

 private:
  bool is_register() const { return model_ == TransactionModel::rw_register; }
  bool is_refuted(Isolation isolation) const {
    return std::any_of(
        verdict_.anomalies.begin(), verdict_.anomalies.end(),
        [&](const Anomaly& each) { return refutes(each.kind, each.extra, isolation); });
  }
  bool is_serial_in(ExtraOrder extra) const {
    return is_serial(history_, model_, extra, serial_order(history_, model_, dependencies_, extra));
  }
  // Strict serializability implies all other levels.
  bool is_serial_in_time() const {
    return verdict_.anomalies.empty() && is_serial_in(ExtraOrder::realtime);
  }

  // Searches for write orders, weaker levels first. A failure is an anomaly that also refutes the
  // stronger levels. Returns the answer for the requested level.
  Holds search_orders() {
    Holds answer = Holds::yes;
    const IsolationRules rules = rules_of(wanted_);
    for (const bool snapshots : {true, false}) {
      for (const ExtraOrder extra :
           {ExtraOrder::nothing, ExtraOrder::process, ExtraOrder::realtime}) {
        const bool is_wanted =
            (snapshots ? rules.snapshots && !rules.repeatable : rules.repeatable) &&
            rules.extra == extra;
        const AnomalyKind kind =
            snapshots ? AnomalyKind::no_snapshot_order : AnomalyKind::no_serial_order;
        if (is_refuted_at(kind, extra)) break;
        if (!is_wanted && history_.transactions.size() > small) continue;
        const Holds found = search(snapshots, extra);
        if (!is_wanted) continue;
        answer = found;
        if (found != Holds::unknown) continue;
        verdict_.unchecked.push_back(
            "neither an order of the writes that explains what was read nor a contradiction was "
            "found among " +
            with_commas(history_.transactions.size()) + " transactions before the search gave up");
      }
    }
    return answer;
  }

  // Whether a known anomaly already refutes the level that this search would test.
  bool is_refuted_at(AnomalyKind kind, ExtraOrder extra) const {
    const bool snapshots = kind == AnomalyKind::no_snapshot_order;
    static constexpr std::array<Isolation, 3> weaker{Isolation::snapshot_isolation,
                                                     Isolation::strong_session_snapshot_isolation,
                                                     Isolation::strong_snapshot_isolation};
    static constexpr std::array<Isolation, 3> stronger{Isolation::serializable,
                                                       Isolation::strong_session_serializable,
                                                       Isolation::strict_serializable};
    return is_refuted((snapshots ? weaker : stronger)[static_cast<std::size_t>(extra)]);
  }

  Holds search(bool snapshots, ExtraOrder extra) {
    // Lists reveal the order of all observed writes. The rest matters only for snapshots.
    if (!is_register() && !snapshots) return Holds::yes;
    if (is_register() && is_serial_in(extra)) return Holds::yes;
    const OrderRules rules{snapshots, extra};
    const TransactionList members = is_register() ? all_members() : in_cycles(extra);
    std::uint64_t budget = budget_;
    const Holds found = WriteOrders(history_, dependencies_, rules, members).exists(budget);
    if (found == Holds::no) {
      verdict_.anomalies.push_back(explain_no_order(history_, dependencies_, rules, members));
      ++verdict_.anomaly_count;
    }
    return found;
  }

  TransactionList all_members() const {
    TransactionList members;
    for (const TransactionIndex t : history_.indexes()) {
      if (dependencies_.happened(t)) members.push_back(t);
    }
    return members;
  }
  // Returns the transactions of components that hold two unobserved writes to one key. Writes in
  // different components can follow any topological order.
  TransactionList in_cycles(ExtraOrder extra) const {
    OrderGraph::Kinds kinds = OrderGraph::set_of(ww) | OrderGraph::set_of(wr) |
                              OrderGraph::set_of(rw) | OrderGraph::set_of(ww_later);
    if (extra != ExtraOrder::nothing) kinds |= OrderGraph::set_of(session_order);
    if (extra == ExtraOrder::realtime) kinds |= OrderGraph::set_of(real_time);
    const OrderGraph::Components cycles = dependencies_.graph().components(kinds);
    std::vector<KeyIndex> of_key(cycles.count);
    std::vector<bool> matters(cycles.count, false);
    for (const LooseWrites& loose : dependencies_.loose_writes()) {
      for (const LooseWrites::Write& write : loose.writes) {
        const std::uint32_t cycle = cycles.of[write.transaction];
        if (cycle == OrderGraph::none) continue;
        matters[cycle] = matters[cycle] || of_key[cycle] == loose.key;
        of_key[cycle] = loose.key;
      }
    }
    TransactionList members;
    for (const TransactionIndex t : history_.indexes()) {
      if (cycles.of[t] != OrderGraph::none && matters[cycles.of[t]]) members.push_back(t);
    }
    return members;
  }

  void list_isolations() {
    std::vector<Isolation> left;
    for (std::size_t i = 0; i < enumerators(Isolation{}).size(); ++i) {
      const auto isolation = static_cast<Isolation>(i);
      (is_refuted(isolation) ? verdict_.refuted : left).push_back(isolation);
    }
    verdict_.strongest = strongest_of(left, wanted_);
  }

  const TransactionHistory& history_;
  TransactionModel model_;
  Isolation wanted_;
  std::uint64_t budget_;
  Dependencies dependencies_;
  TransactionVerdict verdict_;
};

}  // namespace

std::vector<Isolation> strongest_of(std::vector<Isolation> all, Isolation wanted) {
  const auto is_strong_snapshot = [](Isolation each) {
    const IsolationRules rules = rules_of(each);
    return rules.snapshots && !rules.repeatable && rules.extra != ExtraOrder::nothing;
  };
  if (!is_strong_snapshot(wanted)) std::erase_if(all, is_strong_snapshot);
  std::vector<Isolation> strongest;
  for (const Isolation each : all) {
    const bool covered = std::any_of(all.begin(), all.end(), [&](Isolation other) {
      return other != each && implies(other, each);
    });
    if (!covered) strongest.push_back(each);
  }
  return strongest;
}

TransactionVerdict judge_transactions(const TransactionHistory& history, TransactionModel model,
                                      Isolation wanted) {
  Judge judge(history, model, wanted, max_work);
  TransactionVerdict verdict = judge.run();
  const bool forked =
      std::any_of(verdict.anomalies.begin(), verdict.anomalies.end(),
                  [](const Anomaly& each) { return each.kind == AnomalyKind::incompatible_order; });
  if (verdict.answer == Holds::no || forked || !judge.has_equal_writes()) return verdict;
  // Any assignment of reads to equal writes may be the real one, so a level is refuted only if all
  // assignments refute it. Report the most favourable assignment.
  const EqualWrites equal(history, model);
  if (equal.assignments() == 0) return verdict;
  const auto is_better = [](const TransactionVerdict& a, const TransactionVerdict& b) {
    const auto rank = [](Holds answer) {
      return answer == Holds::yes ? 0 : answer == Holds::unknown ? 1 : 2;
    };
    return std::pair(rank(a.answer), a.refuted.size()) <
           std::pair(rank(b.answer), b.refuted.size());
  };
  std::vector<std::size_t> refuted(enumerators(Isolation{}).size(), 0);
  for (std::size_t way = 0; way < equal.assignments(); ++way) {
    const TransactionHistory told_apart = equal.told_apart(way);
    TransactionVerdict one = Judge(told_apart, model, wanted, max_work / equal.assignments()).run();
    for (const Isolation each : one.refuted) ++refuted[static_cast<std::size_t>(each)];
    if (way == 0 || is_better(one, verdict)) verdict = std::move(one);
  }
  if (verdict.answer == Holds::no && equal.assignments() > 1) {
    verdict.anomalies.front().reasons.emplace_back(
        "whichever of the equal writes each read saw, there is a contradiction");
  }
  std::vector<Isolation> left;
  verdict.refuted.clear();
  for (std::size_t i = 0; i < refuted.size(); ++i) {
    (refuted[i] == equal.assignments() ? verdict.refuted : left)
        .push_back(static_cast<Isolation>(i));
  }
  verdict.strongest = strongest_of(left, wanted);
  return verdict;
}

}  // namespace ballast::history
