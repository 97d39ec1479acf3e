#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "algorithms/balancing/facts.h"
#include "sim/base/random.h"
#include "tests/support/claims.h"
#include "tests/support/errors.h"
#include "tests/support/golden.h"
#include "tests/support/print.h"
#include "tests/support/sentences.h"

namespace ballast::balancing_checks_test {
namespace {

using namespace literals;

constexpr NodeId n1{1};  // the balancer
constexpr NodeId n2{2};  // its endpoints
constexpr NodeId n3{3};
constexpr NodeId n4{4};
constexpr NodeId client{9};
const Group balancers{"balancer", {n1}};

RequestId id(std::uint64_t sequence) { return {client, 0, sequence}; }
Admitted admitted(std::uint64_t n) { return {{n}, id(n), 1_s}; }
Routed routed(std::uint64_t n, NodeId endpoint) { return {{n}, id(n), endpoint}; }
Ended ended(std::uint64_t n, Ending ending = Ending::completed) { return {{n}, id(n), ending}; }

// --- Outlier ejection ----------------------------------------------------------------------------

TEST_CASE("ejects outliers: three failures in a row, while all endpoints are up") {
  Claims claims("ejects_outliers", balancers);
  claims.state(n1, EjectionRuleSet{3});
  std::uint64_t tickets = 0;
  const auto send = [&](NodeId endpoint) {
    claims.state(n1, admitted(++tickets));
    claims.state(n1, routed(tickets, endpoint));
  };
  const auto serve = [&](NodeId endpoint, Ending ending) {
    send(endpoint);
    claims.state(n1, ended(tickets, ending));
  };
  serve(n2, Ending::timed_out);
  serve(n3, Ending::timed_out);
  serve(n2, Ending::rejected);
  SUBCASE("the endpoint stays up") {
    REQUIRE(claims.accepted());
    serve(n3, Ending::completed);
    serve(n2, Ending::timed_out);
    CHECK(claims.figures() == "n1: n2 at 0.016, 3 failures");
    check_golden("algorithms/balancing/not_ejected", claims.violation().sentence.text());
    return;
  }
  SUBCASE("the endpoint is ejected") {
    send(n2);
    claims.state(n1, HealthSet{n2, false});
    claims.state(n1, ended(tickets, Ending::timed_out));
  }
  SUBCASE("a success comes between") {
    serve(n2, Ending::completed);
    serve(n2, Ending::timed_out);
  }
  SUBCASE("another endpoint is or was down") {
    claims.state(n1, HealthSet{n3, false});
    for (int i = 0; i < 3; ++i) serve(n2, Ending::timed_out);
    claims.state(n1, HealthSet{n3, true});
    serve(n2, Ending::timed_out);
  }
  CHECK(claims.accepted());
}

// --- Conservation --------------------------------------------------------------------------------

struct Conserved : Claims {
  Conserved() : Claims("conservation", balancers) {}
};

TEST_CASE("conservation: every way in which a request may end") {
  Conserved claims;
  for (std::uint64_t n = 1; n <= 4; ++n) claims.state(n1, admitted(n));
  claims.state(n1, routed(1, n2));
  claims.state(n1, routed(3, n3));
  claims.state(n1, routed(3, n2));  // sent again
  claims.state(n1, routed(4, n3));
  claims.state(n1, ended(4, Ending::lost));
  claims.state(n1, ended(2, Ending::rejected));
  claims.state(n1, ended(1, Ending::completed));
  claims.state(n1, ended(3, Ending::timed_out));
  claims.state(n1, {Admitted{{5}, id(1), 1_s}});  // the same request, arrived again
  claims.state(n1, Ended{{5}, id(1), Ending::rejected});
  claims.finish();
  CHECK(claims.accepted());
}

TEST_CASE("conservation: two endings") {
  Conserved claims;
  claims.state(n1, admitted(1));
  claims.state(n1, admitted(2));
  claims.state(n1, routed(2, n3));
  const EventId first = claims.state(n1, ended(2, Ending::lost));
  const EventId second = claims.state(n1, ended(2, Ending::completed));
  CHECK(claims.violation().property == "conservation");
  CHECK(claims.violation().code == "ended_twice");
  CHECK(claims.figures() == "n1: request 2 of n9, ticket 2, at 0.005 and 0.004");
  CHECK(has_tokens(claims.violation().sentence.text(), {"completed", "lost"}));
  CHECK(claims.violation().witnesses == std::vector<EventId>{first, second});
}

TEST_CASE("conservation: an ending long after the first") {
  Conserved claims;
  claims.state(n1, admitted(1));
  claims.state(n1, ended(1, Ending::timed_out));
  claims.state(n1, ended(1, Ending::timed_out));
  CHECK(claims.violation().code == "ended_twice");
  CHECK(claims.figures() == "n1: request 1 of n9, ticket 1, at 0.003");
}

TEST_CASE("conservation: a request ends that was never admitted") {
  Conserved claims;
  claims.state(n1, admitted(1));
  claims.state(n1, ended(2, Ending::rejected));
  CHECK(claims.violation().code == "never_admitted");
  CHECK(claims.figures() == "n1: request 2 of n9, ticket 2, at 0.002");
}

TEST_CASE("conservation: a request ends under another request's ticket") {
  Conserved claims;
  claims.state(n1, admitted(1));
  claims.state(n1, Ended{{1}, id(7), Ending::rejected});
  CHECK(claims.violation().code == "wrong_ticket");
  CHECK(claims.figures() == "n1: request 7 of n9, ticket 1, at 0.002");
}

TEST_CASE("conservation: only what was sent to an endpoint is completed or lost") {
  for (const Ending ending : {Ending::completed, Ending::lost}) {
    Conserved claims;
    claims.state(n1, admitted(1));
    claims.state(n1, ended(1, ending));
    CHECK(claims.violation().code == "never_routed");
    CHECK(claims.figures() == "n1: request 1 of n9, ticket 1, at 0.002");
    CHECK(has_tokens(claims.violation().sentence.text(), {name_of(ending)}));
  }
}

TEST_CASE("conservation: only a request in flight may be routed") {
  Conserved claims;
  claims.state(n1, admitted(1));
  claims.state(n1, ended(1, Ending::timed_out));
  claims.state(n1, routed(1, n2));
  CHECK(claims.violation().code == "routed_without_admission");
  CHECK(claims.figures() == "n1: request 1 of n9, ticket 1, at 0.003, to n2");
  check_golden("algorithms/balancing/routed_without_admission", claims.violation().sentence.text());
}

TEST_CASE("conservation: tickets are given out in order") {
  Conserved claims;
  claims.state(n1, admitted(1));
  claims.state(n1, admitted(3));
  CHECK(claims.violation().code == "ticket_out_of_order");
  CHECK(claims.figures() == "n1: request 3 of n9, ticket 3, at 0.002, next 2");
}

TEST_CASE("conservation: a request that is never ended") {
  Conserved claims;
  const EventId admission = claims.state(n1, admitted(1));
  claims.state(n1, routed(1, n2));
  claims.wait(6_s);  // overdue after 4 s and 1 s
  claims.state(n1, admitted(2));
  CHECK(claims.accepted());  // it may have been paused until now, and be about to end it
  SUBCASE("later") { claims.state(n1, HealthSet{n3, true}); }
  SUBCASE("at the end of the run") {
    claims.wait(1_ms);
    claims.finish();
  }
  const Violation& violation = claims.violation();
  CHECK(violation.code == "overdue");
  CHECK(claims.figures() == "n1: request 1 of n9 at 0.001, deadline 1s, to n2, now 6.004");
  check_golden("algorithms/balancing/overdue", violation.sentence.text());
  CHECK(violation.witnesses.front() == admission);
}

TEST_CASE("conservation: a balancer that may be paused is accepted") {
  Conserved claims;
  claims.state(n1, admitted(1));
  claims.wait(100_s);
  claims.finish();
  CHECK(claims.accepted());
}

TEST_CASE("conservation: deadlines restart after a pause or a clock jump") {
  Conserved claims;
  claims.state(n1, admitted(1));
  claims.wait(6_s);
  claims.resume(n1);
  claims.state(n1, HealthSet{n3, true});
  claims.wait(4900_ms);
  claims.state(n1, HealthSet{n3, false});
  CHECK(claims.accepted());
  claims.wait(200_ms);
  claims.state(n1, HealthSet{n3, true});
  claims.state(n1, HealthSet{n3, false});
  CHECK(claims.violation().property == "conservation");
}

TEST_CASE("conservation: a request may be open at the end of the run unless it is overdue") {
  Conserved claims;
  claims.state(n1, admitted(1));
  claims.wait(4900_ms);
  claims.state(n1, admitted(2));
  claims.wait(1_ms);
  claims.finish();
  CHECK(claims.accepted());
}

TEST_CASE("conservation: a crash releases a balancer from its requests") {
  Conserved claims;
  claims.state(n1, admitted(1));
  claims.state(n1, admitted(2));
  claims.crash(n1);
  claims.wait(10_s);
  claims.state(n1, admitted(1));  // tickets begin anew
  claims.state(n1, ended(1, Ending::rejected));
  claims.finish();
  CHECK(claims.accepted());
  SUBCASE("the balancer may not end them afterwards") {
    claims.state(n1, ended(2, Ending::rejected));
    CHECK(!claims.accepted());
  }
}

// --- Healthy picks -------------------------------------------------------------------------------

TEST_CASE("healthy picks: a pick of an endpoint that the balancer considers down") {
  Claims claims("healthy_picks", balancers);
  claims.state(n1, HealthSet{n2, true});
  claims.state(n1, HealthSet{n3, true});
  claims.state(n1, routed(1, n2));
  const EventId down = claims.state(n1, HealthSet{n2, false});
  claims.state(n1, routed(2, n3));
  claims.state({5}, routed(1, n2));  // another balancer, which believes otherwise
  REQUIRE(claims.accepted());
  SUBCASE("") {
    const EventId pick = claims.state(n1, routed(3, n2));
    CHECK(claims.violation().property == "healthy_picks");
    CHECK(claims.figures() == "n1: request 3 of n9 to n2 at 0.007, down 0.004");
    CHECK(claims.violation().witnesses == std::vector<EventId>{down, pick});
  }
  SUBCASE("but not once it is up again") {
    claims.state(n1, HealthSet{n2, true});
    claims.state(n1, routed(3, n2));
    CHECK(claims.accepted());
  }
  SUBCASE("nor when a crash has made it forget") {
    claims.crash(n1);
    claims.state(n1, routed(3, n2));
    CHECK(claims.accepted());
  }
}

// --- Picks least loaded --------------------------------------------------------------------------

struct LeastLoaded : Claims {
  explicit LeastLoaded(PickRule rule = PickRule::least_requests)
      : Claims("picks_least_loaded", balancers) {
    state(n1, PolicySet{rule});
    for (const NodeId endpoint : {n2, n3, n4}) state(n1, HealthSet{endpoint, true});
  }
  void send(std::uint64_t n, NodeId endpoint) {
    state(n1, admitted(n));
    state(n1, routed(n, endpoint));
  }
};

TEST_CASE("least loaded: a pick of an endpoint with more unfinished requests than another") {
  LeastLoaded claims;
  claims.send(1, n2);
  claims.send(2, n4);
  claims.send(3, n3);
  claims.send(4, n3);  // all are equal here
  const EventId end = claims.state(n1, ended(1));
  REQUIRE(claims.accepted());
  claims.send(5, n3);
  CHECK(claims.violation().property == "picks_least_loaded");
  CHECK(claims.figures() == "n1: request 5 of n9 at 0.015; n3 has 2, n2 has 0");
  // Where n3 got its second request, where n2 lost its last, and the pick.
  CHECK(claims.violation().witnesses == std::vector<EventId>{end.previous(), end, {15}});
}

TEST_CASE("least loaded: all endings make room, and so does a retry") {
  LeastLoaded claims;
  claims.send(1, n2);
  claims.send(2, n3);
  claims.send(3, n4);
  claims.state(n1, ended(1, Ending::timed_out));
  claims.send(4, n2);
  claims.state(n1, ended(2, Ending::lost));
  claims.send(5, n3);
  claims.state(n1, routed(3, n4));  // refused, and sent there again: it had no other then
  CHECK(claims.accepted());
}

TEST_CASE("least loaded: endpoints that are down do not count") {
  LeastLoaded claims;
  claims.state(n1, HealthSet{n4, false});
  claims.send(1, n2);
  claims.send(2, n3);
  claims.send(3, n2);
  CHECK(claims.accepted());
  claims.state(n1, HealthSet{n4, true});
  claims.send(4, n3);
  CHECK(!claims.accepted());
}

TEST_CASE("least loaded: other rules are not checked") {
  LeastLoaded claims(PickRule::round_robin);
  for (std::uint64_t n = 1; n <= 5; ++n) claims.send(n, n2);
  CHECK(claims.accepted());
}

TEST_CASE("least loaded: a crash resets the counts") {
  LeastLoaded claims;
  claims.send(1, n2);
  claims.crash(n1);
  claims.state(n1, PolicySet{PickRule::least_requests});
  for (const NodeId endpoint : {n2, n3}) claims.state(n1, HealthSet{endpoint, true});
  claims.send(1, n2);
  CHECK(claims.accepted());
}

// --- Weights honoured ----------------------------------------------------------------------------

struct Weights : Claims {
  Weights(PickRule rule, const std::vector<std::uint64_t>& weights)
      : Claims("weights_honoured", balancers) {
    state(n1, PolicySet{rule});
    for (std::uint32_t i = 0; i < weights.size(); ++i) {
      state(n1, WeightSet{{2 + i}, weights[i]});
      state(n1, HealthSet{{2 + i}, true});
    }
  }
  // One pick for each letter; a is n2.
  void picks(std::string_view names) {
    for (const char name : names) {
      state(n1, routed(++picked, {2 + static_cast<std::uint32_t>(name - 'a')}));
    }
  }
  std::uint64_t picked = 0;
};

TEST_CASE("weights honoured: turns are equal, to within one pick") {
  Weights claims(PickRule::round_robin, {5, 1, 1});
  claims.picks("abcabcabcab");
  claims.state(n1, HealthSet{n4, false});
  claims.picks("abababa");
  claims.state(n1, HealthSet{n4, true});
  claims.picks("cabcab");
  REQUIRE(claims.accepted());
  SUBCASE("one too many") {
    claims.picks("cc");
    CHECK(claims.violation().property == "weights_honoured");
    CHECK(claims.figures() == "n1 to n4: 4 of 8, weight 1 of 3, off 1.33, bound 0.66");
  }
  SUBCASE("one left out") {
    claims.picks("abab");
    CHECK(!claims.accepted());
  }
}

TEST_CASE("weights honoured: smooth turns") {
  for (const auto& [weights, round] :
       std::vector<std::pair<std::vector<std::uint64_t>, std::string>>{
           {{5, 1, 1}, "aabacaa"}, {{4, 2, 1}, "abacaba"}, {{3, 3, 1}, "abcabab"}}) {
    Weights claims(PickRule::weighted_round_robin, weights);
    for (int i = 0; i < 100; ++i) claims.picks(round);
    CHECK(claims.accepted());
  }
}

TEST_CASE("weights honoured: turns that ignore the weights") {
  Weights claims(PickRule::weighted_round_robin, {5, 1, 1});
  claims.picks("ab");
  check_golden("algorithms/balancing/above_share", claims.violation().sentence.text());
}

TEST_CASE("weights honoured: turns that come in a row instead of being spread") {
  Weights claims(PickRule::weighted_round_robin, {5, 1, 1});
  claims.picks("aa");
  CHECK(claims.accepted());
  claims.picks("a");
  CHECK(!claims.accepted());
}

TEST_CASE("weights honoured: a heavy endpoint that waits for all the light ones") {
  Weights claims(
      PickRule::weighted_round_robin,
      std::vector<std::uint64_t>{20, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1});
  claims.picks("abcdefghijklmnopqrst");  // none of them has got more than its share
  CHECK(claims.accepted());
  claims.picks("u");
  check_golden("algorithms/balancing/below_share", claims.violation().sentence.text());
}

TEST_CASE("weights honoured: smooth turns carry over from one set of endpoints to the next") {
  Weights claims(PickRule::weighted_round_robin, {5, 1, 1});
  claims.picks("aa");
  claims.state(n1, HealthSet{n2, false});
  claims.picks("bcbc");
  claims.state(n1, HealthSet{n2, true});
  claims.picks("bacaaaabacaa");
  CHECK(claims.accepted());
}

TEST_CASE("weights honoured: a new weight counts from then on") {
  Weights claims(PickRule::weighted_round_robin, {1, 1});
  claims.picks("abab");
  claims.state(n1, WeightSet{n2, 3});
  claims.picks("abaaabaaabaa");
  REQUIRE(claims.accepted());
  claims.picks("bb");
  CHECK(!claims.accepted());
}

std::string drawn(std::uint64_t seed, const std::string& urn, int count) {
  Stream stream(seed, Purpose::choice, 1);
  std::string names;
  for (int i = 0; i < count; ++i) names += urn[stream.below(urn.size())];
  return names;
}

TEST_CASE("weights honoured: weighted and uniform random picks") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Weights weighted(PickRule::weighted_random, {5, 2, 1});
    weighted.picks(drawn(seed, "aaaaabbc", 20'000));
    weighted.finish();
    CHECK(weighted.accepted());
    Weights even(PickRule::random, {5, 2, 1});
    even.picks(drawn(seed, "abc", 20'000));
    even.finish();
    CHECK(even.accepted());
  }
}

TEST_CASE("weights honoured: random picks that ignore the weights") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Weights claims(PickRule::weighted_random, {5, 1, 1});
    claims.picks(drawn(seed, "abc", 500));
    CHECK(!claims.accepted());
    Weights even(PickRule::random, {5, 1, 1});
    even.picks(drawn(seed, "aaaaabc", 500));
    CHECK(!even.accepted());
  }
}

TEST_CASE("weights honoured: a late bias is checked against the whole run") {
  Weights claims(PickRule::random, {1, 1, 1});
  claims.picks(drawn(3, "abc", 3'000));
  claims.state(n1, HealthSet{n4, false});
  claims.picks(drawn(4, "ab", 3'000));
  REQUIRE(claims.accepted());
  claims.picks(drawn(5, "aab", 6'000));
  CHECK(claims.figures() ==
        "n1 to n3: 2703 of 6656, weight 1 of 2, off 601.00, bound 600.00 at 10^9");
}

TEST_CASE("weights honoured: the end of the run is checked too") {
  Weights claims(PickRule::random, {1, 1, 1});
  claims.picks(std::string(143, 'a'));
  CHECK(claims.accepted());  // looked at every 48 picks
  claims.finish();
  CHECK(!claims.accepted());
}

TEST_CASE("weights honoured: rules that promise no shares are not held to any") {
  for (const PickRule rule : {PickRule::nothing, PickRule::least_requests}) {
    Weights claims(rule, {1, 1, 1});
    claims.picks(std::string(1'000, 'a'));
    claims.finish();
    CHECK(claims.accepted());
  }
}

TEST_CASE("a copy of a check gives the same verdict") {
  Weights weights(PickRule::round_robin, {1, 1});
  weights.picks("ab");
  weights.fork();
  weights.picks("aa");
  CHECK(!weights.accepted());
  Conserved claims;
  claims.state(n1, admitted(1));
  claims.fork();
  claims.state(n1, ended(1, Ending::rejected));
  CHECK(claims.accepted());
}

TEST_CASE_FIXTURE(Sentences, "a violation of a balancer gives each figure its role") {
  const Steps sent{{n1, admitted(1)}, {n1, routed(1, n3)}};
  violate("conservation", sent, {{n1, admitted(3)}});
  violate("conservation", sent, {{n1, Ended{{1}, id(7), Ending::rejected}}});
  violate("conservation", sent,
          {{n1, admitted(2)}, {n1, ended(2, Ending::rejected)}, {n1, ended(2, Ending::lost)}});
  violate("healthy_picks", {{n1, HealthSet{n2, true}}, {n1, HealthSet{n3, false}}}, sent);
  violate("picks_least_loaded",
          {{n1, PolicySet{PickRule::least_requests}},
           {n1, HealthSet{n2, true}},
           {n1, HealthSet{n3, true}}},
          {{n1, admitted(1)}, {n1, routed(1, n3)}, {n1, admitted(2)}, {n1, routed(2, n3)}});
  check_golden("algorithms/balancing/sentences", texts);
}

}  // namespace
}  // namespace ballast::balancing_checks_test
