// Bounded staleness, by versions (k-atomicity: Aiyer, Alvisi and Bazzi, "On the availability of
// non-strict quorum systems", 2005) and by time (Delta-atomicity: Golab, Li and Shah, "Analyzing
// consistency properties for fun and profit", 2011). Both are local. The second is linearizability
// of the history in which each read began by that much earlier.
#include <algorithm>

#include "sim/base/sort.h"
#include "sim/base/text.h"
#include "sim/history/linearizability/check.h"
#include "sim/history/linearizability/counterexample.h"
#include "sim/history/linearizability/rule_search.h"
#include "sim/history/weaker/reads_from.h"
#include "sim/history/weaker/stale_rules.h"

namespace ballast::history {
namespace {

// --- By versions ------------------------------------------------------------------------------

class VersionCheck {
 public:
  VersionCheck(const History& history, const SearchLimits& limits)
      : history_(history), limits_(limits), objects_(by_object(history)) {}

  Holds holds(std::uint32_t object, std::uint64_t versions) {
    return search(history_, objects_[object], versions);
  }
  std::size_t objects() const { return objects_.size(); }
  std::uint64_t nodes() const { return nodes_; }

  // Returns the operation whose return ends the shortest failing prefix.
  OperationIndex stuck(std::uint32_t object, std::uint64_t versions) {
    OperationList returns;
    for (const OperationIndex i : objects_[object]) {
      if (history_.operations[i].known()) returns.push_back(i);
    }
    sort_by(returns, [this](OperationIndex each) { return history_.operations[each].returned; });
    const auto at = std::partition_point(returns.begin(), returns.end(), [&](OperationIndex last) {
      return holds_until(object, versions, history_.operations[last].returned) != Holds::no;
    });
    return at == returns.end() ? returns.back() : *at;
  }

 private:
  Holds search(const History& history, const OperationList& operations, std::uint64_t versions) {
    Search<StaleRules> search(history, operations,
                              StaleRules(history, operations, static_cast<std::size_t>(versions)),
                              {});
    const std::uint64_t most = limits_.bytes == 0 ? ~std::uint64_t{0} : limits_.bytes;
    SearchStatus answer = SearchStatus::running;
    while (answer == SearchStatus::running && limits_.has_time()) {
      std::uint64_t portion = std::uint64_t{1} << 14;
      if (limits_.nodes > 0) portion = std::min(portion, limits_.nodes - search.nodes());
      if (portion == 0) break;
      answer = search.run(portion, most);
    }
    nodes_ += search.nodes();
    return answer == SearchStatus::yes  ? Holds::yes
           : answer == SearchStatus::no ? Holds::no
                                        : Holds::unknown;
  }

  // Checks the prefix up to `rank`. Operations that are open there count as unknown.
  Holds holds_until(std::uint32_t object, std::uint64_t versions, std::uint32_t rank) {
    History part;
    part.values = history_.values;
    part.objects = {""};
    part.initial = history_.initial;
    part.events = history_.events;
    OperationList all;
    for (const OperationIndex i : objects_[object]) {
      RecordedOperation op = history_.operations[i];
      if (op.called > rank) break;
      if (op.known() && op.returned > rank) {
        if (op.action == Action::read || op.outcome == Observed::refused) continue;
        op.outcome = Observed::unknown;
        op.returned = never;
      }
      all.emplace_back(part.operations.size());
      part.operations.push_back(op);
    }
    return search(part, all, versions);
  }

