// The migrations to the formats in which clients wait for the service, and failures have no
// latency.
#include "sim/stored/edit.h"
#include "sim/stored/migration.h"

namespace ballast::stored {
namespace {

// Clients began at once. A script has its own times, and now takes no start at all.
void write_out_start(Value& scenario, StoredFile&) {
  for (Value* workload : all_at(scenario, "workload")) {
    if (!workload->is(Value::Kind::object)) continue;
    const Value* script = workload->find("script");
    if (script != nullptr && !script->is(Value::Kind::null)) {
      if (text_at(*workload, "start") == "0s") take(*workload, "start");
    } else {
      put_if_absent(*workload, "start", json(R"("0s")"));
    }
  }
}

// A bound on lost_writes did not turn the final reads on.
void write_out_final_reads(Value& scenario, StoredFile&) {
  if (all_at(scenario, "expect.lost_writes").empty()) return;
  for (Value* workload : all_at(scenario, "workload"))
    put_if_absent(*workload, "final_reads", json("null"));
}

}  // namespace

std::vector<Migration> migrations_to_ready_clients() {
  return {{Part::scenario, write_out_start}, {Part::scenario, write_out_final_reads}};
}

}  // namespace ballast::stored
