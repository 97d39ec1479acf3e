#include "sim/output/files/results.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include "sim/base/cancellation.h"
#include "sim/base/invocation.h"
#include "sim/output/files/earlier.h"
#include "sim/output/files/repro.h"
#include "sim/output/files/summary.h"
#include "sim/output/files/version.h"
#include "sim/output/record/series.h"
#include "sim/output/tiers.h"
#include "sim/scenario/json.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

namespace fs = std::filesystem;

// The names that a run or a sweep writes. A directory with any other name belongs to the user.
constexpr std::array<std::string_view, 33> known_files{"checkpoint.txt", "frontier.csv",
                                                       "compare.csv",    "curve.csv",
                                                       earlier_folder,   "elections.csv",
                                                       "endpoints.csv",  "failures",
                                                       "grid.csv",       "history.jsonl",
                                                       "junit.xml",      "latency.csv",
                                                       "manifest.json",  "metrics.csv",
                                                       "part.json",      "plots",
                                                       "program.log",    "queue.csv",
                                                       "report.html",    "repro.json",
                                                       "runs.csv",       "scenario.resolved.json",
                                                       "shrunk.html",    "shrunk.json",
                                                       "shrunk.md",      "shrunk.repro.json",
                                                       "story.json",     "summary.json",
                                                       "summary.md",     "tiers.csv",
                                                       "trace.jsonl",    "violation.md",
                                                       "selections.csv"};

OutputError cannot_create(const std::string& path, std::string_view why) {
  return {ErrorCode::cannot_create, path + ": cannot create the results: " + std::string(why)};
}

OutputError would_overwrite(const std::string& path, std::string_view why) {
  return {ErrorCode::would_overwrite, cannot_create(path, why).sentence};
}

// Whether the manifest in a folder says that Ballast made it.
bool is_marked(const fs::path& folder) {
  const std::string file = (folder / manifest_file).string();
  if (!link_error(file).empty()) return false;
  const FileText text = read_file(file);
  Problems ignored;
  const std::optional<Value> manifest = parse_json(text.text, "", ignored);
  const Value* tool = manifest ? manifest->find("tool") : nullptr;
  return tool != nullptr && tool->text.starts_with("ballast ");
}

// Whether `ballast plot` wrote this file. It signs each picture in its metadata (DRAWN_BY in
// scripts/plots/style.py); if it is killed, it leaves an unfinished NAME.png.tmp or NAME.svg.tmp.
bool is_own_plot(const fs::path& path) {
  std::error_code error;
  const fs::file_status status = fs::symlink_status(path, error);
  // A missing file is harmless: another process has just replaced the folder.
  if (!fs::is_regular_file(status)) return !fs::exists(status);
  const std::string name = path.filename().string();
  if (name.ends_with(".png.tmp") || name.ends_with(".svg.tmp")) return true;
  if (!name.ends_with(".png") && !name.ends_with(".svg")) return false;
  std::string head(4096, '\0');
  std::ifstream(path, std::ios::binary).read(head.data(), std::ssize(head));
  return head.contains("ballast plot");
}

std::vector<std::string> names_in(const fs::path& folder) {
  std::vector<std::string> names;
  std::error_code error;
  for (auto each = fs::directory_iterator(folder, error); !error && each != fs::end(each);
       each.increment(error)) {
    names.push_back(each->path().filename().string());
  }
  // Another process may just have replaced the folder.
  const bool gone = error == std::errc::no_such_file_or_directory;
  if (error && !gone) throw cannot_create(folder.string(), error.message());
  return names;
}

// Whether the name has the form of "n12.log" or "c1.log".
bool is_log_of_node(std::string_view name) {
  if (!name.ends_with(".log") || (name[0] != 'n' && name[0] != 'c')) return false;
  const std::size_t end_of_number = name.find_first_not_of("0123456789", 1);
  return end_of_number > 1 && name.substr(end_of_number) == ".log";
}

