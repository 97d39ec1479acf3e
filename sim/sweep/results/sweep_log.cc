#include "sim/sweep/results/sweep_log.h"

#include <filesystem>
#include <vector>

#include "sim/base/escape.h"
#include "sim/scenario/json.h"

namespace ballast {
namespace {

namespace fs = std::filesystem;

// The text of the part in a folder; empty if there is none.
std::string part_text_in(const std::string& folder) {
  if (!link_error_inside(folder).empty()) return {};
  return read_file(folder + "/" + std::string(part_file), result_file_bytes).text;
}

std::optional<SweepPart> part_in(const std::string& folder) {
  Problems ignored;
  return read_part(part_text_in(folder), folder, ignored);
}

std::vector<std::string> folders_with_checkpoints(const ResultDirectory& directory) {
  std::vector<std::string> folders = directory.leftovers();
  folders.push_back(directory.path());
  return folders;
}

// Whether runs.csv holds all rows that the checkpoint counts.
bool has_checkpointed_rows(const std::string& folder, const SweepPart& part) {
  RowReader reader(folder);
  std::uint64_t bytes = 0;
  std::uint64_t lines = 0;
  for (std::string row; bytes < part.bytes && reader.next(row); ++lines) bytes += row.size();
  return bytes == part.bytes && lines > 0 && lines - 1 == part.rows;  // One is the header.
}

}  // namespace

RowReader::RowReader(const std::string& folder) {
  const fs::path file = fs::path(folder) / rows_file;
  std::error_code ignored;
  // A named pipe without a writer would keep open() waiting.
  if (fs::is_regular_file(file, ignored)) in_.open(file, std::ios::binary);
}

bool RowReader::next(std::string& row) {
  if (!std::getline(in_, row) || in_.eof()) return false;
  row += '\n';
  return true;
}

std::optional<SweepCheckpoint> find_checkpoint(const ResultDirectory& directory,
                                               const SweepPlan& plan, const Shard& shard) {
  std::optional<SweepCheckpoint> best;
  for (const std::string& folder : folders_with_checkpoints(directory)) {
    std::optional<SweepPart> part = part_in(folder);
    if (!part || part->shard != shard || plan_json(part->plan) != plan_json(plan)) continue;
    if (best && part->rows <= best->part.rows) continue;
    if (has_checkpointed_rows(folder, *part)) best = SweepCheckpoint{std::move(*part), folder};
  }
  return best;
}

void refuse_checkpoint_of_other_version(const ResultDirectory& directory) {
  for (const std::string& folder : folders_with_checkpoints(directory)) {
    const std::string refusal = refusal_of_other_version(part_text_in(folder));
    if (refusal.empty()) continue;
    throw input_error(
        ErrorCode::unsupported,
        formatted("{}: {}. Sweep without --resume to start over", visible(folder), refusal),
        ExitCode::invalid_scenario, "ballast sweep");
  }
}

void remove_checkpoints(const ResultDirectory& directory, const SweepPlan& plan,
                        const Shard& shard) {
  for (const std::string& folder : directory.leftovers()) {
    std::optional<SweepPart> part = part_in(folder);
    if (!part || part->shard != shard) continue;
    part->plan.tool = plan.tool;
    part->plan.build = plan.build;
    if (plan_json(part->plan) == plan_json(plan)) directory.remove_leftover(folder);
  }
}

bool was_interrupted(const std::string& folder) {
  const std::optional<SweepPart> part = part_in(folder);
  return part && part->ended == SweepEnd::interrupted;
}

SweepLog::SweepLog(ResultDirectory& directory, SweepPart& part,
                   const std::optional<SweepCheckpoint>& checkpoint)
    : directory_(directory), part_(part) {
  if (checkpoint) {
    const std::string rows(rows_file);
    // Copy from a committed result, which must stay intact until the new one replaces it.
    if (checkpoint->folder == directory.path() ||
        !directory.take_over(checkpoint->folder, {rows_file, part_file})) {
      directory.copy(checkpoint->folder + "/" + rows, rows);
    }
    std::error_code error;
    fs::resize_file(directory.place(rows), part.bytes, error);
    if (error)
      throw OutputError{ErrorCode::cannot_write, directory.shown(rows) + ": " + error.message()};
    rows_stream_.open(directory.place(rows), std::ios::binary | std::ios::app);
  } else {
    rows_stream_ = directory.open(rows_file);
    part_.bytes = 0;
    append(csv_header(part_.plan));
  }
  save();
  directory.keep();
}

void SweepLog::append(std::string_view row) {
  rows_stream_.write(row.data(), static_cast<std::streamsize>(row.size()));
  throw_if_write_failed();
  part_.bytes += row.size();
}

void SweepLog::throw_if_write_failed() {
  if (!rows_stream_) close_or_throw(rows_stream_, directory_.shown(rows_file));
}

void SweepLog::save() {
  rows_stream_.flush();
  throw_if_write_failed();
  directory_.replace(part_file, part_json(part_));
  saved_rows_ = part_.rows;
}

void SweepLog::close() {
  save();
  close_or_throw(rows_stream_, directory_.shown(rows_file));
}

}  // namespace ballast
