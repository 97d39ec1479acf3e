// Turns one backend of a proxy's configuration into the text of a scenario.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/errors.h"
#include "sim/base/note.h"
#include "sim/base/problems.h"
#include "sim/base/text.h"
#include "sim/base/time.h"
#include "sim/command/remarks.h"

namespace ballast::importing {

using Words = std::vector<std::string>;
constexpr std::uint64_t max_servers = 1'000;

// The fate of the first server: its process is killed or frozen, its machine is lost, or it
// answers requests and checks with 503.
BALLAST_ENUM(ServerFault, none, kill, freeze, lose, error);

constexpr Duration fault_length{20'000'000'000};

// The options of the replay that a configuration gives.
struct LogOptions {
  Words servers;  // how a log names the backend or its servers; empty if that is unknown
  Words formats;
};

// The user's answers to what no configuration says. An empty answer is assumed or asked for.
struct Answers {
  std::string backend = {};
  std::string route = {};                     // a path, a name or the number of a line
  std::optional<std::uint64_t> servers = {};  // behind each name of DNS
  std::optional<Duration> service = {};
  std::optional<std::uint64_t> concurrency = {};
  std::string rate = {};
  std::string log = {};                   // as the scenario names it
  std::optional<LogOptions> logged = {};  // replaces Imported::logged
  ServerFault fault = ServerFault::none;
  Duration fault_at{10'000'000'000};
  std::map<std::string, std::string> variables = {};  // only those that the user has named
  std::optional<Ratio> posts = {};  // the share of requests that are not idempotent
  bool is_real = false;             // the product's own binary takes the place of the model
  std::vector<Note> assumed = {};   // tells which of these answers come from the log
  // If the log names no servers, the workers of so many count together.
  std::uint64_t servers_in_log = 1;
};

struct Imported : Remarks {
  std::string product;
  std::string backend;
  std::size_t servers = 0;
  std::size_t active_servers = 0;  // These are neither backups nor disabled.
  LogOptions logged;
  bool needs_posts = false;  // Answers::posts matters, and is missing
  std::string scenario;
  // A real proxy begins its health checks when it starts, so with every seed a fault would meet
  // them at the same phase. It therefore starts at a random moment before this time, which is one
  // interval of the checks. Everything else must come that much later. The time is 0 for a model.
  Duration head_start;
};

// Whether the text looks like the configuration of a proxy, and not like a scenario.
bool is_proxy_configuration(std::string_view text);

// Tells the product from the text. Returns nothing if it has added problems. Throws UsageError if
// an answer is needed, or does not fit the file.
std::optional<Imported> import_proxy(const std::string& file, std::string_view text,
                                     const Answers& answers, Problems& problems);

}  // namespace ballast::importing
