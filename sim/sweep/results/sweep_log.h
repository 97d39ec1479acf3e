// Writes the rows of a sweep so that Ctrl-C, `kill -9` or a full disk loses about a second of work.
// runs.csv is append-only. part.json is a periodic checkpoint that holds the valid length of
// runs.csv; a resumed sweep truncates the file to that length.
#pragma once

#include <fstream>
#include <optional>
#include <string>
#include <string_view>

#include "sim/output/files/results.h"
#include "sim/sweep/part.h"

namespace ballast {

constexpr std::string_view rows_file = "runs.csv";

// Reads runs.csv in a folder. A file that is missing or cannot be read has no rows.
class RowReader {
 public:
  explicit RowReader(const std::string& folder);
  // Reads a row with its newline. Returns false at the end of the file or at a torn row.
  bool next(std::string& row);

 private:
  std::ifstream in_;
};

// The saved state of an earlier process, in the result directory or in a leftover folder beside it.
struct SweepCheckpoint {
  SweepPart part;
  std::string folder;  // Its runs.csv is valid up to part.bytes.
};
// Returns the checkpoint with the most rows. Ignores the folders of running processes.
std::optional<SweepCheckpoint> find_checkpoint(const ResultDirectory& directory,
                                               const SweepPlan& plan, const Shard& shard);

// Throws InputError if one of those folders has a part that another version has written.
void refuse_checkpoint_of_other_version(const ResultDirectory& directory);

// Removes the leftover folders of this sweep and shard, including those of other builds.
void remove_checkpoints(const ResultDirectory& directory, const SweepPlan& plan,
                        const Shard& shard);

// Whether the folder holds the result of a sweep that was interrupted.
bool was_interrupted(const std::string& folder);

// Writes into an uncommitted ResultDirectory and marks it to be kept. All members throw
// OutputError. Only one thread at a time may call them.
class SweepLog {
 public:
  // Starts a new runs.csv, or continues the file of the checkpoint.
  SweepLog(ResultDirectory& directory, SweepPart& part,
           const std::optional<SweepCheckpoint>& checkpoint);

  void append(std::string_view row);
  // Writes a checkpoint: flushes the rows and replaces part.json.
  void save();
  // Writes the final checkpoint and closes runs.csv.
  void close();
  // Returns the number of rows in the last checkpoint.
  std::uint64_t saved_rows() const { return saved_rows_; }

 private:
  void throw_if_write_failed();

  const ResultDirectory& directory_;
  SweepPart& part_;
  std::ofstream rows_stream_;
  std::uint64_t saved_rows_ = 0;
};

}  // namespace ballast
