// The base of the checks over events; sim/scenario/event_checks.h says what each promises.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/run/run_check.h"

namespace ballast {

// The values of some fields of an event, in the order in which the check names those fields.
struct EventKey {
  std::vector<EventField> fields;
  std::strong_ordering operator<=>(const EventKey& other) const;
  bool operator==(const EventKey& other) const { return *this <=> other == 0; }
};

// Says who has stated an event, and when.
struct EventOrigin {
  explicit EventOrigin(const StatedFact& heard)
      : node(heard.node), at(heard.at), event(heard.event), step(heard.cause) {}
  NodeId node;
  Time at;
  EventId event;
  EventId step;  // See Violation::step.
};

// One object judges all entries of its kind in the scenario's list "check".
class EventRunCheck : public RunCheck, public RunListener {
 public:
  using RunCheck::RunCheck;

  std::uint64_t bytes_held() const override {
    constexpr std::uint64_t bytes_per_key = 400;  // This includes the check's own entry.
    return (other_readings_.size() + stated_values_.size()) * bytes_per_key;
  }
  Watch watches() const override { return Watch::all_phases; }
  FactSet wanted_facts() const override {
    return facts_where([](const FactKind&) { return true; });
  }
  void sum_up() override;

 protected:
  // Whether the scenario means this fact by `name`. An application's "returned" or "committed" must
  // not be confused with the registered fact that a client or a built-in node states beside it.
  bool is_named(const StatedFact& heard, std::string_view name) const;
  // Returns nothing if the event lacks one of the fields, or one is in doubt. The run is then
  // inconclusive, and the check accuses nobody any more, because it has missed an event.
  std::optional<EventKey> key_of(const StatedFact& heard, const FieldNames& wanted);
  // Reports the violation, unless there was one before. `promise` is the name of the entry's event.
  // `subject` is the event of `earlier`, and has this key.
  void report_clash(std::string code, const std::string& promise, const Sentence& sentence,
                    SubjectEvent subject, const EventKey& key, const EventOrigin& earlier,
                    const EventOrigin& now);
  // Leaves the check undecided, because an entry has had no event to judge.
  void never_stated(std::string_view event);

  bool has_stopped_ = false;  // The check has found a violation, or has missed an event.
  std::uint64_t judged_count_ = 0;

 private:
  // A log does not say whether 19.50 is a number or a text. That matters once the same field has
  // also been stated as the JSON of the other reading.
  bool is_in_doubt(const EventField& field);

  // Each element has the name of a field, and JSON.
  std::set<std::pair<std::string, std::string>> other_readings_, stated_values_;
};

// Returns an `Entry` for each check of the type `Spec` in the scenario, which it refers to.
template <class Entry, class Spec>
std::vector<Entry> entries_for(const Scenario& scenario) {
  std::vector<Entry> entries;
  for (const EventCheck& each : scenario.check.events) {
    if (const Spec* spec = std::get_if<Spec>(&each)) entries.push_back({*spec});
  }
  return entries;
}

// Creates the check if the scenario lists one of the type `Spec`, and else returns null.
template <class Check, class Spec>
std::unique_ptr<RunCheck> make_if_listed(const RunView& run) {
  for (const EventCheck& each : run.scenario.check.events) {
    if (std::holds_alternative<Spec>(each)) return std::make_unique<Check>(Spec::name, run);
  }
  return nullptr;
}

}  // namespace ballast
