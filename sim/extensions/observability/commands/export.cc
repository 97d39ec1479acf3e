// `ballast export`: writes a run in the format of another tool. A format is a row of `exporters`.
#include <algorithm>
#include <filesystem>
#include <memory>
#include <ranges>
#include <sstream>
#include <utility>

#include "sim/base/text.h"
#include "sim/cli/commands.h"
#include "sim/command/show_result.h"
#include "sim/extensions/observability/commands/traced.h"
#include "sim/extensions/observability/exports/formats.h"
#include "sim/extensions/observability/exports/openmetrics.h"
#include "sim/extensions/observability/exports/pcap.h"
#include "sim/extensions/observability/tracing/formats.h"
#include "sim/output/files/output.h"
#include "sim/output/record/recording.h"
#include "sim/scenario/read_file.h"

namespace ballast {
namespace {

struct Exported {
  std::string text;
  std::uint64_t count = 0;
  std::uint64_t left_out = 0;  // because of --limit
  std::vector<Note> notes = {};
  // Spans come in batches instead, each of which is a file.
  std::unique_ptr<FileTexts> batches = {};
  std::size_t file_count = 1;
};

// Jaeger drops spans in silence beyond the 2,000 that its queue holds by default. So many spans
// also stay far below the 20 MiB that the OpenTelemetry Collector takes at once.
constexpr std::size_t spans_per_batch = 1'000;

using SpanFormat = std::string (*)(const tracing::SpanExport&);

class SpanBatches final : public FileTexts {
 public:
  SpanBatches(tracing::SpanExport all, SpanFormat format)
      : batch_(std::move(all)), selected_(std::move(batch_.selected)), format_(format) {}

  std::string text_of(std::size_t index) override {
    batch_.selected.assign_range(selected_ | std::views::drop(index * spans_per_batch) |
                                 std::views::take(spans_per_batch));
    return format_(batch_);
  }