// The first of these names in a folder of results that no run, sweep, shrink or plot wrote; empty
// if there is none.
std::string foreign_among(const std::vector<std::string>& names, const fs::path& folder) {
  std::error_code error;
  for (const std::string& name : names) {
    const fs::path path = folder / name;
    const bool known = std::ranges::count(known_files, name) > 0 || is_log_of_node(name);
    const bool is_folder = fs::symlink_status(path, error).type() == fs::file_type::directory;
    if (is_folder && name == original_folder && folder.parent_path().filename() == "failures") {
      const std::string foreign = foreign_among(names_in(path), path);
      if (!foreign.empty()) return name + "/" + foreign;
      continue;
    }
    if (!known || is_folder != (name == "failures" || name == "plots" || name == earlier_folder))
      return name;
    if (!is_folder) continue;
    for (const std::string& inner : names_in(path)) {
      if (name == "plots" && !is_own_plot(path / inner)) return name + "/" + inner;
      if (name == "plots") continue;
      const fs::file_status failure = fs::symlink_status(path / inner, error);
      if (fs::exists(failure) && !fs::is_directory(failure)) return name + "/" + inner;
      const std::string foreign = foreign_among(names_in(path / inner), path / inner);
      if (!foreign.empty()) return name + "/" + inner + "/" + foreign;
    }
  }
  return {};
}

// Whether `path` is the folder or lies in it. REQUIRES that symbolic links are resolved.
bool is_within(const std::string& folder, const std::string& path) {
  return path == folder || path.starts_with(folder + "/");
}

}  // namespace

ResultDirectory::ResultDirectory(std::string path, std::vector<std::string> inputs)
    : path_(fs::path(std::move(path)).lexically_normal().string()), inputs_(std::move(inputs)) {
  while (path_.size() > 1 && path_.back() == '/') path_.pop_back();
  target_ = followed(path_);
  std::error_code ignored;
  const bool stays =
      fs::is_directory(target_, ignored) &&
      (!can_be_renamed(target_) || is_within(target_, fs::current_path(ignored).string()));
  beside_ = stays ? target_ + "/results" : target_;
  check_place();
  for (const std::string& each : leftovers()) {
    // A sweep may resume from its partial results.
    std::error_code error;
    if (!fs::exists(fs::path(each) / "part.json", error)) remove_leftover(each);
  }
  make_scratch();
  mark();
}

ResultDirectory::~ResultDirectory() {
  std::error_code error;
  if (!committed_ && !kept_) fs::remove_all(scratch_, error);
  unlock(lock_);
  unlock(lock_of_previous_);
}

void ResultDirectory::check_place() const {
  std::error_code error;
  const fs::file_status status = fs::status(target_, error);
  if (status.type() == fs::file_type::not_found) return;
  if (status.type() != fs::file_type::directory) {
    throw cannot_create(path_, error ? error.message() : "it exists and is not a directory");
  }
  for (const std::string& input : inputs_) {
    if (!is_within(target_, fs::weakly_canonical(input, error).string())) continue;
    throw would_overwrite(
        path_, formatted("it holds {}, which the command reads; choose another --out", input));
  }
  const std::vector<std::string> names = content();
  if (names.empty()) return;
  if (const std::string foreign = foreign_among(names, target_); !foreign.empty()) {
    throw would_overwrite(
        path_, "the directory holds \"" + foreign + "\", which no run wrote; choose another --out");
  }
  if (!is_marked(target_)) {
    throw would_overwrite(path_,
                          "no manifest.json says that ballast wrote what the directory holds; "
                          "choose another --out");
  }
}

std::vector<std::string> ResultDirectory::content() const {
  std::vector<std::string> names = names_in(target_);
  if (beside_ == target_) return names;
  std::erase_if(names, [](const std::string& name) {
    return name.starts_with("results.tmp-") || name == "lost+found";
  });
  return names;
}

void ResultDirectory::make_scratch() {
  std::error_code error;
  const fs::path parent = fs::path(beside_).parent_path();
  if (!parent.empty()) fs::create_directories(parent, error);
  for (unsigned number = 1; !error; ++number) {
    scratch_ = scratch_name(beside_, number);
    if (!fs::create_directory(scratch_, error)) continue;  // another one is there already
    lock_ = make_locked(scratch_ + "/" + std::string(manifest_file));
    // A process that cleans up removes empty folders.
    if (lock_ >= 0 || errno != ENOENT) return;
  }
  throw cannot_create(path_, error.message());
}

