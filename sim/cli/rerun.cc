#include "sim/cli/rerun.h"

#include "sim/base/text.h"
#include "sim/cli/consent.h"
#include "sim/cli/terminal.h"
#include "sim/explore/invocation.h"

namespace ballast {

Rerun::Rerun(const Arguments& arguments)
    : from_{arguments.duration("--from", {}).value_or(Duration{}).ns},
      until_{arguments.duration("--until", {}).value_or(Duration::max()).ns},
      words_(shell_quoted(arguments.text("RUN"))) {
  if (until_ <= from_) {
    reject_value("--until", arguments.text("--until"), "a time after " + to_text(from_ - Time{}));
  }
  named_ = find_run(arguments.text("RUN"), arguments);
  if (!named_.scenario) throw InputError{named_.errors, named_.code};
  for (const std::string option : {"--from", "--until", "--recordings"}) {
    if (arguments.has(option)) words_ += " " + option + " " + shell_quoted(arguments.text(option));
  }
  words_ += consent_arguments(arguments);
}

RunOutcome Rerun::record(Recorder& recorder) {
  RunOutcome outcome = run(scenario(), {&recorder});
  if (named_.repro && !compare(*named_.repro, outcome).same_fingerprint) {
    throw InputError{"ballast: the run no longer repeats as it was recorded; " +
                         own_command("replay") + "shows where it diverges\n",
                     ExitCode::diverged};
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

tracing::TracedRun Rerun::trace() {
  tracing::Tracer tracer(from_, until_);
  record(tracer);
  tracing::TracedRun traced = tracer.take();
  if (traced.full) {
    complain("ballast: tracing stopped after " + with_commas(tracing::Tracer::max_records) +
             " steps and spans; trace the rest with --from " + to_text(traced.ended - Time{}) +
             "\n");
  }
  return traced;
}

std::size_t requested_root(const Arguments& arguments, const tracing::TracedRun& traced) {
  const auto wanted = arguments.number("--request", 0, tracing::none - 1);
  if (!wanted) return tracing::none;
  std::string first;
  std::string last;
  for (const tracing::Span& span : traced.spans) {
    if (span.request == *wanted) return span.root;
    if (span.request != tracing::none) last = std::to_string(span.request);
    if (first.empty()) first = last;
  }
  reject_value("--request", arguments.text("--request"),
               first.empty() ? "a traced request, but there is none"
                             : "a traced request, from " + first + " to " + last);
}

}  // namespace ballast
