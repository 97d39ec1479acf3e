// An algorithm with on_write_error() survives a failed write.
#include <doctest/doctest.h>

#include "tests/support/test_world.h"

namespace write_error_test {

using namespace ballast;
using namespace ballast::literals;

// Every 10 ms it writes the next number, and tells itself that the number is durable.
struct Careful : Algorithm {
  struct Config : AlgorithmConfig {
    bool retries = false;
    BALLAST_DESCRIBE_AS("careful", Config);
  };
  using Message = std::variant<Memo>;
  using Record = std::variant<Kept>;
  using Timer = Bell;
  enum Unhandled { on_request, on_connection_error };
  static constexpr std::string_view name = "careful";

  explicit Careful(const Config& config) : retries(config.retries) {}
  void on_recover(const Record& record) { recovered.push_back(std::get<Kept>(record).number); }
  void on_start(Step<Careful>& step) { step.set_timer(Bell::first, 10_ms); }
  void on_timer(Bell, Step<Careful>& step) {
    step.persist(Kept{++count});
    step.send(step.self(), Memo{count});
    step.set_timer(Bell::first, 10_ms);
  }
  void on_message(NodeId, const Message& memo, Step<Careful>&) {
    announced.push_back(std::get<Memo>(memo).number);
  }
  void on_write_error(const std::vector<Record>& records, Step<Careful>& step) {
    for (const Record& record : records) {
      lost.push_back(std::get<Kept>(record).number);
      if (retries) step.persist(record);
    }
  }

  bool retries;
  std::uint64_t count = 0;
  std::vector<std::uint64_t> recovered, announced, lost;
};

using Numbers = std::vector<std::uint64_t>;
constexpr NodeId node{1};

struct OneNode {
  explicit OneNode(bool retries) {
    Careful::Config config;
    config.retries = retries;
    NodeSettings settings;
    settings.disk.flush = Distribution::constant(1_ms);
    world.add_node(settings, make_process<Careful>(config));
    world.set_members({node}, {node});
    world.set_network(Network(1, 1, LinkProfile{}));
    world.boot();
  }
  void run_until(Duration end) {
    while (world.step(Time{} + end)) {
    }
    world.advance(Time{} + end);
  }
  const Careful& state() const {
    return static_cast<const Hosted<Careful>&>(world.process(node)).node();
  }
  Numbers durable() {
    world.crash(node);
    world.restart(node);
    return state().recovered;
  }

  World world{1, Ties::fifo};
};

TEST_CASE("a full disk loses records and their messages, and the node goes on") {
  OneNode one(false);
  one.run_until(15_ms);
  const ConditionId full = one.world.impose(node, condition::FullDisk{});
  one.run_until(35_ms);
  one.world.lift(full);
  one.run_until(45_ms);
  CHECK(one.state().lost == Numbers{2, 3});
  CHECK(one.state().announced == Numbers{1, 4});
  CHECK(one.world.counters().node_faults.writes_failed == 2);
  CHECK(one.world.pools().in_use() == 0);
  CHECK(one.durable() == Numbers{1, 4});
}

TEST_CASE("a write that is repeated succeeds after one error, and crashes on a full disk") {
  OneNode one(true);
  one.world.impose(node, condition::CrashOnWrite{2, std::nullopt, std::nullopt});
  one.run_until(35_ms);
  CHECK(one.state().lost == Numbers{2});
  CHECK(one.state().announced == Numbers{1, 3});
  CHECK(one.durable() == Numbers{1, 2, 3});
  one.world.impose(node, condition::FullDisk{});
  one.run_until(50_ms);
  CHECK(!one.world.is_up(node));
}

}  // namespace write_error_test
