#include "sim/output/page/page.h"

#include <algorithm>

#include "sim/base/embedded.h"
#include "sim/base/escape.h"
#include "sim/output/files/summary.h"
#include "sim/output/text/json_text.h"
#include "sim/output/tiers.h"
#include "sim/scenario/minimal.h"
#include "sim/trials/cause.h"

namespace ballast {
namespace {

// Counts the records of a trace up to an event or, without an event, up to a time.
class RecordCounter final : public Recorder {
 public:
  RecordCounter(TraceLevel level, EventId event, Time at)
      : wants_(traced_occurrences(level)), event_(event), at_(at) {}
  OccurrenceMask wants() const override { return wants_; }
  void write_state(NodeId, const Process&, std::string&) const override {}
  void see(const Occurrence& seen, const World&) override {
    if (event_ ? seen.event <= event_ : seen.at <= at_) ++count_;
  }
  std::uint64_t count() const { return count_; }

 private:
  OccurrenceMask wants_;
  EventId event_;
  Time at_;
  std::uint64_t count_ = 0;
};

// Joins the modules or the styles of a folder into one. A module's imports stand together, and end
// with an empty line.
std::string page_source(std::string_view folder, std::string_view ending) {
  std::string script;
  if (folder.empty()) return script;
  for (const EmbeddedFile& file : embedded_files(folder)) {
    if (!file.path.ends_with(ending)) continue;
    const std::size_t imports = file.text.find("\nimport ");
    script += file.text.substr(0, imports);
    if (imports != std::string::npos) script += file.text.substr(file.text.find("\n\n", imports));
  }
  return script;
}

std::string whole_page(std::string_view json, std::initializer_list<const PageRun*> runs,
                       std::string_view folder = {}) {
  const auto source = [&](std::string_view ending) {
    return page_source("sim/output/page/", ending) + page_source(folder, ending);
  };
  std::string page(embedded_files("sim/output/page/page.html").front().text);
  page.insert(page.find("</style>"), source(".css"));
  page += "<script type=\"module\">\n" + source(".js") + "showPage();\n</script>\n";
  page += R"(<script type="application/json" id="data">)";
  // Without "<", no text can end the element.
  for (std::size_t at = json.find('<'); at != std::string::npos; at = json.find('<')) {
    page.append(json.substr(0, at)).append("\\u003c");
    json.remove_prefix(at + 1);
  }
  page.append(json).append("</script>\n");
  for (const PageRun* each : runs) {
    page += R"(<script type="text/plain" class="records">)";
    page.append(each->records).append("</script>\n");
  }
  return page;
}

}  // namespace

PageRun page_run(const Scenario& scenario, const RunOutcome& outcome, const Story* story,
                 const Recording& recording) {
  PageRun page;
  JsonWriter w(page.json);
  w.begin_object().key("summary").raw(summary_json(scenario, outcome, &recording.trace()));
  w.member("description", scenario.description).key("groups").begin_array();
  for (const auto& group : scenario.groups) w.value(group.count);
  std::vector<std::string> places(scenario.server_count() + scenario.client_count());
  for (const Group& group : telling_groups(scenario)) {
    for (const NodeId node : group.nodes) {
      std::string& place = places[node.value - 1];
      place += (place.empty() ? "" : " ") + group.name;
    }
  }
  w.end_array().key("places").begin_array();
  for (const std::string& place : places) w.value(place);
  w.end_array().key("labels").begin_array();
  const Names names(scenario);
  for (NodeId node{1}; node.value <= scenario.server_count(); ++node.value)
    w.value(names.label(node));
  w.end_array().member("metrics", recording.metrics_csv());
  if (!outcome.service.tiers.empty())
    w.key("tiers").raw(list_cell(tier_intervals(outcome.service.tiers).rows).json);
  w.key("failures").raw(list_cell(recording.failures_over_time()).json);
  w.member("meant_to_fail", is_meant_to_fail(scenario));
  w.key("faults").begin_array();
  for (const FaultRecord& each : outcome.faults) {
    if (!each.fired) continue;
    w.begin_object().member("time", each.fault.at.ns).member("kind", name_of(each.fault.action));
    w.member("options", options_text(each.fault.action, scenario));
    if (each.fault.after_event) w.member("after_event", *each.fault.after_event);
    w.member("lasts", each.fault.lasts.value_or(Duration{}).ns).end_object();
  }
  w.end_array().key("leaders").begin_array();
  for (const Tenure& each : outcome.activity.leaders.tenures()) {
    w.begin_object().member("node", each.node.value).member("from", each.from.ns);
    w.member("to", std::min(each.to, outcome.ended).ns).end_object();
  }
  w.end_array().key("request_times").raw(recording.request_times_json());
  if (story != nullptr) write_json(w.key("story"), *story);
  page.records = recording.packed().write(w.key("trace"), names);
  w.end_object();
  return page;
}

PageRun page_run_around(const Scenario& scenario, const RunDemands& demands, const Story* story,
                        EventId event, RecordingOptions options) {
  RecordCounter counter(options.trace, event, story != nullptr ? story->at : Time::max());
  Recording first(
      {.trace = options.trace, .trace_cap = options.trace_cap, .page = false, .is_repeat = true});
  RecorderPair both(first, counter);
  run(scenario, demands, {.recorder = &both, .progress = options.progress});
  if (first.trace().left_out() > 0) {
    const TraceSurvey& survey = first.trace().survey();
    options.selection = event ? survey.around(counter.count(), first.trace_cap())
                              : survey.around_faults(first.trace_cap(), counter.count());
  }
  Recording recording(options);
  const RunOutcome outcome = run(scenario, demands,
                                 {.recorder = &recording,
                                  .progress = options.progress,
                                  .finds_outage_causes = demands.stands_alone});
  return page_run(scenario, outcome, story, recording);
}

std::string run_page(std::initializer_list<const PageRun*> runs, const std::string& program,
                     std::uint64_t divergence) {
  std::string json;
  JsonWriter w(json);
  w.begin_object().member("program", utf8(program)).member("divergence", divergence);
  w.key("runs").begin_array();
  for (const PageRun* each : runs) {
    w.begin_object().member("path", utf8(each->path)).member("beside", each->beside);
    w.member("shrunk", each->is_shrunk).member("note", utf8(each->note));
    w.member("replayable", each->replayable).key("run").raw(each->json).end_object();
  }
  w.end_array().end_object();
  return whole_page(json, runs);
}

std::string result_page(const Result& result, std::string_view picture, std::string_view folder) {
  std::vector<ResultRow> tables;
  for (const ResultTable& table : result.tables) {
    tables.push_back({{"title", table.page_title},
                      {"rows", json_cell(to_json(table.texts()))},
                      {"footnotes", json_cell(to_json(table.footnotes))}});
  }
  std::vector<std::string> explanation;
  for (const ResultLine& line : result.explanation) explanation.push_back(line.text);
  std::string page = whole_page(row_json({{"result", json_cell(result_json(result))},
                                          {"tables", list_cell(tables)},
                                          {"explanation", json_cell(to_json(explanation))},
                                          {"picture", picture}}),
                                {}, folder);
  if (!picture.empty()) page.insert(page.find("style-src"), "img-src 'self' file:; ");
  return page;
}

std::string sweep_page(std::string_view summary, std::string_view grid,
                       const Histogram& recoveries) {
  std::string json;
  JsonWriter w(json);
  w.begin_object().key("sweep").raw(summary).member("grid", utf8(grid));
  w.member("recoveries", std::string(histogram_columns) + histogram_rows(recoveries)).end_object();
  return whole_page(json, {});
}

}  // namespace ballast
