// Five servers, a client and an injector, for tests of faults.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/fault/injector.h"
#include "tests/support/test_world.h"

namespace ballast {

using namespace literals;

inline constexpr NodeId n1{1}, n2{2}, n3{3}, n4{4}, n5{5}, c1{6};
using Nodes = std::vector<NodeId>;

inline Selector only(Nodes nodes) { return Selector::of(std::move(nodes)); }
inline Selector by_role(std::vector<Role> roles) {
  Selector selector;
  for (const Role role : roles) selector.parts.emplace_back().role = role;
  return selector;
}
inline Selector group(std::string name) {
  Selector selector;
  selector.parts.emplace_back().group = std::move(name);
  return selector;
}

inline Fault fault(Duration at, FaultAction action, std::optional<Duration> lasts = {}) {
  Fault f;
  f.at = Time{} + at;
  f.lasts = lasts;
  f.action = std::move(action);
  return f;
}

// Five servers and a client, idle unless the test drives them, and an injector.
class FaultFixture {
 public:
  explicit FaultFixture(std::vector<Fault> schedule, std::uint64_t seed = 1,
                        std::vector<StubNode::Config> stubs = std::vector<StubNode::Config>(6),
                        Distribution flush = Distribution::constant({}))
      : sim({.stubs = std::move(stubs),
             .flush = std::move(flush),
             .seed = seed,
             .wanted = all_occurrences & ~mask_of(OccurrenceKind::booted)}),
        injector(std::move(schedule), {{"server", {n1, n2, n3, n4, n5}}, {"client", {c1}}}, seed) {}

  // As in a real run, faults come before the events of their instant.
  void run_until(Duration end) {
    for (Time pause; (pause = injector.next_at()) <= Time{} + end;) {
      sim.run_until(pause - Time{} - 1_ns);
      sim.world.advance(pause);
      injector.act(sim.world);
    }
    sim.run_until(end);
    if (injector.is_waiting()) injector.act(sim.world);
  }
  void elect(NodeId node, std::uint64_t term) { hear(node, Elected{{term}}); }
  void step_down(NodeId node, std::uint64_t term) { hear(node, SteppedDown{{term}}); }
  void say(NodeId node, const Fact& fact) { hear(node, fact); }
  // The node states the fact now, and any faults that it triggers fire.
  void happen(NodeId node, const Fact& fact) {
    hear(node, fact);
    Occurrence seen;
    seen.what = OccurrenceKind::stated;
    seen.at = sim.world.now();
    seen.node = node;
    seen.fact = &fact;
    injector.see(seen, sim.world);
    injector.act(sim.world);
  }
  std::string seen() { return sim.seen(); }
  World& world() { return sim.world; }

  // The pairs that cannot reach each other, as "1-2" or one way as "1>2".
  std::string cuts() {
    std::string text;
    const Network& network = std::as_const(sim.world).network();
    for (std::uint32_t a = 1; a <= 6; ++a) {
      for (std::uint32_t b = a + 1; b <= 6; ++b) {
        const bool there = network.is_cut({a}, {b});
        const bool back = network.is_cut({b}, {a});
        if (!there && !back) continue;
        const char* way = there && back ? "-" : there ? ">" : "<";
        text += (text.empty() ? "" : " ") + std::to_string(a) + way + std::to_string(b);
      }
    }
    return text;
  }

  TestWorld sim;
  FaultInjector injector;

 private:
  void hear(NodeId node, Fact fact) {
    injector.hear({&fact, sim.world.last_event(), {}, sim.world.now(), node, {1}});
  }
};

inline Nodes crashed_by(const FaultRecord& record) {
  Nodes nodes;
  for (const auto& part : record.fault.action.get<Crash>().nodes.parts) {
    nodes.push_back(part.node);
  }
  return nodes;
}

}  // namespace ballast
