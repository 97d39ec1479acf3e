#include "sim/extensions/programs/consent.h"

#include "sim/base/escape.h"
#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/servers/site.h"

namespace ballast::external {
namespace {

Consent* users_consent = nullptr;

struct AllowAll final : Consent {
  bool allows(const Launch&) override { return true; }
};

}  // namespace

void set_consent(Consent* consent) { users_consent = consent; }

void allow_all_programs() {
  static AllowAll all;
  set_consent(&all);
}

bool is_consent_optional() { return users_consent != nullptr && users_consent->is_optional(); }

void require_consent(const Launch& launch) {
  if (users_consent != nullptr && users_consent->allows(launch)) return;
  std::string variables;
  for (const std::string& name : launch.environment) {
    variables += (variables.empty() ? ", with your " : ", ") + visible(name);
  }
  for (const auto& [name, value] : launch.variables)
    variables += ", with " + name + "=" + visible(value);
  if (!launch.image.empty()) variables += ", from the image " + visible(launch.image);
  if (!launch.search_path.empty()) variables += ", with PATH=" + visible(launch.search_path);
  throw ProgramError{not_allowed,
                     ": " + visible(joined(possible_commands(launch), ", or ")) + " (in " +
                         visible(launch.directory) + variables + ")",
                     "; it would run with your rights. If you trust it, add --allow-programs or "
                     "set BALLAST_ALLOW_PROGRAMS=1"};
}

}  // namespace ballast::external
