// `ballast show`: the space-time diagram of a run in ASCII, with a column for each node.
#include <algorithm>
#include <utility>

#include "sim/base/invocation.h"
#include "sim/command/present.h"
#include "sim/output/record/trace.h"
#include "sim/replay/commands/commands.h"
#include "sim/replay/commands/rerun.h"

namespace ballast {
namespace {

// Accepts "n3", "c1" and "3".
std::vector<NodeId> shown_nodes(const Arguments& arguments, const Scenario& scenario) {
  const Names names(scenario);
  const NodeId last{scenario.server_count() + scenario.client_count()};
  std::vector<NodeId> nodes;
  for (const std::string& word : arguments.all("--node")) {
    NodeId node = last;
    while (node.value > 0 && word != names.of(node) && word != names.label(node) &&
           "n" + word != names.of(node))
      --node.value;
    if (node.value == 0) {
      reject_value("--node", word,
                   "a node from n1 to " + to_text(NodeId{scenario.server_count()}) +
                       (names.is_client(last) ? ", or from c1 to " + names.of(last) : ""));
    }
    nodes.push_back(node);
  }
  return nodes;
}

bool is_witness(const Excerpt& excerpt, const TraceRecord& record) {
  if (record.what != OccurrenceKind::stated && record.what != OccurrenceKind::assertion_failed)
    return false;
  for (const Violation& violation : excerpt.outcome.violations) {
    for (const EventId witness : violation.witnesses) {
      if (witness == record.event) return true;
    }
  }
  return false;
}

class TextDiagram {
 public:
  TextDiagram(const Excerpt& excerpt, const std::vector<NodeId>& chosen)
      : excerpt_(excerpt), columns_(excerpt.nodes + 1) {
    // A large run has lanes only for its busiest nodes. The other nodes share the last lane.
    std::vector<std::size_t> uses(columns_.size(), excerpt.nodes <= max_lanes);
    for (const TraceRecord& record : excerpt.records) {
      ++uses[record.node.value];
      ++uses[record.peer.value];
    }
    for (const NodeId node : chosen) uses[node.value] += 2 * excerpt.records.size();
    uses[0] = 0;
    for (std::size_t lane = 0; lane < max_lanes; ++lane) {
      const auto busiest = std::max_element(uses.begin(), uses.end());
      columns_[static_cast<std::size_t>(busiest - uses.begin())] = std::exchange(*busiest, 0);
    }
    time_width_ = clock_text(excerpt.records.back().at).size();
    header_ = std::string(time_width_ - 7, ' ') + "seconds  ";
    for (std::uint32_t node = 1; node <= excerpt.nodes; ++node) {
      if (columns_[node] > 0) columns_[node] = add_lane(excerpt.names.of(NodeId{node}));
    }
    if (*std::max_element(uses.begin(), uses.end()) > 0) shared_column_ = add_lane("rest");
    idle_.resize(header_.size(), ' ');
  }

  std::string text(const Painter& paint) const {
    const std::size_t width = std::max(stdout_width(), header_.size() + 30);
    std::string out;
    for (std::size_t i = 0; i < excerpt_.records.size(); ++i) {
      if (i % header_every == 0)
        out += paint(Color::bold, header_.substr(0, header_.size() - 2)) + "\n";
      const TraceRecord& record = excerpt_.records[i];
      const std::string behind = lanes(i);
      std::string row = behind;
      if (i % header_every == 0 || record.at != excerpt_.records[i - 1].at) {
        const std::string at = clock_text(record.at);
        row.replace(time_width_ - at.size(), at.size(), at);
      }
      draw(record, row);
      row = wrap(row, excerpt_.names.of(record.node) + ": " + visible(record.text),
                 behind.size() + 2, width);
      row = replaced(row, "\n" + std::string(behind.size(), ' '), "\n" + behind);
      row.pop_back();
      if (mark(record) == '!') row = paint(Color::red, row);
      if (mark(record) == '~') row = paint(Color::yellow, row);
      out += row + "\n";
    }
    return out +
           paint(Color::dim,
                 "# leader  % slow disk  : paused  . down  o step  -> arrival  -x loss  * fact  ~ "
                 "fault "
                 " ! witness") +
           "\n";
  }

 private:
  static constexpr std::size_t max_lanes = 10;
  static constexpr std::size_t header_every = 50;

  static std::string clock_text(Time at) { return fixed_point(at.ns / 1000, 6); }

  std::size_t add_lane(const std::string& name) {
    idle_.resize(header_.size(), ' ');
    idle_ += '|';
    header_ += name + "  ";
    return idle_.size() - 1;
  }
  std::size_t column(NodeId node) const {
    return columns_[node.value] > 0 ? columns_[node.value] : shared_column_;
  }

  std::string lanes(std::size_t record) const {
    constexpr std::string_view symbols = "|#%:.";  // by Period::Kind
    std::string row = idle_;
    for (const Excerpt::Period& period : excerpt_.periods) {
      if (record < period.first || record >= period.last || columns_[period.node.value] == 0)
        continue;
      char& symbol = row[column(period.node)];
      symbol = symbols[std::max(symbols.find(symbol), static_cast<std::size_t>(period.kind))];
    }
    return row;
  }

  char mark(const TraceRecord& record) const {
    constexpr OccurrenceMask steps =
        mask_of(OccurrenceKind::booted) | mask_of(OccurrenceKind::received) |
        mask_of(OccurrenceKind::fired) | mask_of(OccurrenceKind::persisted) |
        mask_of(OccurrenceKind::flushed) | mask_of(OccurrenceKind::sent) |
        mask_of(OccurrenceKind::dropped) | mask_of(OccurrenceKind::finished);
    if (is_witness(excerpt_, record)) return '!';
    if (record.what == OccurrenceKind::stated) return '*';
    return (steps & mask_of(record.what)) != 0 ? 'o' : '~';
  }

