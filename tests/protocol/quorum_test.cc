// Quorum systems: every set of members tried out.
#include "sim/protocol/quorum.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "tests/support/figures.h"
#include "tests/support/golden.h"
#include "tests/support/print.h"

using namespace ballast;

namespace {

std::vector<bool> set_of(std::uint32_t bits, std::size_t members) {
  std::vector<bool> held(members);
  for (std::size_t i = 0; i < members; ++i) held[i] = (bits >> i & 1) != 0;
  return held;
}

std::vector<std::uint32_t> quorums(const QuorumSystem& system, Phase phase, std::size_t members) {
  std::vector<std::uint32_t> all;
  for (std::uint32_t bits = 0; bits < 1u << members; ++bits) {
    if (is_quorum(system, phase, set_of(bits, members))) all.push_back(bits);
  }
  return all;
}

// The definition: every quorum of phase 1 shares a member with every quorum of phase 2.
bool all_meet(const QuorumSystem& system, std::size_t members) {
  for (const std::uint32_t one : quorums(system, Phase::one, members)) {
    for (const std::uint32_t two : quorums(system, Phase::two, members)) {
      if ((one & two) == 0) return false;
    }
  }
  return true;
}

std::size_t smallest_of_both(const QuorumSystem& system, std::size_t members) {
  std::size_t least = members + 1;
  for (const std::uint32_t one : quorums(system, Phase::one, members)) {
    for (const std::uint32_t two : quorums(system, Phase::two, members)) {
      const auto held = set_of(one | two, members);
      least = std::min(least, static_cast<std::size_t>(std::count(held.begin(), held.end(), true)));
    }
  }
  return least;
}

std::size_t smallest_of(const QuorumSystem& system, Phase phase, std::size_t members) {
  std::size_t least = members + 1;
  for (const std::uint32_t bits : quorums(system, phase, members)) {
    const auto held = set_of(bits, members);
    least = std::min(least, static_cast<std::size_t>(std::count(held.begin(), held.end(), true)));
  }
  return least;
}

// Checks a system's own verdict against the definition.
void judge(const QuorumSystem& system, std::size_t members) {
  const QuorumProblem problem = problem_of(system, members);
  if (!problem.unsuitable.empty()) return;
  CHECK(problem.unsafe.empty() == all_meet(system, members));
  CHECK(!quorums(system, Phase::one, members).empty());
  CHECK(!quorums(system, Phase::two, members).empty());
  if (problem.unsafe.empty()) CHECK(fewest(system, members) == smallest_of_both(system, members));
  for (const Phase phase : {Phase::one, Phase::two}) {
    CHECK(fewest(system, phase, members) == smallest_of(system, phase, members));
  }
}

}  // namespace

TEST_CASE("a system is reported as unsafe exactly if its phases can be disjoint") {
  for (std::uint32_t members = 1; members <= 6; ++members) {
    CAPTURE(members);
    judge(quorum::Majority{}, members);
    for (std::uint32_t one = 1; one <= members + 1; ++one) {
      for (std::uint32_t two = 1; two <= members + 1; ++two) {
        CAPTURE(one);
        CAPTURE(two);
        judge(quorum::Sizes{one, two}, members);
      }
    }
    for (std::uint32_t columns = 1; columns <= members; ++columns) {
      CAPTURE(columns);
      judge(quorum::Grid{columns}, members);
    }
  }
}

TEST_CASE("weighted quorums meet if together they weigh more than all members") {
  CHECK(problem_of(quorum::Weights{{3, 1, 1, 1}, 4, 3}, 4).unsafe.empty());
  CHECK(all_meet(quorum::Weights{{3, 1, 1, 1}, 4, 3}, 4));
  CHECK(fewest(quorum::Weights{{3, 1, 1, 1}, 4, 3}, 4) == 2);
  CHECK_FALSE(problem_of(quorum::Weights{{3, 1, 1, 1}, 3, 3}, 4).unsafe.empty());
  CHECK_FALSE(all_meet(quorum::Weights{{3, 1, 1, 1}, 3, 3}, 4));
}

TEST_CASE("a system that does not suit the members says why") {
  std::string texts;
  const auto unsuitable = [&](const QuorumSystem& system, std::size_t members) {
    const std::string why = problem_of(system, members).unsuitable;
    texts += why + "\n";
    return MessageFigures(why);
  };
  CHECK(unsuitable(quorum::Sizes{6, 1}, 5) == "size 6, members 5");
  CHECK(unsuitable(quorum::Grid{2}, 5) == "row 2, members 5");
  CHECK(unsuitable(quorum::Weights{{1, 1}, 1, 1}, 3) == "weights 2, members 3");
  CHECK(unsuitable(quorum::Weights{{1, 1}, 3, 1}, 2) == "needed 3, total 2");
  const std::string unsafe = problem_of(quorum::Sizes{2, 3}, 5).unsafe;
  CHECK(MessageFigures(unsafe) == "phase 1: 2, phase 2: 3, members 5");
  check_golden("protocol/unfit_quorums", texts + unsafe);
}

TEST_CASE("duplicates and non-members do not count towards a quorum") {
  const std::vector<NodeId> members{{1}, {2}, {5}};
  const QuorumSystem system;
  CHECK(is_quorum(system, Phase::one, members, {{1}, {5}}));
  CHECK_FALSE(is_quorum(system, Phase::one, members, {{5}, {5}, {3}}));
}
