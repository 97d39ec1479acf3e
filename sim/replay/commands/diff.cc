// `ballast diff`: shows the first divergence of two runs.
#include "sim/command/load.h"
#include "sim/command/show_result.h"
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

ResultCell records_cell(const std::vector<TraceRecord>& records, const Names& names) {
  std::vector<ResultRow> rows;
  for (const TraceRecord& each : records) {
    rows.push_back({{"event", each.event.value},
                    {"time", each.at - Time{}},
                    {"node", names.of(each.node)},
                    {"what", each.text}});
  }
  return list_cell(rows);
}

Result diff_result(const Arguments& arguments, const Divergence& parted, const Names& of_a,
                   const Names& of_b) {
  if (parted.same) return {.headline = "the same run, bit for bit", .data = {{"same", true}}};
  std::string listing = parted.before.empty() ? "" : lines("both", parted.before, of_a);
  listing += lines("A  " + visible(arguments.text("A")), parted.a, of_a);
  listing += lines("B  " + visible(arguments.text("B")), parted.b, of_b);
  return {.headline = "the runs diverge at event " + with_commas(parted.event),
          .listing = std::move(listing),
          .data = {{"same", false},
                   {"event", parted.event},
                   {"before", records_cell(parted.before, of_a)},
                   {"a", records_cell(parted.a, of_a)},
                   {"b", records_cell(parted.b, of_b)}}};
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
  constexpr std::uint64_t context_lines = 3;
  const NamedRun a = find_run(arguments.text("A"), arguments);
  const NamedRun b = find_run(arguments.text("B"), arguments);
  OutputFile page{arguments.text("--html"), {}, std::string(report_begins)};
  std::vector<std::string> inputs;
  for (const char* name : {"A", "B"}) {
    inputs.push_back(arguments.text(name));
    inputs.push_back(arguments.text(name) + "/report.html");
  }
  if (!page.path.empty()) check_output(page, inputs);
  const Divergence parted = first_divergence(a.scenario, b.scenario, context_lines);
  if (!page.path.empty()) {
    page.text = diff_page(arguments, a, b, parted);
    write_files({page}, inputs);
  }
  return show_result(diff_result(arguments, parted, Names(a.scenario), Names(b.scenario)),
                     arguments, parted.same ? ExitCode::held : ExitCode::violated);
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
           {"--html", "FILE", "Write a page with both runs in one diagram"},
           recordings_option,
           program_option,
           allow_programs_option,
           json_option},
          execute_diff};
}

}  // namespace ballast
