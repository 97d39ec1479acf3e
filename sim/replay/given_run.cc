#include "sim/replay/given_run.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/invocation.h"
#include "sim/base/text.h"
#include "sim/output/files/earlier.h"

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

std::string GivenRun::change_in(const RunOutcome& repeated) const {
  if (!named().repro || has_given_program_) return {};
  const Comparison compared = compare(*named().repro, repeated);
  if (!compared.changed_files.empty())
    return visible(utf8(first_few(compared.changed_files))) + " has changed";
  if (!compared.same_program) return "its program has changed";
  if (compared.same_violation) return {};
  return formatted("its verdict was {}, and is now {}", named().repro->verdict, repeated.verdict);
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
  if (!has_trace()) throw why_not_repeated();
  return *stored();
}

std::vector<Note> GivenRun::replacements() const {
  return named_ ? named_->replacements : std::vector<Note>();
}

Note GivenRun::note_on_stored(const std::string& change) const {
  const std::string tool = stored() ? stored()->tool() : visible(named().repro->tool);
  std::string text = formatted("{} does not repeat as {} has recorded it", visible(path_), tool);
  if (!unreadable_.reports.empty()) text += formatted(" ({})", unreadable_.reports.front().message);
  if (!change.empty()) text += formatted(" ({})", change);
  if (!has_trace())
    return {"stored_run", text + ", and has no stored trace; only its fingerprints are known"};
  const StoredTrace& trace = *stored()->trace();
  text += formatted(", so this comes from its stored trace, which has the level {}", trace.level());
  if (trace.left_out() > 0) text += " and leaves out " + counted(trace.left_out(), "record");
  return Note("stored_run", text).with("level", trace.level()).with("left_out", trace.left_out());
}

}  // namespace ballast
