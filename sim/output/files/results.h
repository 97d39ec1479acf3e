// A directory of results, which appears atomically.
#pragma once

#include <iosfwd>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/output/files/output.h"
#include "sim/output/page/page.h"
#include "sim/output/record/recording.h"
#include "sim/output/story/story.h"
#include "sim/run/run.h"

namespace ballast {

// Files are written to a temporary folder, which commit() renames. An existing directory is
// replaced only if its manifest says that Ballast wrote it and it holds no files of the user. A
// symbolic link is followed. Without commit() or keep(), nothing stays. All members throw
// OutputError.
class ResultDirectory {
 public:
  // `inputs`: the files and folders that the command reads, which must not be replaced.
  explicit ResultDirectory(std::string path, std::vector<std::string> inputs = {});
  ResultDirectory(const ResultDirectory&) = delete;
  ResultDirectory& operator=(const ResultDirectory&) = delete;
  ~ResultDirectory();

  const std::string& path() const { return path_; }
  // The path for a file of this name before commit(). Creates missing folders.
  std::string place(std::string_view name) const;
  // The final path of that file, for error messages.
  std::string shown(std::string_view name) const { return path_ + "/" + std::string(name); }
  std::ofstream open(std::string_view name) const;
  void write(std::string_view name, std::string_view text) const;
  // Replaces a file, and keeps the old content if the disk is full.
  void replace(std::string_view name, std::string_view text) const;
  // Copies a file or folder from elsewhere.
  void copy(const std::string& from, std::string_view name) const;
  // Gives a file or folder another name within the directory.
  void rename(std::string_view from, std::string_view to) const;
  // Moves everything to its place, with the manifest and without the file `except`.
  // The previous result is kept if it has a failure that this one lacks; see earlier.h.
  void commit(std::string_view manifest, std::string_view except = {});
  // Makes commit() keep the previous result even if that has no such failure.
  void keep_previous() { keeps_previous_ = true; }
  // After commit(): the path of the previous result; empty if it was not kept.
  const std::string& previous() const { return previous_; }

  // Sets whether the temporary folder survives if commit() is never called.
  void keep(bool kept = true) { kept_ = kept; }
  // The temporary folders that other processes kept or left behind, except those still in use.
  std::vector<std::string> leftovers() const;
  // Takes over such a folder, and keeps only the named files. Returns false if another process has
  // taken it.
  bool take_over(const std::string& leftover, const std::vector<std::string_view>& files);
  // Removes such a folder, if it is certain that its process has ended.
  void remove_leftover(const std::string& leftover) const;

 private:
  void check_place() const;
  std::vector<std::string> content() const;  // the names that commit() replaces
  // Adds the earlier results, and the previous one if it must be kept, to the temporary folder.
  void take_in_previous();
  void link_or_copy(const std::string& from, const std::string& name) const;
  void replace_folder();
  // Fills a folder that cannot be renamed. Removes its manifest first and writes the new one last.
  void move_content();
  void make_scratch();
  void mark();

  std::string path_;
  std::string target_;  // where the path leads
  std::string beside_;  // the same, or a name in it if it can only be filled
  std::string scratch_;
  std::vector<std::string> inputs_;
  std::string previous_;
  int lock_ = -1;
  int lock_of_previous_ = -1;
  bool keeps_previous_ = false;
  bool kept_ = false;
  bool committed_ = false;
};

// Points the link `name` at `target`, which is relative to the folder of the link. Does nothing if
// links are not supported or the name is taken.
void point_at(const std::string& name, const std::string& target);

struct RecordOptions {
  RecordingOptions recording;
  bool check = true;
  bool expects_violation = false;
  // Whether to write what is known if the work is cancelled: the run so far, and perhaps no story.
  // Otherwise record_run() throws Cancelled.
  bool keeps_partial_result = false;
  bool is_violated = false;  // as an earlier run has shown
  bool is_shrunk = false;    // The page then says so, and links to the original.
};

// The path of program.log in a finished result; empty if it has none.
std::string program_log_in(const std::string& folder);

// A recorded run. A second run is needed for the story of an unexpected violation, or for a trace
// that exceeds its cap. If that run differs, the simulation is not deterministic, which is worse
// than any violation.
struct RecordedRun {
  RunOutcome outcome;
  std::optional<Story> story;
  bool diverged = false;
  std::string summary;  // as written to summary.json
  PageRun page;         // as written to report.html
};

// Runs the scenario and writes all files of a run but manifest.json below `prefix` (empty, or a
// folder ending in "/") of the directory.
RecordedRun record_run(const Scenario& scenario, const RecordOptions& options,
                       const ResultDirectory& directory, const std::string& prefix = {});

}  // namespace ballast
