// `ballast shrink`: reduces a failure and explains what remains.
#include <filesystem>

#include "sim/command/interrupt.h"
#include "sim/command/load.h"
#include "sim/command/sources.h"
#include "sim/output/files/invocation.h"
#include "sim/output/files/output.h"
#include "sim/sweep/commands/commands.h"
#include "sim/sweep/results/shrunk.h"
#include "sim/trials/trials.h"

namespace ballast {
namespace {

namespace fs = std::filesystem;

// Returns the path of the output files, without extensions.
std::string place_of(const std::string& input, const fs::path& out, bool is_scenario) {
  if (!out.empty()) {
    if (out.extension() == ".json") return (out.parent_path() / out.stem()).string();
    return (out / "shrunk").string();
  }
  if (is_scenario) {
    return in_results(stem_of(input.substr(0, input.rfind('@'))) + "/shrunk/shrunk");
  }
  const fs::path path(input);
  std::error_code ignored;
  if (fs::is_directory(path, ignored)) return (path / "shrunk").string();
  if (path.filename() == "repro.json") return (path.parent_path() / "shrunk").string();
  return (path.parent_path() / path.stem()).string() + ".shrunk";
}

// Lists the output files, each with the prefix that marks an existing file as safe to replace.
std::vector<OutputFile> output_files(const std::string& place, const std::string& out,
                                     const std::string& property, const ShrunkFiles& files,
                                     const std::string& page) {
  const std::string repro = place + ".repro.json";
  std::error_code ignored;
  // A story beside an earlier repro.json may be about any property.
  const std::string story =
      fs::exists(repro, ignored) ? "# " : "# " + markdown(property) + " is violated\n";
  return {{repro, files.repro, std::string(repro_begins), false},
          {place + ".json", files.scenario, "// Violates ", place + ".json" == out},
          {place + ".md", files.story, story, false},
          {place + ".html", page, std::string(report_begins), false}};
}

std::string as_text(const Shrunk& shrunk, const ShrunkFiles& files, const std::string& place,
                    const Arguments& arguments, const Painter& paint) {
  const Violation& first = shrunk.outcome.violations.front();
  std::string text = files.scenario + "\n";
  text += paint(Color::green, "SHRUNK") + "  " + first.property + ": " +
          to_text(shrunk.after, shrunk.before) + "\n";
  for (const Ablation& need : shrunk.ablation) {
    text += "  " + need.item + "\n    without it: " + to_text(need) + "\n";
  }
  text += "  searched     " + with_commas(shrunk.runs) + " runs, " + with_commas(shrunk.diverged) +
          " failed with another cause; " +
          (shrunk.complete ? "nothing more can be removed" : "time ran out") + "\n";
  text += "  failure id   " + files.id + "\n  scenario     " + place + ".json\n  story        " +
          place + ".md\n  page         " + place + ".html\n  replay       " +
          own_command("replay") + shell_quoted(place + ".repro.json") +
          consent_arguments(arguments) + "\n";
  if (!shrunk.scenario.expect) {
    text += "  when fixed   " + fixed_command(place + ".repro.json") +
            consent_arguments(arguments) + "\n";
  }
  return text;
}

void write_size(JsonWriter& w, std::string_view key, const ScheduleSize& size) {
  w.key(key).begin_object().member("faults", size.faults).member("operations", size.operations);
  w.member("messages", size.messages).member("nodes", size.nodes);
  w.member("clients", size.clients).member("duration_ns", size.duration.ns).end_object();
}

std::string as_json(const Shrunk& shrunk, const ShrunkFiles& files, const std::string& place) {
  std::string text;
  JsonWriter w(text, JsonWriter::Style::indented);
  w.begin_object().member("id", std::string_view(files.id));
  w.member("property", std::string_view(shrunk.outcome.violations.front().property));
  write_size(w, "before", shrunk.before);
  write_size(w, "after", shrunk.after);
  w.member("runs", shrunk.runs).member("diverged", shrunk.diverged);
  w.member("complete", shrunk.complete);
  w.member("fingerprint", std::string_view(to_hex(shrunk.outcome.fingerprint)));
  w.key("ablation").begin_array();
  for (const Ablation& need : shrunk.ablation) {
    w.begin_object().member("item", std::string_view(need.item));
    w.member("verdict_without", std::string_view(to_text(need))).end_object();
  }
  w.end_array().member("scenario", std::string_view(place + ".json")).end_object();
  return text + "\n";
}

ExitCode execute_shrink(const Arguments& arguments) {
  const std::string path = arguments.text("PATH");
  const Format format = format_of(arguments);
  const Painter paint = painter_of(arguments);
  const std::uint32_t jobs = jobs_of(arguments);
  const Duration limit =
      arguments.duration("--for", Duration{1'000'000}).value_or(Duration{30'000'000'000});
  const NamedRun given = find_run(path, arguments);
  const RunOutcome outcome = run(given.scenario);
  if (outcome.verdict != Verdict::violated) {
    complain("ballast shrink: this run violates nothing (" + std::string(name_of(outcome.verdict)) +
             ")\n");
    return ExitCode::inconclusive;
  }
  if (given.repro && !compare(*given.repro, outcome).same_violation) {
    complain("ballast shrink: not reproduced: it should violate " + given.repro->property +
             ", but violates " + outcome.violations.front().property + "\n");
    return ExitCode::diverged;
  }
  const std::string out = arguments.text("--out");
  const std::string place = place_of(path, out, !given.repro);
  const std::string& property = outcome.violations.front().property;
  for (const OutputFile& file : output_files(place, out, property, {}, {})) {
    check_output(file, {path});
  }
  catch_interrupts();
  const std::uint64_t begun = wall_milliseconds();
  const Shrunk shrunk =
      shrink(given.scenario, outcome, {jobs, whole_milliseconds(limit), interrupted(), true});
  if (!shrunk.reproduced) {
    complain("ballast shrink: a replay with the recorded faults does not violate " +
             outcome.violations.front().property + "\n");
    return ExitCode::diverged;
  }
  const ShrunkFiles files = shrunk_files(shrunk, place);
  const PageRun full = page_run_of(given, path);
  const std::string page = run_page({&full, &files.page}, invocation());
  try {
    write_files(output_files(place, out, property, files, page), {path});
  } catch (const OutputError&) {
    print(files.scenario);  // do not lose the result of a long search
    throw;
  }
  complain("ballast shrink: " + with_commas(wall_milliseconds() - begun) + " ms\n");
  const std::string text = format == Format::json ? as_json(shrunk, files, place)
                                                  : as_text(shrunk, files, place, arguments, paint);
  if (!print(text)) return ExitCode::io_error;
  return *interrupted() != 0 ? ExitCode::interrupted : ExitCode::held;
}

}  // namespace

CommandSpec shrink_spec() {
  return {"shrink",
          "Reduce a failure to the smallest scenario with the same cause",
          "Examples:\n"
          "  ballast shrink results/raft_vote_not_persisted/seed-5\n"
          "  ballast shrink repro.json --for 60s --out smallest.json\n\n"
          "Writes shrunk.json (the scenario), shrunk.repro.json (for ballast replay), shrunk.md\n"
          "(the story) and shrunk.html (the page of both runs). Unless time runs out,\n"
          "the result is the same for any number of jobs.",
          {failure_option,
           {"--for", "TIME", "Time limit of the search; default 30s"},
           {"--out", "PATH", "A directory or a .json file; default beside the input"},
           recordings_option,
           program_option,
           allow_programs_option,
           jobs_option,
           json_option,
           color_option},
          execute_shrink};
}

}  // namespace ballast
