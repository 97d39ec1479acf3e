// `ballast merge`: joins the parts of a sharded sweep and gives its verdict.
#include "sim/sweep/results/merge.h"

#include <sys/resource.h>

#include "sim/output/files/manifest.h"
#include "sim/output/result.h"
#include "sim/sweep/commands/commands.h"
#include "sim/sweep/commands/sweep_output.h"
#include "sim/trials/wall_clock.h"

namespace ballast {
namespace {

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
  if (const auto problem = write_merged(found.parts, whole, directory))
    return refuse({*problem}, format);
  directory.commit(manifest_json(arguments.command_line(), wall_milliseconds() - begun));
  if (out.empty()) point_at("results/latest", whole.plan.result_folder);
  return show_sweep(SweepResult(whole), directory.path(), format, arguments.has("--quiet"), paint);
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
