// Execution (4.3.2).
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "algorithms/consensus/epaxos/epaxos.h"

namespace ballast {

// Tarjan's search for strongly connected components, without recursion: a hot key makes long
// chains.
struct Epaxos::Search {
  struct Node {
    Instance instance;
    const Entry* entry = nullptr;  // null if executed already or not committed
    std::size_t index = 0;         // in the order of visits, from 1; 0: not visited
    std::size_t low = 0;
    bool on_stack = false;
  };
  struct Frame {
    Node* node = nullptr;
    std::size_t member = 0;  // the dependency that comes next
    std::size_t place = 0;
  };
  std::vector<std::vector<Node>> nodes;  // by member
  std::vector<std::uint64_t> first;      // by member: the instance number of its first node
  std::vector<Node*> stack;
  std::vector<Frame> frames;
  std::size_t visited = 0;

  void enter(Node& node) {
    node.index = node.low = ++visited;
    node.on_stack = true;
    stack.push_back(&node);
    frames.push_back({&node, 0, 0});
  }

  // The next unvisited dependency of the top frame; null if none is left.
  Node* next_dependency() {
    Frame& frame = frames.back();
    for (; frame.member < nodes.size(); ++frame.member, frame.place = 0) {
      std::vector<Node>& those = nodes[frame.member];
      const std::uint64_t last = frame.node->entry->attributes.on(frame.member);
      while (frame.place < those.size() && first[frame.member] + frame.place <= last) {
        Node& next = those[frame.place++];
        if (next.entry == nullptr) continue;
        if (next.index == 0) return &next;
        if (next.on_stack) frame.node->low = std::min(frame.node->low, next.index);
      }
    }
    return nullptr;
  }

