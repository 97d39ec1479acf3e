// Text files of the source tree that the build copies into the program. The list `embedded` in
// sim/CMakeLists.txt names them.
#pragma once

#include <span>
#include <string_view>

namespace ballast {

struct EmbeddedFile {
  std::string_view path;  // from the top of the source tree: "sim/nemesis/profiles/default.json"
  std::string_view text;
};

// Returns the files whose path begins with `prefix`, sorted by path.
std::span<const EmbeddedFile> embedded_files(std::string_view prefix);

}  // namespace ballast
