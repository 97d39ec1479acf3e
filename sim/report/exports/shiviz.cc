// ShiViz wants each host's clock to count its logged events from 1, so the vector clocks cover only
// the excerpt. A message that was sent before the excerpt gets no line.
#include <algorithm>

#include "sim/base/escape.h"
#include "sim/report/exports/formats.h"

namespace ballast {

std::string to_shiviz(const Excerpt& excerpt) {
  using VectorClock = std::map<std::uint64_t, std::uint64_t>;  // by node
  std::vector<VectorClock> clocks(1);                          // by step, after an empty one
  std::vector<std::size_t> last_step(excerpt.nodes + 1);       // by node
  std::map<std::uint64_t, std::size_t> sent_in;                // by message
  std::string out(shiviz_prefix);
  for (std::size_t i = 0; i < excerpt.records.size();) {
    const Excerpt::Record& head = excerpt.records[i];
    VectorClock now = clocks[last_step[head.node.value]];
    ++now[head.node.value];
    std::string text;
    for (const std::size_t end = excerpt.end_of_step(i); i < end; ++i) {
      const Excerpt::Record& record = excerpt.records[i];
      text += (text.empty() ? "" : "; ") + record.text;
      if (record.what == OccurrenceKind::sent) sent_in[record.message] = clocks.size();
      if (record.what != OccurrenceKind::received) continue;
      const VectorClock& sent = clocks[sent_in[record.message]];
      for (const auto& [node, count] : sent) now[node] = std::max(now[node], count);
    }
    for (const Violation& violation : excerpt.outcome.violations) {
      if (violation.event == head.event) text += "; VIOLATED " + violation.property;
    }
    JsonWriter w(out += excerpt.names.of(head.node) + " ");
    w.begin_object();
    for (const auto& [node, count] : now) {
      w.member(excerpt.names.of(NodeId{static_cast<std::uint32_t>(node)}), count);
    }
    w.end_object();
    out += " " + to_text(head.at) + " event " + std::to_string(head.event.value) + ": " +
           visible(text) + "\n";
    last_step[head.node.value] = clocks.size();
    clocks.push_back(std::move(now));
  }
  return out;
}

}  // namespace ballast