  // Pops the top frame and returns its component, if that is complete.
  std::vector<Instance> leave() {
    Node& done = *frames.back().node;
    frames.pop_back();
    if (!frames.empty()) {
      Node& before = *frames.back().node;
      before.low = std::min(before.low, done.low);
    }
    std::vector<Instance> component;
    if (done.low != done.index) return component;
    while (done.on_stack) {
      stack.back()->on_stack = false;
      component.push_back(stack.back()->instance);
      stack.pop_back();
    }
    return component;
  }
};

// Tries to execute a newly committed instance and the instances that waited for it.
void Epaxos::execute_ready(const Instance& instance, Step_& step) {
  std::uint64_t& prefix = committed_[member(instance.replica)];
  std::vector<std::uint64_t>& deps = rows_[member(instance.replica)].prefix_deps;
  const std::size_t n = members_.size();
  for (;;) {
    const auto next = cells_.find({instance.replica, prefix + 1});
    if (next == cells_.end() || next->second.entry.status != Status::committed) break;
    for (std::size_t i = 0; i < n; ++i) {
      const std::uint64_t before = deps[prefix * n + i];
      deps.push_back(std::max(before, next->second.entry.attributes.on(i)));
    }
    ++prefix;
  }
  std::vector<Instance> ready{instance};
  release(instance, ready);
  for (std::size_t i = 0; i < ready.size(); ++i) try_to_execute(Instance(ready[i]), ready, step);
}

// Moves the instances that waited for this one to `ready`.
void Epaxos::release(const Instance& instance, std::vector<Instance>& ready) {
  const auto found = waits_.find(instance);
  if (found == waits_.end()) return;
  for (const Instance& one : found->second) {
    set_blocker(one, {});
    ready.push_back(one);
  }
  waits_.erase(found);
}

Instance Epaxos::blocker_of(const Instance& instance) const {
  const std::vector<Instance>& blockers = rows_[member(instance.replica)].blockers;
  return instance.number < blockers.size() ? blockers[instance.number] : Instance{};
}

void Epaxos::set_blocker(const Instance& instance, const Instance& blocker) {
  std::vector<Instance>& blockers = rows_[member(instance.replica)].blockers;
  if (instance.number >= blockers.size()) blockers.resize(instance.number + 1);
  blockers[instance.number] = blocker;
}

// Follows the chain of waits from `instance`. If the chain ends at an uncommitted instance, returns
// the last waiter; otherwise returns nothing.
std::optional<Instance> Epaxos::blocked_by(const Instance& instance) const {
  std::optional<Instance> last;
  Instance at = instance;
  for (Instance next = blocker_of(at); next.number != 0; next = blocker_of(at)) {
    last = at;
    at = next;
  }
  if (at.number <= committed_[member(at.replica)]) return std::nullopt;
  const auto end = cells_.find(at);
  const bool is_committed = end != cells_.end() && end->second.entry.status == Status::committed;
  return is_committed ? std::nullopt : last;
}

// Adds the dependencies of the reached instances of member i to `closure`. Stops at the first
// instance that is blocked, and returns the instance to wait for.
std::optional<Instance> Epaxos::follow_row(std::size_t i, Closure& closure) const {
  const Row& row = rows_[i];
  std::uint64_t last = closure.reached.on(i);
  std::optional<Instance> waits;
  Instance cleared;  // neighbours mostly have the same blocker, whose chain is followed only once
  const std::uint64_t end = std::min<std::uint64_t>(last + 1, row.blockers.size());
  for (std::uint64_t number = closure.seen[i] + 1; number < end && !waits; ++number) {
    const Instance& blocker = row.blockers[number];
    if (blocker.number == 0 || blocker == cleared) continue;
    waits = blocked_by({members_[i], number});
    cleared = blocker;
    if (waits) last = number - 1;
  }
  closure.seen[i] = last;
  const std::size_t n = members_.size();
  for (std::size_t k = 0; k < n; ++k) {
    closure.reached.deps[k] = std::max(closure.reached.deps[k], row.prefix_deps[last * n + k]);
  }
  return waits;
}

// Extends `closure` and returns an instance to wait for: an uncommitted dependency, or an instance
// that already waits for one. Returns nothing if the whole closure is committed. Dependencies are
// prefixes of each replica's instances, so each instance is visited once.
std::optional<Instance> Epaxos::find_blocker(Closure& closure) const {
  for (bool grows = true; grows;) {
    grows = false;
    for (std::size_t i = 0; i < members_.size(); ++i) {
      const std::uint64_t last = closure.reached.on(i);
      if (committed_[i] < last) return Instance{members_[i], committed_[i] + 1};
      closure.seen[i] = std::max(closure.seen[i], executed_[i]);
      if (closure.seen[i] >= last) continue;
      if (const auto waits = follow_row(i, closure)) return waits;
      grows = true;
    }
  }
  return std::nullopt;
}

// 4.3.2: build the dependency graph of a committed command "by adding [it] and all commands in
// instances from [its] dependency list as nodes, ... repeating this process recursively", and wait
// for all of them to be committed.
void Epaxos::try_to_execute(const Instance& root, std::vector<Instance>& ready, Step_& step) {
  if (cell(root).executed) return;
  const std::size_t own = member(root.replica);
  const auto [kept, is_new] = closures_.try_emplace(root);
  Closure& closure = kept->second;
  if (is_new) closure = {cells_.at(root).entry.attributes, executed_};
  closure.reached.deps.resize(members_.size());
  if (const auto blocking = find_blocker(closure)) {
    step.reach(Goal::execution_waited);
    set_blocker(root, *blocking);
    waits_[*blocking].push_back(root);
    return;
  }
  Attributes reached = std::move(closure.reached);
  closures_.erase(kept);
  reached.deps[own] = std::max(reached.deps[own], root.number);
  Search search;
  search.nodes.resize(members_.size());
  for (std::size_t i = 0; i < members_.size(); ++i) {
    search.first.push_back(executed_[i] + 1);
    for (std::uint64_t number = executed_[i] + 1; number <= reached.on(i); ++number) {
      Search::Node& node = search.nodes[i].emplace_back();
      node.instance = {members_[i], number};
      const auto known = cells_.find(node.instance);
      const bool is_ready = known != cells_.end() && !known->second.executed &&
                            known->second.entry.status == Status::committed;
      if (is_ready) node.entry = &known->second.entry;
    }
  }
  search.enter(search.nodes[own][root.number - search.first[own]]);
  while (!search.frames.empty()) {
    if (Search::Node* next = search.next_dependency()) {
      search.enter(*next);
    } else if (std::vector<Instance> component = search.leave(); !component.empty()) {
      execute_together(std::move(component), ready, step);
    }
  }
}

// "For each strongly connected component, in inverse topological order, ... execute every
// un-executed command in increasing sequence number order."
void Epaxos::order_cycle(std::vector<Instance>& cycle) const {
  std::stable_sort(cycle.begin(), cycle.end(), [&](const Instance& a, const Instance& b) {
    const std::uint64_t first = cells_.at(a).entry.attributes.seq;
    const std::uint64_t second = cells_.at(b).entry.attributes.seq;
    return first != second ? first < second : a < b;
  });
}

void Epaxos::execute_together(std::vector<Instance> cycle, std::vector<Instance>& ready,
                              Step_& step) {
  if (cycle.size() > 1) {
    step.reach(Goal::cycle_executed);
    order_cycle(cycle);
  }
  for (const Instance& instance : cycle) {
    execute(instance, step);
    set_blocker(instance, {});
    closures_.erase(instance);
    release(instance, ready);
  }
}

void Epaxos::execute(const Instance& instance, Step_& step) {
  Cell& known = cell(instance);
  if (known.executed) return;
  known.executed = true;
  ++executed_count_;
  const std::size_t owner = member(instance.replica);
  for (;;) {
    const auto next = cells_.find({instance.replica, executed_[owner] + 1});
    if (next == cells_.end() || !next->second.executed) break;
    ++executed_[owner];
  }
  if (known.entry.no_op) return;
  const Request request = *known.entry.request;
  const bool is_read = reads(request);
  step.observe(
      InstanceExecuted{instance, ValueDigest{digest(request)}, request.command.key, is_read});
  const std::optional<Response> response = machine_.apply(request);
  const auto asked = asked_.find(session_of(request.id));
  if (asked == asked_.end() || asked->second != request.id.sequence) return;
  if (response) step.reply(request.id, *response);
  asked_.erase(asked);
}

}  // namespace ballast
