#include "sim/extensions/observability/commands/critical_path.h"

#include <algorithm>

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/command/options.h"
#include "sim/extensions/observability/commands/traced.h"
#include "sim/extensions/observability/tracing/critical_path.h"
#include "sim/output/files/invocation.h"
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
    const std::string node = names.of(part.node);
    switch (part.delay) {
      case tracing::Delay::network:
        return part.what + " travels from " + node + " to " + names.of(part.peer);
      case tracing::Delay::disk:
        return part.what + " waits for the disk of " + node;
      case tracing::Delay::stalled:
        return part.what + " waits while " + node + " is paused or busy";
      case tracing::Delay::waiting:
        break;
    }
    if (!part.hindrance) return node + " waits for " + part.what;
    const std::string_view fault = part.hindrance->name;
    return node + " waits for " + names.of(part.hindrance->node) +
           (fault == "crash"                  ? ", which is down"
            : fault == "pause"                ? ", which is paused"
            : fault == condition::Stall::name ? ", whose disk is stalled"
                                              : ", whose disk is slow") +
           ", until its " + part.what;
  }

  static std::string column(const std::string& cell, std::size_t width) {
    return std::string(width - std::min(width, cell.size()), ' ') + cell;
  }

  std::string text() const {
    const Duration whole = root.truth.duration();
    std::string out = "request " + std::to_string(root.request) + ": " + root.name + " by " +
                      names.of(root.node) + " at " + to_brief_text(root.truth.start) + ", " +
                      outcome() + " after " + rounded(whole) + "\n";
    std::array<Duration, enumerators(tracing::Delay{}).size()> sums{};
    for (const tracing::PathPart& part : parts) {
      sums[static_cast<std::size_t>(part.delay)] += part.duration;
      const auto percent = (WideSigned{part.duration.ns} * 100 + whole.ns / 2) / whole.ns;
      out += column(rounded(part.duration), 10) +
             column(std::to_string(static_cast<int>(percent)), 5) + " %  " + sentence(part) + "\n";
    }
    std::string totals;
    for (std::size_t i = 0; i < sums.size(); ++i) {
      if (sums[i] == Duration{}) continue;
      if (!totals.empty()) totals += ", ";
      totals += std::string(enumerators(tracing::Delay{})[i]) + " " + rounded(sums[i]);
    }
    if (!totals.empty()) out += "  total   " + totals + "\n";
    constexpr std::size_t max_shown = 5;
    std::size_t failures = 0;
    for (const tracing::Span& call : spans) {
      if (failure(call).empty() || ++failures > max_shown) continue;
      out += "  failed  " + call.name + " from " + names.of(call.node) + " to " +
             names.of(call.peer) + " at " + to_brief_text(call.truth.start) + ": " + failure(call) +
             "\n";
    }
    if (failures > max_shown)
      out += "  failed  " + counted(failures - max_shown, "more call") + "\n";
    return out + "  spans   " + command + "\n";
  }

  std::string json() const {
    std::string out;
    JsonWriter w(out, JsonWriter::Style::indented);
    w.begin_object().member("request", root.request).member("operation", root.name);
    w.member("client", names.of(root.node)).member("outcome", outcome());
    w.member("start_ns", root.truth.start.ns).member("duration_ns", root.truth.duration().ns);
    w.key("path").begin_array();
    for (const tracing::PathPart& part : parts) {
      w.begin_object().member("start_ns", part.start.ns).member("duration_ns", part.duration.ns);
      w.member("delay", name_of(part.delay)).member("node", names.of(part.node));
      if (part.peer) w.member("peer", names.of(part.peer));
      if (part.hindrance)
        w.member("waits_for", names.of(part.hindrance->node)).member("fault", part.hindrance->name);
      w.member("what", part.what).end_object();
    }
    w.end_array().key("failed_calls").begin_array();
    for (const tracing::Span& call : spans) {
      if (failure(call).empty()) continue;
      w.begin_object().member("start_ns", call.truth.start.ns).member("node", names.of(call.node));
      w.member("peer", names.of(call.peer)).member("what", call.name);
      w.member("reason", failure(call)).end_object();
    }
    w.end_array().member("spans", command).end_object();
    return out + "\n";
  }
};

}  // namespace

ExitCode show_critical_path(const Arguments& arguments) {
  const Format format = format_of(arguments);
  Rerun rerun(arguments);
  const tracing::TracedRun traced = trace(rerun);
  std::size_t root = requested_root(arguments, traced);
  if (root == tracing::none) root = tracing::slowest_request(traced.spans);
  if (root == tracing::none) {
    throw InputError{"ballast: no client began a request in the selected part of the run\n",
                     ExitCode::inconclusive};
  }
  const PathReport report{traced.spans, traced.spans[root], tracing::critical_path(traced, root),
                          Names(rerun.scenario()),
                          own_command("export") + "--to zipkin " + rerun.words() + " --request " +
                              std::to_string(traced.spans[root].request)};
  return print_text(format == Format::json ? report.json() : report.text());
}

}  // namespace ballast
