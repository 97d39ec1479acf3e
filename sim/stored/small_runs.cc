// The migrations to the formats in which a violation has subjects, a run has a budget of work, and
// each pair of zones has a latency.
#include <algorithm>
#include <set>

#include "sim/stored/edit.h"
#include "sim/stored/migration.h"

namespace ballast::stored {
namespace {

// A pair of zones without an entry had the general latency.
void join_all_zones(Value& scenario, StoredFile&) {
  for (Value* network : all_at(scenario, "network")) {
    std::set<std::pair<std::string, std::string>> given;
    for (const Value* ends : all_at(*network, "zone_latency.*.between")) {
      if (ends->children.size() == 2 && ends->children[0].text != ends->children[1].text)
        given.insert(std::minmax(ends->children[0].text, ends->children[1].text));
    }
    if (given.empty()) continue;
    const Value* const general = network->find("latency");
    const Value latency = general != nullptr ? *general : json(R"({"uniform": ["500us", "2ms"]})");
    const std::vector<Value*> names = all_at(*network, "zones.*.name");
    for (const Value* a : names) {
      for (const Value* b : names) {
        if (a->text >= b->text || !given.emplace(a->text, b->text).second) continue;
        Value entry = json("{}");
        put(entry, "between", json(to_json(std::vector{a->text, b->text})));
        put(entry, "latency", latency);
        network->find("zone_latency")->children.push_back(std::move(entry));
      }
    }
  }
}

// Equal service times of a recording all had the lowest of their ranks.
void write_out_ranks(Value& scenario, StoredFile&) {
  for (Value* replay : all_at(scenario, "workload.arrivals.replay")) {
    if (replay->is(Value::Kind::array)) {
      Value requests = std::exchange(*replay, json("{}"));
      replay->key = requests.key;
      put(*replay, "requests", std::move(requests));
    }
    if (replay->is(Value::Kind::object))
      put_if_absent(*replay, "spreads_equal_times", json("false"));
  }
}

}  // namespace

std::vector<Migration> migrations_to_small_runs() {
  return {{Part::scenario, join_all_zones}, {Part::scenario, write_out_ranks}};
}

}  // namespace ballast::stored
