#include "sim/replay/evidence.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <optional>

#include "sim/output/files/manifest.h"
#include "sim/output/files/results.h"
#include "sim/scenario/json.h"
#include "sim/scenario/programs.h"
#include "sim/trials/seeds.h"

namespace ballast {
namespace {

namespace fs = std::filesystem;

constexpr std::array<std::string_view, 2> evidence_files{"trace.jsonl", "history.jsonl"};

std::optional<StoredDocument> document_in(const std::string& file) {
  const FileText content = read_file(file, result_file_bytes);
  if (content.status != FileStatus::complete) return std::nullopt;
  Problems problems;
  return parse_stored(content.text, file, problems);
}

// Whether the scenario would start a program that a reader of the repro.json has not seen.
bool hides_program(const Value& scenario, const std::string& repro_file) {
  if (!names_program(scenario)) return false;
  const std::optional<StoredDocument> repro = document_in(repro_file);
  if (!repro) return false;
  const Value* seen = repro->value.find("scenario");
  if (seen != nullptr) seen = seen->find("nodes");
  return seen == nullptr || to_json(*seen) != to_json(*scenario.find("nodes"));
}

// Reads the recording options from the header of a trace, falling back to the defaults.
RecordingOptions recording_of(const std::string& trace) {
  RecordingOptions options;
  options.page = false;
  std::error_code ignored;
  if (!fs::is_regular_file(trace, ignored)) return options;
  std::ifstream in(trace, std::ios::binary);
  std::string line;
  std::getline(in, line);
  Problems problems;
  const std::optional<Value> header = parse_json(line, trace, problems);
  if (!header || !header->is(Value::Kind::object)) return options;
  const auto text_of = [&](std::string_view name) {
    const Value* const member = header->find(name);
    return member == nullptr ? std::string() : member->text;
  };
  const auto names = enumerators(TraceLevel{});
  const auto level = std::find(names.begin(), names.end(), text_of("level"));
  if (level != names.end()) options.trace = static_cast<TraceLevel>(level - names.begin());
  options.trace_cap = parse_seed(text_of("records")).value_or(0);
  return options;
}

// A program's last words may hold the real time or an address, as those of Go's log.Fatal do.
std::string_view before_last_words(std::string_view line) {
  constexpr std::string_view opening = R"("what":"assertion_failed","code":"program_ended")";
  const std::size_t at = line.find(opening);
  return at == std::string_view::npos ? line : line.substr(0, at + opening.size());
}

// Returns the number of the first line that differs, or 0.
std::uint64_t first_difference(std::istream& a, const std::string& other) {
  std::ifstream b(other, std::ios::binary);
  std::string line_of_a;
  std::string line_of_b;
  for (std::uint64_t line = 1;; ++line) {
    const bool more = static_cast<bool>(std::getline(a, line_of_a));
    if (more != static_cast<bool>(std::getline(b, line_of_b))) return line;
    if (!more) return 0;
    // The files may differ only in the final newline.
    if (before_last_words(line_of_a) != before_last_words(line_of_b) || a.eof() != b.eof())
      return line;
  }
}

}  // namespace

std::vector<Altered> find_altered(const std::string& directory) {
  std::vector<Altered> altered;
  const auto there = [&](std::string_view file) { return (fs::path(directory) / file).string(); };
  std::error_code ignored;
  const bool any = std::any_of(evidence_files.begin(), evidence_files.end(), [&](auto file) {
    return fs::is_regular_file(there(file), ignored);
  });
  if (!any) return altered;
  const std::string resolved = "scenario.resolved.json";
  std::optional<StoredDocument> stored = document_in(there(resolved));
  if (!stored) return altered;
  Value* const value = &stored->value;
  if (hides_program(*value, there("repro.json")))
    return {{resolved, value->find("nodes")->at.line}};
  if (const std::optional<StoredDocument> summary = document_in(there("summary.json"))) {
    if (const Value* trial = summary->value.find("trial_start"))
      *value = with_search_paths(*value, *trial);
  }
  Problems problems;
  programs().locate(*value, there(resolved), problems);
  const std::optional<Scenario> scenario = read_scenario(*value, problems);
  if (!scenario || !problems.empty()) return altered;
  const fs::path place = fs::temp_directory_path(ignored) / "ballast-replay";
  const ResultDirectory again(place.string());  // never committed, so it is deleted
  record_run(*scenario, {recording_of(there("trace.jsonl"))}, again);
  for (const std::string_view file : evidence_files) {
    if (!fs::is_regular_file(there(file), ignored)) continue;
    const std::unique_ptr<std::istream> lines = open_to_compare(there(file), again.place(file));
    if (lines == nullptr) {
      altered.push_back({std::string(file), 0});
      continue;
    }
    const std::uint64_t line = first_difference(*lines, again.place(file));
    if (line > 0) altered.push_back({std::string(file), line});
  }
  return altered;
}

}  // namespace ballast
