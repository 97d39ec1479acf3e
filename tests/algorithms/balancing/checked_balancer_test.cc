// Runs the real balancer with all balancing checks.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "algorithms/balancing/balancer.h"
#include "sim/base/random.h"
#include "tests/support/bench.h"
#include "tests/support/checks.h"
#include "tests/support/effort.h"

namespace ballast::balancer_test {
namespace {

using namespace literals;
using balancing::BalancerBug;
using balancing::BalancerConfig;
using balancing::BalancerTimer;

constexpr NodeId n1{1};
constexpr NodeId client{10};
const Group balancers{"balancer", {n1}};

// A balancer with eight endpoints that slow down, crash, refuse requests and recover.
class Drive {
 public:
  Drive(std::string policy, BalancerBug bug, std::uint64_t seed)
      : random_(seed, Purpose::fault, 0), balancer_(n1, nodes(), config(std::move(policy), bug)) {
    for (std::uint32_t i = 2; i <= 9; ++i) endpoints_.push_back({{i}});
    obey(balancer_.start());
  }

  // Runs for this long, or until the first violation. Returns its property, or nothing.
  std::string run(Duration length) {
    const Time end = now_ + length;
    while (checks_.violations().empty() && now_ < end) {
      now_ += Duration{static_cast<std::int64_t>(random_.below(1'000'000))};
      balancer_.set_clock(now_);
      if (now_ >= probe_at_) {
        obey(balancer_.fire(BalancerTimer::probe));
      } else if (now_ >= timeout_at_) {
        timeout_at_ = Time::max();
        obey(balancer_.fire(BalancerTimer::timeout));
      } else {
        happen();
      }
    }
    if (checks_.violations().empty()) checks_.finish(now_, event_);
    return checks_.violations().empty() ? "" : checks_.violations().all()[0].property;
  }
  int endings[4] = {};

 private:
  struct Endpoint {
    NodeId node;
    bool up = true;
    std::vector<Bench<Balancer>::Forwarded> queue = {};
  };

  static std::vector<NodeId> nodes() {
    std::vector<NodeId> nodes;
    for (std::uint32_t i = 1; i <= 9; ++i) nodes.push_back({i});
    return nodes;
  }
  static BalancerConfig config(std::string policy, BalancerBug bug) {
    BalancerConfig config;
    config.policy = {std::move(policy)};
    config.weights = {7, 5, 3, 2, 2, 1, 1, 1};
    config.retries = 1;
    config.on_marked_down = balancing::OnMarkedDown::end_requests;
    config.timeout = 300_ms;
    config.probe_interval = 40_ms;
    config.bug = bug;
    return config;
  }

  void happen() {
    Endpoint& endpoint = endpoints_[random_.below(endpoints_.size())];
    const std::uint64_t what = random_.below(1'000);
    if (what < 480) {
      obey(balancer_.ask({{client, 0, ++asked_}, {Operation::work, asked_, 0, 0, 0}}));
    } else if (what < 485) {
      endpoint.up = !endpoint.up;
      endpoint.queue.clear();
    } else if (what < 486 && random_.below(20) == 0) {
      obey(balancer_.crash_and_recover());
    } else if (!endpoint.queue.empty()) {
      const Bench<Balancer>::Forwarded work = endpoint.queue.front();
      endpoint.queue.erase(endpoint.queue.begin());
      const Response response{what < 500 ? Outcome::failed : Outcome::ok, 0, {}};
      obey(balancer_.answer(endpoint.node, {work.request.id, response}, work.path.ticket));
    }
  }

  template <class Result>
  void obey(const Result& step) {
    REQUIRE(step.broken.empty());
    event_ = event_.next();
    if (step.template stated<PolicySet>() > 0) {  // it has started, once more or for the first time
      timeout_at_ = Time::max();
      checks_.crashed(0, n1, now_);
    }
    for (const Fact& fact : step.facts) {
      if (const auto* end = fact.get_if<Ended>()) ++endings[static_cast<int>(end->ending)];
      checks_.hear(0, {&fact, event_, {}, now_, n1, {1}});
    }
    if (const auto* timer = step.timer(BalancerTimer::probe)) probe_at_ = now_ + timer->min;
    if (const auto* timer = step.timer(BalancerTimer::timeout)) timeout_at_ = now_ + timer->min;
    for (const auto& work : step.forward) {
      if (Endpoint& endpoint = endpoints_[work.to.value - 2]; endpoint.up)
        endpoint.queue.push_back(work);
    }
    for (const auto& sent : step.send) {
      Endpoint& endpoint = endpoints_[sent.to.value - 2];
      if (!endpoint.up) continue;
      if (const auto* probe = std::get_if<balancing::Probe>(&sent.message)) {
        replies_.push_back({endpoint.node, {probe->round}});
      }
    }
    const auto replies = std::move(replies_);
    replies_.clear();
    for (const auto& reply : replies) obey(balancer_.receive(reply.from, reply.message));
  }

  struct Reply {
    NodeId from;
    balancing::ProbeReply message;
  };

  Stream random_;
  Bench<Balancer> balancer_;
  std::vector<Endpoint> endpoints_;
  std::vector<Reply> replies_;
  Checks checks_ = checks_for(
      balancers, {"conservation", "healthy_picks", "weights_honoured", "picks_least_loaded"});
  EventId event_;
  Time now_;
  Time probe_at_ = Time::max();
  Time timeout_at_ = Time::max();
  std::uint64_t asked_ = 0;
};

TEST_CASE("a correct balancer violates no check, whatever its policy" *
          doctest::test_suite("long")) {
  for (const std::string_view policy : balancing::policy_names()) {
    CAPTURE(policy);
    // Their tables take too long to build without optimisation.
    if (policy == "maglev" || policy == "ring_hash" || policy == "bounded_load") continue;
    const auto made = balancing::make_policy({std::string(policy)});
    if (!made->validate(8, 8).empty()) continue;  // it must be told of its endpoints
    const bool has_rule = made->rule() != PickRule::nothing;
    for (std::uint64_t seed = 1; seed <= (has_rule ? tries(5) : 1); ++seed) {
      Drive drive(std::string(policy), BalancerBug{}, seed);
      CHECK(drive.run(has_rule ? 20_s : 12_s) == "");
      for (const int count : drive.endings) CHECK(count > 0);
    }
  }
}

TEST_CASE("mutant: the requests of crashed endpoints vanish") {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    Drive drive("round_robin", BalancerBug{"crashed_requests_vanish"}, seed);
    CHECK(drive.run(20_s) == "conservation");
  }
}

TEST_CASE("mutant: least loaded never counts completions") {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    Drive drive("least_loaded", BalancerBug{"never_counts_completions"}, seed);
    CHECK(drive.run(20_s) == "picks_least_loaded");
    Drive other("weighted_random", BalancerBug{"never_counts_completions"}, seed);
    CHECK(other.run(5_s) == "");  // which does not look at the load
  }
}

}  // namespace
}  // namespace ballast::balancer_test
