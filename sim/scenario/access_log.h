// A request in a recording, and the parser of access logs, which an extension supplies.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/time.h"

namespace ballast {

// A request as a file gives it. The texts last until the next line is read.
struct LoggedRequest {
  Duration stamp;
  bool has_fraction = true;          // false if the stamp is only a whole second
  Duration arrival;                  // at the proxy, counted from the stamp
  Duration forwarded;                // to the server that answered, counted from the stamp
  std::optional<Duration> response;  // of that server, with its waiting
  bool is_whole_request = false;     // `response` is the proxy's time, for want of the server's
  bool is_own_answer = false;        // the proxy asked no server
  bool is_error = false;             // the status is 5xx
  bool has_result = true;            // The line has a status or a duration.
  // If the log has a duration whose unit is unknown, this names its field.
  std::string_view lacks_unit;
  bool has_unknown_times = false;       // Its further fields fit no known format.
  bool has_unnamed_times = false;       // Only their order says what its times are.
  std::optional<std::string_view> key;  // A table may have a column for it.
  std::string_view backend;
  std::string_view server;
  std::string_view method;
  std::string_view client;
  std::string_view uri;
};

// Whether the text is HOST:PORT or a unix socket, as nginx and Envoy name a server.
bool is_server_address(std::string_view text);

// Without the extension, no line is a request.
class LogParser {
 public:
  virtual ~LogParser() = default;
  // Returns nothing if the line is no request. `unit` is that of durations that have none.
  virtual std::optional<LoggedRequest> read(std::string_view /*line*/, std::string_view /*unit*/) {
    return {};
  }
};

// See Replay::formats. At most one factory is registered, at namespace scope.
using LogParserFactory = std::unique_ptr<LogParser> (*)(const std::vector<std::string>& formats);
struct RegisterLogParser {
  explicit RegisterLogParser(LogParserFactory factory);
};

}  // namespace ballast
