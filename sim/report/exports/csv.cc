#include "sim/base/escape.h"
#include "sim/report/exports/formats.h"

namespace ballast {

std::string to_csv(const Excerpt& excerpt) {
  std::string out(trace_csv_prefix);
  for (const TraceRecord& r : excerpt.records) {
    out += std::to_string(r.at.ns);
    for (const std::string& cell :
         {std::to_string(r.event.value), std::to_string(r.cause.value), excerpt.names.of(r.node),
          std::string(name_of(r.what)), r.peer == NodeId{} ? "" : excerpt.names.of(r.peer),
          r.message == 0 ? "" : std::to_string(r.message), r.name, r.text, r.json, r.state}) {
      out += ',';
      out += csv_field(cell);
    }
    out += '\n';
  }
  return out;
}

}  // namespace ballast
