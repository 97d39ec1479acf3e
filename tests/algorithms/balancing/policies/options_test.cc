// The tuning options of the policies. Each test gives one option several values.
#include <string>

#include "tests/algorithms/balancing/policies/picker.h"

namespace ballast::balancing::policy_options_test {
namespace {

using namespace literals;

// `options` holds JSON members.
Picker picker_of(const std::string& policy, const std::string& options, std::size_t endpoints = 2) {
  return Picker("{\"" + policy + "\": {" + options + "}}",
                std::vector<std::uint64_t>(endpoints, 1));
}

const Chances either{{'a', {1, 2}}, {'b', {1, 2}}};
Chances only(char name) { return {{name, {1, 1}}}; }

TEST_CASE("client_weighted_round_robin drops a weight after `expiration` without a report") {
  const auto picks_of_a = [](const std::string& option) {
    Picker picker = picker_of("client_weighted_round_robin", option);
    picker.report('a', {0, {}, 250'000, 100'000, 0});
    picker.report('b', {0, {}, 750'000, 100'000, 0});
    picker.now += 20_s;
    return picker.counts(400)['a'];
  };
  CHECK(within(picks_of_a(R"("expiration": "21s")"), 300, 1));
  CHECK(within(picks_of_a(R"("expiration": "20s")"), 200, 1));
}

TEST_CASE("client_weighted_round_robin multiplies errors by `error_utilization_penalty`") {
  // Both endpoints have a utilization of 0.25, and b has one error for two successes.
  const auto picks_of_a = [](const std::string& option) {
    Picker picker = picker_of("client_weighted_round_robin", option);
    picker.report('a', {0, {}, 250'000, 100'000, 0});
    picker.report('b', {0, {}, 250'000, 100'000, 50'000});
    picker.now += 20_s;
    return picker.counts(400)['a'];
  };
  CHECK(within(picks_of_a(R"("error_utilization_penalty": 0)"), 200, 1));
  CHECK(within(picks_of_a(R"("error_utilization_penalty": 1)"), 300, 1));  // 0.25 against 0.75
  CHECK(within(picks_of_a(R"("error_utilization_penalty": 3)"), 350, 1));  // 0.25 against 1.75
}

TEST_CASE("envoy_peak_ewma sees new latencies only after `aggregation`") {
  const auto after_a_second = [](const std::string& option) {
    Picker picker = picker_of("envoy_peak_ewma", option);
    picker.pick();  // begins a period
    picker.finish('a', 50_ms);
    picker.finish('b', 5_ms);
    picker.now += 1_s;
    return picker.chances();
  };
  CHECK(after_a_second(R"("aggregation": "1s")") == only('b'));
  CHECK(after_a_second(R"("aggregation": "1001ms")") == either);
}

TEST_CASE("envoy_peak_ewma assumes `default_rtt` for an endpoint without a sample") {
  const auto chances = [](const std::string& option) {
    Picker picker = picker_of("envoy_peak_ewma", option);
    picker.finish('a', 20_ms);
    return picker.chances();
  };
  CHECK(chances(R"("default_rtt": "19ms")") == only('b'));
  CHECK(chances(R"("default_rtt": "21ms")") == only('a'));
}

TEST_CASE("least_time with `inflight` avoids an endpoint whose request hangs") {
  // Endpoint a has one request that is a second old, and b has two new ones.
  const auto pick = [](const std::string& option) {
    Picker picker = picker_of("least_time", option);
    picker.up("a");
    picker.send();
    picker.now += 1_s;
    picker.up("b");
    picker.sends(2);
    picker.up("ab");
    return picker.pick();
  };
  CHECK(pick(R"("inflight": false)") == 'a');
  CHECK(pick(R"("inflight": true)") == 'b');
}

TEST_CASE("locality_load leaves a busy zone later with a longer `smoothing`") {
  // The local utilization jumps from 0 to 1. Its average is 1 - exp(-t / smoothing), and passes
  // the variance of 0.1 at t = 0.105 * smoothing.
  const auto seconds_until_spill = [](const std::string& option) {
    Picker picker = picker_of("locality_load", R"("zones": [0, 1], "probe": 0, )" + option);
    picker.pick();
    picker.report('a', {0, {}, 1'000'000, 0, 0});
    int seconds = 0;
    for (; seconds < 100 && picker.counts(50)['b'] == 0; ++seconds) picker.now += 1_s;
    return seconds;
  };
  CHECK(seconds_until_spill(R"("smoothing": "20s")") == 3);
  CHECK(seconds_until_spill(R"("smoothing": "100s")") == 11);
}

TEST_CASE("prefix_hash fills the owner of a hash up to `load_factor` times the mean") {
  // With the new request, the mean is 10.
  const auto owner_bound = [](const std::string& option) {
    Picker picker = picker_of("prefix_hash", option);
    const std::size_t owner = picker.pick_endpoint();
    std::vector<std::uint32_t> active(2);
    for (; active[owner] < 19; ++active[owner]) {
      active[1 - owner] = 19 - active[owner];
      picker.load(active);
      if (picker.pick_endpoint() != owner) break;
    }
    return active[owner];
  };
  CHECK(owner_bound(R"("load_factor": 1.2)") == 12);
  CHECK(owner_bound(R"("load_factor": 1.7)") == 17);
}

TEST_CASE("prequal picks at random when all answers are older than `probe_age`") {
  const auto after_two_seconds = [](const std::string& option) {
    Picker picker = picker_of("prequal", option);
    picker.report('a', {0, 50_ms, 0, 0, 0});
    picker.report('b', {0, 5_ms, 0, 0, 0});
    picker.now += 2_s;
    return picker.chances();
  };
  CHECK(after_two_seconds(R"("probe_age": "2s")") == only('b'));
  CHECK(after_two_seconds(R"("probe_age": "1999ms")") == either);
}

TEST_CASE("prequal picks the fastest endpoint that is not above `hot_quantile`") {
  const auto pick = [](const std::string& option) {
    Picker picker = picker_of("prequal", option, 3);
    picker.report('a', {1, 30_ms, 0, 0, 0});
    picker.report('b', {5, 20_ms, 0, 0, 0});
    picker.report('c', {9, 10_ms, 0, 0, 0});
    return picker.pick();
  };
  CHECK(pick(R"("hot_quantile": 0)") == 'a');
  CHECK(pick(R"("hot_quantile": 0.5)") == 'b');
  CHECK(pick(R"("hot_quantile": 1)") == 'c');
}

TEST_CASE("priority gives a level that is half up half of `overprovisioning`") {
  const auto chances = [](const std::string& option) {
    Picker picker = picker_of("priority", R"("levels": [0, 0, 1], )" + option, 3);
    picker.up("ac");
    return picker.chances();
  };
  CHECK(chances(R"("overprovisioning": 120)") == Chances{{'a', {3, 5}}, {'c', {2, 5}}});
  CHECK(chances(R"("overprovisioning": 200)") == only('a'));
}

TEST_CASE("random_aperture widens later with a longer `smoothing`") {
  // The requests in flight jump from 1 to 5. A second later their average is
  // 5 - 4 * exp(-1 s / smoothing), and the aperture widens at 1.125.
  const auto widens = [](const std::string& option) {
    Picker picker = picker_of("random_aperture", option);
    const char first = picker.send();
    REQUIRE(picker.sends(3) == std::string(3, first));
    picker.now += 1_s;
    return picker.send() != first;
  };
  CHECK(widens(R"("smoothing": "30s")"));        // 1.131
  CHECK_FALSE(widens(R"("smoothing": "33s")"));  // 1.119
}

TEST_CASE("an idle random_aperture uses `min_aperture` endpoints") {
  const auto used = [](const std::string& option) {
    return picker_of("random_aperture", option, 6).chances().size();
  };
  CHECK(used(R"("min_aperture": 2)") == 2);
  CHECK(used(R"("min_aperture": 5)") == 5);
}

}  // namespace
}  // namespace ballast::balancing::policy_options_test
