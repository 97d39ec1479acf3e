#include "sim/history/weaker/consistency.h"

#include <algorithm>
#include <charconv>

#include "sim/base/assert.h"
#include "sim/base/describe.h"
#include "sim/base/parse.h"

namespace ballast::history {
namespace {

constexpr std::string_view terry =
    "Terry, Demers, Petersen, Spreitzer, Theimer and Welch, Session guarantees for weakly "
    "consistent replicated data, 1994; Viotti and Vukolic, Consistency in non-transactional "
    "distributed storage systems, 2016";

constexpr std::array<ConsistencyInfo, 11> infos{{
    {"linearizable", "Each operation takes effect at one instant between its call and its return.",
     "There is one order of the operations on each object that is legal for it and agrees with "
     "real time: an operation that returned before another was called comes first.",
     "Herlihy and Wing, Linearizability: a correctness condition for concurrent objects, 1990"},
    {"sequential", "All operations have one legal order that keeps the order of each session.",
     "There is one order of the operations on all objects together that is legal for each object "
     "and keeps the operations of each process in call order. Real time does not count.",
     "Lamport, How to make a multiprocessor computer that correctly executes multiprocess "
     "programs, 1979"},
    {"causal", "The causes of a write are visible wherever the write is.",
     "The causal past of an operation holds the earlier operations of its process, the writes that "
     "it saw, and their causal pasts. One order of all writes agrees with causality. Each read "
     "sees at least its causal past and returns the last write that it sees. Real time does not "
     "count, except that a read cannot see a write that began after it returned. The check needs "
     "distinct written values.",
     "Ahamad, Neiger, Burns, Kohli and Hutto, Causal memory, 1995; as causal convergence in "
     "Bouajjani, Enea, Guerraoui and Hamza, On verifying causal consistency, 2017"},
    {"session", "The four session guarantees at once, with one order of all writes.",
     "monotonic-reads, monotonic-writes, read-your-writes and writes-follow-reads, for one and the "
     "same order of all writes. Writes count in the order of time unless --write-order any.",
     terry},
    {"monotonic-reads", "A session never reads an older value after a newer one.",
     "There is an order of the writes to each object such that the writes that the reads of each "
     "process saw never go back in it. Writes count in the order of time, those that overlapped in "
     "any order, unless --write-order any. The check needs distinct written values.",
     terry},
    {"monotonic-writes", "The writes of a session take effect in the order in which it made them.",
     "There is one order of all writes that agrees with the order in which each process wrote, and "
     "in which no process reads an older write after a newer one. A read shows only one write, so "
     "misordered writes are visible only with monotonic reads. The check needs distinct written "
     "values.",
     terry},
    {"read-your-writes", "A session sees its own writes, or what came after them.",
     "There is an order of the writes to each object such that each read saw a write that does not "
     "come before one that its process had made. Writes count in the order of time unless "
     "--write-order any. The check needs distinct written values.",
     terry},
    {"writes-follow-reads", "A write comes after the writes that its session had seen.",
     "There is one order of all writes in which each comes after those that its process had seen "
     "before, and in which no process reads an older write after a newer one. The check needs "
     "distinct written values.",
     terry},
    {"bounded-staleness", "A read lags by at most a given number of versions or a given time.",
     "bounded-staleness=K: there is an order of the operations that agrees with real time and in "
     "which each read returns one of the last K values (K = 1 is linearizable). "
     "bounded-staleness=TIME: each read returns a value that was current at some instant between "
     "TIME before its call and its return.",
     "Aiyer, Alvisi and Bazzi, On the availability of non-strict quorum systems, 2005; Golab, Li "
     "and Shah, Analyzing consistency properties for fun and profit, 2011"},
    {"mutual-exclusion", "Two clients never hold a lock at once, and fencing tokens rise.",
     "A client holds a lock from the return of its acquire to the call of its release; no two such "
     "intervals overlap. The value of an acquire, if it has one, is its fencing token. A token "
     "exceeds every token issued before it was requested. Tokens are unique, except that a holder "
     "may get its own again. A client that never released the lock may have lost it at any time. "
     "Applies to locks.",
     "Dijkstra, Solution of a problem in concurrent programming control, 1965; Burrows, The Chubby "
     "lock service (sequencers), 2006"},
    {"workload", "Jepsen's own criteria for the workloads bank, long-fork and set-full.",
     "bank: every read shows the same total, and no balance below 0. long-fork: no two reads of "
     "the same registers saw two writes in different orders; each register is written once. "
     "set-full: an element that is known to be in the set, because its add or a read that has it "
     "returned, is in the last read that began after that.",
     "Jepsen, jepsen.tests.bank, jepsen.tests.long-fork and jepsen.checker/set-full"},
}};

}  // namespace

ConsistencyInfo consistency_info(Consistency model) {
  return infos[static_cast<std::size_t>(model)];
}

bool judges(Consistency consistency, Model model) {
  const bool is_workload = usual_consistency(model) == Consistency::workload;
  if (is_workload || consistency == Consistency::workload) {
    return is_workload && consistency == Consistency::workload;
  }
  const bool replaces = model == Model::reg || model == Model::cas_register || model == Model::kv;
  switch (consistency) {
    case Consistency::linearizable:
    case Consistency::sequential:
      return true;
    case Consistency::causal:
    case Consistency::session:
    case Consistency::monotonic_reads:
    case Consistency::monotonic_writes:
    case Consistency::read_your_writes:
    case Consistency::writes_follow_reads:
    case Consistency::bounded_staleness:
      return replaces;
    case Consistency::mutual_exclusion:
      return model == Model::lock || model == Model::fenced_lock;
    case Consistency::workload:
      break;
  }
  return false;
}

Consistency usual_consistency(Model model) {
  const bool is_workload =
      model == Model::bank || model == Model::long_fork || model == Model::set_full;
  return is_workload ? Consistency::workload : Consistency::linearizable;
}

std::string to_text(const WantedConsistency& wanted) {
  std::string text(name_of(wanted.model));
  if (wanted.model != Consistency::bounded_staleness) return text;
  return text + "=" + (wanted.versions > 0 ? std::to_string(wanted.versions) : to_text(wanted.age));
}

std::optional<WantedConsistency> parse_consistency(std::string_view text) {
  constexpr auto names = enumerators(Consistency{});
  const auto name = std::ranges::find(names, text.substr(0, text.find('=')));
  if (name == names.end()) return std::nullopt;
  WantedConsistency wanted{static_cast<Consistency>(name - names.begin())};
  const bool has_bound = text != *name;
  if (has_bound != (wanted.model == Consistency::bounded_staleness)) return std::nullopt;
  if (!has_bound) return wanted;
  const std::string_view bound = text.substr(name->size() + 1);
  std::from_chars(bound.data(), bound.data() + bound.size(), wanted.versions);
  if (wanted.versions >= 1 && wanted.versions <= 64 && to_text(wanted) == text) return wanted;
  const std::optional<Duration> age = parse_duration(bound).value;
  if (!age || age->ns < 0) return std::nullopt;
  return WantedConsistency{wanted.model, 0, *age};
}

ConsistencyVerdict judge_consistency(const History& history, Model model,
                                     const WantedConsistency& wanted, const SearchLimits& limits) {
  switch (wanted.model) {
    case Consistency::linearizable:
      break;
    case Consistency::sequential:
      return judge_sequential(history, model, limits);
    case Consistency::causal:
      return judge_causal(history, limits.bytes);
    case Consistency::session:
    case Consistency::monotonic_reads:
    case Consistency::monotonic_writes:
    case Consistency::read_your_writes:
    case Consistency::writes_follow_reads:
      return judge_sessions(history, wanted);
    case Consistency::bounded_staleness:
      return judge_staleness(history, model, wanted, limits);
    case Consistency::mutual_exclusion:
      return judge_exclusion(history);
    case Consistency::workload:
      return judge_workload(history, model);
  }
  SIM_ASSERT(false, "linearizability has a class of its own");
  return {};
}

}  // namespace ballast::history
