#include "sim/replay/given_run.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/output/files/earlier.h"
#include "sim/output/files/invocation.h"

namespace ballast {

GivenRun::GivenRun(const std::string& path, const Arguments& arguments,
                   const std::vector<std::string>& changes)
    : path_(path), is_changed_(!changes.empty()), has_given_program_(arguments.has("--program")) {
  try {
    named_ = find_run(path, arguments, changes);
  } catch (const InputError& error) {
    // With the user's consent, the run may well repeat.
    const bool lacks_consent =
        std::ranges::count(error.reports, ErrorCode::not_allowed, &ErrorReport::code) > 0;
    if (lacks_consent || error.exit_code == ExitCode::no_input || has_given_program_ || !stored())
      throw;
    unreadable_ = error;
  }
}

const NamedRun& GivenRun::named() const {
  if (!named_) throw InputError(unreadable_);
  return *named_;
}

std::optional<RunOutcome> GivenRun::repeat(Recorder* recorder) const {
  if (!named_) return std::nullopt;
  RunOutcome outcome = run(named_->scenario, demands_of(named_->scenario), {.recorder = recorder});
  if (named_->repro && named_->repro->fingerprint != outcome.fingerprint) return std::nullopt;
  return outcome;
}

bool GivenRun::prefers_trace_to(const RunOutcome& repeated) const {
  if (!named().repro || has_given_program_) return false;
  const Comparison compared = compare(*named().repro, repeated);
  const bool is_as_recorded =
      compared.same_violation && compared.same_program && compared.changed_files.empty();
  return !is_as_recorded && stored() && stored()->trace();
}

InputError GivenRun::why_not_repeated() const {
  if (!named_) return unreadable_;
  return input_error(ErrorCode::diverged,
                     "the run no longer repeats as it was recorded, and its files do not hold what "
                     "this command needs; " +
                         own_command("replay") + shell_quoted(path_) + " shows where it diverges",
                     ExitCode::diverged);
}

const std::optional<StoredRun>& GivenRun::stored() const {
  if (!stored_) stored_ = is_changed_ ? std::nullopt : StoredRun::at(present_or_earlier(path_));
  return *stored_;
}

const StoredRun& GivenRun::stored_with_trace() const {
  if (!stored() || !stored()->trace()) throw why_not_repeated();
  return *stored();
}

std::vector<Note> GivenRun::replacements() const {
  return named_ ? named_->replacements : std::vector<Note>();
}

Note GivenRun::note_on_stored() const {
  const std::string tool = stored() ? stored()->tool() : visible(named().repro->tool);
  std::string text = formatted("{} does not repeat as {} has recorded it", visible(path_), tool);
  if (!unreadable_.reports.empty()) text += formatted(" ({})", unreadable_.reports.front().message);
  if (!stored() || !stored()->trace())
    return {"stored_run", text + ", and has no stored trace; only its fingerprints are known"};
  const StoredTrace& trace = *stored()->trace();
  text += formatted(", so this comes from its stored trace, which has the level {}", trace.level());
  if (trace.left_out() > 0) text += " and leaves out " + counted(trace.left_out(), "record");
  return Note("stored_run", text).with("level", trace.level()).with("left_out", trace.left_out());
}

}  // namespace ballast
