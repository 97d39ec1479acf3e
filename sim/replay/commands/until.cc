#include "sim/replay/commands/until.h"

#include <filesystem>

#include "sim/base/cancellation.h"
#include "sim/base/escape.h"
#include "sim/base/invocation.h"
#include "sim/base/parse.h"
#include "sim/base/text.h"
#include "sim/command/load.h"
#include "sim/command/show_result.h"
#include "sim/output/text/stacks.h"
#include "sim/protocol/host/program_report.h"
#include "sim/replay/node_report.h"
#include "sim/replay/stop.h"
#include "sim/scenario/programs.h"
#include "sim/trials/seeds.h"

namespace ballast {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view at_violation = "violation";

std::string when_of(const Arguments& arguments) {
  return arguments.has("--until") ? arguments.text("--until") : std::string(at_violation);
}

// A time includes its own events, as for `run --until`. Stories write an event as "1,204".
StopPoint stop_point_of(const std::string& when, const Repro& recorded) {
  if (when == at_violation) {
    if (recorded.step) return {.event = recorded.step};
    if (recorded.violated_at) return {.after = *recorded.violated_at - 1_ns};
    throw UsageError{ErrorCode::no_data,
                     "this run has recorded no violation; give --until a time or an event, as in "
                     "--until 1.5s or --until 1204"};
  }
  if (const auto event = parse_seed(replaced(when, ",", "")); event && *event > 0)
    return {.event = {*event}};
  if (const Parsed<Duration> time = parse_duration(when); time.value && *time.value >= Duration{})
    return {.after = Time{} + *time.value};
  reject_value("--until", when,
               R"(a time such as "1.5s", the number of an event such as "1204", or "violation")");
}

// Takes "n2", or "db/n2" as a story writes it.
NodeId node_named(const std::string& name, const Scenario& scenario) {
  const Names names(scenario);
  const NodeId last{scenario.server_count() + scenario.client_count()};
  for (NodeId node{1}; node <= last; node = node.next()) {
    if (name == names.of(node) || name == names.label(node)) return node;
  }
  const std::string clients = scenario.client_count() == 0 ? "" : ", or c1 to " + names.of(last);
  reject_value("--node", name,
               formatted("a node from n1 to n{}{}", scenario.server_count(), clients));
}

void check_folder_for_files(const std::string& folder) {
  std::error_code error;
  if (fs::exists(folder, error) &&
      !(fs::is_directory(folder, error) && fs::is_empty(folder, error))) {
    throw OutputError{ErrorCode::would_overwrite,
                      visible(folder) + ": exists already; --files needs a new or empty folder"};
  }
}

// Fills an empty folder, or makes one. An error leaves nothing half-written. Returns the nodes that
// have no live files.
std::vector<NodeId> copy_files(const std::vector<NodeId>& nodes, const World& world, Time at,
                               const std::string& folder) {
  std::error_code error;
  const bool is_new = fs::create_directories(folder, error);
  if (error) throw OutputError{ErrorCode::cannot_create, visible(folder) + ": " + error.message()};
  std::vector<NodeId> failed;
  try {
    for (const NodeId node : nodes) {
      const std::string own = folder + "/" + world.name(node);
      if (!world.process(node).program()->copy_files(node, disk_moment_of(node, world, at),
                                                     own + "/live", own + "/synced"))
        failed.push_back(node);
    }
  } catch (const OutputError&) {
    for (const NodeId node : nodes) fs::remove_all(folder + "/" + world.name(node), error);
    if (is_new) fs::remove(folder, error);
    throw;
  }
  return failed;
}

// Whether the programs, and the files that they have read so far, are those of the record.
bool has_recorded_programs(const Repro& recorded, const World& world) {
  ProgramReport report;
  for (const NodeId node :
       NodeSet::first(recorded.scenario.server_count() + recorded.scenario.client_count()).nodes())
    world.process(node).add_to(report);
  const std::vector read(report.read_files.begin(), report.read_files.end());
  const bool has_same_digest = recorded.program_digest.empty() ||
                               recorded.program_digest == programs_digest(recorded.scenario);
  return has_same_digest && changed_program_files(recorded.program_files, read).empty();
}

// Looks at a stopped run, and prints what the options ask for.
class Look {
 public:
  Look(const Repro& recorded, const std::string& path, const Arguments& arguments)
      : recorded_(recorded),
        scenario_(recorded.scenario),
        path_(path),
        arguments_(arguments),
        names_(scenario_),
        when_(when_of(arguments)),
        point_(stop_point_of(when_, recorded)) {
    if (arguments.has("--node")) chosen_ = node_named(arguments.text("--node"), scenario_);
    if (arguments.has("--files")) check_folder_for_files(arguments.text("--files"));
  }