// Tells other processes whose folder this is.
void ResultDirectory::mark() {
  std::string text;
  JsonWriter w(text);
  w.begin_object().member("tool", tool_version()).member("complete", false).end_object();
  try {
    write(manifest_file, text + "\n");
  } catch (const OutputError&) {
    std::error_code error;
    fs::remove_all(scratch_, error);
    unlock(lock_);
    throw;
  }
}

std::string ResultDirectory::place(std::string_view name) const {
  const fs::path place = fs::path(scratch_) / name;
  std::error_code error;
  fs::create_directories(place.parent_path(), error);
  if (error) throw cannot_create(fs::path(shown(name)).parent_path().string(), error.message());
  return place.string();
}

std::ofstream ResultDirectory::open(std::string_view name) const {
  const std::string where = place(name);
  errno = 0;
  std::ofstream out(where, std::ios::binary);
  if (out) return out;
  const int reason = errno == 0 ? EIO : errno;
  throw OutputError{ErrorCode::cannot_write,
                    shown(name) + ": cannot write: " + std::generic_category().message(reason)};
}

void ResultDirectory::write(std::string_view name, std::string_view text) const {
  std::ofstream out = open(name);
  out.write(text.data(), static_cast<std::streamsize>(text.size()));
  close_or_throw(out, shown(name));
}

void ResultDirectory::replace(std::string_view name, std::string_view text) const {
  const std::string next = std::string(name) + ".next";
  std::error_code error;
  try {
    write(next, text);
  } catch (const OutputError&) {
    fs::remove(place(next), error);
    throw;
  }
  fs::rename(place(next), place(name), error);
  if (error)
    throw OutputError{ErrorCode::cannot_write, shown(name) + ": cannot write: " + error.message()};
}

void ResultDirectory::rename(std::string_view from, std::string_view to) const {
  std::error_code error;
  fs::rename(place(from), place(to), error);
  if (error) throw cannot_create(shown(to), error.message());
}

void ResultDirectory::copy(const std::string& from, std::string_view name) const {
  const std::string where = place(name);
  std::error_code error;
  fs::copy(from, where, fs::copy_options::recursive, error);
  if (error) {
    throw OutputError{ErrorCode::cannot_write,
                      formatted("{}: cannot copy {}: {}", shown(name), from, error.message())};
  }
}

std::vector<std::string> ResultDirectory::leftovers() const {
  std::vector<std::string> found;
  for (const Leftover& each : leftovers_of(beside_)) {
    if (each.maker != Leftover::Maker::alive && each.path != scratch_) found.push_back(each.path);
  }
  return found;
}

bool ResultDirectory::take_over(const std::string& leftover,
                                const std::vector<std::string_view>& files) {
  bool held_by_other = false;
  const int lock = lock_file((fs::path(leftover) / manifest_file).string(), held_by_other);
  if (lock < 0) return false;
  std::error_code error;
  fs::remove_all(scratch_, error);
  unlock(lock_);
  lock_ = lock;
  scratch_ = leftover;
  kept_ = true;
  std::vector<fs::path> others;
  for (const fs::directory_entry& each : fs::directory_iterator(scratch_, error)) {
    const std::string name = each.path().filename().string();
    const bool wanted =
        name == manifest_file || std::find(files.begin(), files.end(), name) != files.end();
    if (!wanted) others.push_back(each.path());
  }
  for (const fs::path& each : others) fs::remove_all(each, error);
  return true;
}

void ResultDirectory::remove_leftover(const std::string& leftover) const {
  std::error_code error;
  for (const Leftover& each : leftovers_of(beside_)) {
    if (each.path != leftover || each.maker != Leftover::Maker::ended) continue;
    bool held_by_other = false;
    const int lock = lock_file((fs::path(leftover) / manifest_file).string(), held_by_other);
    if (!held_by_other && is_marked(leftover)) fs::remove_all(leftover, error);
    fs::remove(leftover, error);  // a process may have ended before it made its manifest
    unlock(lock);
  }
}

