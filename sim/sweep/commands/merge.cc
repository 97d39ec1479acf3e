// `ballast merge`: joins the parts of a sharded sweep into the result that one process would have
// written, and gives its verdict.
#include <sys/resource.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>

#include "sim/base/text.h"
#include "sim/output/files/manifest.h"
#include "sim/scenario/read_file.h"
#include "sim/sweep/commands/commands.h"
#include "sim/sweep/commands/sweep_output.h"
#include "sim/sweep/results/files.h"
#include "sim/sweep/results/phrases.h"
#include "sim/sweep/results/sweep_log.h"
#include "sim/trials/wall_clock.h"

namespace ballast {
namespace {

namespace fs = std::filesystem;

// A shard's part.json, and the folder from which it was read.
struct FoundPart {
  std::string folder;
  SweepPart part;
};

struct FoundParts {
  std::vector<FoundPart> parts;  // They are sorted by shard.
  std::vector<Note> problems;    // There are none if the parts form one complete sweep.
};

// The subfolders that have a part.json, unless the folder has one itself.
std::vector<std::string> part_subfolders(const std::string& folder) {
  std::vector<std::string> subfolders;
  std::error_code error;
  if (fs::exists(fs::path(folder) / part_file, error)) return subfolders;
  for (auto at = fs::directory_iterator(folder, error); !error && at != fs::end(at);
       at.increment(error)) {
    const std::string name = at->path().filename().string();
    // Skip the leftovers of killed processes.
    if (name.contains(".tmp-")) continue;
    if (fs::exists(at->path() / part_file, error)) subfolders.push_back(at->path().string());
  }
  std::stable_sort(subfolders.begin(), subfolders.end());
  return subfolders;
}

// Returns a problem with the message "FOLDER: PREDICATE".
Note part_problem(NoteCode code, const std::string& folder, const std::string& predicate) {
  return Note(code, folder + ": " + predicate).with("part", folder);
}

// Adds the part in the folder, or the reason why it cannot be read.
void add_part(const std::string& folder, FoundParts& found) {
  const auto refuse = [&](NoteCode code, const std::string& message) {
    found.problems.push_back(Note(code, message).with("part", folder));
  };
  const std::string file = (fs::path(folder) / part_file).string();
  std::error_code ignored;
  const bool is_part = fs::exists(fs::symlink_status(file, ignored));
  if (std::string link = is_part ? link_error_inside(folder) : ""; !link.empty())
    return refuse("symbolic_link", link);
  const FileText text = read_file(file, result_file_bytes);
  if (text.status != FileStatus::complete) return refuse("unreadable_part", text.why);
  if (const std::string refusal = refusal_of_other_version(text.text); !refusal.empty())
    return refuse("different_version", folder + ": " + refusal);
  Problems problems;
  if (std::optional<SweepPart> part = read_part(text.text, file, problems))
    return found.parts.push_back({folder, std::move(*part)});
  const std::vector<Problem> why = problems.sorted();
  const std::string mistake = why.empty() ? "not a part of a sweep" : why.front().sentence;
  refuse("invalid_part", file + ": " + mistake);
}

// Checks that a part is complete, and has the plan of the first.
void check_against_first(const FoundPart& first, const FoundPart& each,
                         std::vector<Note>& problems) {
  const SweepPlan& expected = first.part.plan;
  const SweepPlan& actual = each.part.plan;
  const auto differs = [&](NoteCode code, const std::string& how) {
    problems.push_back(part_problem(code, each.folder, how + ", unlike " + first.folder));
  };
  if (each.part.shard.count != first.part.shard.count)
    differs("different_shard_count", formatted("one of {} shards", each.part.shard.count));
  if (expected.build != actual.build)
    differs("different_build", "made by another build of " + actual.tool);
  if (expected.seeds != actual.seeds) differs("different_seeds", "has the seeds " + actual.seeds);
  if (expected.axis_paths != actual.axis_paths || expected.cells.size() != actual.cells.size()) {
    differs("different_grid", "has another grid or other files");
  } else {
    for (std::size_t i = 0; i < expected.cells.size(); ++i) {
      if (expected.cells[i] == actual.cells[i]) continue;
      differs("different_scenario", "has another scenario " + cell_label(actual, actual.cells[i]));
    }
  }
  // Mask the members that were compared above, so that no difference is reported twice.
  SweepPlan rest = actual;
  rest.build = expected.build;
  rest.seeds = expected.seeds;
  rest.axis_paths = expected.axis_paths;
  rest.axis_names = expected.axis_names;
  rest.cells = expected.cells;
  if (plan_json(rest) != plan_json(expected))
    differs("different_options", "was made with other options");
  if (!each.part.complete) {
    problems.push_back(part_problem("incomplete_part", each.folder,
                                    "not complete; its shard made " + early_stop_text(each.part)));
  }
}

// Checks that the parts hold every shard exactly once. REQUIRES a part.
void check_shards(const std::vector<FoundPart>& parts, std::vector<Note>& problems) {
  std::map<std::uint64_t, std::string> folder_by_shard;
  for (const auto& [folder, part] : parts) {
    const auto [before, is_new] = folder_by_shard.emplace(part.shard.index, folder);
    if (is_new) continue;
    problems.push_back(part_problem(
        "duplicate_shard", folder,
        formatted("shard {} is there twice; also {}", part.shard.index, before->second)));
  }
  // Thousands of shards may be missing, so the message lists only the first ones.
  constexpr std::size_t max_listed_shards = 20;
  const std::uint64_t count = parts.front().part.shard.count;
  std::vector<std::string> listed;
  for (std::uint64_t i = 1; i <= count && listed.size() < max_listed_shards; ++i) {
    if (!folder_by_shard.contains(i)) listed.push_back(std::to_string(i));
  }
  if (listed.empty()) return;
  std::string missing = formatted("missing of {} shards: {}", count, joined(listed));
  std::erase_if(folder_by_shard, [&](const auto& each) { return each.first > count; });
  if (const std::uint64_t known = folder_by_shard.size() + listed.size(); known < count)
    missing += " and " + with_commas(count - known) + " more";
  problems.push_back({"missing_shards", missing});
}

// Reads the parts in the folders. A folder without a part.json stands for its subfolders.
FoundParts find_parts(const std::vector<std::string>& folders) {
  FoundParts found;
  for (const std::string& named : folders) {
    const std::vector<std::string> subfolders = part_subfolders(named);
    if (subfolders.empty()) add_part(named, found);
    for (const std::string& folder : subfolders) {
      const std::string link = link_error(folder);
      link.empty() ? add_part(folder, found)
                   : found.problems.push_back(Note("symbolic_link", link).with("part", folder));
    }
  }
  if (found.parts.empty()) return found;
  std::ranges::stable_sort(found.parts, {},
                           [](const FoundPart& each) { return each.part.shard.index; });
  for (const FoundPart& each : found.parts)
    check_against_first(found.parts.front(), each, found.problems);
  check_shards(found.parts, found.problems);
  return found;
}

// Adds up the totals of all parts. REQUIRES that find_parts() has found no problem.
SweepPart join_parts(const std::vector<FoundPart>& parts) {
  SweepPart whole = parts.front().part;
  whole.shard = {};
  for (std::size_t i = 1; i < parts.size(); ++i) {
    whole.totals.add(parts[i].part.totals);
    whole.rows += parts[i].part.rows;
  }
  whole.totals.join_alike_kinds();
  return whole;
}

// Counts the rows of a cell in runs.csv by their column `verdict`.
using VerdictCounts = std::map<std::string, std::uint64_t>;

bool has_verdicts_of(VerdictCounts counts, const CellTotals& cell) {
  const auto count = [&](Verdict verdict) { return counts[std::string(name_of(verdict))]; };
  return count(Verdict::held) == cell.held && count(Verdict::violated) == cell.violated &&
         count(Verdict::inconclusive) == cell.inconclusive;
}

// Interleaves the rows of all parts in run order. Returns the first problem, if any.
std::optional<Note> join_rows(const std::vector<FoundPart>& parts,
                              const ResultDirectory& directory) {
  const SweepPlan& plan = parts.front().part.plan;
  const RunNumbering runs(plan);
  std::ofstream out = directory.open(rows_file);
  std::vector<RowReader> readers;
  std::vector verdicts(parts.size(), std::vector<VerdictCounts>(plan.cells.size()));
  std::string row;
  for (const FoundPart& each : parts) {
    if (!readers.emplace_back(each.folder).next(row) || row != csv_header(plan))
      return part_problem("missing_header", each.folder, "runs.csv has no header");
  }
  out << csv_header(plan);
  for (std::uint64_t run = 0; run < runs.size(); ++run) {
    // The parts are complete and sorted by shard.
    const std::size_t shard = runs.shard(run, parts.size()) - 1;
    const std::string expected_prefix =
        csv_prefix(plan, runs.cell(run)) + std::to_string(runs.seed(run)) + ",";
    if (!readers[shard].next(row) || !row.starts_with(expected_prefix)) {
      return part_problem(
                 "missing_row", parts[shard].folder,
                 formatted("runs.csv has no row where seed {} should stand", runs.seed(run)))
          .with("seed", runs.seed(run));
    }
    std::string_view after_seed = std::string_view(row).substr(expected_prefix.size());
    ++verdicts[shard][runs.cell(run)][std::string(take_until(after_seed, ','))];
    out << row;
  }
  for (std::size_t i = 0; i < parts.size(); ++i) {
    if (readers[i].next(row))
      return part_problem("extra_rows", parts[i].folder, "runs.csv has more rows than runs");
  }
  for (std::size_t i = 0; i < parts.size(); ++i) {
    if (std::ranges::equal(verdicts[i], parts[i].part.totals.cells, has_verdicts_of)) continue;
    return part_problem("inconsistent_verdicts", parts[i].folder,
                        "the verdicts in runs.csv do not match part.json");
  }
  close_or_throw(out, directory.shown(rows_file));
  return {};
}

// Copies each failure from the part with its earliest run. Returns the first problem, if any.
std::optional<Note> copy_failures(const std::vector<FoundPart>& parts, const SweepTotals& totals,
                                  const ResultDirectory& directory) {
  for (const FailureKind& kind : totals.recorded_kinds()) {
    for (const FoundPart& each : parts) {
      for (const FailureKind& theirs : each.part.totals.kinds) {
        if (theirs.first.run != kind.first.run) continue;
        const fs::path from = fs::path(each.folder) / failure_folder(theirs);
        std::error_code error;
        if (!fs::is_directory(from, error))
          return Note("missing_failure", from.string() + " is missing").with("part", each.folder);
        directory.copy(from.string(), failure_folder(kind));
      }
    }
  }
  return {};
}

// Raises the limit of open files: merging opens runs.csv of every part at once.
void allow_many_files() {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
}

ExitCode refuse(const std::vector<Note>& problems, Format format) {
  std::string text;
  for (const Note& each : problems) text += "ballast merge: " + each.message + "\n";
  complain(text + "ballast merge: no verdict: these are not all parts of one sweep\n");
  const ResultRow result{{"verdict", name_of(Verdict::inconclusive)},
                         {"reasons", json_cell(to_json(problems))}};
  if (format == Format::json && !print(row_json(result))) return ExitCode::io_error;
  return ExitCode::inconclusive;
}

ExitCode execute_merge(const Arguments& arguments) {
  const Format format = format_of(arguments);
  const Painter paint = painter_of(arguments);
  const std::string out = arguments.text("--out");
  const std::uint64_t begun = wall_milliseconds();
  const FoundParts found = find_parts(arguments.all("DIRS"));
  if (!found.problems.empty()) return refuse(found.problems, format);
  const SweepPart whole = join_parts(found.parts);
  allow_many_files();
  std::vector<std::string> folders;
  for (const FoundPart& each : found.parts) folders.push_back(each.folder);
  ResultDirectory directory(out.empty() ? in_results(whole.plan.result_folder) : out, folders);
  std::optional<Note> problem = join_rows(found.parts, directory);
  if (!problem) problem = copy_failures(found.parts, whole.totals, directory);
  if (problem) return refuse({*problem}, format);
  const SweepResult result(whole);
  write_sweep(result, directory);
  if (whole.plan.is_single_scenario())
    directory.copy(fs::path(folders.front()) / "scenario.resolved.json", "scenario.resolved.json");
  directory.commit(manifest_json(arguments.command_line(), wall_milliseconds() - begun));
  if (out.empty()) point_at("results/latest", whole.plan.result_folder);
  return show_sweep(result, directory.path(), format, arguments.has("--quiet"), paint);
}

}  // namespace

CommandSpec merge_spec() {
  return {"merge",
          "Join the parts of a sweep and give its verdict",
          "Example:\n"
          "  ballast merge results/raft_leader_crash/sweep-1..1000.parts\n\n"
          "A directory without a part.json stands for its subdirectories.",
          {{"DIRS", "", "Directories of the parts", Occurs::at_least_once},
           out_option,
           quiet_option,
           json_option,
           color_option},
          execute_merge};
}

}  // namespace ballast