  StopPoint point() const { return point_; }
  ExitCode exit_code() const { return exit_code_; }

  // Returns the node for the debugger.
  NodeId at(const Stop& stop, const World& world) {
    Result result{.title = scenario_.name};
    add_place(stop, world, result);
    add_warnings(stop, world, result);
    if (arguments_.has("--files")) add_files(world, stop.at, result);
    add_nodes(world, stop.at, result);
    if (!arguments_.has("--gdb")) add_suggestions(stop, world, result);
    exit_code_ = show_result(result, arguments_, exit_code_);
    return chosen_ ? chosen_ : stop.node;
  }

 private:
  void add_place(const Stop& stop, const World& world, Result& result) const {
    const std::string time = to_microsecond_text(stop.at);
    const std::string next = stop.event ? names_.label(stop.node) + " " + stop.what : "";
    if (!stop.event) {
      result.headline = formatted("stopped at {}, after the last of {}", time,
                                  counted(world.last_event().value, "event"));
    } else if (point_.event) {
      result.headline =
          formatted("stopped before event {} at {}: {}", with_commas(stop.event.value), time, next);
    } else {
      result.headline = formatted("stopped at {}; next, at {}: {}", time,
                                  to_microsecond_text(stop.next_at), next);
    }
    result.data = {{"time", stop.at - Time{}},
                   {"event", stop.event ? ResultCell(stop.event.value) : ResultCell()},
                   {"node", stop.node ? ResultCell(names_.of(stop.node)) : ResultCell()}};
  }

  void add_warnings(const Stop& stop, const World& world, Result& result) {
    if (when_ == at_violation && !recorded_.step) {
      result.notes.push_back(
          {"no_step", "no single step shows this violation, so this is the moment of its verdict"});
    }
    if (!has_recorded_programs(recorded_, world)) {
      result.warnings.push_back({"program_changed",
                                 "a program has changed since the run was recorded, so this may be "
                                 "another run"});
    }
    const bool has_missed_step = when_ == at_violation && recorded_.step && !stop.event;
    if (has_missed_step || common_prefix(recorded_.prefixes, stop.prefixes).differs_at) {
      exit_code_ = ExitCode::diverged;
      result.warnings.push_back({"diverged",
                                 "the run differs from the recorded one before this moment; a "
                                 "replay without --until says where"});
    }
  }

  std::vector<NodeId> shown_nodes() const {
    return chosen_ ? std::vector{chosen_} : NodeSet::first(scenario_.server_count()).nodes();
  }

  // Both files and threads exist only where Ballast serves a program's system calls.
  std::vector<NodeId> hosted_nodes(const World& world, std::string_view option) const {
    std::vector<NodeId> nodes = shown_nodes();
    std::erase_if(nodes, [&](NodeId node) {
      const ProgramView* program = world.process(node).program();
      return program == nullptr || !program->has_own_files();
    });
    if (!nodes.empty()) return nodes;
    throw UsageError{
        ErrorCode::unsupported,
        formatted("{} needs a real server, a Maelstrom node or a program with \"threads\", and {}; "
                  "--node shows the state and the unsynced records of other nodes",
                  option, chosen_ ? names_.of(chosen_) + " is none" : "this run has none")};
  }

  void add_files(const World& world, Time at, Result& result) const {
    const std::string folder = arguments_.text("--files");
    const std::vector<NodeId> nodes = hosted_nodes(world, "--files");
    for (const NodeId node : copy_files(nodes, world, at, folder)) {
      result.warnings.push_back(
          {"no_live_files",
           formatted("the program of {} has failed, and only what it had synced is "
                     "left; --until violation stops before that",
                     names_.of(node))});
    }
    const std::string own =
        visible((fs::path(folder) / (chosen_ ? names_.of(chosen_) : "*")).string());
    result.next.push_back({"files", own + "/live, as the process sees them"});
    result.next.push_back({"", own + "/synced, as a power loss may leave them"});
    const std::string_view start = world.process(nodes.front()).program()->working_directory();
    result.next.push_back({"", formatted("in both, the working directory is {}", start.substr(1))});
    result.data.emplace_back("files", utf8(folder));
    result.data.emplace_back("working_directory", start);
  }