// Hard links cost no space, and leave the previous result whole until the new one has its place.
void ResultDirectory::link_or_copy(const std::string& from, const std::string& name) const {
  using enum fs::copy_options;
  std::error_code error;
  fs::copy(from, place(name), recursive | skip_symlinks | create_hard_links, error);
  if (!error) return;
  fs::remove_all(place(name), error);
  fs::copy(from, place(name), recursive | skip_symlinks, error);
  if (error) throw cannot_create(path_, "cannot keep " + from + ": " + error.message());
}

void ResultDirectory::take_in_previous() {
  const bool is_kept = keeps_previous_ || has_other_failure(target_, scratch_);
  const std::string folder = next_earlier_name(target_);
  for (const std::string& name : content()) {
    if (name == earlier_folder) link_or_copy(target_ + "/" + name, name);
  }
  for (const std::string& name : content()) {
    if (!is_kept || name == earlier_folder) continue;
    link_or_copy(target_ + "/" + name, folder + "/" + name);
    previous_ = shown(folder);
  }
}

void ResultDirectory::commit(std::string_view manifest, std::string_view except) {
  // Overwrite in place: the lock is on this file, and the disk may have no room for a new one.
  const std::string marker = place(manifest_file);
  std::ofstream out(marker, std::ios::binary | std::ios::in | std::ios::out);
  out.write(manifest.data(), static_cast<std::streamsize>(manifest.size()));
  close_or_throw(out, shown(manifest_file));
  std::error_code error;
  fs::resize_file(marker, manifest.size(), error);
  // A sweep resumes from the file `except`, so that file stays for as long as an error may come.
  const auto finish = [&] {
    if (!except.empty()) fs::remove(place(except), error);
  };
  // This rename fails if another process has just put its own result there.
  if (!fs::exists(target_, error)) {
    finish();
    fs::rename(scratch_, target_, error);
    committed_ = !error;
  }
  if (!committed_) {
    // Processes replace a result one after the other, so each sees the failures of the last.
    lock_of_previous_ = await_lock(target_ + "/" + std::string(manifest_file));
    try {
      check_place();
      take_in_previous();
    } catch (OutputError& refusal) {
      keep();
      refusal.sentence += "; the results are in " + scratch_;
      throw;
    }
    finish();
    beside_ == target_ ? replace_folder() : move_content();
  }
  unlock(std::exchange(lock_, -1));
  unlock(std::exchange(lock_of_previous_, -1));
}

void ResultDirectory::replace_folder() {
  std::error_code error;
  const fs::file_status before = fs::status(target_, error);
  if (fs::exists(before)) fs::permissions(scratch_, before.permissions(), error);
  // Without file locks, another process may put its own result there at the same moment.
  for (int attempt = 0; attempt < 10 && !committed_; ++attempt) {
    if (exchange_names(scratch_, target_)) {
      committed_ = true;
      fs::remove_all(scratch_, error);  // now holds the previous results
      return;
    }
    // Nothing is there yet, or this file system cannot exchange names.
    const std::string old = scratch_ + "-old";
    std::error_code ignored;
    fs::rename(target_, old, ignored);
    fs::rename(scratch_, target_, error);
    if (error) fs::rename(old, target_, ignored);
    committed_ = !error;
    if (committed_) fs::remove_all(old, ignored);
  }
  if (committed_) return;
  keep();
  throw cannot_create(path_, error.message() + "; the results are in " + scratch_);
}

void ResultDirectory::move_content() {
  const std::string old = scratch_ + "-old";
  std::error_code error;
  fs::create_directory(old, error);
  const auto move_all = [&](std::vector<std::string> names, const fs::path& from,
                            const fs::path& to, bool manifest_first) {
    std::stable_partition(names.begin(), names.end(), [&](const std::string& name) {
      return (name == manifest_file) == manifest_first;
    });
    for (const std::string& name : names) {
      if (!error) fs::rename(from / name, to / name, error);
    }
  };
  move_all(content(), target_, old, true);
  move_all(names_in(scratch_), scratch_, target_, false);
  committed_ = !error;
  if (error) {
    keep();
    throw cannot_create(path_, error.message() + "; the results are in " + scratch_);
  }
  fs::remove_all(old, error);
  fs::remove_all(scratch_, error);
}

