// `ballast diff`: shows the first divergence of two runs.
#include "sim/command/load.h"
#include "sim/command/sources.h"
#include "sim/output/files/invocation.h"
#include "sim/output/files/output.h"
#include "sim/replay/commands/commands.h"
#include "sim/replay/divergence.h"

namespace ballast {
namespace {

std::string lines(const std::string& heading, const std::vector<TraceRecord>& records,
                  const Names& names) {
  std::string text = heading + "\n";
  if (records.empty()) text += "  nothing more: the run is over\n";
  for (const TraceRecord& each : records) text += wrap("  ", line_of(each, names), 6);
  return text;
}

void write(JsonWriter& w, std::string_view key, const std::vector<TraceRecord>& records,
           const Names& names) {
  w.key(key).begin_array();
  for (const TraceRecord& each : records) {
    w.begin_object().member("event", each.event.value).member("time", each.at.ns);
    w.member("node", names.of(each.node)).member("what", std::string_view(each.text));
    w.end_object();
  }
  w.end_array();
}

std::string as_json(const Divergence& divergence, const Names& of_a, const Names& of_b) {
  std::string text;
  JsonWriter w(text, JsonWriter::Style::indented);
  w.begin_object().member("same", divergence.same);
  if (!divergence.same) {
    w.member("event", divergence.event);
    write(w, "before", divergence.before, of_a);
    write(w, "a", divergence.a, of_a);
    write(w, "b", divergence.b, of_b);
  }
  w.end_object();
  return text + "\n";
}

// The page of equal runs shows one of them.
std::string diff_page(const Arguments& arguments, const NamedRun& a, const NamedRun& b,
                      const Divergence& parted) {
  const EventId event{std::max<std::uint64_t>(parted.event, 1)};
  const PageRun of_a = page_run_of(a, arguments.text("A"), parted.same ? EventId{} : event);
  if (parted.same) return run_page({&of_a}, invocation());
  const PageRun of_b = page_run_of(b, arguments.text("B"), event);
  return run_page({&of_a, &of_b}, invocation(), event.value);
}

ExitCode execute_diff(const Arguments& arguments) {
  const Format format = format_of(arguments);
  const std::uint64_t context = arguments.number("--context", 0, 1000).value_or(3);
  const NamedRun a = find_run(arguments.text("A"), arguments);
  const NamedRun b = find_run(arguments.text("B"), arguments);
  OutputFile page{arguments.text("--html"), {}, std::string(report_begins)};
  std::vector<std::string> inputs;
  for (const char* name : {"A", "B"}) {
    inputs.push_back(arguments.text(name));
    inputs.push_back(arguments.text(name) + "/report.html");
  }
  if (!page.path.empty()) check_output(page, inputs);
  const Divergence parted = first_divergence(a.scenario, b.scenario, context);
  if (!page.path.empty()) {
    page.text = diff_page(arguments, a, b, parted);
    write_files({page}, inputs);
  }
  const Names of_a(a.scenario);
  const Names of_b(b.scenario);
  std::string text;
  if (format == Format::json) {
    text = as_json(parted, of_a, of_b);
  } else if (parted.same) {
    text = "the same run, bit for bit\n";
  } else {
    text = "the runs diverge at event " + with_commas(parted.event) + "\n";
    if (!parted.before.empty()) text += lines("both", parted.before, of_a);
    text += lines("A  " + visible(arguments.text("A")), parted.a, of_a) +
            lines("B  " + visible(arguments.text("B")), parted.b, of_b);
  }
  if (!print(text)) return ExitCode::io_error;
  return parted.same ? ExitCode::held : ExitCode::violated;
}

}  // namespace

CommandSpec diff_spec() {
  return {"diff",
          "Find the first event at which two runs diverge",
          "Examples:\n"
          "  ballast diff results/a/seed-1 results/b/seed-1\n"
          "  ballast diff scenario.json@7 scenario.json@8 --html diff.html\n\n"
          "Exit code 0 if the runs are the same, 1 if they diverge.",
          {{"A", "", "A scenario, FILE@SEED, a repro.json or the directory of a run", Occurs::once},
           {"B", "", "The second run, in any of these forms", Occurs::once},
           {"--context", "N", "Lines to show before and after; default 3"},
           {"--html", "FILE", "Write a page with both runs in one diagram"},
           recordings_option,
           program_option,
           allow_programs_option,
           json_option},
          execute_diff};
}

}  // namespace ballast
