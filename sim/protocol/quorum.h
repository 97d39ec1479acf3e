// Quorums: which sets of members may elect a leader (phase 1), and which may decide (phase 2).
//
// H. Howard, D. Malkhi and A. Spiegelman, "Flexible Paxos: Quorum Intersection Revisited", OPODIS
// 2016: Paxos only needs every quorum of phase 1 to share a member with every quorum of phase 2.
// Quorums of the same phase need not meet.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "sim/base/type_info.h"

namespace ballast {

// The size of a majority of n members: any two majorities share a member.
constexpr std::size_t majority(std::size_t n) { return n / 2 + 1; }

namespace quorum {

struct Majority {
  friend constexpr bool operator==(const Majority&, const Majority&) = default;
  static constexpr std::string_view name = "majority";
  static constexpr std::string_view doc = "More than half of the members, in both phases.";
  static constexpr auto fields = Fields{};
};

struct Sizes {
  std::uint32_t phase1 = 1;
  std::uint32_t phase2 = 1;
  friend constexpr bool operator==(const Sizes&, const Sizes&) = default;
  static constexpr std::string_view name = "sizes";
  static constexpr std::string_view doc =
      "Quorums by size. The phases intersect if the two sizes add up to more than the number of "
      "members.";
  static constexpr auto fields =
      Fields{field("phase1", &Sizes::phase1, "The size of a phase-1 (election) quorum.")
                 .at_least(1)
                 .needed(),
             field("phase2", &Sizes::phase2, "The size of a phase-2 (commit) quorum.")
                 .at_least(1)
                 .needed()};
};

// The members fill the grid row by row, in ascending order.
struct Grid {
  std::uint32_t columns = 1;
  friend constexpr bool operator==(const Grid&, const Grid&) = default;
  static constexpr std::string_view name = "grid";
  static constexpr std::string_view doc =
      "The members form a grid. A full column is a phase-1 quorum and a full row is a phase-2 "
      "quorum, so the phases intersect.";
  static constexpr auto fields = Fields{
      field("columns", &Grid::columns, "The number of columns; must divide the number of members.")
          .at_least(1)
          .needed()};
};

struct Weights {
  std::vector<std::uint32_t> weights;
  std::uint64_t phase1 = 1;
  std::uint64_t phase2 = 1;
  friend bool operator==(const Weights&, const Weights&) = default;
  static constexpr std::string_view name = "weights";
  static constexpr std::string_view doc =
      "Quorums by total weight. The phases intersect if the two thresholds add up to more than the "
      "weight of all members.";
  static constexpr auto fields =
      Fields{field("weights", &Weights::weights,
                   "The weight of each member, in ascending order of the nodes.")
                 .at_least(0)
                 .at_most(1'000'000)
                 .needed(),
             field("phase1", &Weights::phase1, "The minimum weight of a phase-1 (election) quorum.")
                 .at_least(1)
                 .needed(),
             field("phase2", &Weights::phase2, "The minimum weight of a phase-2 (commit) quorum.")
                 .at_least(1)
                 .needed()};
};

}  // namespace quorum

// A quorum system of any of the four kinds; majorities by default.
struct QuorumSystem : std::variant<quorum::Majority, quorum::Sizes, quorum::Grid, quorum::Weights> {
  using Variant = variant;

  QuorumSystem(quorum::Majority system);
  QuorumSystem(quorum::Sizes system);
  QuorumSystem(quorum::Grid system);
  QuorumSystem(quorum::Weights system);
  // Defined out of line, so that they are compiled once.
  QuorumSystem();
  QuorumSystem(const QuorumSystem&);
  QuorumSystem(QuorumSystem&&) noexcept;
  QuorumSystem& operator=(const QuorumSystem&);
  QuorumSystem& operator=(QuorumSystem&&) noexcept;
  ~QuorumSystem();
  bool operator==(const QuorumSystem& other) const;
};

void write_json(JsonWriter& w, const QuorumSystem& system);
bool read(const Value& v, QuorumSystem& out, Reader& r, const Limits& limits = {});
TypeInfo make_type_info(Type<QuorumSystem>, const Limits&);

// Phase 1 elects a leader, or prepares a ballot; phase 2 accepts, or commits.
enum class Phase : std::uint8_t { one, two };

// Whether these members are a quorum of that phase: `held` has an element for each member, in the
// order of their numbers. REQUIRES that the system suits this number of members.
bool is_quorum(const QuorumSystem& system, Phase phase, const std::vector<bool>& held);
// Whether the nodes in `some` are a quorum; non-members and duplicates are ignored. REQUIRES that
// `members` is ascending.
bool is_quorum(const QuorumSystem& system, Phase phase, std::span<const NodeId> members,
               const std::vector<NodeId>& some);

// The size of the smallest set that is a quorum of both phases.
std::size_t fewest(const QuorumSystem& system, std::size_t members);

// The size of the smallest quorum of one phase.
std::size_t fewest(const QuorumSystem& system, Phase phase, std::size_t members);

// The problems of a quorum system for a given number of members. Empty strings mean none.
struct QuorumProblem {
  std::string unsuitable;  // the system does not fit the number of members
  std::string unsafe;      // the phases can be disjoint; allowed for experiments
};
QuorumProblem problem_of(const QuorumSystem& system, std::size_t members);
// The same as a problem of the option `quorums`, for AlgorithmConfig::validate().
std::string quorum_problem(const QuorumSystem& system, std::size_t members, bool may_be_unsafe);

}  // namespace ballast