 private:
  tracing::SpanExport batch_;
  std::vector<std::size_t> selected_;
  SpanFormat format_;
};

tracing::TracedRun trace_or_read(Rerun& rerun) {
  tracing::Tracer tracer(rerun.from(), rerun.until());
  if (const StoredRun* stored = rerun.record_or_stored(tracer)) {
    tracer = tracing::Tracer(rerun.from(), rerun.until());
    tracer.read(*stored->trace(), stored->outline());
  }
  return tracer.take();
}

template <SpanFormat format>
Exported export_spans(Rerun& rerun, const Arguments& arguments) {
  const std::optional<Duration> limit = arguments.duration("--slower-than", {});
  tracing::TracedRun traced = trace_or_read(rerun);
  const std::size_t only = requested_root(arguments, traced);
  // The root decides for its whole trace.
  std::vector<std::size_t> selected;
  for (std::size_t i = 0; i < traced.spans.size(); ++i) {
    const tracing::Span& root = traced.spans[traced.spans[i].root];
    if (only != tracing::none && root.root != only) continue;
    if (limit && (root.request == tracing::none || root.truth.duration() <= *limit)) continue;
    selected.push_back(i);
  }
  Exported exported{.text = {},
                    .count = selected.size(),
                    .notes = notes_on_tracing(traced),
                    .file_count = (selected.size() + spans_per_batch - 1) / spans_per_batch};
  std::vector<Duration> shifts = arguments.has("--correct-clocks")
                                     ? tracing::skew_corrections(traced.spans)
                                     : std::vector<Duration>(traced.spans.size());
  exported.batches = std::make_unique<SpanBatches>(
      tracing::SpanExport{rerun.given().outline(), std::move(traced.spans), std::move(selected),
                          std::move(shifts), rerun.id()},
      format);
  return exported;
}

Exported export_metrics(Rerun& rerun, const Arguments&) {
  OpenMetrics metrics(rerun.from(), rerun.until());
  if (const StoredRun* stored = rerun.record_or_stored(metrics)) {
    metrics = OpenMetrics(rerun.from(), rerun.until());
    metrics.read(*stored);
  }
  return {metrics.text(), metrics.samples()};
}

Exported export_records(Rerun& rerun, const Arguments& arguments) {
  const Excerpt excerpt = rerun.excerpt(arguments, {.limit = 200'000});
  if (excerpt.records.empty()) return {};
  return {to_perfetto(excerpt), excerpt.records.size(), excerpt.beyond_limit};
}

// Returns the lines of the stored history, which must reach to the end of the window.
std::string stored_history(const StoredRun& run, Time until) {
  const StoredHistory history = run.history();
  if (history.is_cut_short && !history.operations.empty() &&
      history.operations.back().at <= until) {
    throw input_error(ErrorCode::no_data,
                      formatted("the run no longer repeats, and its stored history ends at {}; "
                                "give an earlier --until",
                                to_text(history.operations.back().at)));
  }
  std::string lines;
  for (const StoredOperation& each : history.operations) lines += each.line + "\n";
  return lines;
}

Exported export_history(Rerun& rerun, const Arguments& arguments) {
  if (arguments.has("--from")) {
    throw UsageError{ErrorCode::conflict,
                     "--to edn takes no --from: a history cannot be checked without its beginning"};
  }
  std::ostringstream history;
  Recording recording({TraceLevel::none}, &history);
  const StoredRun* const stored = rerun.record_or_stored(recording);
  recording.finish();
  const std::string text = to_edn(
      stored != nullptr ? stored_history(*stored, rerun.until()) : history.str(), rerun.until());
  return {text, static_cast<std::uint64_t>(std::ranges::count(text, '\n'))};
}

Exported export_packets(Rerun& rerun, const Arguments&) {
  if (rerun.scenario().all_have(Ability::visible_steps))
    throw UsageError{ErrorCode::conflict,
                     "--to pcap needs a real server, because other nodes send no bytes"};
  Pcap capture(rerun.from(), rerun.until());
  rerun.record(capture);
  return {capture.file(), capture.packets()};
}

struct ExportFormat {
  std::string_view name;
  std::string_view file;    // the default name
  std::string_view prefix;  // see OutputFile::begins
  std::string_view unit;    // of Exported::count
  // Followed by the path, this command hands the file to its consumer. For spans it is an address.
  std::string_view load;
  Exported (*make)(Rerun&, const Arguments&);
  std::string_view viewer = {};  // where to open the file, if no command loads it
};

constexpr std::array exporters{
    ExportFormat{"zipkin", "zipkin.json", tracing::zipkin_prefix, "span",
                 "localhost:9411/api/v2/spans", export_spans<tracing::to_zipkin>},
    ExportFormat{"otlp", "otlp.json", tracing::otlp_prefix, "span", "localhost:4318/v1/traces",
                 export_spans<tracing::to_otlp>},
    ExportFormat{"openmetrics", "metrics.om", OpenMetrics::prefix, "sample",
                 "promtool tsdb create-blocks-from openmetrics ", export_metrics},
    ExportFormat{"perfetto", "trace.pftrace", perfetto_prefix, "record", "", export_records,
                 "https://ui.perfetto.dev"},
    ExportFormat{"pcap", "run.pcap", Pcap::prefix, "packet", "wireshark ", export_packets},
    ExportFormat{"edn", "history.edn", edn_prefix, "line", "", export_history,
                 "with ballast check, Knossos or Elle"}};

constexpr auto exporter_names = [] {
  std::array<std::string_view, exporters.size()> names;
  for (std::size_t i = 0; i < names.size(); ++i) names[i] = exporters[i].name;
  return names;
}();

// The second batch of spans.json is spans.batch-2.json.
std::string path_of_batch(const std::filesystem::path& first, std::string_view number) {
  return std::filesystem::path(first).replace_extension(
      formatted("batch-{}{}", number, first.extension().string()));
}

// An earlier export under this name may have had more batches, which must not pass for the new
// ones.
void remove_later_batches(const OutputFile& first, std::size_t count) {
  for (;;) {
    const std::string path = path_of_batch(first.path, std::to_string(++count));
    if (std::error_code error;
        !read_file(path).text.starts_with(first.begins) || !std::filesystem::remove(path, error))
      return;
  }
}

// The command fails at the first batch that is refused. Its pauses let Jaeger's queue drain.
std::string command_to_post(std::string_view address, const std::string& path,
                            std::size_t batches) {
  const std::string curl =
      formatted("curl -fsS {} -H 'Content-Type: application/json' --data-binary @", address);
  if (batches == 1) return curl + shell_quoted(path);
  const std::filesystem::path first(path);
  return formatted(
      R"((for n in '' $(seq -f .batch-%g 2 {}); do {}{}"$n"{} && sleep 0.2 || exit; done))",
      batches, curl, shell_quoted(std::filesystem::path(first).replace_extension().string()),
      first.has_extension() ? shell_quoted(first.extension().string()) : "");
}

ExitCode execute_export(const Arguments& arguments) {
  const ExportFormat& to = exporters[parse_choice("--to", arguments.text("--to"), exporter_names)];
  for (const std::string option : {"--request", "--slower-than", "--correct-clocks"}) {
    if (to.unit != "span" && arguments.has(option))
      throw UsageError{ErrorCode::conflict, option + " needs spans: --to zipkin or --to otlp"};
  }
  if (to.unit != "record" && arguments.has("--limit"))
    throw UsageError{ErrorCode::conflict, "--limit needs records: --to perfetto"};
  Rerun rerun(arguments);
  const std::string path = arguments.has("--out") ? arguments.text("--out")
                                                  : in_results("export/" + std::string(to.file));
  std::vector<OutputFile> files{{path, {}, std::string(to.prefix)}};
  check_output(files[0], arguments.all("RUN"));
  Exported exported = to.make(rerun, arguments);
  for (const Note& note : rerun.notes()) exported.notes.push_back(note);
  if (exported.count == 0) {
    show_notes_before_error(exported.notes);
    throw input_error(
        ErrorCode::no_data,
        formatted("the selected part of the run has no {}s; nothing was written", to.unit),
        ExitCode::inconclusive);
  }
  files[0].text = std::move(exported.text);
  while (files.size() < exported.file_count) {
    files.push_back({path_of_batch(path, std::to_string(files.size() + 1)),
                     {},
                     std::string(to.prefix),
                     /*named_by_user=*/false});
  }
  write_files(files, arguments.all("RUN"), exported.batches.get());
  if (to.unit == "span") remove_later_batches(files[0], files.size());
  const bool loads = to.viewer.empty();
  const std::string next = to.unit == "span" ? command_to_post(to.load, path, files.size())
                           : loads           ? std::string(to.load) + shell_quoted(path)
                                             : std::string(to.viewer);
  const std::string verb = loads ? "load" : "open";
  Result result{
      .title = rerun.given().outline().name,
      .headline = formatted("wrote {} to {}", counted(exported.count, to.unit), visible(path)),
      .is_headline_verbatim = true,
      .notes = exported.notes,
      .next = {{verb, next}},
      .data = {{"to", to.name},
               {"file", path},
               {std::string(to.unit) + "s", exported.count},
               {verb, next}}};
  if (files.size() > 1) {
    std::vector<std::string> paths;
    for (const OutputFile& each : files) paths.push_back(each.path);
    result.data.emplace_back("batches", json_cell(to_json(paths)));
    result.headline += formatted(" and {}, up to {}", counted(files.size() - 1, "further file"),
                                 visible(paths.back()));
  }
  if (exported.left_out > 0) {
    result.data.emplace_back("left_out", exported.left_out);
    result.headline +=
        formatted("; left out {} {} ones (see --limit)", with_commas(exported.left_out),
                  arguments.has("--from") ? "later" : "earlier");
  }
  if (loads) result.headline += "; the run starts at 2020-01-01 00:00 UTC";
  return show_result(result, arguments);
}

CommandSpec export_spec() {
  return {"export",
          "Write a run for Perfetto, Jaeger, Prometheus, Wireshark or Jepsen",
          "Examples:\n"
          "  ballast export --to perfetto results/latest\n"
          "  ballast export --to perfetto results/latest --from 3s --limit 500\n"
          "  ballast export --to otlp results/latest --slower-than 100ms --correct-clocks\n"
          "  ballast export --to zipkin scenario.json@7 --request 42\n"
          "  ballast export --to openmetrics results/latest --out run.om\n\n"
          "Zipkin's page uploads one trace at a time (--request), and corrects clocks by itself.\n"
          "Exit code 2 if there is nothing to write.",
          {rerun_option,
           set_option,
           {"--to", "", "The format of the file", Occurs::once, exporter_names},
           {"--out", "FILE", "The file to write; default a file in results/export/"},
           window_from_option,
           window_until_option,
           {"--limit", "N", "Keep N records: the first with --from, else the last; default 200000"},
           {"--request", "N", "Keep only the trace of this request, counted from 0"},
           {"--slower-than", "TIME", "Keep only the traces of slower requests, as in 100ms"},
           {"--correct-clocks", "", "Adjust the spans for clock skew, as Jaeger does"},
           recordings_option,
           program_option,
           allow_programs_option,
           json_option},
          execute_export};
}

const RegisterCommand registered_export{CommandGroup::inspect, export_spec};

}  // namespace
}  // namespace ballast
