// `ballast diff`: shows the first divergence of two runs.
#include "sim/base/invocation.h"
#include "sim/command/load.h"
#include "sim/command/show_result.h"
#include "sim/command/sources.h"
#include "sim/output/files/output.h"
#include "sim/replay/commands/commands.h"
#include "sim/replay/given_run.h"
#include "sim/replay/stored_divergence.h"
#include "sim/scenario/programs.h"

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

// One of the two runs.
struct DiffSide {
  DiffSide(const Arguments& arguments, const char* name)
      : path(arguments.text(name)), given(path, arguments) {}

  void repeat() {
    const std::optional<RunOutcome> repeated = given.repeat();
    if (repeated) change = given.change_in(*repeated);
    repeats = repeated && change.empty();
    if (repeats) {
      outcome = *repeated;
    } else if (given.stored()) {
      outcome = given.stored()->outcome();
    } else {
      outcome.fingerprint = given.named().repro->fingerprint;
      outcome.prefixes = given.named().repro->prefixes;
      outcome.verdict = given.named().repro->verdict;
    }
  }
  bool may_have_logs() const { return !repeats || !programs_digest(given.outline()).empty(); }

  std::string path;
  GivenRun given;
  bool repeats = false;
  std::string change;  // See GivenRun::change_in().
  RunOutcome outcome;  // This is what was stored, if anything was.
};

constexpr std::size_t context_lines = 3;

// Returns the trace that a run has stored, or else the one that it would store.
std::optional<StoredTrace> comparable_trace(const DiffSide& side, const DiffSide& other) {
  if (side.given.has_trace()) return side.given.stored()->trace();
  if (!side.repeats || !other.given.has_trace()) return std::nullopt;
  return beginning_of_trace(side.given.outline(), other.given.stored()->trace()->level());
}

// Two versions may word the same events differently, but logs are the programs' own words.
OccurrenceMask comparable_kinds(const DiffSide& a, const DiffSide& b) {
  const bool has_same_events = a.outcome.fingerprint == b.outcome.fingerprint;
  const bool has_one_writer = a.given.has_trace() && b.given.has_trace() &&
                              a.given.stored()->tool() == b.given.stored()->tool();
  if (!has_same_events || has_one_writer) return all_occurrences;
  return a.may_have_logs() || b.may_have_logs() ? mask_of(OccurrenceKind::logged) : 0;
}

std::optional<Divergence> divergence_of_traces(const DiffSide& a, const DiffSide& b) {
  const OccurrenceMask kinds = comparable_kinds(a, b);
  if (kinds == 0) return std::nullopt;
  const std::optional<StoredTrace> of_a = comparable_trace(a, b);
  const std::optional<StoredTrace> of_b = comparable_trace(b, a);
  if (!of_a || !of_b) return std::nullopt;
  return stored_divergence({*of_a, Names(a.given.outline())}, {*of_b, Names(b.given.outline())},
                           kinds, context_lines);
}

// `where` is followed by the event.
Result diverging_records(std::string_view where, const Divergence& parted, const DiffSide& a,
                         const DiffSide& b) {
  const Names of_a(a.given.outline());
  const Names of_b(b.given.outline());
  std::string listing = parted.before.empty() ? "" : lines("both", parted.before, of_a);
  listing += lines("A  " + visible(a.path), parted.a, of_a);
  listing += lines("B  " + visible(b.path), parted.b, of_b);
  return {.headline = formatted("{} at event {}", where, with_commas(parted.event)),
          .listing = std::move(listing),
          .data = {{"same", false},
                   {"event", parted.event},
                   {"before", records_cell(parted.before, of_a)},
                   {"a", records_cell(parted.a, of_a)},
                   {"b", records_cell(parted.b, of_b)}}};
}

// Returns the end of a headline.
std::string differing_verdicts(const DiffSide& a, const DiffSide& b) {
  if (a.outcome.verdict == b.outcome.verdict) return {};
  return formatted("; the verdict of A is {}, and that of B {}", name_of(a.outcome.verdict),
                   name_of(b.outcome.verdict));
}

