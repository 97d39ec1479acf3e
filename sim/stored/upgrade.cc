#include "sim/stored/upgrade.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <span>
#include <sstream>
#include <utility>

#include "sim/base/escape.h"
#include "sim/base/sentence.h"
#include "sim/base/text.h"
#include "sim/scenario/json.h"
#include "sim/stored/edit.h"
#include "sim/stored/migration.h"
#include "sim/stored/table.h"

namespace ballast {
namespace stored {

const std::vector<FormatStep>& steps() {
  static const std::vector<FormatStep> all{
      {{0, 2}, {.run = 2, .repro = 1, .trace = 3, .sweep = 2}, {}},
      {{0, 2}, {.run = 3, .repro = 1, .trace = 5, .sweep = 3}, migrations_within_0_2()},
      {{0, 3}, {.run = 3, .repro = 1, .trace = 6, .sweep = 3}, migrations_to_0_3()},
      {{0, 4}, {.run = 3, .repro = 1, .trace = 8, .sweep = 4}, migrations_to_0_4()},
      {{0, 4}, {.run = 4, .repro = 2, .trace = 8, .sweep = 5}, migrations_within_0_4()},
      {{0, 4}, {.run = 5, .repro = 3, .trace = 8, .sweep = 6}, migrations_to_ready_clients()},
      {{0, 4}, {.run = 5, .repro = 3, .trace = 8, .sweep = 7}, migrations_to_one_engine()},
      {{0, 4}, {.run = 6, .repro = 4, .trace = 8, .sweep = 8}, migrations_to_small_runs()}};
  return all;
}

void StoredFile::replaced(std::string_view old_setting, std::string_view successor) {
  const Note note("setting_replaced",
                  formatted("this version has no {}, and puts {} in its place, which is not quite "
                            "the same",
                            old_setting, successor));
  if (std::ranges::count(replacements, note) == 0) replacements.push_back(note);
}

namespace {

namespace fs = std::filesystem;

// --- The age of a file ---------------------------------------------------------------------------

using FormatOfKind = std::uint64_t StoredFormats::*;

// A file that names no version counts as one of the newest that has its format.
Version version_of(std::string_view tool) {
  constexpr Version newest{~std::uint64_t{0}, 0};
  if (take_until(tool, ' ') != "ballast") return newest;
  Version version;
  for (std::uint64_t* number : {&version.major, &version.minor}) {
    const std::string_view digits = take_until(tool, '.');
    if (std::from_chars(digits.begin(), digits.end(), *number).ec != std::errc{}) return newest;
  }
  return version;
}

// Returns the steps that lie between a file and the present. Some versions have changed a file
// without raising its format, so the version decides among the steps of one format. A file that
// fits several steps belongs to the first of them.
std::span<const FormatStep> steps_after(FormatOfKind kind, const Value& header,
                                        std::string_view tool) {
  const std::pair age(read_at(header, "format", present_formats.*kind), version_of(tool));
  const auto age_of = [&](const FormatStep& step) {
    return std::pair(step.formats.*kind, step.version);
  };
  auto own = steps().begin();
  for (auto each = own; each != steps().end(); ++each) {
    if (age_of(*each) <= age && age_of(*each) > age_of(*own)) own = each;
  }
  if (age_of(*own) == age_of(steps().back())) return {};
  return {std::next(own), steps().end()};
}

// Says what a JSON file is, and which steps it lacks.
struct Identity {
  Part part = Part::scenario;
  FormatOfKind format = nullptr;  // null if the file has no member "format"
  std::span<const FormatStep> steps = {};
};

Identity with_format(Part part, FormatOfKind format, const Value& document) {
  return {part, format, steps_after(format, document, text_at(document, "tool"))};
}

// The summaries of curves and comparisons once had no format, and their members then tell their
// age.
Identity identify_summary(Value& summary) {
  if (summary.find("fingerprint") != nullptr)
    return with_format(Part::run_summary, &StoredFormats::run, summary);
  const auto has = [&](std::string_view key) { return summary.find(key) != nullptr; };
  const Part part = has("lines")                                     ? Part::curve_summary
                    : has("path") || has("choice") || !has("format") ? Part::comparison_summary
                                                                     : Part::sweep_summary;
  if (has("format")) return with_format(part, &StoredFormats::sweep, summary);
  const auto is_text = [](const Value* each) { return each->is(Value::Kind::string); };
  const bool has_old_lists = !all_at(summary, "lines.*.points").empty() ||
                             std::ranges::any_of(all_at(summary, "warnings.*"), is_text);
  // These are the numbers of the steps that follow the early 0.2.0, the later one, and the early
  // 0.4.0.
  constexpr std::size_t after_early_0_2 = 1;
  constexpr std::size_t after_0_2 = 2;
  constexpr std::size_t after_early_0_4 = 4;
  std::size_t first_missing = has_old_lists ? after_0_2 : after_early_0_4;
  if (summary.find("asked_metrics") == nullptr) first_missing = after_early_0_2;
  return {part, nullptr, std::span(steps()).subspan(first_missing)};
}

bool is_repro(const Value& document) {
  const Value* const scenario = document.find("scenario");
  return scenario != nullptr && scenario->is(Value::Kind::object);
}

FileText text_without_link(const std::string& file) {
  const std::string link = link_error(file);
  return link.empty() ? read_file(file, result_file_bytes)
                      : FileText{FileStatus::unreadable, {}, link};
}

// Returns null if the file is missing or unreadable.
Value document_beside(const std::string& file, std::string_view name) {
  return json(text_without_link(fs::path(file).replace_filename(name)).text);
}

// Returns the steps that the folder of a result lacks.
std::span<const FormatStep> steps_of_folder(const std::string& file) {
  if (Value summary = document_beside(file, "summary.json"); summary.is(Value::Kind::object))
    return identify_summary(summary).steps;
  const Value part = document_beside(file, "part.json");
  if (const Value* const plan = part.find("plan"))
    return steps_after(&StoredFormats::sweep, part, text_at(*plan, "tool"));
  return steps_after(&StoredFormats::repro, {},
                     text_at(document_beside(file, "manifest.json"), "tool"));
}

Identity identify(Value& document, const std::string& file, std::string_view text) {
  if (is_repro(document)) return with_format(Part::repro, &StoredFormats::repro, document);
  if (fs::path(file).filename() == "summary.json") return identify_summary(document);
  if (!is_stored_scenario(file, text)) return {};
  if (file.ends_with("scenario.resolved.json")) return {.steps = steps_of_folder(file)};
  // A shrunk scenario may be younger than its folder, so its own repro.json tells its age.
  const Value repro = document_beside(file, fs::path(file).stem().string() + ".repro.json");
  return {.steps = with_format(Part::repro, &StoredFormats::repro, repro).steps};
}

// --- Upgrading -----------------------------------------------------------------------------------

bool changes(Part part, std::span<const FormatStep> missing) {
  return std::ranges::any_of(missing, [&](const FormatStep& step) {
    return std::ranges::count(step.migrations, part, &Migration::part) > 0;
  });
}

void migrate(Part part, std::span<const FormatStep> missing, Value& value, StoredFile& file) {
  for (const FormatStep& step : missing) {
    for (const Migration& migration : step.migrations) {
      if (migration.part == part) migration.apply(value, file);
    }
  }
}

// Gives a file the present format. Returns false, with a problem, if its own is a later one.
bool take_present_format(Value& header, FormatOfKind kind, Problems& problems) {
  const std::uint64_t format = read_at(header, "format", std::uint64_t{0});
  if (format > present_formats.*kind) {
    const std::string tool = text_at(header, "tool");
    problems.add(ErrorCode::unsupported, header.find("format")->at,
                 formatted("the file has format {}, and this version reads those up to {}; use {}",
                           format, present_formats.*kind,
                           tool.empty() ? "the version that has written it" : in_quotes(tool)));
    return false;
  }
  if (format > 0) put(header, "format", json(std::to_string(present_formats.*kind)));
  return true;
}

std::string required_text(const std::string& file) {
  FileText content = text_without_link(file);
  if (content.status != FileStatus::complete) throw content.to_error(file);
  return std::move(content.text);
}

// A line that is no JSON stays as it is, and its reader reports it.
StoredText upgraded_trace(std::string text, const std::string& path) {
  std::string_view rest = text;
  Problems problems;
  std::optional<Value> header = parse_json(take_line(rest), path, problems);
  if (!header) return {std::move(text)};
  const std::span<const FormatStep> missing = steps_after(&StoredFormats::trace, *header, "");
  if (!take_present_format(*header, &StoredFormats::trace, problems)) throw problems.to_error();
  if (missing.empty()) return {std::move(text)};
  StoredFile file{path};
  StoredText present{.text = to_json(*header) + "\n", .was_older = true};
  if (!changes(Part::trace_record, missing)) present.text += std::exchange(rest, {});
  while (!rest.empty()) {
    const std::string_view line = take_line(rest);
    Value record = json(line);
    migrate(Part::trace_record, missing, record, file);
    present.text += record.is(Value::Kind::object) ? to_json(record) : line;
    present.text += '\n';
  }
  return present;
}

StoredText upgraded_table(std::string text, const std::string& path) {
  const std::span<const FormatStep> missing = steps_of_folder(path);
  if (!changes(Part::sweep_table, missing)) return {std::move(text), !missing.empty()};
  Value rows = rows_of_table(text);
  StoredFile file{path};
  migrate(Part::sweep_table, missing, rows, file);
  return {table_of_rows(rows), true};
}

// The traces of two formats word the same run differently.
bool is_older_trace(const std::string& file) {
  std::ifstream in(file, std::ios::binary);
  std::string header;
  std::getline(in, header);
  return !steps_after(&StoredFormats::trace, json(header), "").empty();
}

std::string without_reason(std::string_view line) {
  const std::size_t reason = line.rfind(R"(,"error":{"reason":)");
  return reason == std::string_view::npos ? std::string(line)
                                          : std::string(line.substr(0, reason)) + "}";
}

// Older versions gave a failed request another reason, or none. Up to 0.3.0, no history was cut
// short.
std::string completed_history(std::string_view older, std::string_view present) {
  std::string completed;
  while (!older.empty()) {
    const std::string_view line = take_line(older);
    const std::string_view now = take_line(present);
    const bool differs_only_in_reason = without_reason(line) == without_reason(now);
    const bool is_cut = now == cut_history_line;
    completed += is_cut || differs_only_in_reason ? now : line;
    completed += '\n';
    if (is_cut) break;
  }
  return completed;
}

}  // namespace
}  // namespace stored

bool is_stored_scenario(std::string_view file, std::string_view text) {
  return file.ends_with("scenario.resolved.json") || file.ends_with("shrunk.json") ||
         text.starts_with(shrunk_begins);
}

std::optional<StoredDocument> parse_stored(std::string_view text, const std::string& file,
                                           Problems& problems) {
  const std::size_t earlier_problems = problems.count();
  std::optional<Value> value = parse_json(text, file, problems);
  if (!value || problems.count() != earlier_problems) return std::nullopt;
  const auto [part, format, missing] = stored::identify(*value, file, text);
  if (format != nullptr && !stored::take_present_format(*value, format, problems))
    return std::nullopt;
  stored::StoredFile upgraded{file};
  stored::migrate(part, missing, *value, upgraded);
  if (part == stored::Part::repro)
    stored::migrate(stored::Part::scenario, missing, *value->find("scenario"), upgraded);
  return StoredDocument{std::move(*value), !missing.empty(), std::move(upgraded.replacements)};
}

StoredDocument read_stored_document(const std::string& file) {
  Problems problems;
  std::optional<StoredDocument> document =
      parse_stored(stored::required_text(file), file, problems);
  if (!document) throw problems.to_error();
  return std::move(*document);
}

StoredText read_stored_text(const std::string& file) {
  if (file.ends_with(".json")) {
    const StoredDocument document = read_stored_document(file);
    return {to_json(document.value), document.was_older};
  }
  std::string text = stored::required_text(file);
  const std::string name = std::filesystem::path(file).filename();
  // An editor may have added blank lines at the end, or have dropped the last newline.
  if (const std::size_t last = text.find_last_not_of(" \r\n"); last != std::string::npos)
    text.replace(last + 1, std::string::npos, "\n");
  if (name == "trace.jsonl") return stored::upgraded_trace(std::move(text), file);
  if (name == "runs.csv" || name == "grid.csv")
    return stored::upgraded_table(std::move(text), file);
  return {std::move(text)};
}

std::unique_ptr<std::istream> open_to_compare(const std::string& file,
                                              const std::string& repeated) {
  if (file.ends_with("trace.jsonl")) {
    if (stored::is_older_trace(file)) return nullptr;
  } else if (!stored::steps_of_folder(file).empty()) {
    return std::make_unique<std::istringstream>(
        stored::completed_history(stored::required_text(file), stored::required_text(repeated)));
  }
  return std::make_unique<std::ifstream>(file, std::ios::binary);
}

}  // namespace ballast
