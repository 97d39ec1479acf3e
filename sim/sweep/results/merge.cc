#include "sim/sweep/results/merge.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <map>

#include "sim/base/text.h"
#include "sim/scenario/json.h"
#include "sim/sweep/results/files.h"
#include "sim/sweep/results/phrases.h"

namespace ballast {
namespace {

namespace fs = std::filesystem;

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

// Reads parts and collects their errors.
class PartCollector {
 public:
  void add(const std::string& folder) {
    const std::string file = (fs::path(folder) / part_file).string();
    std::error_code ignored;
    const bool is_part = fs::exists(fs::symlink_status(file, ignored));
    if (std::string link = is_part ? link_error_inside(folder) : ""; !link.empty())
      return add_problem(Note("symbolic_link", link).with("part", folder));
    const FileText text = read_file(file, result_file_bytes);
    if (text.status != FileStatus::complete)
      return add_problem(Note("unreadable_part", text.why).with("part", folder));
    if (const std::string refusal = refusal_of_other_version(text.text); !refusal.empty())
      return add_problem(part_problem("different_version", folder, refusal));
    Problems problems;
    std::optional<SweepPart> part = read_part(text.text, file, problems);
    if (!part) {
      const std::vector<Problem> why = problems.sorted();
      const std::string mistake = why.empty() ? "not a part of a sweep" : why.front().sentence;
      add_problem(Note("invalid_part", file + ": " + mistake).with("part", folder));
      return;
    }
    parts_.push_back({folder, std::move(*part)});
  }

  // Checks that the parts share one plan and hold every shard exactly once.
  void check_form_one_sweep() {
    if (parts_.empty()) return;
    std::stable_sort(parts_.begin(), parts_.end(), [](const FoundPart& a, const FoundPart& b) {
      return a.part.shard.index < b.part.shard.index;
    });
    const FoundPart& first = parts_.front();
    for (const FoundPart& each : parts_) check_against_first(first, each);
    const std::uint64_t count = first.part.shard.count;
    std::map<std::uint64_t, std::string> folder_by_shard;
    for (const FoundPart& each : parts_) {
      const auto [before, is_new] = folder_by_shard.emplace(each.part.shard.index, each.folder);
      if (!is_new) {
        add_problem(part_problem(
            "duplicate_shard", each.folder,
            formatted("shard {} is there twice; also {}", each.part.shard.index, before->second)));
      }
    }
    std::string missing;
    std::uint64_t unlisted = count - std::min<std::uint64_t>(count, folder_by_shard.size());
    for (std::uint64_t i = 1, named = 0; i <= count && named < max_listed_shards; ++i) {
      if (folder_by_shard.count(i) != 0) continue;
      missing += (missing.empty() ? "" : ", ") + std::to_string(i);
      ++named;
      if (unlisted > 0) --unlisted;
    }
    if (unlisted > 0 && !missing.empty()) missing += " and " + with_commas(unlisted) + " more";
    if (!missing.empty()) {
      add_problem(Note("missing_shards", formatted("missing of {} shards: {}", count, missing)));
    }
  }

  const std::vector<FoundPart>& parts() const { return parts_; }
  const std::vector<Note>& problems() const { return problems_; }
  void add_problem(Note problem) { problems_.push_back(std::move(problem)); }

 private:
  void check_against_first(const FoundPart& first, const FoundPart& each) {
    const SweepPlan& expected = first.part.plan;
    const SweepPlan& actual = each.part.plan;
    const auto differs = [&](NoteCode code, const std::string& how) {
      add_problem(part_problem(code, each.folder, how + ", unlike " + first.folder));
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
        differs("different_scenario",
                "has another scenario " + cell_label(actual, actual.cells[i]));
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
      add_problem(part_problem("incomplete_part", each.folder,
                               "not complete; its shard made " + early_stop_text(each.part)));
    }
  }

  // Thousands of shards may be missing, so the message lists only the first ones.
  static constexpr std::uint64_t max_listed_shards = 20;

  std::vector<FoundPart> parts_;
  std::vector<Note> problems_;
};

// Reads runs.csv of one part.
class RowReader {
 public:
  explicit RowReader(const FoundPart& found) : folder_(found.folder) {
    const fs::path file = fs::path(folder_) / "runs.csv";
    std::error_code ignored;
    // A named pipe without a writer would keep open() waiting.
    if (fs::is_regular_file(file, ignored)) in_.open(file, std::ios::binary);
  }

  const std::string& folder() const { return folder_; }
  // Reads a row with its newline. Returns false at the end of the file or at a torn row.
  bool next(std::string& row) {
    if (!std::getline(in_, row) || in_.eof()) return false;
    row += '\n';
    return true;
  }

 private:
  std::string folder_;
  std::ifstream in_;
};

// Counts the verdicts in runs.csv by cell, to compare them with part.json.
class VerdictCounts {
 public:
  explicit VerdictCounts(std::size_t cells) : counts_by_cell_(cells) {}

