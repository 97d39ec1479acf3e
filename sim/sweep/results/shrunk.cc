#include "sim/sweep/results/shrunk.h"

#include <algorithm>
#include <filesystem>

#include "sim/base/cancellation.h"
#include "sim/base/escape.h"
#include "sim/base/invocation.h"
#include "sim/base/text.h"
#include "sim/output/files/repro.h"
#include "sim/output/story/fault_wording.h"
#include "sim/output/story/story.h"
#include "sim/output/text/json_text.h"
#include "sim/output/text/names.h"
#include "sim/scenario/minimal.h"

namespace ballast {
namespace {

std::string fault_text(const Fault& fault, const Scenario& scenario) {
  const auto duration_suffix = [&](std::optional<Duration> time) {
    return time ? Names(scenario).brief({" for {}", *time}) : "";
  };
  if (const auto* crash = fault.action.get_if<CrashAtWrite>()) {
    return formatted(
        "crash {}{} during its {} disk write{} after {}{}",
        options_text(CrashAtWrite{crash->nodes}, scenario), duration_suffix(crash->down),
        ordinal(crash->nth), crash->of.empty() ? "" : " of the kind " + in_quotes(crash->of),
        to_brief_text(fault.at),
        crash->keep == 0 ? "" : ", which saves up to " + counted(crash->keep, "record"));
  }
  const std::string options = options_text(fault.action, scenario);
  return formatted("{}{}{} at {}{}", name_of(fault.action), options.empty() ? "" : " ", options,
                   to_brief_text(fault.at), duration_suffix(fault.lasts));
}

// Even a run without faults can have unreachable nodes, because the check of liveness cuts them
// off.
std::string empty_schedule_text(const ShrinkResult& shrunk) {
  const std::optional<Liveness>& liveness = shrunk.scenario.check.liveness;
  if (liveness && liveness->heal == Heal::core &&
      std::ranges::count(shrunk.outcome.violations, Liveness::name, &Violation::property) > 0)
    return "no faults before the check of liveness, which may cut off the nodes outside its core";
  return "no faults, only the random choices of seed " + std::to_string(shrunk.scenario.seed);
}

// `from_folder` says that the story lies in a sweep's folder of the failure.
std::string smallest_schedule_md(const ShrinkResult& shrunk, const std::string& path_stem,
                                 bool from_folder) {
  std::string text = "\nSmallest schedule found (" + to_text(shrunk.after, shrunk.before) + ")";
  text += ": " + markdown(schedule_text(shrunk)) + ".\n";
  if (!shrunk.ablation.empty()) {
    text += "\n| item | without it |\n|---|---|\n";
    for (const Ablation& ablation : shrunk.ablation) {
      text += "| " + markdown_code(ablation.item) + " | " + markdown(to_text(ablation)) + " |\n";
    }
  }
  // The commands in a sweep's story run in the folder of the failure. After the `cd`, a relative
  // path such as build/ballast no longer finds the program, so it gets the prefix $OLDPWD.
  const bool is_relative = invocation().contains('/') && !invocation().starts_with('/');
  const auto command = [&](const std::string& verb) {
    return (from_folder && is_relative ? "\"$OLDPWD\"/" : "") + own_command(verb);
  };
  if (from_folder)
    text +=
        "\nThe folder `original` has the run that the sweep found. After `cd` to the folder of "
        "this file:\n";
  text += formatted("\n```sh\n{}{}   # see it again, bit for bit\n", command("replay"),
                    shell_quoted(path_stem + ".repro.json"));
  text += command("run") + shell_quoted(path_stem + ".json") +
          " --trace full   # open it: trace, history, metrics\n```\n";
  return text;
}

}  // namespace

std::string to_text(const Ablation& ablation) {
  switch (ablation.answer) {
    case Ablation::Answer::holds:
      return ablation.only_shifts_events ? "holds, but not with every seed" : "holds";
    case Ablation::Answer::inconclusive:
      return "inconclusive: " + ablation.detail;
    case Ablation::Answer::other_cause:
      if (ablation.detail.empty()) return "fails with another cause";
      return "violates " + ablation.detail + " instead";
    case Ablation::Answer::not_tried:
      return "not tried, because the search was cut short";
    case Ablation::Answer::violated:
      break;
  }
  if (ablation.redundant_with.empty()) return "still violated";
  return "still violated, but not without " + joined(ablation.redundant_with, " or ");
}

std::string schedule_text(const ShrinkResult& shrunk) {
  const Scenario& scenario = shrunk.scenario;
  const Names names(scenario);
  std::string text;
  const auto add = [&](const std::string& item) { text += (text.empty() ? "" : "; ") + item; };
  for (const Fault& fault : scenario.faults) add(fault_text(fault, scenario));
  // A search that was cut short may leave hundreds of requests, too many for one line.
  constexpr std::size_t max_listed_requests = 12;
  const bool has_script = scenario.workload && scenario.workload->script;
  if (has_script && scenario.workload->script->size() > max_listed_requests) {
    add(counted(scenario.workload->script->size(), scenario.has_template() ? "start" : "request"));
  } else if (has_script) {
    for (const ScriptedOperation& each : *scenario.workload->script) {
      if (scenario.has_template()) {
        add(formatted("start {}{} at {}", name_of(each.command().operation),
                      each.server ? " on " + names.label(each.server) : "",
                      to_brief_text(each.at)));
        continue;
      }
      const std::string options = std::visit(
          [&](const auto& action) { return members_text(to_json(action), names); }, each.action);
      add(formatted("c{} requests {} ({}){} at {}", each.client, name_of(each.action), options,
                    each.server ? " from " + names.label(each.server) : "",
                    to_brief_text(each.at)));
    }
  }
  for (const MessageSpec& each : scenario.network.messages) {
    std::string item = formatted("the {} {} from {} to {}", ordinal(each.nth), each.message,
                                 names.label(each.from.parts.front().node),
                                 names.label(each.to.parts.front().node));
    if (each.lost) item += " is lost";
    if (each.delay) item += names.brief({" takes {}", *each.delay});
    if (each.copy)
      item += std::string(each.delay ? " and" : "") + " arrives again after " + to_text(*each.copy);
    add(item);
  }
  return text.empty() ? empty_schedule_text(shrunk) : text;
}

ShrunkFiles shrunk_files_without_story(const ShrinkResult& shrunk) {
  ShrunkFiles files;
  files.scenario = minimal_json(shrunk.scenario, shrunk_file_comments(shrunk));
  files.repro = repro_json(shrunk.scenario, shrunk.outcome);
  files.id = failure_id(cause_of(shrunk.scenario, shrunk.outcome));
  return files;
}

ShrunkFiles shrunk_files(const ShrinkResult& shrunk, const std::string& path_stem) {
  ShrunkFiles files = shrunk_files_without_story(shrunk);
  Recording recording(RecordingOptions{});
  StoryBuilder story_builder(shrunk.scenario);
  RecorderPair both(recording, story_builder);
  const RunOutcome outcome = run(shrunk.scenario, demands_of(shrunk.scenario), {.recorder = &both});
  const std::optional<Story> story =
      outcome.violations.empty() ? std::nullopt : std::optional(story_builder.tell(outcome));
  if (story)
    files.story = violation_md(shrunk.scenario, *story,
                               smallest_schedule_md(shrunk, path_stem, /*from_folder=*/false));
  const Story* story_or_null = story ? &*story : nullptr;
  files.repro = repro_json(shrunk.scenario, shrunk.outcome, story_or_null);
  files.page = recording.trace().left_out() > 0
                   ? page_run_around(shrunk.scenario, demands_of(shrunk.scenario), story_or_null)
                   : page_run(shrunk.scenario, outcome, story_or_null, recording);
  files.page.is_shrunk = true;
  files.page.path = path_stem.substr(path_stem.rfind('/') + 1) + ".repro.json";
  return files;
}

std::optional<RecordedRun> record_shrunk(const ShrinkResult& shrunk, const RecordOptions& options,
                                         const ResultDirectory& directory,
                                         const std::string& folder) {
  const std::string draft = folder + ".shrunk";
  try {
    RecordOptions of_shrunk = options;
    of_shrunk.is_shrunk = true;
    RecordedRun recorded = record_run(shrunk.scenario, of_shrunk, directory, draft + "/");
    if (recorded.diverged || recorded.outcome.fingerprint != shrunk.outcome.fingerprint) {
      std::filesystem::remove_all(directory.place(draft));
      return std::nullopt;
    }
    directory.write(draft + "/shrunk.json", shrunk_files_without_story(shrunk).scenario);
    directory.copy(directory.place(draft + "/repro.json"), draft + "/shrunk.repro.json");
    // A relative path keeps the files identical across directories and shards.
    if (recorded.story) {
      directory.replace(
          draft + "/violation.md",
          violation_md(shrunk.scenario, *recorded.story,
                       smallest_schedule_md(shrunk, "./shrunk", /*from_folder=*/true)));
    }
    directory.rename(folder, formatted("{}/{}", draft, original_folder));
    directory.rename(draft, folder);
    return recorded;
  } catch (const Cancelled&) {
    std::filesystem::remove_all(directory.place(draft));
    throw;
  }
}

}  // namespace ballast
