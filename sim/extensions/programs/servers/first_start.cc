#include "sim/extensions/programs/servers/first_start.h"

#include <filesystem>

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/command/load.h"
#include "sim/extensions/programs/host/guest.h"
#include "sim/extensions/programs/host/incarnation.h"
#include "sim/extensions/programs/line.h"
#include "sim/extensions/programs/servers/scenario.h"
#include "sim/extensions/programs/servers/site.h"
#include "sim/extensions/programs/servers/start_order.h"
#include "sim/output/files/output.h"
#include "sim/protocol/host/program_report.h"
#include "sim/run/program_notes.h"
#include "sim/run/run.h"
#include "sim/scenario/programs.h"

namespace ballast::external {
namespace {

std::string awaited(const ServerSpec& spec) {
  if (spec.runs_once) return "it must end with exit code 0";
  if (!spec.ready.command.empty()) return "ready.command must succeed";
  const Port port = spec.awaited_port();
  const std::string listens = formatted("it must listen on {}, and not only on 127.0.0.1",
                                        port == 0 ? "a port" : formatted("port {}", port));
  if (spec.ready.log.empty()) return listens;
  return "a line must match ready.log" + (port == 0 ? "" : ", and " + listens);
}

constexpr const char* advice_for_template =
    ", unless a node sends the message antithesis_setup; a group that only runs commands needs "
    "\"ready\": true";

// The logs of the nodes while they start.
class StartLogs {
 public:
  void add(NodeId node, Time at, std::string_view line) {
    constexpr std::size_t max_quoted = 5;
    Log& log = logs_[node];
    log.text += formatted("{}  {}\n", fixed_point(at.ns / 1000, 6), line);
    log.last_lines.emplace_back(line);
    if (log.last_lines.size() > max_quoted) log.last_lines.erase(log.last_lines.begin());
  }

  // Writes each log to a file, because the node that waits is seldom the one at fault. Returns the
  // words about them that end the error of the node `failed`.
  std::string keep(NodeId failed, const std::string& scenario_name) const {
    if (logs_.empty()) return {};
    const std::string heading = "# The log of a server that did not start, with simulated times.\n";
    const std::string prefix = in_results("failed-starts/" + folder_name(scenario_name) + "-");
    std::vector<OutputFile> files;
    for (const auto& [node, log] : logs_) {
      files.push_back({prefix + to_text(node) + ".log", heading + log.text, heading,
                       /*named_by_user=*/false});
    }
    try {
      write_files(files, {});
    } catch (const OutputError& error) {
      return quotes(failed) + "; the logs are not kept, because of " + error.sentence;
    }
    return quotes(failed) + (files.size() == 1 ? "; the whole log is in " + files[0].path
                                               : "; the whole logs are in " + prefix + "n*.log");
  }

 private:
  struct Log {
    std::string text;
    std::vector<std::string> last_lines;
  };

  // Quotes the end of the node's log, and the last line of a few nodes that end otherwise.
  std::string quotes(NodeId failed) const {
    constexpr std::size_t max_different_lines = 4;
    std::string words;
    std::set<std::string_view> quoted;
    if (const auto own = logs_.find(failed); own != logs_.end()) {
      words = "; its log ends with: " + joined(own->second.last_lines, " | ");
      quoted.insert(own->second.last_lines.back());
    }
    for (const auto& [node, log] : logs_) {
      if (quoted.size() < max_different_lines && quoted.insert(log.last_lines.back()).second)
        words += formatted("; {} last logged: {}", to_text(node), excerpt(log.last_lines.back()));
    }
    return words;
  }

  std::map<NodeId, Log> logs_;
};

// Runs the servers without requests and faults until all are ready, or a template's setup has
// ended.
class FirstStart final : public Observer {
 public:
  enum class Logs : std::uint8_t { kept, dropped };
  FirstStart(const Scenario& scenario, Reader& r, Logs logs)
      : scenario_(scenario),
        r_(r),
        keeps_logs_(logs == Logs::kept),
        world_(build_world(scenario)) {}

  std::optional<Duration> run() try {
    world_.observe(this);
    world_.boot();
    const Site site(scenario_.peers_of(scenario_.groups.front()));
    for (const NodeId node : in_order_of_starts(scenario_)) {
      const ServerSpec* spec = server_in(group_of(node).config);
      if (!good_ || spec == nullptr || spec->is_spare(site.index_of(node))) continue;
      while (is_awaited() && is_starting(node)) {
        if (step(spec->ready.within)) continue;
        report(node,
               formatted("it is not ready after {}; {}", spec->ready.within,
                         awaited(*spec) + (scenario_.has_template() ? advice_for_template : "")));
      }
    }
    const Time all_ready_at = world_.now();
    keep_reports();
    if (may_await_setup()) look_for_setup_message();
    return good_ ? std::optional(setup_at_.value_or(all_ready_at) - Time{}) : std::nullopt;
  } catch (const ProgramError& error) {
    report(booting_, error.text());
    return std::nullopt;
  }

