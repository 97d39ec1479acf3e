// The rules of the controller, the store and the worker, on the bench. A test that names a mutant
// runs the same steps on the correct node and on that mutant.
#include <doctest/doctest.h>

#include <any>
#include <cstdint>
#include <string_view>
#include <vector>

#include "algorithms/recovery/controller.h"
#include "algorithms/recovery/facts.h"
#include "algorithms/recovery/worker.h"
#include "tests/support/bench.h"

namespace recovery_rules_test {

using namespace ballast;
using namespace ballast::recovery;

constexpr NodeId n1{1};
constexpr NodeId n2{2};
constexpr NodeId n3{3};
constexpr NodeId store{10};
constexpr NodeId controller{11};
constexpr TaskId task{1};

Change want(Identity identity, std::uint32_t megabytes = 10) {
  return {.action = Action::want, .task = task, .identity = identity, .megabytes = megabytes};
}

// --- The controller -----------------------------------------------------------------------------

using Actions = std::vector<Action>;
using Seconds = std::vector<int>;

// A machine is evicted after 20 s, and the next one of its zone 10 s later.
ControllerConfig controller_config(std::string_view bug = "none") {
  ControllerConfig config;
  config.toleration = second * 20;
  config.eviction_interval = second * 10;
  config.bug = {bug};
  return config;
}

ControllerConfig connected(ControllerConfig config) {
  StoreConfig one_service;
  one_service.services.emplace_back();
  const std::any store_options = one_service;
  const std::any worker_options = WorkerConfig{};
  Peers peers;
  peers.groups = {{.name = "controller", .nodes = {controller}},
                  {.name = "store", .nodes = {store}, .config = &store_options},
                  {.name = "worker", .nodes = {n1}, .config = &worker_options}};
  REQUIRE(config.connect(peers).empty());
  return config;
}

// A controller of one zone. The test plays the store, and sends no leases to judge.
struct ControllerBench : Bench<Controller> {
  explicit ControllerBench(const ControllerConfig& config, std::uint32_t machines = 3)
      : Bench(controller, {controller}, connected(config)) {
    for (std::uint32_t i = 1; i <= machines; ++i) cluster.apply({Action::join, {}, {i}});
    start();
  }

  // Begins a round, and shows the cluster to the controller.
  Result look() {
    fire(Timer::monitor);
    return receive(store, Snapshot{cluster});
  }
  // Applies the controller's writes until it has no more.
  Actions settle() {
    Actions actions;
    for (auto step = look(); step.messages<Write>() > 0; step = look()) {
      writes.push_back(step.message<Write>());
      cluster.apply(writes.back().change);
      actions.push_back(writes.back().change.action);
      REQUIRE(actions.size() < 20);
    }
    return actions;
  }
  // The machines are unknown for two minutes. Returns the times of the evictions.
  Seconds lose(const std::vector<NodeId>& machines) {
    for (const NodeId machine : machines) cluster.apply({Action::mark_unknown, {}, machine});
    Seconds evictions;
    for (int elapsed = 0; elapsed < 120; ++elapsed) {
      for (const Action action : settle()) {
        if (action == Action::evict) evictions.push_back(elapsed);
      }
      set_clock(now += second);
    }
    return evictions;
  }
  // The task's first attempt runs on n1.
  void run_task(bool exclusive = false) {
    Change order = want(1);
    order.exclusive = exclusive;
    cluster.apply(order);
    REQUIRE(settle() == Actions{Action::create_volume, Action::assign});
    REQUIRE(cluster.task(task).node == n1);
    report(Status::running);
  }
  void report(Status status) {
    cluster.apply({.action = Action::report, .task = task, .status = status});
  }
  Write first_write(Action action) const {
    for (const Write& write : writes) {
      if (write.change.action == action) return write;
    }
    FAIL("the controller has sent no such write");
    return {};
  }

  Cluster cluster;
  std::vector<Write> writes;
  Time now;
};

TEST_CASE("controller: no machine is evicted while all are unknown") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    ControllerBench node(controller_config(mutant ? "evicts_everything" : "none"));
    CHECK(node.lose({n1, n2, n3}) == (mutant ? Seconds{20, 30, 40} : Seconds{}));
  }
}

