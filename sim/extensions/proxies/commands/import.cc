// `ballast import`: writes a scenario from the configuration of HAProxy, nginx or Envoy.
#include "sim/extensions/proxies/commands/import.h"

#include <algorithm>
#include <filesystem>

#include "sim/base/escape.h"
#include "sim/base/invocation.h"
#include "sim/base/parse.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/cli/commands.h"
#include "sim/command/show_result.h"
#include "sim/extensions/proxies/import/import.h"
#include "sim/scenario/recording_file.h"

namespace ballast {
namespace {

using importing::Imported;

constexpr std::array import_options{
    OptionSpec{"--backend", "NAME", "The proxy's backend, upstream or cluster, if it has several"},
    OptionSpec{"--route", "PATH",
               "The location, route or frontend; default: that of all other traffic"},
    OptionSpec{"--accept", "NAME", "Go on although the model lacks this directive, such as cookie",
               Occurs::any_number},
    OptionSpec{"--servers", "N", "Number of servers behind each name of DNS or server-template"},
    OptionSpec{"--service", "TIME", "Mean time that a server works on a request; default 50ms"},
    OptionSpec{"--concurrency", "N", "Number of requests that a server works on at once"},
    OptionSpec{"--rate", "RATE", "Rate of requests to the proxy; default 100/s"},
    OptionSpec{"--posts", "SHARE", "Share of requests that are POSTs, which nginx does not repeat"},
    OptionSpec{"--log", "FILE", "Take arrivals and service times from this access log or CSV"},
    OptionSpec{"--env", "NAME[=VALUE]",
               "Expand this variable in the file; by default to your environment's value",
               Occurs::any_number},
    choice_option<importing::ServerFault>("--fault", "A fault of the first server, for 20s"),
    OptionSpec{"--fault-at", "TIME",
               "Start of that fault; default 10s, or the log's busiest time"}};

// Also lets the scenario read a log that lies outside its folder.
importing::Answers answers_of(const Arguments& arguments, ScenarioOptions& scenario) {
  importing::Answers answers{.backend = arguments.text("--backend"),
                             .route = arguments.text("--route"),
                             .servers = arguments.number("--servers", 1, importing::max_servers),
                             .service = arguments.duration("--service", Duration{1'000}),
                             .concurrency = arguments.number("--concurrency", 1, 1'000'000),
                             .rate = arguments.text("--rate"),
                             .fault = arguments.choice("--fault", importing::ServerFault::none)};
  answers.variables = variables_of_import(arguments);
  if (arguments.has("--rate") && !answers.rate.contains('/')) answers.rate += "/s";
  if (arguments.has("--rate") && !parse_rate(answers.rate).value)
    reject_value("--rate", arguments.text("--rate"), "a rate such as 200/s");
  answers.fault_at = arguments.duration("--fault-at", Duration{}).value_or(answers.fault_at);
  if (answers.fault_at > Duration::max() / 2)
    reject_value("--fault-at", arguments.text("--fault-at"), "a time within the run");
  if (arguments.has("--fault-at") && answers.fault == importing::ServerFault::none)
    throw UsageError{ErrorCode::missing_argument, "--fault-at needs --fault"};
  answers.posts = parse_ratio(arguments.text("--posts")).value;
  if (arguments.has("--posts") && (!answers.posts || Ratio{1, 1} < *answers.posts))
    reject_value("--posts", arguments.text("--posts"), "a share such as 20%");
  if (!arguments.has("--log")) return answers;
  if (arguments.has("--rate"))
    throw UsageError{ErrorCode::conflict, "--log gives the arrivals; leave out --rate"};
  std::error_code ignored;
  const std::string file = file_without_columns(arguments.text("--log"));
  if (std::filesystem::is_other(std::filesystem::status(file, ignored)))
    throw UsageError{ErrorCode::unsupported,
                     "--log is read more than once, so it cannot be a pipe; save it to a file"};
  const auto resolved = [&](const std::filesystem::path& path) {
    return std::filesystem::weakly_canonical(std::filesystem::absolute(path, ignored), ignored);
  };
  const auto log = resolved(file);
  const auto folder = resolved(std::filesystem::absolute(scenario.file, ignored).parent_path());
  answers.log = log.lexically_relative(folder).string();
  if (answers.log.starts_with("../")) answers.log = log.string();
  answers.log += arguments.text("--log").substr(file.size());
  if (place_in(folder.string(), log.string()) != FilePlace::below)
    scenario.recordings = log.parent_path().string();
  return answers;
}

Result import_result(const Imported& imported, const std::vector<Note>& notes,
                     const std::string& path, const std::string& command) {
  return {.headline = formatted("{}: {} behind {}", visible(utf8(imported.backend)),
                                counted(imported.servers, "server"), imported.product),
          .listing = imported.listing(),
          .notes = notes,
          .next = {{"wrote", visible(path)}, {"run", command}},
          .data = {{"product", imported.product},
                   {"backend", imported.backend},
                   {"servers", std::uint64_t{imported.servers}},
                   {"directives", imported.directives()},
                   {"assumed", json_cell(to_json(imported.assumed))},
                   {"file", path},
                   {"command", command}}};
}

// Answers the open questions that the log can answer, and returns what it has chosen. Errors in the
// log are reported when the scenario is loaded.
std::vector<Note> answer_from_log(const Arguments& arguments, const Imported& draft,
                                  importing::Answers& answers) {
  const bool needs_time =
      answers.fault != importing::ServerFault::none && !arguments.has("--fault-at");
  const bool needs_servers = answers.concurrency && !answers.service;
  if (answers.log.empty() || !(needs_time || needs_servers || draft.needs_posts)) return {};
  Problems later;
  std::vector<Note> notes, chosen;
  RecordingLines lines(arguments.text("--log"), later, notes);
  if (!lines.next()) return {};
  const auto [servers, formats] = answers.logged.value_or(draft.logged);
  const auto [all, keys, posts, names_servers] = read_requests(
      lines, {.requests = {}, .key = LoggedKey::none, .servers = servers, .formats = formats},
      "at");
  if (needs_servers && !names_servers && draft.active_servers > 1) {
    answers.servers_in_log = draft.active_servers;
    chosen.push_back({"assumed_shared_queue",
                      formatted("the log names no servers, so its requests waited for any worker "
                                "of all {} servers",
                                draft.active_servers)});
  }
  if (draft.needs_posts && posts > 0) {
    answers.posts = Ratio{posts, all.size()};
    chosen.push_back({"assumed_post_share",
                      formatted("{} of {} are POSTs, as in the log, but at random (--posts)",
                                with_commas(posts), counted(all.size(), "request"))});
  }
  if (!needs_time || all.empty()) return chosen;
  // The proxy gets some time to start.
  const Duration earliest = std::min(answers.fault_at, all[all.size() / 3].at);
  std::size_t most = 0;
  for (std::size_t first = 0, end = 0; first < all.size(); ++first) {
    while (end < all.size() && all[end].at - all[first].at < importing::fault_length) ++end;
    if (all[first].at < earliest || end - first <= most) continue;
    most = end - first;
    answers.fault_at = {all[first].at.ns / 1'000'000 * 1'000'000};
  }
  chosen.push_back(
      {"assumed_fault_time",
       formatted("the fault starts at {}, when the log is busiest, and meets {} (--fault-at)",
                 to_text(answers.fault_at), counted(most, "request"))});
  return chosen;
}

// Also lets `options` read the log.
Imported import_text(const Arguments& arguments, const std::string& file, std::string_view text,
                     ScenarioOptions& options, std::optional<importing::LogOptions> logged = {},
                     bool is_real = false) {
  importing::Answers answers = answers_of(arguments, options);
  answers.logged = std::move(logged);
  answers.is_real = is_real;
  Problems problems;
  try {
    std::optional<Imported> imported = importing::import_proxy(file, text, answers, problems);
    if (imported) answers.assumed = answer_from_log(arguments, *imported, answers);
    if (!answers.assumed.empty()) imported = importing::import_proxy(file, text, answers, problems);
    if (imported) {
      imported->require_acceptance(file,
                                   formatted("the model of {} would not be this {}",
                                             in_quotes(utf8(imported->backend)), imported->product),
                                   arguments);
      return std::move(*imported);
    }
  } catch (UsageError& question) {
    question.text = formatted("{}: {}", visible(file), question.text);
    question.reports.front().source = visible(file);
    throw;
  }
  throw problems.to_error();
}

Scenario load_imported(const ScenarioOptions& options, const Imported& imported,
                       std::vector<std::string>* varied_paths = nullptr) {
  Problems problems;
  std::optional<Scenario> scenario = load_text(options, imported.scenario, problems, varied_paths);
  if (scenario) return std::move(*scenario);
  InputError error = problems.to_error();
  error.text = "ballast: the imported scenario would be invalid:\n" + error.text;
  if (problems.has(ErrorCode::missing_response_times))
    error.text += "With --service, only the arrivals come from the log.\n";
  throw error;
}

// Sums up what the scenario has taken from a log.
std::vector<Note> notes_on_log(const Scenario& scenario) {
  std::vector<Note> notes = scenario.notes;
  const Workload& workload = *scenario.workload;
  if (const std::size_t count = workload.recorded_count(); count > 0) {
    notes.insert(notes.begin(),
                 Note("log_summary", formatted("the log gives {} in {}", counted(count, "request"),
                                               rounded(workload.recorded_at(count - 1)))));
  }
  return notes;
}

// Nothing for any other file. A pipe can be read only once, so it counts as a scenario.
std::optional<std::string> proxy_configuration(const std::string& file) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(file, ignored)) return {};
  FileText content = read_file(file);
  if (content.status != FileStatus::complete || !importing::is_proxy_configuration(content.text))
    return {};
  return std::move(content.text);
}

ExitCode execute_import(const Arguments& arguments) {
  const std::string path = path_of_import(arguments);
  ScenarioOptions options{path, {}, {}};
  const std::string file = arguments.text("FILE");
  const FileText content = read_file(file);
  if (content.status != FileStatus::complete) throw content.to_error(file);
  const Imported imported = import_text(arguments, file, content.text, options);
  const std::vector<Note> notes = notes_on_log(load_imported(options, imported));
  write_import(path, imported.scenario, file);
  const std::string command = own_command("run") + shell_quoted(path) + scenario_arguments(options);
  return show_result(import_result(imported, notes, path, command), arguments);
}

// Loads the files of one command. All configurations get the requests that the first takes from a
// log.
class ProxyLoader final : public ScenarioLoader {
 public:
  // Throws UsageError if an option of the import is given, but none of the files needs it.
  ProxyLoader(const Arguments& arguments, const std::vector<std::string>& files);

