// Puts the result of shrinking into words.

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/sweep/shrink/shrink.h"

namespace ballast {

std::string to_text(const ScheduleSize& after, const ScheduleSize& before) {
  const auto part = [](std::uint64_t now, std::uint64_t then, const std::string& what) {
    return with_commas(now) + " of " + with_commas(then) + " " + what + (then == 1 ? "" : "s");
  };
  std::string text = part(after.faults, before.faults, "fault");
  if (before.operations > 0) {
    text += after.has_random_workload
                ? ", random operations"
                : ", " + part(after.operations, before.operations, "operation");
  }
  if (after.messages > 0) text += ", " + counted(after.messages, "scripted message");
  text += ", " + part(after.nodes, before.nodes, "node");
  if (before.clients > 0) text += ", " + part(after.clients, before.clients, "client");
  return text + ", " + rounded(after.duration) + " of " + rounded(before.duration);
}

std::vector<std::string> shrunk_file_comments(const ShrinkResult& shrunk) {
  std::vector<std::string> lines;
  const Violation& first = shrunk.outcome.violations.front();
  lines.push_back(
      "Violates " + first.property + ". Shrunk in " + with_commas(shrunk.runs) + " runs" +
      (shrunk.complete ? ", until nothing more could be removed, to" : ", until time ran out, to"));
  lines.push_back(to_text(shrunk.after, shrunk.before) + ".");
  return lines;
}

}  // namespace ballast