TEST_CASE("controller: the evictions of a zone are eviction_interval apart") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    ControllerBench node(controller_config(mutant ? "evictions_not_paced" : "none"));
    CHECK(node.lose({n1, n2}) == Seconds{20, mutant ? 20 : 30});
  }
}

TEST_CASE("controller: a machine is evicted only after the toleration") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    ControllerBench node(controller_config(mutant ? "toleration_ignored" : "none"));
    CHECK(node.lose({n1}) == Seconds{mutant ? 0 : 20});
  }
}

TEST_CASE("controller: an unhealthy zone has evictions only if it exceeds large_zone") {
  for (const std::uint32_t limit : {4u, 5u}) {
    CAPTURE(limit);
    ControllerConfig config = controller_config();
    config.large_zone = limit;
    ControllerBench node(config, 5);
    CHECK(node.lose({n1, n2, n3}) == (limit == 4 ? Seconds{20} : Seconds{}));
  }
}

TEST_CASE("controller: the evictions of a large, unhealthy zone are slow_eviction_interval apart") {
  for (const int interval : {15, 40}) {
    CAPTURE(interval);
    ControllerConfig config = controller_config();
    config.large_zone = 4;
    config.slow_eviction_interval = second * interval;
    ControllerBench node(config, 5);
    CHECK(node.lose({n1, n2, n3}) == Seconds{20, 20 + interval, 20 + 2 * interval});
  }
}

TEST_CASE(
    "controller: a task is marked not ready even if an earlier incarnation has marked its "
    "machine") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    ControllerBench node(controller_config(mutant ? "unready_on_transition" : "none"));
    node.run_task();
    node.cluster.apply({Action::mark_unknown, {}, n1});
    node.crash_and_recover();
    CHECK(node.settle() == (mutant ? Actions{} : Actions{Action::mark_unready}));
  }
}

TEST_CASE("controller: an exclusive task moves only after its worker has confirmed the stop") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    ControllerBench node(controller_config(mutant ? "released_while_running" : "none"));
    node.run_task(/*exclusive=*/true);
    node.lose({n1});
    CHECK(node.cluster.task(task).node == (mutant ? n2 : n1));
    if (mutant) continue;
    CHECK(node.cluster.task(task).stopping);
    node.report(Status::stopped);
    CHECK(node.settle() == Actions{Action::release, Action::assign});
  }
}

TEST_CASE("controller: the release of an evicted task names the revision of its decision") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    ControllerBench node(controller_config(mutant ? "late_eviction" : "none"));
    node.run_task();
    node.lose({n1});
    const Revision evicted = node.cluster.machine(n1).last_eviction;
    CHECK(node.first_write(Action::release).decided_on == (mutant ? 0 : evicted));
  }
}

TEST_CASE("controller: each assignment raises the attempt") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    ControllerBench node(controller_config(mutant ? "attempt_forgotten" : "none"));
    node.run_task();
    node.lose({n1});
    REQUIRE(node.cluster.task(task).node == n2);
    CHECK(node.cluster.task(task).attempt == (mutant ? 1 : 2));
  }
}

TEST_CASE("controller: a task may run on a machine that has returned from an eviction") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    ControllerBench node(controller_config(mutant ? "fights_returned_worker" : "none"));
    REQUIRE(node.lose({n1}).size() == 1);
    node.cluster.apply({Action::mark_ready, {}, n1});
    node.run_task();
    CHECK(node.settle() == (mutant ? Actions{Action::mark_unready} : Actions{}));
  }
}

TEST_CASE("controller: a deletion names the identity of the volume") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    ControllerBench node(controller_config(mutant ? "deletes_by_name" : "none"));
    node.run_task();
    node.cluster.apply(want(0));
    REQUIRE(node.settle() == Actions{Action::stop});
    node.report(Status::stopped);
    REQUIRE(node.settle() == Actions{Action::release, Action::delete_volume});
    CHECK(node.first_write(Action::delete_volume).change.identity == (mutant ? 0 : 1));
  }
}

