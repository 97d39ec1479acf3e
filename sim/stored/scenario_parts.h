// Finds the parts of a scenario that has not been read yet, for the migrations.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/value.h"

namespace ballast::stored {

// The number of nodes of a group, and of all groups. Both stay within max_nodes.
std::uint32_t count_of_group(const Value& group);
std::uint32_t server_count(Value& scenario);

// Returns the `config` of each group that runs one of these algorithms, and adds one that is
// absent. A default that is written there also holds for the group's variants.
std::vector<Value*> configs_of(Value& scenario, std::initializer_list<std::string_view> algorithms);
// Returns the `config` of those groups and of their variants.
std::vector<Value*> configs_and_variants_of(Value& scenario,
                                            std::initializer_list<std::string_view> algorithms);

// Returns the name of a check, a topology or another alternative: "ring", or {"ring": {...}}.
// Assigning to it renames the alternative. REQUIRES that the value outlives the result.
std::string& name_of_alternative(Value& alternative);
// Returns its options as an object, also if the file gives only the value of the first.
Value options_of_alternative(const Value& alternative, std::string_view first_option);

}  // namespace ballast::stored
