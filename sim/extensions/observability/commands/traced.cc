#include "sim/extensions/observability/commands/traced.h"

#include "sim/base/text.h"
#include "sim/command/show_result.h"

namespace ballast {

tracing::TracedRun trace(Rerun& rerun) {
  tracing::Tracer tracer(rerun.from(), rerun.until());
  rerun.record(tracer);
  return tracer.take();
}

std::vector<Note> notes_on_tracing(const tracing::TracedRun& traced) {
  if (!traced.full) return {};
  return {
      Note("tracing_stopped",
           formatted("tracing stopped after {} steps and spans; trace the rest with --from {}",
                     with_commas(tracing::Tracer::max_records), to_text(traced.ended - Time{})))};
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
  show_notes_before_error(notes_on_tracing(traced));
  reject_value("--request", arguments.text("--request"),
               first.empty() ? "a traced request, but there is none"
                             : formatted("a traced request, from {} to {}", first, last));
}

}  // namespace ballast
