#include "sim/output/files/repro.h"

#include <algorithm>
#include <charconv>
#include <filesystem>

#include "sim/base/escape.h"
#include "sim/base/invocation.h"
#include "sim/output/files/summary.h"
#include "sim/output/files/version.h"
#include "sim/output/story/story.h"
#include "sim/output/text/names.h"
#include "sim/scenario/json.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/read_file.h"
#include "sim/stored/formats.h"
#include "sim/trials/cause.h"

namespace ballast {
namespace {

// Reads required members, and refuses the file if one is missing or malformed.
class Document {
 public:
  Document(const Value& value, Problems& problems) : value_(value), problems_(problems) {}

  const Value* member(std::string_view key, Value::Kind kind) {
    const Value* found = value_.find(key);
    if (found != nullptr && found->is(kind)) return found;
    refuse(found == nullptr ? value_.at : found->at, key);
    return nullptr;
  }
  bool has(std::string_view key) const { return value_.find(key) != nullptr; }
  std::string text(std::string_view key) {
    const Value* found = member(key, Value::Kind::string);
    return found == nullptr ? std::string() : found->text;
  }
  std::uint64_t number(std::string_view key) {
    const Value* found = member(key, Value::Kind::number);
    std::uint64_t number = 0;
    if (found != nullptr) {
      std::from_chars(found->text.data(), found->text.data() + found->text.size(), number);
    }
    return number;
  }
  std::uint64_t hash(std::string_view key) {
    const Value* found = member(key, Value::Kind::string);
    const auto word = found == nullptr ? std::nullopt : parse_hex(found->text);
    if (found != nullptr && !word) refuse(found->at, key);
    return word.value_or(0);
  }
  void refuse(std::string_view key) { refuse(value_.at, key); }
  void refuse(Position at, std::string_view key) {
    if (!good_) return;  // one reason is enough
    problems_.add(ErrorCode::syntax, at,
                  "not written by a run: \"" + std::string(key) + "\" is missing or unreadable");
    good_ = false;
  }
  bool good() const { return good_; }

