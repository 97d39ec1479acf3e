// Checks that each event of one kind is followed by one of another kind with the same key.
//
// A key is *open* from the first event until the second. Faults may keep it open for any time, so
// the check judges only after the duration: it heals everything, and waits for the keys that are
// open then. The application goes on meanwhile. The keys that it opens after the healing are not
// awaited, or the wait would never end.
#include <algorithm>
#include <map>
#include <set>

#include "sim/base/text.h"
#include "sim/run/liveness/core.h"
#include "sim/run/liveness/excuses.h"
#include "sim/run/promises/event_check.h"
#include "sim/scenario/offered_load.h"

namespace ballast {
namespace {

class EventuallyCheck final : public EventRunCheck {
 public:
  using EventRunCheck::EventRunCheck;

  void hear(const StatedFact& heard) override {
    for (Entry& entry : entries_) {
      const bool opens = is_named(heard, entry.spec.after);
      if (!opens && !is_named(heard, entry.spec.event)) continue;
      const std::optional<EventKey> key = key_of(heard, entry.spec.key);
      if (!key) return;
      opens ? open_key(entry, *key, heard) : close_key(entry, *key, heard.at);
    }
  }

  void extend(RunExtension& extension) override {
    if (has_stopped_ || next_due() == nullptr) return;
    if (const std::optional<Note> why = why_nothing_is_owed()) return waive(*why);
    if (const auto why =
            choose_core(run_.scenario, run_.world, run_.observer.voters()).why_no_quorum)
      return waive(*why);
    World& world = extension.take_over();
    healed_at_ = world.now();
    wait_begins_ = heal_everything(extension);
    if (run_.status.is_stopped) return;
    if (!run_.scenario.all_have(Ability::quick_runs)) thin_out_requests(world);
    while (const Entry* entry = next_due()) {
      const RunExtension::Result result = extension.step(deadline_of(*entry));
      if (result == RunExtension::Result::stopped || has_stopped_) return;
      if (result != RunExtension::Result::idle) continue;
      world.advance(deadline_of(*entry));
      return judge_missed_deadline(*entry);
    }
  }

  void finish() override {
    for (const Entry& each : entries_) {
      if (!each.was_opened) never_stated(each.spec.after);
    }
    if (next_due() != nullptr && run_.status.is_cut_short) cut_short();
  }

 private:
  static constexpr std::int64_t max_load_divisor = 1000;

  struct Entry {
    const Eventually& spec;
    std::map<EventKey, EventOrigin> open = {};
    // The second event has come for these keys while they were not open, or with `any_order` at
    // all.
    std::set<EventKey> came_first = {};
    bool was_opened = false;
    Time last_closed_at = {};
  };

  // No new request is awaited, but an application may flush its work only when the next one comes.
  // So the clients of slow nodes go on with about one request for each timeout.
  void thin_out_requests(World& world) const {
    const Scenario& scenario = run_.scenario;
    if (scenario.client_count() == 0) return;
    const std::int64_t divisor = inactivity_timeout_of(scenario) / mean_gap(*scenario.workload);
    slow_clients_down(
        static_cast<std::uint64_t>(std::clamp<std::int64_t>(divisor, 1, max_load_divisor)),
        scenario.server_count(), world);
  }

  // Returns a reason if each open key comes from nodes that have lost more than they can tolerate.
  std::optional<Note> why_nothing_is_owed() const {
    if (!run_.injector.has_left_fault_model()) return std::nullopt;
    std::set<NodeId> openers;
    for (const Entry& entry : entries_) {
      for (const auto& [key, origin] : entry.open) openers.insert(origin.node);
    }
    std::optional<Note> why;
    for (const NodeId node : openers) {
      why = fault_outside_model_of(node, run_);
      if (!why) break;
    }
    return why;
  }

  void open_key(Entry& entry, const EventKey& key, const StatedFact& heard) {
    if (healed_at_) return;
    entry.was_opened = true;
    if (entry.spec.any_order && entry.came_first.contains(key)) {
      ++judged_count_;
    } else {
      entry.open.try_emplace(key, heard);
    }
  }

  void close_key(Entry& entry, const EventKey& key, Time now) {
    const bool was_open = entry.open.erase(key) > 0;
    if (entry.spec.any_order || !was_open) entry.came_first.insert(key);
    if (!was_open) return;
    ++judged_count_;
    entry.last_closed_at = now;
  }

  // A correct application may need any time for its backlog. So unless the scenario gives a limit,
  // each key that closes renews the deadline. No key opens any more, and so the wait still ends.
  Time deadline_of(const Entry& entry) const {
    if (entry.spec.within) return saturating_add(wait_begins_, *entry.spec.within);
    return saturating_add(std::max(wait_begins_, entry.last_closed_at), default_limit_);
  }

  // Returns the entry with open keys whose deadline comes first, or null if no key is open.
  const Entry* next_due() const {
    const Entry* first = nullptr;
    for (const Entry& each : entries_) {
      if (!each.open.empty() && (first == nullptr || deadline_of(each) < deadline_of(*first)))
        first = &each;
    }
    return first;
  }

  void judge_missed_deadline(const Entry& entry) {
    const World& world = run_.world;
    if (const std::optional<Note> why = why_not_healed()) return waive(*why);
    if (run_.scenario.client_count() > 0 && is_excused({run_})) return;
    const Eventually& spec = entry.spec;
    const auto& [key, opened] = *std::ranges::min_element(
        entry.open, {}, [](const auto& each) { return each.second.event; });
    if (const auto why = fault_outside_model_of(opened.node, run_)) return cannot_judge(*why);
    Sentence sentence(
        "{} stated {} at {}, but no {} followed by {}, although no fault was in force after {}",
        opened.node, event_words(spec.after, key.fields), opened.at,
        event_words(spec.event, key.fields), world.now(), *healed_at_);
    if (entry.open.size() > 1)
      sentence += Sentence("; likewise for {}", counted(entry.open.size() - 1, "other key"));
    const bool came_first = !key.fields.empty() && entry.came_first.contains(key);
    if (came_first) sentence += R"(; it had come before, which counts only with "any_order": true)";
    ++judged_count_;
    report_clash(came_first ? "came_first" : "never_followed",
                 formatted("{} after {}", spec.event, spec.after), sentence,
                 {spec.after, opened.at, spec.event}, key, opened,
                 EventOrigin({nullptr, world.last_event(), {}, world.now(), opened.node, {}}));
  }

  std::vector<Entry> entries_ = entries_for<Entry, Eventually>(run_.scenario);
  const Duration default_limit_ = Liveness{}.limit(inactivity_timeout_of(run_.scenario));
  std::optional<Time> healed_at_;
  Time wait_begins_;
};

// This comes after `liveness`, which must find the nodes outside its core still broken.
const RegisterRunCheck eventually_check({Eventually::name, Eventually::doc, 90,
                                         &make_if_listed<EventuallyCheck, Eventually>});

}  // namespace
}  // namespace ballast
