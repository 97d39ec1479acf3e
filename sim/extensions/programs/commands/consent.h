// The user's consent to start programs. Consent comes from the command line, from the variable
// BALLAST_ALLOW_PROGRAMS, or from an answer on a terminal, and never from a file of a project.
#pragma once

#include <mutex>
#include <string>
#include <vector>

#include "sim/command/arguments.h"
#include "sim/extensions/programs/consent.h"

namespace ballast {

// While this object lives, it decides which programs start.
class UserConsent final : public external::Consent {
 public:
  UserConsent();
  UserConsent(const UserConsent&) = delete;
  ~UserConsent();

  // Reads --program, its --directory and --allow-programs, if the command has them.
  void read(const CommandSpec& command, const Arguments& arguments);

  bool allows(const external::Launch& launch) override;
  bool is_optional() const override { return use_ == ProgramUse::if_allowed; }

 private:
  std::mutex mutex_;
  ProgramUse use_ = ProgramUse::asks;
  bool allows_all_ = false;
  std::vector<std::string> allowed_;  // lines, as in the file of allowed programs
  std::vector<std::string> refused_;  // Each element holds all lines of one refused launch.
};

// Allows a command in a folder from now on, in the user's configuration. Warns if that fails.
void remember_consent(const external::Launch& launch);

}  // namespace ballast
