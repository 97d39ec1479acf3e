#include "sim/replay/commands/rerun.h"

#include "sim/base/text.h"
#include "sim/command/load.h"
#include "sim/command/options.h"
#include "sim/output/files/invocation.h"

namespace ballast {

Rerun::Rerun(const Arguments& arguments)
    : from_{arguments.duration("--from", {}).value_or(Duration{}).ns},
      until_{arguments.duration("--until", {}).value_or(Duration::max()).ns},
      words_(shell_quoted(arguments.text("RUN"))) {
  if (until_ <= from_) {
    reject_value("--until", arguments.text("--until"), "a time after " + to_text(from_ - Time{}));
  }
  named_ = find_run(arguments.text("RUN"), arguments, arguments.all("--set"));
  for (const std::string option : {"--from", "--until", "--recordings"}) {
    if (arguments.has(option)) words_ += " " + option + " " + shell_quoted(arguments.text(option));
  }
  words_ += scenario_arguments({"", arguments.all("--set"), {}}) + consent_arguments(arguments);
}

RunOutcome Rerun::record(Recorder& recorder) {
  RunOutcome outcome = run(scenario(), demands_of(scenario()), {.recorder = &recorder});
  if (named_.repro && !compare(*named_.repro, outcome).same_fingerprint) {
    throw input_error(ErrorCode::diverged,
                      "the run no longer repeats as it was recorded; " + own_command("replay") +
                          "shows where it diverges",
                      ExitCode::diverged);
  }
  id_ = outcome.fingerprint + static_cast<std::uint64_t>(from_.ns);
  return outcome;
}

Excerpt Rerun::excerpt(const Arguments& arguments, ExcerptOptions options) {
  options.from = from_;
  options.until = until_;
  options.limit = arguments.number("--limit", 1, 1'000'000'000).value_or(options.limit);
  options.keeps_first = arguments.has("--from");
  ExcerptRecorder recorder(scenario(), options);
  record(recorder);
  return recorder.take(record(recorder));
}

}  // namespace ballast
