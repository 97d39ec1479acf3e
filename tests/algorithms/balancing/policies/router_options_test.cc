// The tuning options of the policies for inference servers. Each test gives one option two values.
#include <memory>
#include <string>

#include "algorithms/balancing/balancer.h"
#include "tests/algorithms/balancing/policies/picker.h"
#include "tests/support/bench.h"

namespace ballast::balancing::policy_router_options_test {
namespace {

using namespace literals;

std::string policy_text(const std::string& policy, const std::string& options) {
  return "{\"" + policy + "\": {" + options + "}}";
}

// Two servers, and prompts of 1,024 tokens. Server b works on one request, whose first `shared`
// tokens are also those of the next prompt.
struct WarmRouter : Picker {
  WarmRouter(const std::string& policy, const std::string& options, std::uint32_t shared)
      : Picker(policy_text(policy, options), {1, 1}) {
    view.engines.assign(2, {{0, 0, 0, 100'000}});
    inference = &view;
    prompt(shared);
    send_to_b();
    prompt(shared);
  }
  // Prompts with the same `prefix` begin with the same text.
  void prompt(std::uint32_t shared, std::uint64_t prefix = 7) {
    view.prompt = {view.prompt.session + 1, 0, 1024, 1};
    view.text = {{prefix, shared}, {mix(view.prompt.session), ~0u}};
  }
  void send_to_b() {
    up("b");
    send();
    up("ab");
  }
  // The next pick, which must not depend on chance.
  char sure_pick() const {
    const Chances all = chances();
    REQUIRE(all.size() == 1);
    return all.begin()->first;
  }
  InferenceView view;
};

// Server b has the cached prefix, and reports these metrics. Server a is idle.
char llm_d_pick(const std::string& option, std::uint32_t shared, const EngineReport& of_b) {
  WarmRouter router("llm_d", option, shared);
  router.view.engines[1].report = of_b;
  return router.sure_pick();
}
constexpr EngineReport queued{30, 0, 0, 100'000};
constexpr EngineReport half_full{0, 0, 50'000, 100'000};

TEST_CASE("llm_d multiplies the cached share by `prefix_weight`") {
  // Half of the prompt stands against the shorter queue, which scores 2.
  CHECK(llm_d_pick(R"("prefix_weight": 3.9)", 512, queued) == 'a');
  CHECK(llm_d_pick(R"("prefix_weight": 4.1)", 512, queued) == 'b');
}

TEST_CASE("llm_d gives `queue_weight` to the shortest queue") {
  // The prefix scores 3 * 0.75.
  CHECK(llm_d_pick(R"("queue_weight": 2.2)", 768, queued) == 'b');
  CHECK(llm_d_pick(R"("queue_weight": 2.3)", 768, queued) == 'a');
}

TEST_CASE("llm_d multiplies the free share of the KV cache by `memory_weight`") {
  // The prefix scores 3 * 0.75, and stands against half of the cache.
  CHECK(llm_d_pick(R"("memory_weight": 4.4)", 768, half_full) == 'b');
  CHECK(llm_d_pick(R"("memory_weight": 4.6)", 768, half_full) == 'a');
}

TEST_CASE("llm_d matches only the first `max_prefix` tokens") {
  // The cached 256 tokens outweigh the queue if they are over two thirds of the matched tokens.
  CHECK(llm_d_pick(R"("max_prefix": 368)", 256, queued) == 'b');
  CHECK(llm_d_pick(R"("max_prefix": 400)", 256, queued) == 'a');
}

TEST_CASE("sglang_cache_aware follows a prefix of more than `cache_threshold`") {
  const auto pick = [](const std::string& option) {
    return WarmRouter("sglang_cache_aware", option, 512).sure_pick();
  };
  CHECK(pick(R"("cache_threshold": 0.49)") == 'b');
  CHECK(pick(R"("cache_threshold": 0.5)") == 'a');
}

TEST_CASE("sglang_cache_aware forgets the oldest prompt beyond `max_tree_size`") {
  const auto pick = [](const std::string& option) {
    WarmRouter router("sglang_cache_aware", option, 512);
    router.prompt(512, 8);
    router.send_to_b();
    router.prompt(512);
    return router.sure_pick();
  };
  CHECK(pick(R"("max_tree_size": 2048)") == 'b');
  CHECK(pick(R"("max_tree_size": 1024)") == 'a');
}

TEST_CASE("tensorrt_llm multiplies the share of the load by `load_balance_weight`") {
  // Server b saves half of the prompt, and has all of the load.
  const auto pick = [](const std::string& option) {
    return WarmRouter("tensorrt_llm", option, 512).sure_pick();
  };
  CHECK(pick(R"("load_balance_weight": 0.49)") == 'b');
  CHECK(pick(R"("load_balance_weight": 0.51)") == 'a');
}

TEST_CASE("tensorrt_llm ignores the caches unless one has more than `match_rate_threshold`") {
  const auto pick = [](const std::string& option) {
    return WarmRouter("tensorrt_llm", R"("load_balance_weight": 0.1, )" + option, 512).sure_pick();
  };
  CHECK(pick(R"("match_rate_threshold": 0.49)") == 'b');
  CHECK(pick(R"("match_rate_threshold": 0.5)") == 'a');
}

// A balancer polls its servers only if the workload has prompts.
struct DistinctPrompts final : PromptSource {
  void read(const Prompt& prompt, PromptText& out) const override { out = {{prompt.session, ~0u}}; }
};

// The time between two rounds in which the balancer asks both servers for their metrics.
Duration poll_interval(const std::string& policy, const std::string& option) {
  BalancerConfig config;
  config.policy = choice(policy_text(policy, option));
  config.prompts = std::make_shared<DistinctPrompts>();
  Bench<Balancer> balancer(NodeId{1}, {NodeId{1}, NodeId{2}, NodeId{3}}, config);
  REQUIRE(balancer.start().timer_set(BalancerTimer::poll));
  const auto round = balancer.fire(BalancerTimer::poll);
  CHECK(round.messages<AskEngine>() == 2);
  REQUIRE(round.timer_set(BalancerTimer::poll));
  return round.timer(BalancerTimer::poll)->min;
}

TEST_CASE("llm_d and vllm_data_parallel read the metrics of the servers every `refresh`") {
  for (const std::string policy : {"llm_d", "vllm_data_parallel"}) {
    CAPTURE(policy);
    CHECK(poll_interval(policy, R"("refresh": "7ms")").ns == (7_ms).ns);
    CHECK(poll_interval(policy, R"("refresh": "2s")").ns == (2_s).ns);
  }
}

}  // namespace
}  // namespace ballast::balancing::policy_router_options_test
