// One node writes records and announces them to another. Announced records must be durable.
#pragma once

#include <utility>
#include <vector>

#include "tests/fault/fixture.h"

namespace ballast {

// Every 10 ms n1 writes `batch` records, numbered through from 1, and tells n2 the number of the
// last one. After a crash it goes on from the last record that it has recovered.
inline std::vector<StubNode::Config> writers(std::uint64_t batch = 1) {
  std::vector<StubNode::Config> stubs(6);
  stubs[0].start = [](StubNode& self, Step<StubNode>& step) {
    self.count = self.recovered.empty() ? 0 : self.recovered.back();
    step.set_timer(Bell::first, 10_ms);
  };
  stubs[0].bell = [batch](StubNode& self, Bell, Step<StubNode>& step) {
    for (std::uint64_t i = 0; i < batch; ++i) step.persist(Kept{++self.count});
    step.send(n2, Memo{self.count});
    step.set_timer(Bell::first, 10_ms);
  };
  stubs[1].memo = [](StubNode& self, NodeId, std::uint64_t number, Step<StubNode>&) {
    self.count = std::max(self.count, number);
  };
  return stubs;
}

inline std::vector<std::uint64_t> up_to(std::uint64_t last) {
  std::vector<std::uint64_t> numbers;
  for (std::uint64_t i = 1; i <= last; ++i) numbers.push_back(i);
  return numbers;
}

// A test world in which n1 writes and n2 listens.
class Writing {
 public:
  explicit Writing(std::vector<Fault> schedule, std::uint64_t seed = 1, std::uint64_t batch = 1,
                   Distribution flush = Distribution::constant({}))
      : fixture(std::move(schedule), seed, writers(batch), std::move(flush)) {}

  void run_until(Duration end) { fixture.run_until(end); }
  // The number of the last record that n2 has heard of.
  std::uint64_t heard() const { return fixture.sim.stub(n2).count; }
  // The records that n1 recovered at its last start.
  const std::vector<std::uint64_t>& recovered() const { return fixture.sim.stub(n1).recovered; }
  World& world() { return fixture.world(); }
  const NodeFaultCounts& acted() { return world().counters().node_faults; }
  const FaultRecord& fault_record(std::size_t i = 0) const {
    return fixture.injector.history().at(i);
  }

  FaultFixture fixture;
};

}  // namespace ballast