TEST_CASE("controller: an old volume is deleted even if the task's deletion was never seen") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    ControllerBench node(controller_config(mutant ? "needs_intermediate_state" : "none"));
    node.run_task();
    node.cluster.apply(want(0));
    node.cluster.apply(want(2));
    REQUIRE(node.settle() == Actions{Action::stop});
    node.report(Status::stopped);
    node.settle();
    CHECK(node.cluster.task(task).volume.identity == (mutant ? 1 : 2));
  }
}

TEST_CASE("controller: a task restarts after a resize even if the controller crashes between") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    ControllerBench node(controller_config(mutant ? "resize_not_resumed" : "none"));
    node.run_task();
    node.cluster.apply(want(1, 20));
    const Change resize = node.look().message<Write>().change;
    REQUIRE(resize.action == Action::resize_volume);
    node.cluster.apply(resize);
    node.crash_and_recover();
    CHECK(node.settle() == (mutant ? Actions{} : Actions{Action::stop}));
  }
}

// --- The store ----------------------------------------------------------------------------------

// A store that has assigned attempt 1 of the task to n1, and then attempt 2 to `successor`.
struct StoreBench : Bench<Store> {
  StoreBench(std::string_view bug, NodeId successor) : Bench(store, {store}, store_config(bug)) {
    start();
    fire(Timer::order);
    write({Action::assign, task, n1, 1});
    write({Action::release, task});
    write({Action::assign, task, successor, 2});
  }
  static StoreConfig store_config(std::string_view bug) {
    StoreConfig config;
    config.bug = {bug};
    config.orders = {{{}, {Action::join, {}, n1}}, {{}, {Action::join, {}, n2}}, {{}, want(1)}};
    return config;
  }
  void write(const Change& change) { receive(controller, Write{change, state().revision}); }
};

TEST_CASE("store: only the current attempt delivers the result of a job") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    StoreBench node(mutant ? "expired_result_booked" : "none", n2);
    const auto expired = node.receive(n1, Effect{.task = task, .attempt = 1, .result = true});
    CHECK(expired.fact<EffectJudged>().accepted == mutant);
    CHECK(expired.records<Change>() == (mutant ? 1 : 0));
    const auto current = node.receive(n2, Effect{.task = task, .attempt = 2, .result = true});
    CHECK(current.fact<EffectJudged>().accepted == !mutant);
  }
}

TEST_CASE("store: an old attempt is fenced even if its successor runs on the same worker") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    StoreBench node(mutant ? "claim_names_worker" : "none", n1);
    CHECK(node.receive(n1, Effect{task, 1}).fact<EffectJudged>().accepted == mutant);
    CHECK(node.receive(n1, Effect{task, 2}).fact<EffectJudged>().accepted);
  }
}

// --- The worker ---------------------------------------------------------------------------------

TEST_CASE("worker: chunks are uploaded one after another, at megabytes_per_second") {
  for (const std::uint32_t bandwidth : {1u, 50u}) {
    CAPTURE(bandwidth);
    WorkerConfig config;
    config.megabytes_per_second = bandwidth;
    Bench<Worker> node(n1, {n1, n2, n3}, config);
    node.start();
    const auto asked = node.receive(n2, Chunk{task, 1, n2, 0, 1'000'000});
    REQUIRE(asked.timer_set(WorkerTimer::upload));
    CHECK(asked.timer(WorkerTimer::upload)->min == second / bandwidth);
    CHECK(node.receive(n3, Chunk{task.next(), 1, n3, 0, 3'000'000}).silent());
    const auto sent = node.fire(WorkerTimer::upload);
    CHECK(sent.message<Chunk>().receiver == n2);
    REQUIRE(sent.timer_set(WorkerTimer::upload));
    CHECK(sent.timer(WorkerTimer::upload)->min == second * 3 / bandwidth);
  }
}

}  // namespace recovery_rules_test