void point_at(const std::string& name, const std::string& target) {
  std::error_code error;
  const fs::file_type there = fs::symlink_status(name, error).type();
  if (there != fs::file_type::not_found && there != fs::file_type::symlink) return;
  const std::string next = name + ".tmp-" + process_name();
  fs::remove(next, error);
  fs::create_symlink(target, next, error);
  if (!error) fs::rename(next, name, error);
  if (error) fs::remove(next, error);
}

namespace {

// The tables for plots, if the run has data for them.
void write_series(const EndpointLoad& spread, const RunOutcome& outcome,
                  const ResultDirectory& directory, const std::string& prefix) {
  const auto table = [&](std::string_view name, std::string_view columns, const std::string& rows) {
    if (!rows.empty()) directory.write(prefix + std::string(name), std::string(columns) + rows);
  };
  table("latency.csv", latency_columns, latency_rows(outcome.metrics.requests));
  std::string selected;
  for (const auto& [tags, requests] : outcome.metrics.selected)
    selected += selection_rows(tags, requests);
  table("selections.csv", selection_columns, selected);
  table("elections.csv", histogram_columns, histogram_rows(outcome.service.failovers));
  if (!outcome.service.tiers.empty())
    directory.write(prefix + "tiers.csv", table_csv(tier_intervals(outcome.service.tiers)));
  if (!spread.heard_any()) return;
  directory.write(prefix + "endpoints.csv", spread.endpoints_csv(outcome.ended));
  directory.write(prefix + "queue.csv", spread.queue_csv(outcome.ended));
}

// Returns the options for a repeat of the run that `first` has recorded only in part.
RecordingOptions around_faults(RecordingOptions options, const Recording& first, Verdict verdict) {
  const TraceSurvey& survey = first.trace().survey();
  std::optional<std::uint64_t> violation;
  if (verdict == Verdict::violated) violation = survey.records();  // Most violations end their run.
  options.selection = survey.around_faults(first.trace_cap(), violation);
  options.is_repeat = true;
  return options;
}

// Returns whether the reruns have ended. A partial result does without those that are cancelled.
template <class Reruns>
bool try_reruns(const RecordOptions& options, const Reruns& reruns) try {
  reruns();
  return true;
} catch (const Cancelled&) {
  if (!options.keeps_partial_result) throw;
  return false;
}

void write_violation(const Scenario& scenario, const RecordedRun& recorded,
                     const ResultDirectory& directory, const std::string& prefix) {
  if (recorded.story) {
    directory.write(prefix + "violation.md", violation_md(scenario, *recorded.story));
    directory.write(prefix + "story.json", to_json(*recorded.story) + "\n");
  }
  const Story* story = recorded.story ? &*recorded.story : nullptr;
  directory.write(prefix + "repro.json", repro_json(scenario, recorded.outcome, story));
}

RunDemands demands_for(const Scenario& scenario, const RecordOptions& options) {
  RunDemands demands = demands_of(scenario);
  demands.checks = options.check;
  demands.expects_violation = options.expects_violation;
  return demands;
}

void note_cut_history(const Recording& recording, RunOutcome& outcome) {
  const std::optional<Time> at = recording.history_cut_at();
  if (!at) return;
  const std::string text = formatted(
      "history.jsonl has reached {} MB at {}, and ends there; the checks and the "
      "metrics cover the whole run, and --trace full writes the whole history",
      max_history_bytes / 1'000'000, to_brief_text(*at));
  outcome.notes.push_back(Note("history_cut_short", text).with("at", *at));
}

void write_trace(const TraceSink& trace, const ResultDirectory& directory,
                 const std::string& name) {
  std::ofstream file = directory.open(name);
  trace.write(file);
  close_or_throw(file, directory.shown(name));
}

Claim broken_determinism() {
  return {ClaimKind::determinism, "deterministic", ClaimState::broken,
          Note("not_deterministic", "a second run has differed")};
}

}  // namespace

