// A real World whose nodes run handlers that the test supplies, and a log of its occurrences.
//
//   StubNode::Config stub;
//   stub.start = [](StubNode&, Step<StubNode>& step) { step.send(n2, Memo{7}); };
//   TestWorld sim({.stubs = {stub, {}}});
//   sim.run_until(5_ms);
//   CHECK(sim.seen() == "0s n1 booted\n0s n1 sent 7 to n2\n0s n2 booted\n1ms n2 received 7 ...");
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "sim/kernel/world.h"
#include "sim/protocol/host/hosted.h"

namespace ballast {

struct Memo {
  std::uint64_t number = 0;
  BALLAST_DESCRIBE(Memo, number);
};
struct Kept {
  std::uint64_t number = 0;
  BALLAST_DESCRIBE(Kept, number);
};
BALLAST_ENUM(Bell, first, second);

// An algorithm whose handlers come from the test. Missing handlers do nothing.
class StubNode : public Algorithm {
 public:
  struct Config : AlgorithmConfig {
    std::function<void(StubNode&, Step<StubNode>&)> start;
    std::function<void(StubNode&, NodeId from, std::uint64_t number, Step<StubNode>&)> memo;
    std::function<void(StubNode&, Bell, Step<StubNode>&)> bell;
    BALLAST_DESCRIBE_AS("stub", Config);
  };
  struct State {
    std::uint64_t count = 0;
    std::vector<std::uint64_t> recovered;
    BALLAST_DESCRIBE(State, count, recovered);
  };
  using Message = std::variant<Memo>;
  using Record = std::variant<Kept>;
  using Timer = Bell;
  enum Unhandled { on_write_error, on_connection_error };
  static constexpr std::string_view name = "stub";
  static constexpr std::string_view summary = "Does what a test says.";
  static constexpr std::array operations = {Operation::work};

  explicit StubNode(Config config) : config_(std::move(config)) {}

  void on_recover(const Record& record) { recovered.push_back(std::get<Kept>(record).number); }
  void on_start(Step<StubNode>& step) {
    if (config_.start) config_.start(*this, step);
  }
  void on_message(NodeId from, const Message& message, Step<StubNode>& step) {
    if (config_.memo) config_.memo(*this, from, std::get<Memo>(message).number, step);
  }
  void on_timer(Bell bell, Step<StubNode>& step) {
    if (config_.bell) config_.bell(*this, bell, step);
  }
  void on_request(const Request&, Step<StubNode>&) {}
  State state() const { return {count, recovered}; }

  std::uint64_t count = 0;  // for the handlers to use
  std::vector<std::uint64_t> recovered;

 private:
  Config config_;
};

// Writes a line for everything that happens: when, where, what.
class Log final : public Observer {
 public:
  explicit Log(OccurrenceMask wanted = all_occurrences, bool states = false)
      : wanted_(wanted), states_(states) {}
  OccurrenceMask wants() const override { return wanted_; }
  bool wants_states() const override { return states_; }

  void see(const Occurrence& seen, const World& world) override {
    text_ += to_text(seen.at - Time{}) + " " + world.name(seen.node) + " " +
             std::string(name_of(seen.what)) + detail_of(seen, world) + "\n";
    all.push_back(seen);
  }
  // The lines since the last call.
  std::string take() { return std::exchange(text_, {}); }

  std::vector<Occurrence> all;  // their payloads, facts and texts are no longer valid