  // `rest` is the part of the row after the seed.
  void add(std::uint64_t cell, std::string_view rest) {
    const std::string_view verdict = rest.substr(0, rest.find(','));
    for (std::size_t i = 0; i < verdict_count; ++i) {
      const bool matches = verdict == name_of(static_cast<Verdict>(i));
      counts_by_cell_[static_cast<std::size_t>(cell)][i] += matches;
    }
  }
  bool agrees(const SweepTotals& totals) const {
    for (std::size_t i = 0; i < counts_by_cell_.size(); ++i) {
      const auto count_of = [&](Verdict v) {
        return counts_by_cell_[i][static_cast<std::size_t>(v)];
      };
      const CellTotals& cell = totals.cells[i];
      if (count_of(Verdict::held) != cell.held || count_of(Verdict::violated) != cell.violated ||
          count_of(Verdict::inconclusive) != cell.inconclusive) {
        return false;
      }
    }
    return true;
  }

 private:
  static constexpr std::size_t verdict_count = 3;  // A run is held, violated or inconclusive.

  std::vector<std::array<std::uint64_t, verdict_count>> counts_by_cell_;
};

// Interleaves the rows of all parts in run order. Returns the first problem, if any.
std::optional<Note> join_rows(const std::vector<FoundPart>& parts,
                              const ResultDirectory& directory) {
  const SweepPlan& plan = parts.front().part.plan;
  const SeedList seeds = SeedList::parse(plan.seeds);
  const RunNumbering runs(plan.cells.size(), seeds);
  std::ofstream out = directory.open("runs.csv");
  std::vector<RowReader> readers;
  readers.reserve(parts.size());
  std::vector<VerdictCounts> tallies(parts.size(), VerdictCounts(plan.cells.size()));
  std::string row;
  for (const FoundPart& each : parts) {
    RowReader& reader = readers.emplace_back(each);
    if (!reader.next(row) || row != csv_header(plan))
      return part_problem("missing_header", reader.folder(), "runs.csv has no header");
  }
  out << csv_header(plan);
  for (std::uint64_t run = 0; run < runs.size(); ++run) {
    // The parts are complete and sorted by shard.
    const auto shard = static_cast<std::size_t>(runs.shard(run, parts.size()) - 1);
    RowReader& from = readers[shard];
    const std::string expected_prefix =
        csv_prefix(plan, runs.cell(run)) + std::to_string(runs.seed(run)) + ",";
    if (!from.next(row) || !row.starts_with(expected_prefix)) {
      return part_problem(
                 "missing_row", from.folder(),
                 formatted("runs.csv has no row where seed {} should stand", runs.seed(run)))
          .with("seed", runs.seed(run));
    }
    tallies[shard].add(runs.cell(run), std::string_view(row).substr(expected_prefix.size()));
    out << row;
  }
  for (RowReader& each : readers) {
    if (each.next(row))
      return part_problem("extra_rows", each.folder(), "runs.csv has more rows than runs");
  }
  for (std::size_t i = 0; i < parts.size(); ++i) {
    if (tallies[i].agrees(parts[i].part.totals)) continue;
    return part_problem("inconsistent_verdicts", parts[i].folder,
                        "the verdicts in runs.csv do not match part.json");
  }
  close_or_throw(out, directory.shown("runs.csv"));
  return {};
}

// Copies each failure from the part with its earliest run. Returns the first problem, if any.
std::optional<Note> copy_failures(const std::vector<FoundPart>& parts, const SweepTotals& totals,
                                  const ResultDirectory& directory) {
  for (std::size_t i = 0; i < totals.recorded_kind_count(); ++i) {
    const FailureKind& kind = totals.kinds[i];
    for (const FoundPart& each : parts) {
      for (const FailureKind& theirs : each.part.totals.kinds) {
        if (theirs.id != kind.id || theirs.first.run != kind.first.run) continue;
        const fs::path from = fs::path(each.folder) / failure_folder(kind);
        std::error_code error;
        if (!fs::is_directory(from, error))
          return Note("missing_failure", from.string() + " is missing").with("part", each.folder);
        directory.copy(from.string(), failure_folder(kind));
      }
    }
  }
  return {};
}

}  // namespace

FoundParts find_parts(const std::vector<std::string>& folders) {
  PartCollector found;
  for (const std::string& named : folders) {
    const std::vector<std::string> subfolders = part_subfolders(named);
    if (subfolders.empty()) found.add(named);
    for (const std::string& folder : subfolders) {
      const std::string link = link_error(folder);
      link.empty() ? found.add(folder)
                   : found.add_problem(Note("symbolic_link", link).with("part", folder));
    }
  }
  found.check_form_one_sweep();
  return {found.parts(), found.problems()};
}

SweepPart join_parts(const std::vector<FoundPart>& parts) {
  SweepPart whole = parts.front().part;
  whole.shard = {};
  for (std::size_t i = 1; i < parts.size(); ++i) {
    whole.totals.add(parts[i].part.totals);
    whole.rows += parts[i].part.rows;
  }
  whole.totals.join_kinds_by_signature();
  return whole;
}

std::optional<Note> write_merged(const std::vector<FoundPart>& parts, const SweepPart& whole,
                                 const ResultDirectory& directory) {
  if (auto problem = join_rows(parts, directory)) return problem;
  if (auto problem = copy_failures(parts, whole.totals, directory)) return problem;
  write_sweep(SweepResult(whole), "", directory);
  if (whole.plan.is_single_scenario()) {
    directory.copy((fs::path(parts.front().folder) / "scenario.resolved.json").string(),
                   "scenario.resolved.json");
  }
  return {};
}

}  // namespace ballast
