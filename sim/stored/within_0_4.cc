// The migrations from the formats of version 0.4.0 to the next ones.
#include "sim/stored/edit.h"
#include "sim/stored/migration.h"

namespace ballast::stored {
namespace {

// The end of a server was a violation of the property assertion.
void name_end_of_server(Value& violation) {
  if (text_at(violation, "property") == "assertion" && text_at(violation, "code") == "server_ended")
    put(violation, "property", json(R"("server_ended")"));
}

void name_end_in_repro(Value& repro, StoredFile&) {
  name_end_of_server(repro);
  if (text_at(repro, "property") != "server_ended") return;
  for (Value* property : all_at(repro, "scenario.expect.property")) {
    if (property->text == "assertion") property->text = "server_ended";
  }
}

void name_ends_in_summary(Value& summary, StoredFile&) {
  for (const std::string_view path : {"violations.*", "failures.*"}) {
    for (Value* violation : all_at(summary, path)) name_end_of_server(*violation);
  }
}

// The name of a command alone set aside all its failures.
void widen_known_exits(Value& scenario, StoredFile&) {
  for (Value* list : all_at(scenario, "known_failures")) {
    for (Value entry : std::vector(list->children)) {
      if (!entry.text.starts_with("exit of ") || entry.text.contains(": ")) continue;
      entry.text += ": *";
      list->children.push_back(entry);
    }
  }
}

// Without a latency limit, a request that succeeded was good however long it had waited.
void add_latency_limit(Value& scenario, StoredFile&) {
  if (all_at(scenario, "expect.availability").empty()) return;
  for (Value* workload : all_at(scenario, "workload")) {
    const Value* limit = workload->find("latency_limit");
    if (limit == nullptr || limit->is(Value::Kind::null))
      put(*workload, "latency_limit", json(R"("24h")"));
  }
}

}  // namespace

std::vector<Migration> migrations_within_0_4() {
  return {{Part::scenario, widen_known_exits},
          {Part::scenario, add_latency_limit},
          {Part::repro, name_end_in_repro},
          {Part::run_summary, name_ends_in_summary},
          {Part::sweep_summary, name_ends_in_summary}};
}

}  // namespace ballast::stored