 private:
  static std::string number_of(PayloadRef payload, const World& world) {
    std::string members;
    JsonWriter w(members);
    w.begin_object();
    world.pools()[payload].write_members(payload.slot, w);
    w.end_object();
    const std::size_t from = members.find(':') + 1;
    return members.substr(from, members.find_first_of(",}") - from);
  }
  static std::string detail_of(const Occurrence& seen, const World& world) {
    switch (seen.what) {
      case OccurrenceKind::received:
        return " " + number_of(seen.payload, world) + " from " + world.name(seen.peer);
      case OccurrenceKind::sent:
        return " " + number_of(seen.payload, world) + " to " + world.name(seen.peer);
      case OccurrenceKind::dropped:
        return " " + number_of(seen.payload, world) + " to " + world.name(seen.peer) + ": " +
               std::string(name_of(seen.reason));
      case OccurrenceKind::fired:
        return " " + std::string(name_of(static_cast<Bell>(seen.timer)));
      case OccurrenceKind::persisted:
      case OccurrenceKind::crashed:
        return " " + std::to_string(seen.records);
      case OccurrenceKind::stated:
        return " " + std::to_string(seen.fact->get<Proposed>().value.value);
      case OccurrenceKind::cut:
      case OccurrenceKind::healed:
        return " to " + world.name(seen.links->blocks().front().to.front());
      case OccurrenceKind::imposed:
      case OccurrenceKind::lifted:
        if (seen.condition == nullptr) return " " + std::string(seen.sentence);
        return " " + std::string(name_of(*seen.condition)) + " to " +
               world.name(seen.links->blocks().front().to.front());
      case OccurrenceKind::corrupted:
        return " to " + number_of(seen.payload, world) + " for " + world.name(seen.peer);
      case OccurrenceKind::clock_set:
        return " " + to_text(seen.step);
      case OccurrenceKind::damaged:
        return " " + std::to_string(seen.records) + " " + std::string(seen.sentence);
      case OccurrenceKind::refused:
        return " " + std::to_string(seen.records);
      case OccurrenceKind::assertion_failed:
        return " " + std::string(seen.broken_rule->rule.code) +
               (seen.broken_rule->quote.empty() ? "" : " " + seen.broken_rule->quote);
      case OccurrenceKind::logged:
        return " " + std::string(seen.sentence);
      case OccurrenceKind::booted:
      case OccurrenceKind::finished:
      case OccurrenceKind::retransmitted:
      case OccurrenceKind::held_up:
      case OccurrenceKind::handled:
      case OccurrenceKind::impending:
      case OccurrenceKind::flushed:
      case OccurrenceKind::paused:
      case OccurrenceKind::resumed:
        return {};
    }
    return {};
  }

  OccurrenceMask wanted_;
  bool states_;
  std::string text_;
};

struct TestWorldSettings {
  std::vector<StubNode::Config> stubs;  // one for each node
  Distribution flush = Distribution::constant({});
  LinkProfile link = {Distribution::constant({1'000'000}), {}, {}, false};
  std::uint64_t seed = 1;
  Ties ties = Ties::fifo;
  OccurrenceMask wanted = all_occurrences;
  std::vector<CpuSpec> cpus = {};  // by node
  std::vector<Clock> clocks = {};  // of the first nodes
  std::vector<NicSpec> nics = {};  // of the first nodes
  bool tcp = false;
};

// A world of stub nodes, each a member of one group, booted at time 0.
class TestWorld {
 public:
  explicit TestWorld(TestWorldSettings settings)
      : log(settings.wanted), world(settings.seed, settings.ties) {
    std::vector<NodeId> members;
    for (std::uint32_t i = 0; i < settings.stubs.size(); ++i) {
      NodeSettings node;
      node.name = to_text(NodeId{i + 1});
      node.disk.flush = settings.flush;
      if (i < settings.cpus.size()) {
        node.cpu = std::make_shared<CpuSpec>(settings.cpus[i]);
      }
      if (i < settings.nics.size()) node.nic = settings.nics[i];
      if (i < settings.clocks.size()) node.clock = settings.clocks[i];
      members.push_back(world.add_node(
          std::move(node), std::make_unique<Hosted<StubNode>>(std::move(settings.stubs[i]))));
    }
    world.set_members(members, members);
    world.set_network(Network(settings.seed, world.node_count(), settings.link));
    if (settings.tcp) world.use_tcp({members, members}, Duration{60'000'000'000});
    world.observe(&log);
    world.boot();
  }

  // Runs all events up to and including this time.
  void run_until(Duration end) {
    while (world.step(Time{} + end)) {
    }
    world.advance(Time{} + end);
  }
  std::string seen() { return log.take(); }
  const StubNode& stub(NodeId node) const {
    return static_cast<const Hosted<StubNode>&>(world.process(node)).node();
  }

  Log log;
  World world;
};

}  // namespace ballast
