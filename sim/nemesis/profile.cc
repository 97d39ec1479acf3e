#include "sim/nemesis/profile.h"

#include "sim/base/embedded.h"

namespace ballast {

// The JSON files are embedded in the binary, so a user who copies one gets the built-in profile.
std::vector<NamedProfile> built_in_profiles() {
  constexpr std::string_view folder = "sim/nemesis/profiles/";
  std::vector<NamedProfile> profiles;
  for (const EmbeddedFile& file : embedded_files(folder)) {
    const std::string_view name = file.path.substr(folder.size());
    profiles.push_back({name.substr(0, name.find('.')), file.text});
  }
  return profiles;
}

}  // namespace ballast
