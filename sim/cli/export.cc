// `ballast export`: writes a run in the format of another tool. A format is a row of `exporters`.
#include <utility>

#include "sim/cli/commands.h"
#include "sim/cli/rerun.h"
#include "sim/report/openmetrics.h"
#include "sim/report/output.h"
#include "sim/report/quantities.h"
#include "sim/report/tracing/formats.h"

namespace ballast {
namespace {

struct Exported {
  std::string text;
  std::uint64_t count = 0;
};

template <std::string (&format)(const tracing::SpanExport&)>
Exported export_spans(Rerun& rerun, const Arguments& arguments) {
  const std::optional<Duration> limit = arguments.duration("--slower-than", {});
  const tracing::TracedRun traced = rerun.trace();
  const std::vector<tracing::Span>& spans = traced.spans;
  const std::size_t only = requested_root(arguments, traced);
  tracing::SpanExport chosen{rerun.scenario(), spans, {}, {}, rerun.id()};
  chosen.shifts = arguments.has("--correct-clocks") ? tracing::skew_corrections(spans)
                                                    : std::vector<Duration>(spans.size());
  // The root decides for its whole trace.
  for (std::size_t i = 0; i < spans.size(); ++i) {
    const tracing::Span& root = spans[spans[i].root];
    if (only != tracing::none && root.root != only) continue;
    if (limit && (root.request == tracing::none || root.truth.duration() <= *limit)) continue;
    chosen.selected.push_back(i);
  }
  if (chosen.selected.empty()) return {};
  return {format(chosen), chosen.selected.size()};
}

Exported export_metrics(Rerun& rerun, const Arguments& arguments) {
  for (const std::string option : {"--request", "--slower-than", "--correct-clocks"}) {
    if (arguments.has(option)) throw UsageError{option + " needs spans: --to zipkin or --to otlp"};
  }
  OpenMetrics metrics(rerun.from(), rerun.until());
  rerun.record(metrics);
  return {metrics.text(), metrics.samples()};
}

struct Exporter {
  std::string_view name;
  std::string_view file;    // the default name
  std::string_view prefix;  // see OutputFile::begins
  std::string_view unit;    // of Exported::count
  std::string_view load;    // followed by the path, a command that hands the file to its consumer
  Exported (*make)(Rerun&, const Arguments&);
};

constexpr std::array exporters{
    Exporter{"zipkin", "zipkin.json", tracing::zipkin_prefix, "span",
             "curl localhost:9411/api/v2/spans --json @", export_spans<tracing::to_zipkin>},
    Exporter{"otlp", "otlp.json", tracing::otlp_prefix, "span",
             "curl localhost:4318/v1/traces --json @", export_spans<tracing::to_otlp>},
    Exporter{"openmetrics", "metrics.om", OpenMetrics::prefix, "sample",
             "promtool tsdb create-blocks-from openmetrics ", export_metrics}};

constexpr auto exporter_names = [] {
  std::array<std::string_view, exporters.size()> names;
  for (std::size_t i = 0; i < names.size(); ++i) names[i] = exporters[i].name;
  return names;
}();

ExitCode execute_export(const Arguments& arguments) {
  const Format format = format_of(arguments);
  const Exporter& to = exporters[parse_choice("--to", arguments.text("--to"), exporter_names)];
  Rerun rerun(arguments);
  const std::string path =
      arguments.has("--out") ? arguments.text("--out") : "results/export/" + std::string(to.file);
  std::vector<OutputFile> files{{path, {}, std::string(to.prefix)}};
  check_output(files[0], arguments.all("RUN"));
  Exported exported = to.make(rerun, arguments);
  if (exported.count == 0) {
    throw InputError{"ballast: the selected part of the run has no " + std::string(to.unit) +
                         "s; nothing was written\n",
                     ExitCode::inconclusive};
  }
  files[0].text = std::move(exported.text);
  write_files(files, arguments.all("RUN"));
  const std::string load = std::string(to.load) + shell_quoted(path);
  std::string text;
  if (format == Format::json) {
    JsonWriter w(text, JsonWriter::Style::indented);
    w.begin_object().member("to", to.name).member("file", path);
    w.member(std::string(to.unit) + "s", exported.count).member("load", load).end_object();
  } else {
    text = "wrote " + counted(exported.count, to.unit) + " to " + visible(path) +
           "; the run starts at 2020-01-01 00:00 UTC\n  load  " + load;
  }
  return print(text + "\n") ? ExitCode::held : ExitCode::io_error;
}

}  // namespace

CommandSpec export_spec() {
  return {"export",
          "Write the spans or metrics of a run for Zipkin, Jaeger or Prometheus",
          "Examples:\n"
          "  ballast export --to otlp results/latest --slower-than 100ms --correct-clocks\n"
          "  ballast export --to zipkin scenario.json@7 --request 42\n"
          "  ballast export --to openmetrics results/latest --out run.om\n\n"
          "Zipkin's page uploads one trace at a time (--request), and corrects clocks by itself.\n"
          "Exit code 2 if there is nothing to write.",
          {rerun_option,
           {"--to", "", "The format of the file", Occurs::once, exporter_names},
           {"--out", "FILE", "The file to write; default a file in results/export/"},
           window_from_option,
           window_until_option,
           {"--request", "N", "Keep only the trace of this request, counted from 0"},
           {"--slower-than", "TIME", "Keep only the traces of slower requests, as in 100ms"},
           {"--correct-clocks", "", "Adjust the spans for clock skew, as Jaeger does"},
           recordings_option,
           program_option,
           format_option},
          execute_export};
}

}  // namespace ballast
