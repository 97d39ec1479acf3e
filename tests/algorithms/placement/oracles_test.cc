// Compares the planner with the formulas for moved and lost data. Prints the rows of
// results/theory-placement.csv.
#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <string>
#include <vector>

#include "algorithms/placement/planner.h"

namespace ballast::placement {
namespace {

struct Fleet {
  Fleet(Scheme scheme, std::uint32_t servers, std::uint32_t count, std::uint32_t zones = 1) {
    config.placement = scheme;
    for (std::uint32_t i = 0; i < servers; ++i)
      members.push_back({{i + 1}, {1}, {i % zones, i}, true, true});
    for (std::uint32_t i = 0; i < count; ++i) shards.push_back({{i}, {i}});
  }
  Plan plan(std::uint64_t salt) const { return Planner(config, members, salt).plan(shards); }

  DirectoryConfig config;
  std::vector<Member> members;
  std::vector<Shard> shards;
};

struct Trials {
  void add(double x) {
    ++count;
    sum += x;
    squares += x * x;
  }
  // The theory must lie in the 99.9 % interval, and the interval must be narrow enough to tell.
  void expect(const std::string& what, double theory) const {
    const double mean = sum / count;
    const double half = 3.3 * std::sqrt(std::abs(squares / count - mean * mean) / (count - 1));
    std::printf("| %s | %.3f | %.3f | %.3f |\n", what.c_str(), 100 * theory, 100 * mean,
                100 * half);
    CAPTURE(what);
    CHECK(std::abs(mean - theory) <= half + 1e-9);
    CHECK(half <= theory / 4);
  }
  double count = 0;
  double sum = 0;
  double squares = 0;
};

// The share of the replicas that move when the last server joins.
Trials moved_by_join(Scheme scheme, std::uint32_t servers, std::uint32_t replicas) {
  Trials moved;
  for (std::uint64_t salt = 0; salt < 200; ++salt) {
    Fleet fleet(scheme, servers + 1, 120);
    fleet.config.replicas = replicas;
    fleet.members.back().in = false;
    const Plan before = fleet.plan(salt);
    for (std::size_t i = 0; i < before.size(); ++i) fleet.shards[i].replicas = before[i];
    fleet.members.back().in = true;
    const Plan after = fleet.plan(salt);
    int copies = 0;
    int to_newcomer = 0;
    for (std::size_t i = 0; i < after.size(); ++i) {
      for (const NodeId server : after[i]) copies += !before[i].contains(server);
      to_newcomer += after[i].contains({servers + 1});
    }
    if (scheme != Scheme::modulo) REQUIRE(copies == to_newcomer);
    moved.add(copies / (120.0 * replicas));
  }
  return moved;
}

Replicas three(std::uint32_t a, std::uint32_t b, std::uint32_t c) {
  return Replicas().with({a}).with({b}).with({c});
}

// Each placement meets 20 of the given sets of dead servers, the same for all schemes.
void expect_loss(const std::string& what, const Fleet& fleet, const std::vector<Replicas>& dead,
                 double probability, double share) {
  Trials any;
  Trials lost;
  Stream random(1, Purpose::choice, 0);
  constexpr int failures = 20;
  for (std::uint64_t salt = 0; salt < 500; ++salt) {
    std::vector<std::uint64_t> sets;
    for (const Replicas& replicas : fleet.plan(salt)) sets.push_back(replicas.set_hash());
    double fatal = 0;
    double shards = 0;
    for (int i = 0; i < failures; ++i) {
      const auto hit = std::count(sets.data(), sets.data() + sets.size(),
                                  dead[random.below(dead.size())].set_hash());
      fatal += hit > 0;
      shards += static_cast<double>(hit);
    }
    any.add(fatal / failures);
    lost.add(shards / failures / static_cast<double>(sets.size()));
  }
  any.expect(what + ": probability of loss", probability);
  lost.expect(what + ": shards lost", share);
}

// The probability that a given one of so many equally likely sets holds a shard.
double in_use(double sets, double shards) { return 1 - std::pow(1 - 1 / sets, shards); }

}  // namespace

TEST_CASE("oracle: a new server moves 1/(n+1) of the replicas, and modulo moves most") {
  for (const Scheme scheme :
       {Scheme::consistent_hashing, Scheme::rendezvous, Scheme::least_loaded, Scheme::modulo}) {
    const std::string name(name_of(scheme));
    const bool modulo = scheme == Scheme::modulo;
    moved_by_join(scheme, 3, 1).expect(name + ", n=3, R=1: moved", modulo ? 0.75 : 0.25);
    moved_by_join(scheme, 9, 1).expect(name + ", n=9, R=1: moved", modulo ? 0.9 : 0.1);
    moved_by_join(scheme, 9, 3).expect(name + ", n=9, R=3: moved", modulo ? 0.7 : 0.1);
  }
}

TEST_CASE("oracle: copysets lose data less often than random replication, but as much of it") {
  std::vector<Replicas> dead;
  for (std::uint32_t a = 1; a <= 9; ++a) {
    for (std::uint32_t b = 1; b < a; ++b) {
      for (std::uint32_t c = 1; c < b; ++c) dead.push_back(three(a, b, c));
    }
  }
  const auto expect = [&](Scheme scheme, std::uint32_t width, double sets) {
    Fleet fleet(scheme, 9, 300);
    fleet.config.scatter_width = width;
    expect_loss(std::string(name_of(scheme)) + ", S=" + std::to_string(width) + ", 3 of 9 die",
                fleet, dead, sets / 84 * in_use(sets, 300), 1.0 / 84);
  };
  expect(Scheme::random, 8, 84);
  expect(Scheme::random, 4, 54);
  expect(Scheme::copysets, 4, 6);
  expect(Scheme::copysets, 2, 3);
}

TEST_CASE("oracle: a dead zone loses data only if the placement ignores zones") {
  const std::vector<Replicas> zones{three(1, 4, 7), three(2, 5, 8), three(3, 6, 9)};
  Fleet fleet(Scheme::random, 9, 50, 3);
  expect_loss("a zone dies, zone-aware", fleet, zones, 0, 0);
  fleet.config.zone_aware = false;
  expect_loss("a zone dies, not zone-aware", fleet, zones, in_use(84, 50), 1.0 / 84);
}

TEST_CASE("oracle: copysets on 5,000 servers lose data as often as Cidon et al. report") {
  constexpr std::uint32_t servers = 5'000;
  Fleet fleet(Scheme::copysets, servers, 0);
  fleet.config.scatter_width = 10;
  fleet.config.zone_aware = false;
  std::vector<std::vector<Replicas>> by_first(servers + 1);
  for (const Replicas& set : Planner(fleet.config, fleet.members, 1).copysets()) {
    if (set.size() == 3) by_first[set.front().value].push_back(set);
  }
  Trials loss;
  Stream random(1, Purpose::choice, 0);
  std::vector<std::uint64_t> died_in(servers + 1);
  for (std::uint64_t trial = 1; trial <= 60'000; ++trial) {
    std::uint64_t dead[50];
    for (std::uint64_t& server : dead) {
      do server = 1 + random.below(servers);
      while (died_in[server] == trial);
      died_in[server] = trial;
    }
    bool lost = false;
    for (const std::uint64_t server : dead) {
      for (const Replicas& set : by_first[server]) {
        lost |= died_in[set.begin()[1].value] == trial && died_in[set.begin()[2].value] == trial;
      }
    }
    loss.add(lost);
  }
  loss.expect("copysets, S=10, 50 of 5,000 die: probability of loss", 0.00781);
}

}  // namespace ballast::placement