  // The notes of an imported scenario list the directives that were not taken, and the assumptions.
  Scenario load(ScenarioOptions options, std::vector<std::string>* varied_paths) override;
  void drop_arrivals(Scenario& scenario) const override;
  bool has_real() const override {
    return arguments_.declares("--real") && arguments_.has("--real");
  }
  std::vector<Scenario> load_with_real(const ScenarioOptions& given) override;

 private:
  const Arguments& arguments_;
  std::optional<importing::LogOptions> logged_;
};

ProxyLoader::ProxyLoader(const Arguments& arguments, const std::vector<std::string>& files)
    : arguments_(arguments) {
  for (const OptionSpec& option : import_options) {
    if (!arguments.has(option.names)) continue;
    if (std::ranges::any_of(files,
                            [](const auto& f) { return proxy_configuration(f).has_value(); }))
      return;
    throw UsageError{
        ErrorCode::conflict,
        std::string(option.names) +
            " is for a configuration of HAProxy, nginx or Envoy; change a scenario with --set"};
  }
}

Scenario ProxyLoader::load(ScenarioOptions options, std::vector<std::string>* varied_paths) {
  const std::optional<std::string> text = proxy_configuration(options.file);
  if (!text) return require_scenario(options, varied_paths);
  const std::string file = options.file;
  const Imported imported = import_text(arguments_, file, *text, options, logged_);
  if (!logged_) logged_ = imported.logged;
  options.file += " (imported)";  // the places of errors are not those of the file
  Scenario scenario = load_imported(options, imported, varied_paths);
  for (const Note& each : imported.assumed) scenario.notes.push_back(each.labelled("assumed"));
  return scenario;
}

// Moves all that the scenario does to a later time, including what --set has added.
void postpone(Scenario& scenario, Duration by) {
  if (by == Duration{}) return;
  scenario.duration += by;
  if (scenario.until) *scenario.until += by;
  for (Fault& fault : scenario.faults) fault.at += by;
  if (std::optional<Workload>& workload = scenario.workload) {
    workload->start = workload->earliest_start() + by;
    if (workload->stop) *workload->stop += by;
    if (workload->script) {
      for (ScriptedOperation& each : *workload->script) each.at += by;
    }
  }
  scenario.notes.push_back(
      {"head_start",
       formatted("the real proxy starts at a random moment of the first {}, so that its "
                 "checks have every phase; all other times are that much later",
                 by)});
}

std::vector<Scenario> ProxyLoader::load_with_real(const ScenarioOptions& given) {
  std::vector<Scenario> sides{load(given, nullptr)};
  if (!has_real()) return sides;
  const std::optional<std::string> text = proxy_configuration(given.file);
  if (!text)
    throw UsageError{ErrorCode::conflict, "--real is for a configuration of HAProxy or nginx"};
  ScenarioOptions options = given;
  const Imported imported = import_text(arguments_, given.file, *text, options, logged_, true);
  options.file += " (real)";
  sides.push_back(load_imported(options, imported));
  for (Scenario& each : sides) postpone(each, imported.head_start);
  return sides;
}

void ProxyLoader::drop_arrivals(Scenario& scenario) const {
  if (arguments_.has("--rate"))
    throw UsageError{ErrorCode::conflict, "--rate: choose the points of a curve with --load"};
  std::erase_if(scenario.notes, [](const Note& note) { return note.code == "assumed_rate"; });
  if (arguments_.has("--log") && scenario.workload) {
    scenario.workload->arrivals = Poisson{};
    scenario.notes.push_back({"log_arrivals_dropped",
                              "the log gives the service times; the curve chooses the arrivals",
                              "workload.arrivals"});
  }
}

CommandSpec import_spec() {
  return {
      "import", "Write a scenario from a configuration of HAProxy, nginx or Envoy",
      "Examples:\n"
      "  ballast import haproxy.cfg --backend web --service 20ms --rate 300/s\n"
      "  ballast import <(nginx -T) --log access.log --concurrency 4 --fault kill\n"
      "  ballast import envoy.yaml --backend api --servers 6 --out api.json\n\n"
      "Each directive is listed as taken, approximated or harmless. For any other, the exit code\n"
      "is 2, and the scenario is written only with --accept. No file is overwritten.",
      with_import_options(
          {{"FILE", "",
            "A haproxy.cfg, an nginx.conf or the output of nginx -T, or Envoy's YAML or JSON",
            Occurs::once},
           {"--out", "FILE", "The scenario to write; default scenario.json"},
           json_option}),
      execute_import};
}

std::unique_ptr<ScenarioLoader> proxy_loader(const Arguments& arguments,
                                             const std::vector<std::string>& files) {
  return std::make_unique<ProxyLoader>(arguments, files);
}

void take_proxies(CommandSpec& command) {
  if (command.name != "curve" && command.name != "compare") return;
  command.options.front().help = "Scenarios, or configurations of HAProxy, nginx or Envoy";
  command.options = with_import_options(std::move(command.options));
  if (command.name == "compare")
    command.options.push_back({"--real", "", "Run your own HAProxy or nginx beside the model"});
}

const RegisterCommand registered_import{CommandGroup::search, import_spec};
const RegisterCommandEdit registered_edit{take_proxies};
const RegisterForeignFormat registered_format{
    {importing::is_proxy_configuration,
     "This is the configuration of a proxy; the command import makes a scenario of it.\n",
     proxy_loader}};

}  // namespace

std::vector<OptionSpec> with_import_options(std::vector<OptionSpec> options) {
  options.insert(options.end(), import_options.begin(), import_options.end());
  return options;
}

}  // namespace ballast
