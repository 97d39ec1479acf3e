// Takes the composer's orders to the runner of one incarnation of a node, and the ends of its
// commands back. host/runner.c has the lines that both sides write.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "sim/extensions/programs/host/control.h"
#include "sim/extensions/programs/known_failures.h"
#include "sim/extensions/programs/templates/test_reports.h"
#include "sim/protocol/host/effects.h"

namespace ballast::external {

class HostedIncarnation;

struct StartCommand {
  std::string command;
  // The client is the node itself, and the sequence counts the starts of the run from 1.
  RequestId request;
  // Unlike that count, the key stays with a start when shrinking removes others. It is 0 for a
  // first or a final command.
  std::uint64_t key = 0;
  static constexpr std::string_view name = "start_command";
  static constexpr auto fields =
      Fields{field("command", &StartCommand::command), field("request", &StartCommand::request),
             field("key", &StartCommand::key)};

  // Traces leave these out.
  std::string path = {};
  std::int64_t seed = 0;
  std::string events = {};  // A final command finds these lines in its file of events.
};

struct KillCommands {
  static constexpr std::string_view name = "kill_commands";
  static constexpr auto fields = Fields{};
};

using CommandOrder = std::variant<StartCommand, KillCommands>;

struct CommandEnd {
  StartCommand start;
  std::int64_t status = 0;  // This is as wait() gives it, or a negative errno if nothing has run.
  bool was_killed = false;  // The composer or a stop of the node has sent a signal.
  LastWords last_words;
  std::vector<std::string> failed_tests;    // A test framework has named these in the output.
  std::vector<LastWords> further_failures;  // See TestReport.
  std::vector<LastWords> earlier_errors;    // See TestReport.
  std::string last_lines;
  std::string excuse;  // This names what Ballast has denied the node, and so may explain a failure.
  // Returns the status as a shell gives it.
  int exit_code() const;
  bool tells_of_kill() const;  // See Channel.
  BALLAST_DESCRIBE(CommandEnd, start, status, was_killed, last_words, failed_tests,
                   further_failures, earlier_errors, last_lines, excuse);
};

// --- The node's side -----------------------------------------------------------------------------

// Writes the members of the event `order`.
void write_order(JsonWriter& event, const CommandOrder& order);
// These state a command as an operation, and count it. A failure that is not known ends the run.
void state_start(const StartCommand& start, ProgramTallies& tallies, Effects& effects);
void state_end(const CommandEnd& end, const KnownFailures& known, ProgramTallies& tallies,
               Effects& effects);

// --- The channel's side --------------------------------------------------------------------------

class CommandRunner {
 public:
  // Takes the event `order`.
  void obey(const Value& event, HostedIncarnation& node);
  // Call this when the node has run, and before its lines are read.
  void begin_step(HostedIncarnation& node);
  // Takes a line of a command's stream. Returns its prefix in the log: "[first_x.sh 1] ".
  const std::string& read_output(std::int64_t stream, std::string_view line);
  // Takes a line of runner_stream.
  void read_report(std::string_view line);
  bool has_probe_succeeded() const { return has_probe_succeeded_; }
  // Returns the commands that have ended in this step.
  std::vector<CommandEnd> take_ends() { return std::exchange(ends_, {}); }

 private:
  struct Running {
    StartCommand start;
    std::deque<std::string> last_lines = {};
    TestReport tests = {};
    bool is_killed = false;
    std::set<std::string> denied = {};  // See CommandEnd::excuse.
  };

  std::map<std::int64_t, Running> running_;
  // A process in the background may still write after its command has ended.
  std::map<std::int64_t, std::string> prefixes_{{probe_stream, "[ready.command] "}};
  // A gap does not excuse a command that has once succeeded in spite of it. The key is its name.
  std::map<std::string, std::set<std::string>> survived_gaps_;
  std::vector<CommandEnd> ends_;
  bool is_node_stopping_ = false;
  bool has_probe_succeeded_ = false;
};

}  // namespace ballast::external
