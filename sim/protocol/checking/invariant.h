// An invariant is one function of the states of a group's nodes, as in TLA+ or Stateright.
//
//   const RegisterInvariant<Replica> one_primary(
//       "at most one replica is primary", [](const RunningNodes<Replica>& nodes) {
//         return std::ranges::count_if(nodes, [](auto node) { return node->is_primary(); }) <= 1;
//       });
//
// A run calls it for each group of that algorithm, after each step of one of its nodes and after
// each fault. It sees what the nodes hold in memory, including what they have not flushed yet. A
// node that is down has no state, and is left out.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "sim/base/ids.h"

namespace ballast {

// A running node of the algorithm P.
template <class P>
struct RunningNode {
  NodeId id;
  const P* object = nullptr;
  const P* operator->() const { return object; }
};
// The nodes are sorted by their ids, and there is at least one.
template <class P>
using RunningNodes = std::vector<RunningNode<P>>;

// An invariant without its types.
class Invariant {
 public:
  static constexpr std::string_view property = "invariant";

  // REQUIRES that the objects are those of `algorithm`.
  virtual bool holds(const RunningNodes<void>& nodes) const = 0;

  const std::string_view algorithm;
  const std::string_view name;

 protected:
  // Adds this object to invariants().
  Invariant(std::string_view its_algorithm, std::string_view its_name);
  Invariant(const Invariant&) = delete;
  ~Invariant() = default;
};

// Returns all registered invariants, sorted by name.
std::span<const Invariant* const> invariants();

// Define one at namespace scope. The name is a literal that says what holds.
template <class P>
class RegisterInvariant final : Invariant {
 public:
  using Predicate = bool (*)(const RunningNodes<P>&);
  RegisterInvariant(std::string_view its_name, Predicate predicate)
      : Invariant(P::name, its_name), predicate_(predicate) {}

 private:
  bool holds(const RunningNodes<void>& nodes) const override {
    RunningNodes<P> typed;
    typed.reserve(nodes.size());
    for (const auto& [id, object] : nodes) typed.push_back({id, static_cast<const P*>(object)});
    return predicate_(typed);
  }

  Predicate predicate_;
};

}  // namespace ballast