  const World& world() const { return world_; }
  bool has_setup_message() const { return setup_at_.has_value(); }
  const std::string& violation() const { return violation_; }
  // Returns what the group had done when it was ready, however long the trial went on after that.
  const ProgramReport& ready_report_of(const std::string& group) const {
    return ready_reports_.at(group);
  }

 private:
  ProgramReport report_of(const std::string& group) const {
    ProgramReport all;
    for (NodeId node{1}; node.value <= scenario_.server_count(); node = node.next()) {
      if (group_of(node).name == group) world_.process(node).add_to(all);
    }
    return all;
  }

  void keep_reports() {
    for (const NodeGroup& each : scenario_.groups) ready_reports_[each.name] = report_of(each.name);
  }

  // A server that is ready may still go on to announce its setup. A message after the duration
  // shows that the duration is too short, so the trial goes on beyond it while that is cheap.
  void look_for_setup_message() {
    constexpr std::uint64_t max_further_events = 2000;
    are_all_ready_ = true;
    while (is_awaited() && step(scenario_.duration)) continue;
    const std::uint64_t last_event = world_.counters().events + max_further_events;
    while (is_awaited() && world_.counters().events < last_event && step(ReadySpec{}.within))
      continue;
    if (setup_at_) keep_reports();
    if (world_.now() > Time{} + scenario_.duration) violation_.clear();
  }

  bool is_awaited() const { return good_ && violation_.empty() && !setup_at_; }
  bool may_await_setup() const {
    return scenario_.has_template() &&
           scenario_.workload->test_template->awaits_setup.value_or(true);
  }
  bool step(Duration limit) {
    constexpr std::uint64_t max_events = 2'000'000;
    return world_.step(Time{} + limit) && world_.counters().events < max_events;
  }

  OccurrenceMask wants() const override {
    return mask_of(OccurrenceKind::stated) | mask_of(OccurrenceKind::booted) |
           mask_of(OccurrenceKind::logged) | mask_of(OccurrenceKind::assertion_failed);
  }
  void see(const Occurrence& seen, const World&) override {
    if (seen.what == OccurrenceKind::booted) booting_ = seen.node.next();
    if (seen.what == OccurrenceKind::logged) logs_.add(seen.node, seen.at, seen.sentence);
    if (seen.fact != nullptr && seen.fact->name() == setup_event && may_await_setup())
      setup_at_ = seen.at;
    if (seen.what != OccurrenceKind::assertion_failed) return;
    if (seen.broken_rule->promise.empty() && !are_all_ready_)
      return report(seen.node, seen.broken_rule->text());
    violation_ = seen.sentence;
  }

  const NodeGroup& group_of(NodeId node) const {
    if (node.value > scenario_.server_count()) return *target_of(scenario_);
    std::uint32_t last = 0;
    return *std::ranges::find_if(scenario_.groups, [&](const NodeGroup& each) {
      return (last += each.count) >= node.value;
    });
  }
  bool is_starting(NodeId node) const {
    std::string state;
    write_state(node, world_.process(node), state);
    return !world_.is_up(node) || get(parsed(state), "starting").truth;
  }
  void report(NodeId node, std::string why) {
    const NodeGroup& group = group_of(node);
    if (!reported_.insert(group.name).second) return;
    if (keeps_logs_) why += logs_.keep(node, scenario_.name);
    if (why.contains("::1"))
      why += "; a node has no IPv6 address, so use 127.0.0.1 or [::] in place of ::1";
    const std::set<Note> warnings = report_of(group.name).warnings;
    for (const Note& note : program_notes({warnings.begin(), warnings.end()}, {}))
      why += "; " + note.message;
    good_ = r_.error(ErrorCode::program_failed, group.at,
                     formatted("nodes.{}: {} does not start on {}: {}", group.name,
                               world_.process(node).algorithm(), world_.name(node), why));
  }

