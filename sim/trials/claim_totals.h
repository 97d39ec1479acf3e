// Sums up what the runs of a cell have said of each claim.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/run/claim.h"
#include "sim/trials/cell_plan.h"

namespace ballast {

// The first run with some outcome, kept as an example.
struct ExampleRun {
  std::uint64_t run = 0;
  std::uint64_t seed = 0;
  std::string sentence;
  std::string failure;  // A violated run has its failure_id() here.
  // If the sentence describes a violation, or says why a run is inconclusive or a check is
  // undecided, this is its code.
  std::string code = {};
  RunVariant variant = {};
  static constexpr auto fields = Fields{field("run", &ExampleRun::run).needed(),
                                        field("seed", &ExampleRun::seed).needed(),
                                        field("sentence", &ExampleRun::sentence).needed(),
                                        field("failure", &ExampleRun::failure).needed(),
                                        field("code", &ExampleRun::code),
                                        field("variant", &ExampleRun::variant)};
};

struct ClaimTotal {
  ClaimKind kind = ClaimKind::check;
  std::string name;
  // These three count the runs with each state.
  std::uint64_t met = 0;
  std::uint64_t exempt = 0;
  std::uint64_t starved = 0;
  // This is the latest ClaimState that a run has given the claim. An unexpected break outranks an
  // expected one.
  ClaimState worst = ClaimState::idle;
  bool is_expected = false;
  std::uint64_t runs_with_worst = 0;
  std::optional<ExampleRun> first_with_worst = {};  // A claim that is only met has none.

  static constexpr auto fields = Fields{field("kind", &ClaimTotal::kind).needed(),
                                        field("name", &ClaimTotal::name).needed(),
                                        field("met", &ClaimTotal::met),
                                        field("exempt", &ClaimTotal::exempt),
                                        field("starved", &ClaimTotal::starved),
                                        field("worst", &ClaimTotal::worst).needed(),
                                        field("expected", &ClaimTotal::is_expected),
                                        field("runs", &ClaimTotal::runs_with_worst),
                                        field("first", &ClaimTotal::first_with_worst)};
};

// Returns the totals of a single run, which `example` identifies. They leave out the expectation,
// because a sweep compares that with all runs of a file.
std::vector<ClaimTotal> totals_of(const std::vector<Claim>& claims, const ExampleRun& example);

// Adds the totals of a second run with the same seed, so that each claim still counts once.
void join_claims(std::vector<ClaimTotal>& of_seed, const std::vector<ClaimTotal>& more);
// Adds the totals of other runs. The sum is sorted by kind and name, whatever the order of adding.
void add_claims(std::vector<ClaimTotal>& sum, const std::vector<ClaimTotal>& more);

}  // namespace ballast
