#include "sim/extensions/observability/commands/critical_path.h"

#include <algorithm>

#include "sim/base/invocation.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/command/show_result.h"
#include "sim/extensions/observability/commands/traced.h"
#include "sim/extensions/observability/tracing/critical_path.h"
#include "sim/output/text/names.h"

namespace ballast {
namespace {

struct PathReport {
  const std::vector<tracing::Span>& spans;
  const tracing::Span& root;
  std::vector<tracing::PathPart> parts;
  Names names;
  std::string command;

  std::string outcome() const { return root.error.empty() ? "ok" : root.error; }

  // Returns why a call of this request failed, or nothing. Failed calls are not on the path, but
  // they explain why a node waited for a timer.
  std::string failure(const tracing::Span& call) const {
    if (call.root != root.root || call.truth.start > root.truth.end) return {};
    if (!call.truth.dropped.empty()) return "dropped (" + call.truth.dropped + ")";
    if (call.kind != tracing::SpanKind::client) return {};
    const bool late = call.parent == root.root && call.truth.end > root.truth.end;
    return late ? "answered only after " + rounded(call.truth.duration()) : call.error;
  }

  std::string sentence(const tracing::PathPart& part) const {
    const std::string node = names.label(part.node);
    switch (part.delay) {
      case tracing::Delay::network:
        return formatted("{} travels from {} to {}", part.what, node, names.label(part.peer));
      case tracing::Delay::disk:
        return part.what + " waits for the disk of " + node;
      case tracing::Delay::stalled:
        return formatted("{} waits while {} is paused or busy", part.what, node);
      case tracing::Delay::waiting:
        break;
    }
    if (!part.hindrance) return node + " waits for " + part.what;
    const std::string_view fault = part.hindrance->name;
    return formatted("{} waits for {}{}, until its {}", node, names.label(part.hindrance->node),
                     fault == "crash"                  ? ", which is down"
                     : fault == "pause"                ? ", which is paused"
                     : fault == condition::Stall::name ? ", whose disk is stalled"
                                                       : ", whose disk is slow",
                     part.what);
  }

  void add_path(Result& result) const {
    const Duration whole = root.truth.duration();
    ResultTable table{"path"};
    std::array<Duration, enumerators(tracing::Delay{}).size()> sums{};
    for (const tracing::PathPart& part : parts) {
      sums[static_cast<std::size_t>(part.delay)] += part.duration;
      ResultRow row{{"start_ns", part.start - Time{}},
                    {"duration_ns", "time", part.duration},
                    {"", "share",
                     share_cell(static_cast<std::uint64_t>(part.duration.ns),
                                static_cast<std::uint64_t>(whole.ns))},
                    {"", "step", sentence(part)},
                    {"delay", name_of(part.delay)},
                    {"node", names.of(part.node)},
                    {"what", part.what}};
      if (part.peer) row.emplace_back("peer", names.of(part.peer));
      if (part.hindrance)
        row.insert(row.end(), {{"waits_for", names.of(part.hindrance->node)},
                               {"fault", part.hindrance->name}});
      table.rows.push_back(std::move(row));
    }
    result.tables.push_back(std::move(table));
    std::vector<std::string> totals;
    for (std::size_t i = 0; i < sums.size(); ++i) {
      if (sums[i] > Duration{})
        totals.push_back(formatted("{} {}", enumerators(tracing::Delay{})[i], rounded(sums[i])));
    }
    result.next.push_back({"total", joined(totals, ", ")});
  }

  void add_failed_calls(Result& result) const {
    constexpr std::size_t max_shown = 5;
    auto& rows = result.tables.emplace_back(ResultTable{"failed_calls"}).rows;
    for (const tracing::Span& call : spans) {
      if (failure(call).empty()) continue;
      rows.push_back({{"start_ns", call.truth.start - Time{}},
                      {"node", names.of(call.node)},
                      {"peer", names.of(call.peer)},
                      {"what", call.name},
                      {"reason", failure(call)}});
      if (rows.size() > max_shown) continue;
      result.next.push_back(
          {"failed", formatted("{} from {} to {} at {}: {}", call.name, names.label(call.node),
                               names.label(call.peer), to_microsecond_text(call.truth.start),
                               failure(call))});
    }
    if (rows.size() > max_shown)
      result.next.push_back({"failed", counted(rows.size() - max_shown, "more call")});
  }

  Result to_result() const {
    const Duration whole = root.truth.duration();
    Result result{
        .headline = formatted("request {}: {} by {} at {}, {} after {}", root.request, root.name,
                              names.of(root.node), to_microsecond_text(root.truth.start), outcome(),
                              rounded(whole)),
        .data = {{"request", std::uint64_t{root.request}},
                 {"operation", root.name},
                 {"client", names.of(root.node)},
                 {"outcome", outcome()},
                 {"start_ns", root.truth.start - Time{}},
                 {"duration_ns", whole},
                 {"spans", command}}};
    add_path(result);
    add_failed_calls(result);
    result.next.push_back({"spans", command});
    return result;
  }
};

}  // namespace

ExitCode show_critical_path(const Arguments& arguments) {
  Rerun rerun(arguments);
  const tracing::TracedRun traced = trace(rerun);
  std::size_t root = requested_root(arguments, traced);
  if (root == tracing::none) root = tracing::slowest_request(traced.spans);
  if (root == tracing::none) {
    show_notes_before_error(notes_on_tracing(traced));
    throw input_error(ErrorCode::no_data,
                      "no client began a request in the selected part of the run",
                      ExitCode::inconclusive);
  }
  const PathReport report{traced.spans, traced.spans[root], tracing::critical_path(traced, root),
                          Names(rerun.scenario()),
                          formatted("{}--to zipkin {} --request {}", own_command("export"),
                                    rerun.words(), traced.spans[root].request)};
  Result result = report.to_result();
  for (const Note& note : notes_on_tracing(traced)) result.notes.push_back(note);
  return show_result(result, arguments);
}

}  // namespace ballast