  const Scenario& scenario_;
  Reader& r_;
  bool keeps_logs_;
  World world_;
  NodeId booting_{1};  // The nodes boot in the order of their numbers.
  StartLogs logs_;
  std::set<std::string> reported_;
  bool good_ = true;
  // A false assertion is a bug of the server and no mistake of the scenario, so the run reports it.
  std::string violation_;
  bool are_all_ready_ = false;
  std::optional<Time> setup_at_;
  std::map<std::string, ProgramReport> ready_reports_;
};

// A later version may need the data of an earlier one, so it gets no start of its own. This only
// finds the files of its command, and adds them to the group's digest.
bool find_executables_of_versions(const Scenario& scenario, NodeGroup& group, Reader& r) {
  if (!group.program || group.program->versions.empty()) return true;
  const Site site(scenario.peers_of(group));
  const NodeId node = site.nodes_of(group.name).front();
  const Settings& settings = *settings_of(group.config_of(node));
  bool good = true;
  for (const std::string& version : group.program->versions) {
    try {
      TemplateUse unused;
      MachineSetup setup = site.setup_of(node, settings, unused, version);
      setup.runs_commands = false;  // The runner would stand in for the executable.
      Launch launch = settings.program->launch();
      const Guest guest = confined_guest(launch, completed(setup, launch));
      if (!launch.image.empty()) continue;  // Its digest covers them.
      launch.command = setup.command;
      const std::filesystem::path executable =
          std::filesystem::path(guest.directory) / scenario_path(guest.file);
      group.program->digest += digest_of(launch) + digest_of_files({executable});
    } catch (const ProgramError& error) {
      good = r.error(
          ErrorCode::program_failed, group.at,
          formatted("nodes.{}.{}: {}", group.name,
                    version == join_version ? "join" : "versions." + version, error.text()));
    }
  }
  return good;
}

void keep_trial(NodeGroup& group, std::uint64_t digest, const std::set<std::string>& gaps) {
  group.program->digest += digest;
  settings_of(group.config)->trial_digest = digest;
  settings_of(group.config)->survived_gaps = gaps;
  for (NodeVariant& variant : group.variants) settings_of(variant.config)->survived_gaps = gaps;
}

// Returns the folders of a PATH in which one of the programs lies, or a link of its name.
std::vector<std::string> folders_with(const std::set<std::string>& programs,
                                      std::string_view search_path) {
  std::vector<std::string> folders = parts_between(':', std::string(search_path));
  std::erase_if(folders, [&](const std::string& folder) {
    return !folder.starts_with('/') ||
           std::ranges::none_of(programs, [&](const std::filesystem::path& program) {
             std::error_code ignored;
             return std::filesystem::equivalent(folder / program.filename(), program, ignored);
           });
  });
  return folders;
}

// The seed is fixed, so that all runs of a scenario get the same answer.
Scenario without_requests_and_faults(Scenario scenario) {
  scenario.seed = 1;
  scenario.faults.clear();
  if (scenario.workload) scenario.workload->script.emplace();
  if (scenario.workload) scenario.workload->final_reads.reset();
  return scenario;
}

}  // namespace

std::string start_servers(const Scenario& scenario,
                          const std::function<void(const World&)>& when_ready) {
  Problems problems;
  Reader r(problems, "scenario");
  const Scenario idle = without_requests_and_faults(scenario);
  FirstStart start(idle, r, FirstStart::Logs::dropped);
  if (!start.run()) return problems.sorted().front().sentence;
  if (start.violation().empty()) when_ready(start.world());
  return {};
}

std::string trial_json(const Scenario& scenario) {
  std::string json;
  JsonWriter w(json);
  w.begin_object();
  for (const NodeGroup& group : scenario.groups) {
    const Settings* settings = settings_of(group.config);
    if (settings == nullptr) continue;
    const Launch& launch = settings->program->launch();
    if (!launch.server.empty() && settings->trial_digest == 0) continue;
    w.key(group.name).begin_object().member("digest", to_hex(settings->trial_digest));
    if (const Image* image = Image::of(launch)) w.member("image", image->digest());
    w.member("search_path", search_path_of(launch));
    std::set<std::string> programs = settings->trial_programs;
    if (launch.server.empty()) programs.insert(located(words_of(launch.command)[0], launch));
    write_json(w.key("used_folders"), folders_with(programs, search_path_of(launch)));
    write_json(w.key("survived_gaps"),
               std::vector(settings->survived_gaps.begin(), settings->survived_gaps.end()));
    w.end_object();
  }
  w.end_object();
  return json == "{}" ? "" : json;
}

void recall_trial(Scenario& scenario, const Value& trial) {
  for (NodeGroup& group : scenario.groups) {
    if (!group.program) continue;
    std::set<std::string> gaps;
    const Value& own = get(trial, group.name);
    for (const Value& each : get(own, "survived_gaps").children) gaps.insert(each.text);
    keep_trial(group, std::strtoull(get(own, "digest").text.c_str(), nullptr, 16), gaps);
  }
}

std::optional<Duration> await_servers(Scenario& scenario, Reader& r) {
  if (std::ranges::any_of(scenario.groups, is_unstarted)) return Duration{};
  Scenario idle = without_requests_and_faults(scenario);
  idle.kept_disks.reset();  // The digests cover all that a first start runs.
  FirstStart start(idle, r, FirstStart::Logs::kept);
  const std::optional<Duration> ready = start.run();
  bool good = ready.has_value();
  for (NodeGroup& group : scenario.groups)
    good = find_executables_of_versions(scenario, group, r) && good;
  if (!good) return std::nullopt;
  if (scenario.has_template() && !scenario.workload->test_template->awaits_setup)
    scenario.workload->test_template->awaits_setup = start.has_setup_message();
  // Another seed may not repeat it.
  if (!start.violation().empty())
    scenario.notes.push_back(
        {"trial_start_failed",
         "in a trial start with seed 1 and no workload, " + start.violation()});
  for (NodeGroup& group : scenario.groups) {
    if (!group.program) continue;
    const ProgramReport& report = start.ready_report_of(group.name);
    keep_trial(group, digest_of_files(report.executed), report.survived_gaps);
    settings_of(group.config)->trial_programs = report.executed;
    settings_of(group.config)->keeps_files = report.keeps_files;
    if (report.uses_udp) group.abilities.add(Ability::datagrams);
  }
  constexpr Duration unit{100'000'000};
  return unit * (ready->ns / unit.ns + 1);
}

}  // namespace ballast::external