  // A program that has told its stacks is of no use afterwards, so they come last.
  void add_nodes(const World& world, Time at, Result& result) const {
    constexpr std::size_t max_summaries = 30;
    const bool wants_stacks = arguments_.has("--stacks");
    const std::vector<NodeId> nodes =
        wants_stacks ? hosted_nodes(world, "--stacks") : shown_nodes();
    std::vector<ResultRow> rows;
    for (const NodeId node : nodes) {
      NodeReport report = report_on(node, world, at, names_);
      if (chosen_) {
        result.listing += names_.label(node) + "\n" + details_text(report.details);
      } else if (wants_stacks || rows.size() < max_summaries) {
        result.listing += wrap(formatted("  {}  ", names_.label(node)), report.summary, 6);
      } else if (rows.size() == max_summaries) {
        result.listing += formatted("  and {} more\n", with_commas(nodes.size() - max_summaries));
      }
      if (wants_stacks) {
        const std::vector<ProcessStacks> stacks = world.process(node).program()->take_stacks();
        result.listing += stacks_text(stacks, chosen_ ? "  " : "    ");
        report.data.emplace_back("processes", json_cell(to_json(stacks)));
      }
      rows.push_back(std::move(report.data));
    }
    result.data.emplace_back("nodes", list_cell(rows));
  }

  void add_suggestions(const Stop& stop, const World& world, Result& result) const {
    if (arguments_.has("--files") || arguments_.has("--stacks")) return;
    const NodeId node = chosen_                                     ? chosen_
                        : stop.node && !names_.is_client(stop.node) ? stop.node
                                                                    : NodeId{1};
    const std::string command =
        formatted("{}{} --until {} --node {}{}", own_command("replay"), shell_quoted(path_),
                  shell_quoted(when_), names_.of(node), consent_arguments(arguments_));
    const ProgramView* program = world.process(node).program();
    const bool is_hosted = program != nullptr && program->has_own_files();
    result.next = {{"one node", chosen_ ? "" : command},
                   {"stacks", is_hosted ? command + " --stacks" : ""},
                   {"files", is_hosted ? command + " --files copied" : ""},
                   {"debug", command + " --gdb"}};
  }

  const Repro& recorded_;
  const Scenario& scenario_;
  const std::string& path_;
  const Arguments& arguments_;
  Names names_;
  std::string when_;
  StopPoint point_;
  NodeId chosen_;
  ExitCode exit_code_ = ExitCode::held;
};

}  // namespace

bool asks_for_stop(const Arguments& arguments) {
  const auto refuse_both = [&](std::string_view one, std::string_view other, const char* why) {
    if (arguments.has(one) && arguments.has(other))
      throw UsageError{ErrorCode::conflict, formatted("{} does not go with {}{}", one, other, why)};
  };
  bool asks = false;
  for (const std::string_view option : {"--until", "--node", "--files", "--stacks", "--gdb"}) {
    refuse_both(option, "--fixed", "");
    asks |= arguments.has(option);
  }
  refuse_both("--stacks", "--gdb", ", because it ends the programs; in gdb, type: threads");
  refuse_both("--json", "--gdb", "");
  return asks;
}

bool stops_at_violation(const Arguments& arguments) { return when_of(arguments) == at_violation; }

StoppedReplay replay_until(const Repro& recorded, const std::string& path,
                           const Arguments& arguments, Debugger* debugger) {
  Look look(recorded, path, arguments);
  NodeId debugged;
  const auto on_stop = [&](const Stop& stop, const World& world) {
    debugged = look.at(stop, world);
    if (debugger == nullptr) throw Cancelled{};
    return debugged;
  };
  Stopper stopper(recorded.scenario, look.point(), on_stop, debugger);
  try {
    RunOutcome outcome = run(recorded.scenario, demands_of(recorded.scenario),
                             {.recorder = &stopper, .progress = &stopper});
    if (debugger->has_handed_over()) return {look.exit_code(), std::move(outcome)};
  } catch (const Cancelled&) {
    return {look.exit_code()};
  }
  throw UsageError{ErrorCode::no_data,
                   debugged
                       ? formatted("--gdb: {} runs no code from there on; stop earlier",
                                   Names(recorded.scenario).of(debugged))
                       : "--gdb: no event follows; stop earlier, or name a program with --node"};
}

}  // namespace ballast