// No record shows the difference, so only the hashes of the prefixes locate it.
Result diverging_fingerprints(const DiffSide& a, const DiffSide& b) {
  const CommonPrefix common = common_prefix(a.outcome.prefixes, b.outcome.prefixes);
  return {
      .headline = formatted("the runs diverge after event {}{}, in something that was not stored{}",
                            with_commas(common.same_until),
                            common.differs_at ? " and by " + with_commas(*common.differs_at) : "",
                            differing_verdicts(a, b)),
      .data = {{"same", false}, {"event", ResultCell()}, {"diverged_after", common.same_until}}};
}

struct DiffAnswer {
  Result result;
  bool same = false;
  // If repeats of the runs have given the answer, the diagram of the page shows this event.
  std::optional<std::uint64_t> event = {};
};

DiffAnswer compare_sides(const DiffSide& a, const DiffSide& b) {
  const bool both_repeat = a.repeats && b.repeats;
  const bool same = a.outcome.fingerprint == b.outcome.fingerprint;
  if (both_repeat && !same) {
    const Divergence parted =
        first_divergence(a.given.outline(), a.outcome, b.given.outline(), b.outcome, context_lines);
    return {diverging_records("the runs diverge", parted, a, b), false, parted.event};
  }
  if (const std::optional<Divergence> parted = divergence_of_traces(a, b))
    return {diverging_records("the stored traces first differ", *parted, a, b)};
  if (!same) return {diverging_fingerprints(a, b)};
  if (const std::string verdicts = differing_verdicts(a, b); !verdicts.empty()) {
    return {{.headline = "the runs have the same events" + verdicts,
             .data = {{"same", false}, {"event", ResultCell()}}}};
  }
  return {{.headline = "the same run, bit for bit", .data = {{"same", true}}},
          true,
          both_repeat ? std::optional<std::uint64_t>(0) : std::nullopt};
}

// The page of equal runs shows one of them. Only repeats give a diagram, so the page of other runs
// has the listing.
std::string diff_page(const DiffSide& a, const DiffSide& b, const DiffAnswer& answer) {
  if (!answer.event) {
    Result result = answer.result;
    result.title = formatted("{} and {}", a.path, b.path);
    ResultTable& table = result.tables.emplace_back();
    for (std::string_view rest = result.listing; !rest.empty();)
      table.rows.push_back({{"", "records", take_line(rest)}});
    return result_page(result);
  }
  const EventId event{std::max<std::uint64_t>(*answer.event, 1)};
  PageRun of_a = page_run_of(a.given.named(), a.path, answer.same ? EventId{} : event);
  if (answer.same)
    of_a.note = formatted("{} and {} are the same run, event for event.", a.path, b.path);
  if (answer.same) return run_page({&of_a}, invocation());
  const PageRun of_b = page_run_of(b.given.named(), b.path, event);
  return run_page({&of_a, &of_b}, invocation(), event.value);
}

ExitCode execute_diff(const Arguments& arguments) {
  DiffSide a(arguments, "A");
  DiffSide b(arguments, "B");
  OutputFile page{arguments.text("--html"), {}, std::string(report_begins)};
  const std::vector<std::string> inputs{a.path, a.path + "/report.html", b.path,
                                        b.path + "/report.html"};
  if (!page.path.empty()) check_output(page, inputs);
  a.repeat();
  b.repeat();
  DiffAnswer answer = compare_sides(a, b);
  for (const DiffSide* side : {&a, &b}) {
    if (!side->repeats) answer.result.notes.push_back(side->given.note_on_stored(side->change));
  }
  if (!page.path.empty()) {
    page.text = diff_page(a, b, answer);
    write_files({page}, inputs);
  }
  return show_result(answer.result, arguments, answer.same ? ExitCode::held : ExitCode::violated);
}

}  // namespace

CommandSpec diff_spec() {
  return {"diff",
          "Find the first event at which two runs diverge",
          "Examples:\n"
          "  ballast diff results/a/seed-1 results/b/seed-1\n"
          "  ballast diff scenario.json@7 scenario.json@8 --html diff.html\n\n"
          "Of a result, it compares what was stored, also if the run would be another one today.\n"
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
