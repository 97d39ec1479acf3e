#include "sim/protocol/checking/invariant.h"

#include <algorithm>

namespace ballast {
namespace {

std::vector<const Invariant*>& all_invariants() {
  static std::vector<const Invariant*> all;
  return all;
}

}  // namespace

Invariant::Invariant(std::string_view its_algorithm, std::string_view its_name)
    : algorithm(its_algorithm), name(its_name) {
  std::vector<const Invariant*>& all = all_invariants();
  all.insert(std::ranges::upper_bound(all, name, {}, &Invariant::name), this);
}

std::span<const Invariant* const> invariants() { return all_invariants(); }

}  // namespace ballast
