// The gate that every start of a program passes. A scenario is data: naming a program in a file
// does not start it. A program that may start is not confined, and has all rights of the user.
#pragma once

#include "sim/extensions/programs/child.h"

namespace ballast::external {

// Decides for the user. Several threads may call it at once.
class Consent {
 public:
  virtual bool allows(const Launch& launch) = 0;
  // Whether a scenario whose program may not start is read as far as possible, and not refused.
  virtual bool is_optional() const { return false; }

 protected:
  ~Consent() = default;
};

// REQUIRES that no other thread runs. Without a Consent, no program starts.
void set_consent(Consent* consent);
// For a host that is itself the user's code, such as a test.
void allow_all_programs();
bool is_consent_optional();

// Throws ProgramError with the rule `not_allowed`, unless the user allows this launch.
void require_consent(const Launch& launch);

}  // namespace ballast::external
