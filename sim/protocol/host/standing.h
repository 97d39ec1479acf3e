// A node's role and term, as its visible state shows them.
#pragma once

#include <optional>
#include <string_view>

#include "sim/protocol/fact_ids.h"

namespace ballast {

// Whether the role is "leader", "primary", "master", "head" or "coordinator", in any case.
bool is_leading_role(std::string_view role);

struct Standing {
  std::optional<bool> leads;   // nothing without the member `role`
  std::optional<Ballot> term;  // a plain number has no proposer

  // Reads a described state.
  static Standing of(const auto& state, std::string_view term_field) {
    Standing found;
    for_each_field(state, [&]<class T>(const auto& field, const T& member) {
      if constexpr (std::is_enum_v<T>) {
        if (field.name == "role") found.leads = is_leading_role(name_of(member));
      } else if constexpr (std::is_convertible_v<T, std::string_view>) {
        if (field.name == "role") found.leads = is_leading_role(member);
      } else if constexpr (requires { term_of(member); }) {
        if (field.name == term_field) found.term = term_of(member);
      }
    });
    return found;
  }

  static Ballot term_of(Ballot ballot) { return ballot; }
  static Ballot term_of(Term term) { return {term.value, {}}; }
  static Ballot term_of(std::integral auto number) {
    return {+number > 0 ? static_cast<std::uint64_t>(number) : 0, {}};
  }
};

}  // namespace ballast
