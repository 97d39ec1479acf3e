#include "sim/replay/commands/rerun.h"

#include "sim/base/text.h"
#include "sim/command/load.h"
#include "sim/command/options.h"
#include "sim/output/files/summary.h"

namespace ballast {
namespace {

Time end_of_window(const Arguments& arguments, Time from) {
  const Time until{arguments.duration("--until", {}).value_or(Duration::max()).ns};
  if (until <= from)
    reject_value("--until", arguments.text("--until"), "a time after " + to_text(from - Time{}));
  return until;
}

}  // namespace

Rerun::Rerun(const Arguments& arguments)
    : from_{arguments.duration("--from", {}).value_or(Duration{}).ns},
      until_(end_of_window(arguments, from_)),
      words_(shell_quoted(arguments.text("RUN"))),
      given_(arguments.text("RUN"), arguments, arguments.all("--set")) {
  for (const std::string option : {"--from", "--until", "--recordings"}) {
    if (arguments.has(option)) words_ += " " + option + " " + shell_quoted(arguments.text(option));
  }
  words_ += scenario_arguments({"", arguments.all("--set"), {}}) + consent_arguments(arguments);
}

RunOutcome Rerun::record(Recorder& recorder) {
  std::optional<RunOutcome> outcome = given_.repeat(&recorder);
  if (!outcome) throw given_.why_not_repeated();
  return outcome_ = std::move(*outcome);
}

const StoredRun* Rerun::record_or_stored(Recorder& recorder) {
  std::optional<RunOutcome> outcome = given_.repeat(&recorder);
  if (outcome) change_ = given_.change_in(*outcome);
  if (!outcome || (!change_.empty() && given_.has_trace())) stored_ = &given_.stored_with_trace();
  outcome_ = stored_ != nullptr ? stored_->outcome() : std::move(*outcome);
  return stored_;
}

std::string Rerun::headline() const {
  return stored_ != nullptr ? stored_->headline() : run_headline(scenario(), outcome_);
}

std::vector<Note> Rerun::notes() const {
  if (stored_ != nullptr || !change_.empty()) return {given_.note_on_stored(change_)};
  // A repeat of a recorded run shows that its replaced settings make no difference.
  return given_.named().repro ? std::vector<Note>() : given_.replacements();
}

Excerpt Rerun::excerpt(const Arguments& arguments, ExcerptOptions options) {
  options.from = from_;
  options.until = until_;
  options.limit = arguments.number("--limit", 1, 1'000'000'000).value_or(options.limit);
  options.keeps_first = arguments.has("--from");
  ExcerptRecorder recorder(given_.outline(), options);
  const StoredRun* const stored = record_or_stored(recorder);
  if (stored == nullptr) return recorder.take(record(recorder));
  ExcerptRecorder reader(stored->outline(), options);
  reader.read(*stored->trace());
  return reader.take(stored->outcome());
}

}  // namespace ballast
