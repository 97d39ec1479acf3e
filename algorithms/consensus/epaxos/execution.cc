// Execution (4.3.2). The paper searches the dependency graph for each command, at a cost that grows
// with the backlog. Dependencies are prefixes of each member's instances, so the transitive
// dependencies of an instance, its closure, are prefixes too. The closure of each prefix is
// computed once, from that of the prefix before it. A prefix is settled when its closure is
// committed.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "algorithms/consensus/epaxos/epaxos.h"

namespace ballast {

// Executes the newly committed instances and those that waited for them, as far as they are ready.
void Epaxos::execute_ready(std::vector<Instance> committed, Step_& step) {
  for (const Instance& instance : committed) extend_committed(instance);
  for (std::size_t i = 0; i < members_.size(); ++i) {
    Row& row = rows_[i];
    while (row.settled < committed_[i] && settle_next(i)) ++row.settled;
    while (!row.waiting.empty() && row.waiting.begin()->first <= row.settled) {
      for (const Instance& each : row.waiting.begin()->second) committed.push_back(each);
      row.waiting.erase(row.waiting.begin());
    }
  }
  std::vector<Instance> ready;
  for (const Instance& instance : committed) {
    const Attributes& attributes = cells_.at(instance).entry.attributes;
    if (const auto blocker = find_blocker(attributes)) {
      step.reach(Goal::execution_waited);
      rows_[*blocker].waiting[attributes.on(*blocker)].push_back(instance);
    } else {
      ready.push_back(instance);
    }
  }
  execute_in_order(ready, step);
}

// Notes the dependencies of a newly committed instance, and extends its owner's committed prefix.
void Epaxos::extend_committed(const Instance& instance) {
  const Attributes& attributes = cells_.at(instance).entry.attributes;
  for (std::size_t i = 0; i < members_.size(); ++i)
    rows_[i].needed = std::max(rows_[i].needed, attributes.on(i));
  const std::size_t n = members_.size();
  const std::size_t owner = member(instance.replica);
  std::vector<std::uint64_t>& reached = rows_[owner].reached;
  for (std::uint64_t& prefix = committed_[owner];; ++prefix) {
    const auto* next = cells_.find({instance.replica, prefix + 1});
    if (next == nullptr || next->entry.status != Status::committed) return;
    for (std::size_t i = 0; i < n; ++i) {
      const std::uint64_t itself = i == owner ? prefix + 1 : 0;
      reached.push_back(std::max({reached[prefix * n + i], next->entry.attributes.on(i), itself}));
    }
  }
}

// 4.3.2: build the dependency graph "by adding ... all commands in instances from [the] dependency
// list as nodes, ... repeating this process recursively". Does so for the first unsettled prefix.
// Returns false at an uncommitted instance; the next call goes on from there.
bool Epaxos::settle_next(std::size_t owner) {
  const std::size_t n = members_.size();
  std::uint64_t* closure = &rows_[owner].reached[(rows_[owner].settled + 1) * n];
  bool grows = true;
  const auto add = [&](const Row& row, std::uint64_t prefix) {
    for (std::size_t i = 0; i < n; ++i) {
      grows = grows || row.reached[prefix * n + i] > closure[i];
      closure[i] = std::max(closure[i], row.reached[prefix * n + i]);
    }
  };
  add(rows_[owner], rows_[owner].settled);
  while (std::exchange(grows, false)) {
    for (std::size_t i = 0; i < n; ++i) {
      if (closure[i] > committed_[i]) return false;
      add(rows_[i], closure[i]);
    }
  }
  return true;
}

// 4.3.2: a command waits until its whole graph is committed. Returns a member whose prefix among
// the dependencies is not settled.
std::optional<std::size_t> Epaxos::find_blocker(const Attributes& attributes) const {
  for (std::size_t i = 0; i < members_.size(); ++i) {
    if (attributes.on(i) > rows_[i].settled) return i;
  }
  return std::nullopt;
}

// The closure of the settled dependencies.
epaxos::Deps Epaxos::closure_of(const Attributes& attributes) const {
  const std::size_t n = members_.size();
  epaxos::Deps closure(n);
  for (std::size_t i = 0; i < n; ++i) {
    const std::uint64_t prefix = std::min(attributes.on(i), rows_[i].settled);
    for (std::size_t k = 0; k < n; ++k) closure.raise(k, rows_[i].reached[prefix * n + k]);
  }
  return closure;
}

// A closure contains those of all its instances, so ascending closures are an inverse topological
// order. Of the instances with one closure, those inside it reach each other: they are a strongly
// connected component. Those outside it follow, and do not depend on each other.
void Epaxos::execute_in_order(const std::vector<Instance>& ready, Step_& step) {
  if (ready.size() == 1) return execute(ready.front(), step);
  struct SameClosure {
    std::vector<Instance> inside;
    std::vector<Instance> outside;
  };
  std::map<epaxos::Deps, SameClosure> groups;
  for (const Instance& instance : ready) {
    epaxos::Deps closure = closure_of(cells_.at(instance).entry.attributes);
    const bool is_inside = instance.number <= closure[member(instance.replica)];
    SameClosure& group = groups[std::move(closure)];
    (is_inside ? group.inside : group.outside).push_back(instance);
  }
  for (auto& [closure, group] : groups) {
    if (group.inside.size() > 1) {
      step.reach(Goal::cycle_executed);
      order_cycle(group.inside);
    }
    for (const Instance& instance : group.inside) execute(instance, step);
    for (const Instance& instance : group.outside) execute(instance, step);
  }
}

// "For each strongly connected component, in inverse topological order, ... execute every
// un-executed command in increasing sequence number order."
void Epaxos::order_cycle(std::vector<Instance>& cycle) const {
  std::vector<std::pair<std::uint64_t, Instance>> by_seq;
  for (const Instance& each : cycle)
    by_seq.emplace_back(cells_.at(each).entry.attributes.seq, each);
  std::sort(by_seq.begin(), by_seq.end());
  for (std::size_t i = 0; i < cycle.size(); ++i) cycle[i] = by_seq[i].second;
}

void Epaxos::execute(const Instance& instance, Step_& step) {
  Cell& known = cell(instance);
  if (known.executed) return;
  known.executed = true;
  ++executed_count_;
  const std::size_t owner = member(instance.replica);
  for (;;) {
    const auto* next = cells_.find({instance.replica, executed_[owner] + 1});
    if (next == nullptr || !next->executed) break;
    ++executed_[owner];
  }
  if (known.entry.no_op) return;
  const Request request = *known.entry.request;
  const bool is_read = reads(request);
  step.observe(
      InstanceExecuted{instance, ValueDigest{digest(request)}, request.command.key, is_read});
  const std::optional<Response> response = machine_.apply(request);
  const auto* asked = asked_.find(session_of(request.id));
  if (asked == nullptr || *asked != request.id.sequence) return;
  if (response) step.reply(request.id, *response);
  asked_.take(session_of(request.id));
}

}  // namespace ballast
