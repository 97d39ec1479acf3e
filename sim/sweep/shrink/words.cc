// Measures a schedule and summarises a shrinking result.

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/sweep/shrink/search.h"

namespace ballast {

ScheduleSize size_of(const Scenario& s) {
  ScheduleSize size;
  size.nodes = s.server_count();
  size.clients = s.client_count();
  size.faults = s.faults.size();
  if (s.workload && s.workload->script) size.operations = s.workload->script->size();
  size.drawn = s.workload && !s.workload->script;
  size.messages = s.network.messages.size();
  size.duration = s.duration;
  return size;
}

std::string to_text(const ScheduleSize& after, const ScheduleSize& before) {
  const auto part = [](std::uint64_t now, std::uint64_t then, const std::string& what) {
    return with_commas(now) + " of " + with_commas(then) + " " + what + (then == 1 ? "" : "s");
  };
  std::string text = part(after.faults, before.faults, "fault");
  if (before.operations > 0) {
    text += after.drawn ? ", random operations"
                        : ", " + part(after.operations, before.operations, "operation");
  }
  if (after.messages > 0) text += ", " + counted(after.messages, "scripted message");
  text += ", " + part(after.nodes, before.nodes, "node");
  if (before.clients > 0) text += ", " + part(after.clients, before.clients, "client");
  return text + ", " + rounded(after.duration) + " of " + rounded(before.duration);
}

std::vector<std::string> remarks(const Shrunk& shrunk) {
  std::vector<std::string> lines;
  const Violation& first = shrunk.outcome.violations.front();
  lines.push_back(
      "Violates " + first.property + ". Shrunk in " + with_commas(shrunk.runs) + " runs" +
      (shrunk.complete ? ", until nothing more could be removed, to" : ", until time ran out, to"));
  lines.push_back(to_text(shrunk.after, shrunk.before) + ".");
  return lines;
}

}  // namespace ballast