  const History& history_;
  const SearchLimits& limits_;
  std::vector<OperationList> objects_;
  std::uint64_t nodes_ = 0;
};

// The writes that had returned before the read began and began after the one that it saw returned.
OperationList replaced_since(const History& history, const ReadsFrom& reads, OperationIndex read,
                             Time before) {
  OperationList found;
  const std::uint32_t writer = reads.writer[read];
  if (writer == ReadsFrom::nobody) return found;
  const RecordedOperation& op = history.operations[read];
  for (const OperationIndex i : history.indexes()) {
    const RecordedOperation& other = history.operations[i];
    if (other.object != op.object || !other.known() || !leaves(other) || i == read) continue;
    if (other.returned > op.called || !(other.ended < before)) continue;
    if (writer != ReadsFrom::initial && (!history.operations[writer].known() ||
                                         history.operations[writer].returned > other.called)) {
      continue;
    }
    found.push_back(i);
  }
  return found;
}

Violation versions_breach(const History& history, const ReadsFrom& reads, std::uint32_t object,
                          OperationIndex stuck, std::uint64_t versions) {
  Violation breach;
  breach.object = object;
  OperationList since = replaced_since(history, reads, stuck, Time::max());
  if (looks(history.operations[stuck]) && since.size() >= versions) {
    breach.sentence = of_key(history, object) + with_process(history, stuck) +
                      " saw a value that " + with_commas(since.size()) +
                      " writes had replaced before it began";
    since.erase(since.begin(), since.end() - static_cast<std::ptrdiff_t>(versions));
    breach.operations = std::move(since);
    if (reads.writer[stuck] < history.operations.size()) {
      breach.operations.emplace_back(reads.writer[stuck]);
    }
  } else {
    breach.sentence = of_key(history, object) + "no order of the operations up to the return of " +
                      with_process(history, stuck) + " lets each read see one of the last " +
                      with_commas(versions) + " values";
  }
  breach.operations.push_back(stuck);
  sort_indexes(breach.operations);
  return breach;
}

// --- By time ----------------------------------------------------------------------------------

// Moves the call of each read back by `age`. `original` maps the new indices to the old ones.
History with_earlier_reads(const History& history, Duration age, OperationList& original) {
  History shifted = history;
  for (const OperationIndex i : shifted.indexes()) {
    RecordedOperation& op = shifted.operations[i];
    op.line = i;
    if (op.action == Action::read) op.invoked = op.invoked - age;
  }
  put_in_order(shifted);
  original.clear();
  for (RecordedOperation& op : shifted.operations) {
    original.emplace_back(op.line);
    op.line = history.operations[op.line].line;
  }
  return shifted;
}

Holds holds_by_age(const History& history, Model model, Duration age, const SearchLimits& limits) {
  OperationList original;
  const History shifted = with_earlier_reads(history, age, original);
  LinearizabilityCheck check(shifted, model, {limits.bytes, limits.nodes});
  while (check.advance(std::uint64_t{1} << 14)) {
    if (!limits.has_time()) return Holds::unknown;
  }
  return static_cast<Holds>(check.answer());
}

Violation age_breach(const History& history, const History& shifted, Model model,
                     const ObjectVerdict& found, const OperationList& original,
                     const ReadsFrom& reads, Duration age) {
  const Explanation why = explain(shifted, model, found);
  Violation breach;
  breach.object = found.object;
  for (const OperationIndex i : why.core) breach.operations.push_back(original[i]);
  sort_indexes(breach.operations);
  breach.sentence = of_key(history, found.object) +
                    "these operations cannot be explained by reads of values that were current " +
                    "within " + to_text(age) + " before each began";
  for (const OperationIndex i : breach.operations) {
    const RecordedOperation& op = history.operations[i];
    if (op.action != Action::read) continue;
    const OperationList since = replaced_since(history, reads, i, op.invoked - age);
    if (since.empty()) continue;
    breach.sentence = of_key(history, found.object) + with_process(history, i) +
                      " saw a value that " + in_brief(history, since.back()) +
                      " had replaced more than " + to_text(age) + " before it began";
    breach.operations.push_back(since.back());
    break;
  }
  sort_indexes(breach.operations);
  breach.operations.erase(std::unique(breach.operations.begin(), breach.operations.end()),
                          breach.operations.end());
  return breach;
}

void judge_by_age(const History& history, Model model, const WantedConsistency& wanted,
                  const SearchLimits& limits, ConsistencyVerdict& verdict) {
  OperationList original;
  const History shifted = with_earlier_reads(history, wanted.age, original);
  LinearizabilityCheck check(shifted, model, {limits.bytes, limits.nodes});
  while (check.advance(std::uint64_t{1} << 14) && limits.has_time()) {
  }
  verdict.configurations = check.nodes();
  const ReadsFrom reads = find_writers(history);
  for (const ObjectVerdict& each : check.objects()) {
    if (each.answer == Linearizability::unknown) {
      verdict.unchecked.push_back(of_key(history, each.object) + "undecided within the limits");
    } else if (each.answer == Linearizability::no) {
      if (verdict.breaches.size() == max_breaches) {
        ++verdict.breach_count;
      } else {
        add_breach(verdict, age_breach(history, shifted, model, each, original, reads, wanted.age));
      }
    }
  }
  if (verdict.breach_count == 0 || history.unit != TimeUnit::nanosecond) return;
  // Find the smallest bound that holds, to within 1 %.
  std::int64_t fails = wanted.age.ns;
  std::int64_t holds = history.operations.empty() ? 0
                                                  : history.operations.back().invoked.ns -
                                                        history.operations.front().invoked.ns + 1;
  if (holds <= fails || holds_by_age(history, model, Duration{holds}, limits) != Holds::yes) {
    verdict.notes.push_back({"fails_for_every_bound",
                             "the history fails for every bound, so staleness is not the cause"});
    return;
  }
  while (holds - fails > holds / 100 + 1) {
    const std::int64_t middle = fails + (holds - fails) / 2;
    const Holds answer = holds_by_age(history, model, Duration{middle}, limits);
    if (answer == Holds::unknown) return;
    (answer == Holds::yes ? holds : fails) = middle;
  }
  verdict.notes.push_back(
      {"passes_with_bound", "the history passes with a bound of " + to_text(Duration{holds})});
}

void judge_by_versions(const History& history, const WantedConsistency& wanted,
                       const SearchLimits& limits, ConsistencyVerdict& verdict) {
  VersionCheck check(history, limits);
  const ReadsFrom reads = find_writers(history);
  constexpr std::uint64_t max_versions = 64;
  std::uint64_t enough = wanted.versions;
  bool knows_enough = true;
  for (std::uint32_t object = 0; object < check.objects(); ++object) {
    if (reads.skipped[object]) {
      verdict.unchecked.push_back(of_key(history, object) + "this model cannot check appends");
      continue;
    }
    const Holds answer = check.holds(object, wanted.versions);
    if (answer == Holds::yes) continue;
    if (answer == Holds::unknown) {
      verdict.unchecked.push_back(of_key(history, object) + "undecided within the limits");
      continue;
    }
    if (verdict.breaches.size() == max_breaches) {
      ++verdict.breach_count;
      continue;
    }
    const OperationIndex stuck = check.stuck(object, wanted.versions);
    add_breach(verdict, versions_breach(history, reads, object, stuck, wanted.versions));
    while (knows_enough && enough < max_versions && check.holds(object, enough) != Holds::yes) {
      ++enough;
    }
    knows_enough = knows_enough && enough < max_versions;
  }
  verdict.configurations = check.nodes();
  if (verdict.breach_count > 0 && verdict.breach_count <= max_breaches && knows_enough) {
    verdict.notes.push_back({"passes_with_bound", "the history passes with a bound of " +
                                                      with_commas(enough) + " versions"});
  }
}

}  // namespace

ConsistencyVerdict judge_staleness(const History& history, Model model,
                                   const WantedConsistency& wanted, const SearchLimits& limits) {
  ConsistencyVerdict verdict;
  if (wanted.versions > 0) {
    judge_by_versions(history, wanted, limits, verdict);
  } else {
    judge_by_age(history, model, wanted, limits, verdict);
  }
  conclude(verdict);
  return verdict;
}

}  // namespace ballast::history