 private:
  const Value& value_;
  Problems& problems_;
  bool good_ = true;
};

// The members that repro.json and summary.json share.
void read_outcome(Document& document, std::uint64_t format, Repro& out) {
  if (document.number("format") != format) document.refuse("format");
  out.tool = document.text("tool");
  out.fingerprint = document.hash("fingerprint");
  if (document.has("program_digest")) out.program_digest = document.text("program_digest");
  if (document.has("program_files")) {
    if (const Value* files = document.member("program_files", Value::Kind::array)) {
      for (const Value& each : files->children) out.program_files.insert(each.text);
    }
  }
  const std::string verdict = document.text("verdict");
  constexpr auto verdicts = enumerators(Verdict{});
  const auto word = std::find(verdicts.begin(), verdicts.end(), verdict);
  if (word == verdicts.end()) {
    document.refuse("verdict");
  } else {
    out.verdict = static_cast<Verdict>(word - verdicts.begin());
  }
  const auto prefixes = read_prefixes(document.member("prefixes", Value::Kind::object));
  if (!prefixes) document.refuse("prefixes");
  out.prefixes = prefixes.value_or(PrefixHashes{});
}

// Writes a repro.json. `describe` adds the members that tell of the failure.
template <class Describe>
std::string record_json(const Scenario& scenario, const RunOutcome& outcome,
                        const Describe& describe) {
  std::string out;
  JsonWriter w(out, JsonWriter::Style::indented);
  w.begin_object().member("format", present_formats.repro).member("tool", tool_version());
  w.member("fingerprint_schema", Fingerprint::schema);
  w.member("verdict", name_of(outcome.verdict));
  describe(w);
  w.member("fingerprint", std::string_view(to_hex(outcome.fingerprint)));
  write_program_identity(w, scenario, outcome);
  w.key("prefixes");
  write_prefixes(w, outcome.prefixes, 512);
  std::string resolved = resolved_json(scenario);
  resolved.pop_back();
  std::string indented;
  for (const char c : resolved) {
    indented += c;
    if (c == '\n') indented += "  ";
  }
  w.key("scenario").raw(indented);
  w.end_object();
  return out + "\n";
}

// Completes a record with its scenario. `outcome` is the document that read_outcome() has read.
std::optional<Repro> with_scenario(Repro record, const Value& scenario, const Value& outcome,
                                   const std::string& file, Problems& problems,
                                   const ProgramChoices& choices) {
  const Value nothing;
  const Value* trial = outcome.find("trial_start");
  if (trial == nullptr) trial = &nothing;
  std::optional<Scenario> read =
      read_recorded(with_search_paths(scenario, *trial), file, problems, choices.command,
                    choices.tries_servers ? nullptr : trial);
  if (!read) return std::nullopt;
  record.scenario = std::move(*read);
  return record;
}

}  // namespace

Value with_search_paths(Value scenario, const Value& trial) {
  const auto exists = [](const Value& folder) {
    std::error_code ignored;
    return std::filesystem::is_directory(folder.text, ignored);
  };
  Value* const nodes = scenario.find("nodes");
  if (nodes == nullptr) return scenario;
  for (Value& group : nodes->children) {
    const Value* own = trial.find(group.key);
    const Value* path = own != nullptr ? own->find("search_path") : nullptr;
    const Value* used = own != nullptr ? own->find("used_folders") : nullptr;
    if (path != nullptr && used != nullptr && std::ranges::all_of(used->children, exists) &&
        group.find(path->key) == nullptr)
      group.children.push_back(*path);
  }
  return scenario;
}

bool has_aimed_faults(const Scenario& scenario) {
  const auto is_aimed = [](const Fault& each) { return each.when && each.optional; };
  return !scenario.has_random_faults && !scenario.all_have(Ability::quick_runs) &&
         !scenario.faults.empty() && std::ranges::all_of(scenario.faults, is_aimed);
}

std::string repro_json(const Scenario& scenario, const RunOutcome& outcome, const Story* story) {
  return record_json(has_aimed_faults(scenario) ? scenario : as_it_happened(scenario, outcome),
                     outcome, [&](JsonWriter& w) {
                       const Violation& first = outcome.violations.front();
                       w.member("property", std::string_view(first.property));
                       w.member("code", first.code);
                       if (!first.promise.empty()) w.member("promise", first.promise);
                       w.member("sentence", std::string_view(Names(scenario).of(first.sentence)));
                       w.member("event", first.event.value).member("time", first.at.ns);
                       w.member("step", (story != nullptr ? story->step : first.step).value)
                           .member("seed", scenario.seed);
                       w.member("failure_id",
                                std::string_view(failure_id(cause_of(scenario, outcome))));
                     });
}

std::string fixed_repro_json(const Repro& failure, const RunOutcome& present) {
  return record_json(failure.scenario, present, [&](JsonWriter& w) {
    w.member("property", failure.property).member("code", failure.code);
    if (!failure.promise.empty()) w.member("promise", failure.promise);
    w.member("sentence", failure.sentence);
  });
}

std::string fixed_command(const std::string& path, std::string_view corpus) {
  return own_command("replay") + shell_quoted(path) + " --fixed --keep " +
         shell_quoted(std::string(corpus));
}

std::string inspect_command(const std::string& path) {
  return own_command("replay") + shell_quoted(path) + " --until violation";
}

std::optional<Scenario> read_recorded(Value scenario, const std::string& file, Problems& problems,
                                      const std::string& program, const Value* earlier_trial) {
  replace_program(scenario, program, problems);
  programs().locate(scenario, file, problems);
  return problems.empty() ? read_scenario(scenario, problems, file, earlier_trial) : std::nullopt;
}

std::optional<Repro> read_repro(const NamedText& repro, Problems& problems,
                                const ProgramChoices& choices) {
  const std::optional<StoredDocument> stored = parse_stored(repro.text, repro.name, problems);
  if (!stored || !problems.empty()) return std::nullopt;
  return read_repro(*stored, repro.name, problems, choices);
}

std::optional<Repro> read_repro(const StoredDocument& repro, const std::string& file,
                                Problems& problems, const ProgramChoices& choices) {
  Document document(repro.value, problems);
  Repro out;
  out.replacements = repro.replacements;
  read_outcome(document, present_formats.repro, out);
  out.property = document.text("property");
  if (document.has("code")) out.code = document.text("code");
  if (document.has("promise")) out.promise = document.text("promise");
  if (document.has("sentence")) out.sentence = document.text("sentence");
  if (document.has("time"))
    out.violated_at = Time{static_cast<std::int64_t>(document.number("time"))};
  if (document.has("step")) out.step = {document.number("step")};
  out.schema = document.number("fingerprint_schema");
  const Value* inner = document.member("scenario", Value::Kind::object);
  if (!document.good()) return std::nullopt;
  return with_scenario(std::move(out), *inner, repro.value, file, problems, choices);
}

std::optional<Repro> read_result(const NamedText& scenario, const NamedText& summary,
                                 Problems& problems, const ProgramChoices& choices) {
  const auto resolved = parse_stored(scenario.text, scenario.name, problems);
  const auto came_of_it = parse_stored(summary.text, summary.name, problems);
  if (!resolved || !came_of_it || !problems.empty()) return std::nullopt;
  Document document(came_of_it->value, problems);
  Repro out;
  out.replacements = resolved->replacements;
  read_outcome(document, present_formats.run, out);
  const Value* violations = document.member("violations", Value::Kind::array);
  if (!document.good()) return std::nullopt;
  if (!violations->children.empty()) {
    const Value* property = violations->children.front().find("property");
    if (property != nullptr) out.property = property->text;
  }
  return with_scenario(std::move(out), resolved->value, came_of_it->value, scenario.name, problems,
                       choices);
}

Sources find_sources(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  std::vector<std::string> files{path};
  if (fs::is_directory(path, ignored)) {
    const std::string folder = (fs::path(path) / "").string();
    files = {folder + "repro.json"};
    if (!fs::exists(fs::symlink_status(files[0], ignored))) {
      files = {folder + "scenario.resolved.json", folder + "summary.json"};
    }
    if (fs::exists(folder + "runs.csv", ignored)) {
      return {{}, path + " is the result of a sweep; replay one of its failures/"};
    }
    const bool is_result = fs::exists(fs::symlink_status(files[0], ignored));
    if (std::string link = is_result ? link_error_inside(path) : ""; !link.empty())
      return {{}, link};
  }
  Sources sources;
  for (const std::string& file : files) {
    FileText content = read_file(file, result_file_bytes);
    if (content.status != FileStatus::complete) return {{}, content.why};
    sources.texts.push_back({file, std::move(content.text)});
  }
  return sources;
}

std::optional<Repro> read_sources(const Sources& sources, Problems& problems,
                                  const ProgramChoices& choices) {
  return sources.texts.size() == 1
             ? read_repro(sources.texts[0], problems, choices)
             : read_result(sources.texts[0], sources.texts[1], problems, choices);
}

Comparison compare(const Repro& expected, const RunOutcome& outcome) {
  Comparison result;
  result.changed_files = changed_program_files(expected.program_files, outcome.programs.files);
  result.same_program = expected.program_digest == programs_digest(expected.scenario);
  result.same_fingerprint = expected.fingerprint == outcome.fingerprint;
  const std::string property =
      outcome.violations.empty() ? std::string() : outcome.violations.front().property;
  result.same_violation = expected.verdict == outcome.verdict && expected.property == property;
  if (result.same_fingerprint) return result;
  // Another library makes it another program only if the run differs.
  result.same_program &= result.changed_files.empty();
  const CommonPrefix common = common_prefix(expected.prefixes, outcome.prefixes);
  result.diverged_after = common.same_until;
  result.diverged_before = common.differs_at.value_or(outcome.counters.events);
  return result;
}

// Both intervals are powers of two: the hashes that both runs took are those of the longer one.
CommonPrefix common_prefix(const PrefixHashes& a, const PrefixHashes& b) {
  const std::uint64_t interval = std::max(a.interval, b.interval);
  for (std::uint64_t events = interval;; events += interval) {
    const std::size_t i = static_cast<std::size_t>(events / a.interval) - 1;
    const std::size_t j = static_cast<std::size_t>(events / b.interval) - 1;
    if (i >= a.hashes.size() || j >= b.hashes.size()) return {events - interval, std::nullopt};
    if (a.hashes[i] != b.hashes[j]) return {events - interval, events};
  }
}

}  // namespace ballast