  void draw(const TraceRecord& record, std::string& row) const {
    const bool lost = record.what == OccurrenceKind::dropped;
    if (!lost) row[column(record.node)] = mark(record);
    if (!lost && record.what != OccurrenceKind::received) return;
    const std::size_t from = column(lost ? record.node : record.peer);
    const std::size_t to = column(lost ? record.peer : record.node);
    for (std::size_t i = std::min(from, to) + 1; i < std::max(from, to); ++i) row[i] = '-';
    row[from < to ? to - 1 : to + 1] = lost ? 'x' : from < to ? '>' : '<';
  }

  const Excerpt& excerpt_;
  std::vector<std::size_t> columns_;  // by node; 0 for a node without its own lane
  std::size_t shared_column_ = 0;
  std::size_t time_width_ = 0;
  std::string header_;
  std::string idle_;  // a row in which nothing happens
};

// Returns the command that shows the neighbouring records, or nothing if there are none.
std::string paging_command(const Arguments& arguments, const Excerpt& excerpt, bool forward) {
  const std::optional<Time> next = forward ? excerpt.later : excerpt.earlier;
  if (!next) return {};
  std::string text = own_command("show") + shell_quoted(arguments.text("RUN"));
  text += forward ? " --from " + to_text(*next - Time{})
                  : " --until " + to_text(std::max(*next - Time{}, Duration{1}));
  // A time cannot lead out of an instant that fills the whole page, but a longer page can.
  const auto& records = excerpt.records;
  if (!records.empty() && *next == (forward ? records.front() : records.back()).at) {
    text += " --limit " + std::to_string(2 * records.size());
  } else if (arguments.has("--limit")) {
    text += " --limit " + arguments.text("--limit");
  }
  text += consent_arguments(arguments);
  for (const std::string option : {"--node", "--trace", "--recordings"}) {
    for (const std::string& value : arguments.all(option))
      text += " " + option + " " + shell_quoted(value);
  }
  return text;
}

std::string excerpt_json(const Excerpt& excerpt, const std::string& earlier,
                         const std::string& later, const std::vector<Note>& notes) {
  std::string text;
  JsonWriter w(text, JsonWriter::Style::indented);
  w.begin_object().member("verdict", name_of(excerpt.outcome.verdict));
  w.key("records").begin_array();
  for (const TraceRecord& record : excerpt.records) {
    w.begin_object().member("time", record.at.ns).member("event", record.event.value);
    w.member("cause", record.cause.value).member("node", excerpt.names.of(record.node));
    w.member("what", name_of(record.what));
    if (record.peer != NodeId{}) w.member("peer", excerpt.names.of(record.peer));
    w.member("text", record.text).member("witness", is_witness(excerpt, record)).end_object();
  }
  w.end_array();
  if (!earlier.empty()) w.member("earlier", earlier);
  if (!later.empty()) w.member("later", later);
  if (!notes.empty()) write_json(w.key("notes"), notes);
  w.end_object();
  return text + "\n";
}

constexpr std::array<std::string_view, 3> shown_levels{"facts", "messages", "full"};

ExitCode execute_show(const Arguments& arguments) {
  const Format format = format_of(arguments);
  const Painter paint = painter_of(arguments);
  if (arguments.has("--trace")) parse_choice("--trace", arguments.text("--trace"), shown_levels);
  Rerun rerun(arguments);
  const std::vector<NodeId> nodes = shown_nodes(arguments, rerun.given().outline());
  const Excerpt excerpt = rerun.excerpt(
      arguments,
      {.occurrences = traced_occurrences(trace_of(arguments)), .nodes = nodes, .limit = 50});
  const std::string earlier = paging_command(arguments, excerpt, false);
  const std::string later = paging_command(arguments, excerpt, true);
  std::string text;
  if (format == Format::json) {
    text = excerpt_json(excerpt, earlier, later, rerun.notes());
  } else {
    text = excerpt.records.empty() ? "The selected part of the run is empty; the run ends at " +
                                         to_text(excerpt.outcome.ended) + ".\n"
                                   : TextDiagram(excerpt, nodes).text(paint);
    text += result_text({.headline = rerun.headline(), .verdict = excerpt.outcome.verdict}, paint);
    for (const Violation& violation : excerpt.outcome.violations)
      text += wrapped(excerpt.names.brief(violation.sentence));
    text += result_text({.notes = rerun.notes()}, paint);
    if (!earlier.empty()) text += labelled("earlier", earlier);
    if (!later.empty()) text += labelled("later", later);
  }
  if (!print(text)) return ExitCode::io_error;
  return excerpt.records.empty() ? ExitCode::inconclusive : ExitCode::held;
}

}  // namespace

CommandSpec show_spec() {
  return {
      "show",
      "Draw the space-time diagram of a run in the terminal",
      "Examples:\n"
      "  ballast show results/latest\n"
      "  ballast show results/latest --from 3s --node n2\n"
      "  ballast show scenario.json@7 --trace facts --limit 200\n\n"
      "Without --from, the diagram shows the end of the run, which is where a violation lies.\n"
      "Exit code 0 whatever the verdict, and 2 if there is nothing to show.",
      {rerun_option,
       set_option,
       window_from_option,
       window_until_option,
       {"--node", "N", "Show only this node, as in n2 or c1; may be repeated", Occurs::any_number},
       {"--limit", "N", "Show N records: the first with --from, else the last; default 50"},
       {"--trace", "", "Detail of the diagram; default messages", Occurs::at_most_once,
        shown_levels},
       recordings_option,
       program_option,
       allow_programs_option,
       json_option,
       color_option},
      execute_show};
}

}  // namespace ballast
