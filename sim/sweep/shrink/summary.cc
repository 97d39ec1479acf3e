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

std::string to_text(ShrinkEnd ended) {
  switch (ended) {
    case ShrinkEnd::complete:
      return "nothing more could be removed";
    case ShrinkEnd::work_spent:
      return "the budget of work was spent";
    case ShrinkEnd::time_over:
      return "time ran out";
    case ShrinkEnd::interrupted:
      break;
  }
  return "it was interrupted";
}

std::vector<std::string> shrunk_file_comments(const ShrinkResult& shrunk) {
  std::vector<std::string> lines;
  const Violation& first = shrunk.outcome.violations.front();
  lines.push_back(formatted("Violates {}. Shrunk in {} runs, until {}, to", first.property,
                            with_commas(shrunk.runs), to_text(shrunk.ended)));
  lines.push_back(to_text(shrunk.after, shrunk.before) + ".");
  return lines;
}

}  // namespace ballast
