// A request in a recording, and the parser of access logs, which an extension supplies.
#pragma once

#include <optional>
#include <string_view>

#include "sim/base/time.h"

namespace ballast {

// A request as a file gives it. The texts refer to its line.
struct LoggedRequest {
  Duration stamp;
  bool has_fraction = true;          // false if the stamp is only a whole second
  Duration arrival;                  // at the proxy, counted from the stamp
  Duration forwarded;                // to the server that answered, counted from the stamp
  std::optional<Duration> response;  // of that server, with its waiting
  bool is_whole_request = false;     // `response` is the proxy's time, for want of the server's
  std::string_view server;
  std::string_view client;
  std::string_view uri;
};

// Returns nothing if the line is no request. At most one parser is registered, at namespace scope.
using LogParser = std::optional<LoggedRequest> (*)(std::string_view line);
struct RegisterLogParser {
  explicit RegisterLogParser(LogParser parser);
};

}  // namespace ballast
