#include "sim/output/story/witnesses.h"

#include <algorithm>

#include "sim/check/checks.h"
#include "sim/output/text/names.h"

namespace ballast {
namespace {

// The key facts are the outline of a story, so they must be few enough to be read at a glance.
constexpr std::size_t max_facts_about_subjects = 6;
constexpr std::size_t max_elections = 3;

// Returns the kinds of facts that a property depends on, or nothing if any fact may matter.
std::optional<FactSet> facts_of_property(const Scenario& scenario, std::string_view name) {
  const CheckInfo* info = find_check(name);
  if (info == nullptr) return std::nullopt;
  return facts_of(*info, scenario.node_groups());
}

class WitnessFinder {
 public:
  WitnessFinder(const Scenario& scenario, const EventLog& log, const Violation& violation)
      : names_(scenario),
        log_(log),
        violation_(violation),
        property_facts_(facts_of_property(scenario, violation.property)) {
    named_.add(violation.sentence.subjects());
    if (violation.node) named_.nodes.insert(violation.node);
    found_.subjects = named_;
  }

  Witnesses find() {
    for (const EventId event : violation_.witnesses) {
      const TraceRecord* witness = witness_in(event);
      if (witness == nullptr || !found_.records.insert(witness->number).second) continue;
      found_.subjects.nodes.insert(witness->node);
      if (!witness->fact) continue;
      found_.subjects.add_witness(*witness->fact);
      found_.key_facts.push_back(witness);
    }
    // If the violation names entries, a witness adds no others.
    if (!named_.entries.empty()) found_.subjects.entries = named_.entries;
    add_key_facts();
    return std::move(found_);
  }

 private:
  // A check over user events names those that it has judged.
  bool may_be_witness(const Fact& fact) const {
    if (std::ranges::any_of(violation_.sentence.subjects(), &Subject::is<UserEvent>))
      return violation_.sentence.mentions(subject_of_event_name(fact.name()));
    return !property_facts_ || property_facts_->contains(fact.kind());
  }

  // The checks of these properties also read the visible state, and their witnesses are then steps.
  bool is_state_property() const {
    return violation_.property == "election_safety" || violation_.property == "term_monotonic" ||
           violation_.property == Invariant::property;
  }

  // Among the facts of one event, this prefers those about the violation's subjects. An unrelated
  // fact at which the violation merely came to light is no witness. The result may be null.
  const TraceRecord* witness_in(EventId event) const {
    const TraceRecord *relevant = nullptr, *last_fact = nullptr;
    for (const TraceRecord* logged : log_.of(event)) {
      if (logged->what == OccurrenceKind::assertion_failed) relevant = logged;
      if (!logged->fact || !may_be_witness(*logged->fact)) continue;
      last_fact = logged;
      if (named_.is_relevant(*logged->fact)) relevant = logged;
    }
    if (relevant != nullptr) return relevant;
    if (last_fact == nullptr) return is_state_property() ? log_.start_of(event) : nullptr;
    const bool may_be_unrelated = event == violation_.witnesses.back() && !found_.records.empty();
    return !may_be_unrelated || named_.includes_topic_of(*last_fact->fact) ? last_fact : nullptr;
  }

  // A violation about an entry of a log also names terms, whose votes would crowd out the entry.
  bool is_key(const Fact& fact) const {
    const std::set<std::uint64_t>& entries = found_.subjects.entries;
    if (const auto* cut = fact.get_if<Truncated>())
      return entries.upper_bound(cut->last_kept.value) != entries.end();
    if (!found_.subjects.is_relevant(fact)) return false;
    if (!describes_state(fact) && user_event_of(fact) == nullptr) return false;
    return entries.empty() || fact.kind().in_stories == InStories::always ||
           std::ranges::any_of(fact.kind().topics(fact), &Subject::is<Slot>);
  }

  void add_key_facts() {
    std::vector<const TraceRecord*> elections, others;
    std::set<std::string> told;
    for (const TraceRecord& logged : log_.all()) {
      if (logged.at > violation_.at) break;
      if (!logged.fact) continue;
      const bool is_election = logged.fact->is<Elected>();
      if ((is_election || is_key(*logged.fact)) && told.insert(names_.words(*logged.fact)).second &&
          !found_.records.contains(logged.number))
        (is_election ? elections : others).push_back(&logged);
    }
    const auto add_last = [&](std::span<const TraceRecord* const> all, std::size_t count) {
      std::ranges::copy(all.last(std::min(all.size(), count)),
                        std::back_inserter(found_.key_facts));
    };
    add_last(elections, max_elections);
    add_last(others, max_facts_about_subjects);
    std::ranges::stable_sort(found_.key_facts, {}, &TraceRecord::number);
  }

  Names names_;
  const EventLog& log_;
  const Violation& violation_;
  std::optional<FactSet> property_facts_;
  Subjects named_;
  Witnesses found_;
};

}  // namespace

bool describes_state(const Fact& fact) {
  return user_event_of(fact) == nullptr &&
         !facts<Proposed, Decided, CommandAnswered, Invoked, Returned>().contains(fact.kind());
}

Witnesses find_witnesses(const Scenario& scenario, const EventLog& log, const RunOutcome& outcome) {
  // A stall has no conflicting events.
  if (outcome.evidence.stall) return {};
  Witnesses found = WitnessFinder(scenario, log, outcome.violations.front()).find();
  for (const EventId event : outcome.evidence.duplicate_arrivals) {
    if (const TraceRecord* arrival = log.start_of(event)) found.records.insert(arrival->number);
  }
  return found;
}

}  // namespace ballast
