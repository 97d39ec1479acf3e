// The policies for inference servers, each at the point where its rule changes the pick.
#include "tests/algorithms/balancing/policies/picker.h"

namespace ballast::balancing::policy_inference_test {
namespace {

// Two servers. Each prompt has 1,024 tokens and a session of its own.
struct Router : Picker {
  explicit Router(std::string_view policy) : Picker(policy, {1, 1}) {
    view.engines.assign(2, {{0, 0, 0, 100'000}});
    inference = &view;
  }
  void prompt(std::uint32_t shared) {
    view.prompt = {view.prompt.session + 1, 0, 1024, 1};
    view.text = {{7, shared}, {mix(view.prompt.session), ~0u}};
  }
  // Sends the shared prefix to b, and prepares a second prompt with it.
  void warm_b(std::uint32_t shared) {
    prompt(shared);
    up("b");
    send();
    up("ab");
    prompt(shared);
  }
  // The pick under this load, which must not depend on chance. The policy stays as it was.
  char under(const std::vector<std::uint32_t>& active) {
    load(active);
    const Chances all = chances();
    REQUIRE(all.size() == 1);
    return all.begin()->first;
  }
  InferenceView view;
};

TEST_CASE("vllm_data_parallel counts a waiting or newly sent request four times") {
  Router router("vllm_data_parallel");
  router.view.engines = {{{1, 0}, 1}, {{0, 7}}};
  CHECK(router.picks(2) == "bb");
  router.view.engines[1].report.running = 8;
  CHECK(router.picks(2) == "ab");
}

TEST_CASE("llm_d weighs the prefix, the queue and the memory as 3 : 2 : 2") {
  Router router("llm_d");
  router.warm_b(768);
  router.view.engines[1].report = {30, 0, 12'000, 100'000};
  CHECK(router.under({}) == 'b');
  router.view.engines[1].report.used = 13'000;
  CHECK(router.under({}) == 'a');
}

TEST_CASE("sglang_cache_aware follows a prefix until both thresholds are passed") {
  Router router("sglang_cache_aware");
  router.warm_b(308);
  CHECK(router.under({0, 64}) == 'b');
  CHECK(router.under({0, 65}) == 'a');
  CHECK(router.under({200, 300}) == 'b');
  CHECK(router.under({200, 301}) == 'a');
  router.prompt(307);
  CHECK(router.under({0, 1}) == 'a');
}

TEST_CASE("production_stack_loadaware trades half a prompt for half the mean load") {
  Router router("production_stack_loadaware");
  router.warm_b(512);
  CHECK(router.under({76, 124}) == 'b');
  CHECK(router.under({74, 126}) == 'a');
}

TEST_CASE("tensorrt_llm counts uncached tokens as load, and caps the requests") {
  Router router(R"({"tensorrt_llm": {"fair_share_multiplier": 1.5}})");
  router.warm_b(512);
  CHECK(router.under({1, 1}) == 'a');
  router.finish('b');
  CHECK(router.under({2, 6}) == 'b');
  CHECK(router.under({2, 7}) == 'a');
}

TEST_CASE("prefix_hash leaves the owner of a prefix above the bound") {
  Router router(R"({"prefix_hash": {"prefix": 100}})");
  router.prompt(100);
  const char owner = router.pick();
  for (int i = 0; i < 10; ++i) {
    router.prompt(100);
    CHECK(router.under({6, 9}) == owner);
    CHECK(router.under({9, 6}) == owner);
    CHECK(router.under({5, 10}) == 'a');
    CHECK(router.under({10, 5}) == 'b');
  }
}

TEST_CASE("session_affinity spreads sessions, whatever the load") {
  Router router("session_affinity");
  int at_a = 0;
  for (int i = 0; i < 200; ++i) {
    router.prompt(100);
    CHECK(router.under({0, 99}) == router.under({99, 0}));
    at_a += router.pick() == 'a';
  }
  CHECK(within(at_a, 100, 30));
}

}  // namespace
}  // namespace ballast::balancing::policy_inference_test
