// What each key of a Compose file means for a scenario. A key without a row is ignored, and so
// needs the user's consent.
#pragma once

#include <string>

#include "sim/command/remarks.h"

namespace ballast::external::compose {

// Takes a key of a service, such as "ports" or "deploy.replicas", or one of the file, such as
// ".version". The importer reads those that are `taken`.
Remark remark_on(const std::string& key);

}  // namespace ballast::external::compose
