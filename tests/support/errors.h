// The text of an error that a test expects.
#pragma once

#include "sim/base/errors.h"

namespace ballast {

// Empty if the function throws no UsageError.
std::string usage_error_of(const auto& function) try {
  function();
  return {};
} catch (const UsageError& error) {
  return error.text;
}

}  // namespace ballast
