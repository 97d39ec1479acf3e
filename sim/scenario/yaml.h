// Reads YAML, with yaml-cpp if the build has it. Otherwise it reads only JSON, which is a subset.
#pragma once

#include <optional>
#include <string_view>

#include "sim/base/problems.h"

namespace ballast {

// Aliases let a small file stand for a huge tree.
constexpr std::size_t max_yaml_bytes = std::size_t{256} << 20;

enum class YamlNulls : std::uint8_t { left_out, kept };

// Returns a list of the text's documents, or reports the first error. `name` is the file's.
// Every scalar becomes a string, because only the reader knows its type; `truth` says that it had
// no quotes. By default, members that
// are null are left out. Aliases and merge keys (<<) are resolved, and tags are ignored. `bytes`
// adds up the sizes of the trees, so that the limit holds for all files of a scenario together.
std::optional<Value> parse_yaml(std::string_view text, std::string_view name, Problems& problems,
                                std::size_t& bytes, YamlNulls nulls = YamlNulls::left_out);

}  // namespace ballast