std::string program_log_in(const std::string& folder) {
  const std::string path = folder + "/program.log";
  std::error_code ignored;
  return fs::exists(path, ignored) ? path : "";
}

// A history is judged after the run, so its violation may lie before the last records, or too early
// among them to show its causes.
static bool is_before_last_records(const Story& story, const Recording& recording,
                                   const RunOutcome& outcome) {
  return story.at - recording.packed().last_window_start() < outcome.ended - story.at;
}

RecordedRun record_run(const Scenario& scenario, const RecordOptions& options,
                       const ResultDirectory& directory, const std::string& prefix) {
  const RecordingOptions& wanted = options.recording;
  const bool with_history = wanted.trace != TraceLevel::none;
  std::ofstream history;
  if (with_history) history = directory.open(prefix + "history.jsonl");
  Recording recording(wanted, with_history ? &history : nullptr);
  RecordedRun result;
  Scenario heard = scenario;
  const std::unique_ptr<ProgramLog> exchanges = programs().listen(heard);
  std::optional<StoryBuilder> teller;
  const RunDemands demands = demands_for(scenario, options);
  const auto record = [&](const Scenario& which, Recording& into, bool tells) {
    const bool is_first_run = &into == &recording;
    std::optional<RecorderPair> both;
    Recorder* recorder = &into;
    if (tells) recorder = &both.emplace(into, teller.emplace(scenario));
    return run(which, demands,
               {.recorder = recorder,
                .progress = wanted.progress,
                .finds_outage_causes = is_first_run && wanted.page && demands.stands_alone,
                .keeps_partial_result = is_first_run && options.keeps_partial_result});
  };
  result.outcome = record(with_history ? heard : scenario, recording, options.is_violated);
  recording.finish();
  note_cut_history(recording, result.outcome);
  const bool exceeds_cap = with_history && recording.trace().left_out() > 0;
  const bool lacks_story = result.outcome.verdict == Verdict::violated && !teller;
  Recording repeat(exceeds_cap ? around_faults(wanted, recording, result.outcome.verdict)
                               : RecordingOptions{.trace = TraceLevel::none, .is_repeat = true});
  const bool is_recorded_fully = try_reruns(options, [&] {
    if (exceeds_cap || lacks_story)
      result.diverged =
          record(scenario, repeat, lacks_story).fingerprint != result.outcome.fingerprint;
  });
  if (result.diverged) result.outcome.claims.push_back(broken_determinism());
  const Recording& last = exceeds_cap && is_recorded_fully ? repeat : recording;
  const TraceSink& kept = last.trace();
  if (with_history) {
    close_or_throw(history, directory.shown(prefix + "history.jsonl"));
    write_trace(kept, directory, prefix + "trace.jsonl");
  }
  if (const std::string log = exchanges->text(); !log.empty())
    directory.write(prefix + "program.log", log);
  for (const auto& [node, log] : recording.logs()) directory.write(prefix + node + ".log", log);
  directory.write(prefix + "metrics.csv", recording.metrics_csv());
  write_series(recording.spread(), result.outcome, directory, prefix);
  directory.write(prefix + "scenario.resolved.json", resolved_json(scenario));
  result.summary = summary_json(scenario, result.outcome, with_history ? &kept : nullptr);
  directory.write(prefix + "summary.json", result.summary);
  if (result.outcome.verdict == Verdict::violated) {
    if (is_recorded_fully && !result.diverged)
      try_reruns(options, [&] { result.story = teller->tell(result.outcome); });
    write_violation(scenario, result, directory, prefix);
  }
  if (!wanted.page) return result;

  const Story* story = result.story ? &*result.story : nullptr;
  const bool too_early =
      exceeds_cap && story != nullptr && is_before_last_records(*story, last, result.outcome);
  if (!too_early || result.diverged || !try_reruns(options, [&] {
        result.page = page_run_around(scenario, demands, story, {}, wanted);
      }))
    result.page = page_run(scenario, result.outcome, story, last);
  result.page.is_shrunk = options.is_shrunk;
  directory.write(prefix + "report.html", run_page({&result.page}, invocation()));
  return result;
}

}  // namespace ballast
