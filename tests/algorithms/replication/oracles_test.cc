// Compares costs and staleness with theory. Prints the rows of results/theory-replication.csv.
#include <cmath>
#include <cstdio>
#include <map>

#include "algorithms/replication/quorum/config.h"
#include "sim/protocol/register.h"
#include "tests/algorithms/replication/fixture.h"

namespace ballast::replication {
namespace {

// Three replicas and the coordinator n4, a spare. Bailis et al. give each kind of message a delay
// of its own, which a scenario cannot, so this class delivers the messages. Times are milliseconds.
class Wars {
 public:
  Wars(const StoreConfig& config, bool disk, Stream& random) : disk_(disk), random_(random) {
    for (const NodeId id : members) {
      auto& node = nodes_[id.value - 1];
      node = find_algorithm("quorum_store")->make(config);
      node->attach(pools_);
      Effects effects;
      StepContext context{id, members, {}, &random_, &pools_, &effects};
      node->start(context);
    }
  }

  // Begins an operation some time after the previous answer, and returns its result.
  std::int64_t perform(Operation operation, std::int64_t value, double after = 0) {
    const Request request{{client, 0, 1}, {operation, 1, value}};
    queue_.insert(
        {now_ + after,
         {client,
          {members[3], {Pools::request_type, pools_.requests().put(Request{request}, 1)}}}});
    for (;;) {
      now_ = queue_.begin()->first;
      const auto [from, message] = queue_.extract(queue_.begin()).mapped();
      Effects effects;
      StepContext context{message.to, members, {std::llround(now_ * 1e6)},
                          &random_,   &pools_, &effects};
      nodes_[message.to.value - 1]->deliver(from, message.payload, context);
      for (const Outgoing& sent : effects.sends) {
        if (sent.to == client) return pools_.answers()[sent.payload.slot].response.value;
        const bool slow = disk_ && from == client && operation == Operation::write;
        queue_.insert(
            {now_ + (slow ? delay(0.38, 1.05, 1.51, 0.183) : delay(0.9122, 0.235, 10, 1.66)),
             {message.to, sent}});
      }
    }
  }

 private:
  static constexpr std::array<NodeId, 4> members{{{1}, {2}, {3}, {4}}};
  static constexpr NodeId client{5};

  double uniform() { return static_cast<double>(random_.below(1 << 30) + 1) / (1 << 30); }
  // The paper's fit of LinkedIn's latencies: a mixture of a Pareto and an exponential distribution.
  double delay(double weight, double least, double alpha, double rate) {
    return uniform() < weight ? least * std::pow(uniform(), -1 / alpha)
                              : -std::log(uniform()) / rate;
  }

  bool disk_;
  Stream& random_;
  Pools pools_;
  std::array<std::unique_ptr<Process>, 4> nodes_;
  std::multimap<double, std::pair<NodeId, Outgoing>> queue_;
  double now_ = 0;
};

// Reads `after` the last of some writes. The share of reads that see none of the writes must lie in
// the 99.9 % interval around the theory.
void expect_stale(const std::string& what, double theory, StoreConfig config, int writes,
                  bool disk = false, double after = 0) {
  config.conflicts = Conflicts::last_write_wins;
  config.read_repair = false;
  config.spares = 1;
  config.virtual_nodes = 1;
  const int trials = theory < 0.01 ? 60'000 : 15'000;
  Stream random(digest(std::string_view(what)), Purpose::swarm, 0);
  double stale = 0;
  for (int trial = 0; trial < trials; ++trial) {
    Wars wars(config, disk, random);
    for (int value = 1; value <= writes; ++value) wars.perform(Operation::write, value);
    stale += wars.perform(Operation::read, 0, after) == 0;
  }
  const double half = 3.3 * std::sqrt(theory * (1 - theory) / trials);
  std::printf("| %s | %.3f | %.3f | %.3f |\n", what.c_str(), 100 * theory, 100 * stale / trials,
              100 * half);
  CAPTURE(what);
  CHECK(std::abs(stale / trials - theory) <= half);
}

// Every message takes 1 ms, and no periodic message falls into the run.
RunOutcome scripted_run(const std::string& scheme, int replicas, const std::string& script) {
  return held("failover",
              {"faults=[]", "network.latency=1ms", "duration=200ms", replica + "scheme=" + scheme,
               replica + R"(detector={"interval": "3600s"})",
               "nodes.replica.count=" + std::to_string(replicas),
               R"(workload={"clients": 3, "script": [)" + script + "]}"});
}

}  // namespace

TEST_CASE("oracle: message delays and messages of a write") {
  const std::string write = R"({"at": "100ms", "write": 1})";
  for (const int c : {3, 5}) {
    for (const auto& [scheme, delays] : {std::pair{"asynchronous", 2},
                                         {"semi_synchronous", 4},
                                         {"synchronous", 4},
                                         {"in_sync_replicas", 4},
                                         {"chain", c + 1},
                                         {"craq", c + 1}}) {
      const RunOutcome outcome = scripted_run(scheme, c, write);
      // Opening the first epoch takes a fetch, an entry and an acknowledgement for each follower.
      const double messages = metric(outcome, "data_messages") - 3 * (c - 1);
      CHECK(metric(outcome, "write_latency") == delays);
      CHECK(messages == 2 * c);
    }
  }
}

TEST_CASE("oracle: message delays of a read") {
  const std::string at_head = R"({"at": "100ms", "read": 0})";
  const std::string at_tail = R"({"at": "100ms", "client": 3, "read": 0})";
  CHECK(metric(scripted_run("synchronous", 3, at_head), "read_latency") == 2);
  CHECK(metric(scripted_run("chain", 3, at_tail), "read_latency") == 2);
  CHECK(metric(scripted_run("craq", 3, at_head), "read_latency") == 2);
  CHECK(metric(scripted_run("craq", 3, R"({"at": "99ms", "write": 1}, )" + at_head),
               "read_latency") == 4);
}

TEST_CASE("oracle: k-staleness of partial quorums") {
  for (const std::uint32_t w : {1U, 2U}) {
    StoreConfig config;
    config.r = 1;
    config.w = w;
    config.ask_all = false;
    for (const int k : {1, 2, 3}) {
      expect_stale("R = 1, W = " + std::to_string(w) + ", misses the last " + std::to_string(k),
                   std::pow((3 - w) / 3.0, k), config, k);
    }
  }
  const double stale = metric(held("partial_quorums", {"duration=100s"}), "stale_reads");
  CHECK(std::abs(stale - 2.0 / 3) < 0.015);
  CHECK(metric(held("partial_quorums", {store + "r=2", store + "w=2"}), "stale_reads") == 0);
}

TEST_CASE("oracle: probabilistically bounded staleness") {
  StoreConfig config;
  config.r = config.w = 1;
  expect_stale("PBS, SSD, at once", 0.026, config, 1);
  expect_stale("PBS, SSD, after 2 ms", 0.001, config, 1, false, 2);
  expect_stale("PBS, disk, at once", 0.564, config, 1, true);
  expect_stale("PBS, disk, after 52.5 ms", 0.001, config, 1, true, 52.5);
}

}  // namespace ballast::replication
