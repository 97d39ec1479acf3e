#include "sim/extensions/programs/templates/command_runner.h"

#include <sys/wait.h>

#include <algorithm>
#include <cstring>

#include "sim/base/work_meter.h"
#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/costs.h"
#include "sim/extensions/programs/host/incarnation.h"
#include "sim/extensions/programs/line.h"

namespace ballast::external {
namespace {

// The first limit leaves room for a stack trace. The second suits a sentence, and the log has all.
constexpr std::size_t max_kept_lines = 200;
constexpr std::ptrdiff_t max_quoted_lines = 5;

std::int64_t number_of(const StartCommand& start) {
  return static_cast<std::int64_t>(start.request.sequence);
}

// Returns each failure that the end of a command shows. A death by a signal has no name.
std::vector<FailureName> failures_of(const CommandEnd& end) {
  const int code = end.exit_code();
  const std::string& command = end.start.command;
  if (is_exit_code_of_signal(code) ||
      std::ranges::any_of(end.further_failures, tells_of_signal, &LastWords::text))
    return {};
  if (end.failed_tests.empty()) return {FailureName::of_exit(command, end.last_words)};
  std::vector<FailureName> names;
  for (const std::string& test : end.failed_tests) {
    FailureName& name = names.emplace_back(FailureName::of_exit(command, {test}));
    name.suggested_entry = name.exact;  // The numbers in a test's name tell it from other tests.
  }
  for (const LastWords& words : end.further_failures)
    names.push_back(FailureName::of_exit(command, words));
  if (end.further_failures.empty() && !is_exit_code_of_tests(code, end.failed_tests.size())) {
    FailureName& name =
        names.emplace_back(FailureName::of_exit(command, {formatted("(exit code {})", code)}));
    name.suggested_entry = name.exact;
  }
  return names;
}

BrokenRule rule_for_unstarted(const CommandEnd& end) {
  const int error = static_cast<int>(-end.status);
  return {.rule = scenario_is_wrong,
          .detail =
              formatted(": the command {} cannot start: {}", end.start.command,
                        error == EAGAIN
                            ? "its node has reached the limit of processes; lower workload.at_once"
                            : formatted("{}; check its #! line, also for a carriage return",
                                        std::strerror(error))),
          .is_wrong_setting = true};
}

// A command that could not start a process may fail in one run and succeed in the next.
constexpr const char* another_process = "another process";

BrokenRule rule_for_failure(const CommandEnd& end, const FailureName& name) {
  const int status = static_cast<int>(end.status);
  const std::string detail =
      formatted(" {} {}{}", end.start.command,
                WIFEXITED(status) ? formatted("failed with exit code {}", WEXITSTATUS(status))
                                  : formatted("died of signal {}", WTERMSIG(status)),
                end.last_lines.empty() ? ", without any output"
                                       : "; its output ends with: " + end.last_lines);
  if (!end.excuse.empty())
    return {
        .rule = not_covered,
        .detail = formatted(": its node had asked in vain for {}, and then{}", end.excuse, detail),
        .is_wrong_setting = true};
  // One command may test several things, so its status and last words tell its failures apart. A
  // cause ignores all numbers except those that have the form of a place in a file.
  return {.rule = command_failed,
          .detail = detail,
          .quote = formatted("wait.status:{} {}", status, name.exact),
          .promise = end.start.command,
          .known_as = name.suggested_entry};
}

// Only the user knows whether the error is a failure, so the run has no verdict.
BrokenRule rule_for_earlier_error(const FailureName& name) {
  const std::string& entry = name.suggested_entry.empty() ? name.exact : name.suggested_entry;
  return {
      .rule = {"error_beside_known_test",
               "a command has printed an error before the report of its known failed tests"},
      .detail = formatted(", which may be another failure; if a test has only logged it, add {} "
                          "to known_failures",
                          to_json(entry)),
      .is_wrong_setting = true};
}

}  // namespace

void write_order(JsonWriter& event, const CommandOrder& order) {
  const auto* start = std::get_if<StartCommand>(&order);
  if (start == nullptr) return;
  write_json(event.key("start"), *start);
  event.member("path", start->path).member("seed", start->seed).member("events", start->events);
}

int CommandEnd::exit_code() const {
  const int word = static_cast<int>(status);
  return WIFEXITED(word) ? WEXITSTATUS(word) : 128 + WTERMSIG(word);
}

bool CommandEnd::tells_of_kill() const { return !was_killed && exit_code() == 128 + SIGKILL; }

void state_start(const StartCommand& start, ProgramTallies& tallies, Effects& effects) {
  tallies.add(CommandTally{.command = start.command, .runs = 1});
  // The step has run already, and all that it has stated follows the start.
  std::vector<Fact>& facts = effects.facts_ahead;
  append(facts,
         Invoked{start.request, operation_named(start.command), start.key, number_of(start)});
  std::rotate(facts.begin(), facts.end() - 1, facts.end());
}

void state_end(const CommandEnd& end, const KnownFailures& known, ProgramTallies& tallies,
               Effects& effects) {
  if (end.status < 0) {
    if (!effects.broken_rule) effects.broken_rule = rule_for_unstarted(end);
    return;
  }
  const Completion outcome = end.was_killed    ? Completion::info
                             : end.status == 0 ? Completion::ok
                                               : Completion::fail;
  append(effects.facts_ahead, Returned{end.start.request, outcome, end.exit_code()});
  tallies.add(CommandTally{.command = end.start.command,
                           .passes = outcome == Completion::ok,
                           .failures = outcome == Completion::fail});
  if (outcome != Completion::fail) return;
  const std::vector<FailureName> names = failures_of(end);
  if (names.empty() && !effects.broken_rule) {
    effects.broken_rule =
        rule_for_failure(end, {FailureName::of_exit(end.start.command, end.last_words).exact, ""});
  }
  for (const FailureName& name : names) {
    if (!known.set_aside(name, tallies) && !effects.broken_rule)
      effects.broken_rule = rule_for_failure(end, name);
  }
  for (const LastWords& error : end.earlier_errors) {
    const FailureName name = FailureName::of_exit(end.start.command, error);
    if (!effects.broken_rule && !known.set_aside(name, tallies))
      effects.broken_rule = rule_for_earlier_error(name);
  }
}

void CommandRunner::obey(const Value& event, HostedIncarnation& node) {
  if (event.find("start") == nullptr) {
    for (auto& [number, each] : running_) each.is_killed = true;
    return node.queue_line("k");
  }
  for (std::string_view events = get(event, "events").text; !events.empty();)
    node.queue_line(std::string("e").append(take_line(events)));
  const auto start = member_as<StartCommand>(event, "start");
  const std::int64_t number = number_of(start);
  // No setup script expects a power loss to undo its work.
  node.queue_line(formatted("{}{} {} {}", start.key == 0 ? "S" : "s", number,
                            get(event, "seed").text, get(event, "path").text));
  count_work(work_of::command);
  running_[number] = {start};
  prefixes_[number] = formatted("[{} {}] ", start.command, number);
}

const std::string& CommandRunner::read_output(std::int64_t stream, std::string_view line) {
  if (const auto found = running_.find(stream); found != running_.end()) {
    std::deque<std::string>& lines = found->second.last_lines;
    lines.emplace_back(line);
    found->second.tests.read(line);
    if (lines.size() > max_kept_lines) lines.pop_front();
  }
  return prefixes_[stream];
}

void CommandRunner::read_report(std::string_view line) {
  const std::int64_t number = std::stoll(std::string(line));
  const std::int64_t status = std::stoll(std::string(line.substr(line.find(' '))));
  has_probe_succeeded_ |= number == probe_stream && status == 0;
  const auto entry = running_.extract(number);
  if (!entry) return;  // The process that could not start its command has now ended too.
  const auto& [start, lines, tests, is_killed, denied] = entry.mapped();
  CommandEnd& end = ends_.emplace_back();
  end.start = start;
  end.status = status;
  end.was_killed = is_node_stopping_ || (is_killed && status == SIGKILL);
  std::set<std::string>& survived = survived_gaps_[start.command];
  if (status == 0) return survived.insert(denied.begin(), denied.end());
  end.failed_tests = tests.failures();
  end.last_words = LastWords::of(joined(std::vector(lines.begin(), lines.end()), "\n") + '\n');
  end.further_failures = tests.further_failures();
  if (!end.failed_tests.empty()) end.earlier_errors = tests.earlier_errors();
  std::vector<std::string> suspects;
  for (const std::string& gap : denied) {
    if (gap == another_process || !survived.contains(gap) || blames_gap(end.last_words.text))
      suspects.push_back(gap);
  }
  end.excuse = joined(suspects);
  std::vector<std::string> quoted;
  for (auto each = lines.end() - std::min(std::ssize(lines), max_quoted_lines); each != lines.end();
       ++each)
    quoted.push_back(excerpt(each->substr(std::min(each->find_first_not_of(" \t"), each->size()))));
  end.last_lines = joined(quoted, " | ");
}

// The host does not say which process has asked, so this excuses all commands that run.
void CommandRunner::begin_step(HostedIncarnation& node) {
  std::set<std::string> denied = node.denied();
  for (const Note& each : node.report().warnings) {
    if (each.code == "process_limit") denied.insert(another_process);
  }
  for (auto& [number, each] : running_) each.denied.insert(denied.begin(), denied.end());
  is_node_stopping_ = node.is_stopping();
}

}  // namespace ballast::external
