// Checks that a lock, a lease or a role has one holder at a time, by the nodes' own events.
//
// A paused node still holds what it held. Say that n1 checks its lease, and is frozen before it
// acts. The lease expires, n2 takes over, and n1 wakes up and acts. No lease can prevent that
// (Kleppmann, "How to do distributed locking", 2016). So it is a violation, but one with a code of
// its own: a sweep then lists it apart from the failures of running nodes, and shrinking keeps the
// two apart.
#include <map>

#include "sim/run/promises/event_check.h"

namespace ballast {
namespace {

class OneHolderCheck final : public EventRunCheck {
 public:
  using EventRunCheck::EventRunCheck;

  void hear(const StatedFact& heard) override {
    for (Entry& entry : entries_) {
      const bool ends = is_named(heard, entry.spec.until);
      if (!ends && !is_named(heard, entry.spec.from)) continue;
      const std::optional<EventKey> key = key_of(heard, entry.spec.key);
      const std::optional<EventKey> holder = key_of(heard, entry.spec.holder);
      if (!key || !holder) return;
      const Hold hold{*holder, EventOrigin(heard)};
      ends ? end_hold(entry, *key, hold) : begin_hold(entry, *key, hold);
    }
  }

  OccurrenceMask wants() const override { return mask_of(OccurrenceKind::crashed); }
  void see(const Occurrence& crash, const World& /*world*/) override {
    for (Entry& entry : entries_)
      std::erase_if(entry.hold_by_key,
                    [&](const auto& each) { return each.second.since.node == crash.node; });
  }

  void finish() override {
    for (const Entry& each : entries_) {
      if (!each.was_held) never_stated(each.spec.from);
    }
  }

 private:
  struct Hold {
    EventKey holder;  // This tells apart the holders on one node.
    EventOrigin since;
    bool has_holder_of(const Hold& other) const {
      return since.node == other.since.node && holder == other.holder;
    }
  };
  struct Entry {
    const OneHolder& spec;
    std::map<EventKey, Hold> hold_by_key = {};
    bool was_held = false;
  };

  void begin_hold(Entry& entry, const EventKey& key, const Hold& hold) {
    ++judged_count_;
    entry.was_held = true;
    const Hold& first = entry.hold_by_key.try_emplace(key, hold).first->second;
    if (first.has_holder_of(hold)) return;
    const OneHolder& spec = entry.spec;
    const auto words = [&](const Hold& each) {
      std::vector<EventField> fields = key.fields;
      fields.insert(fields.end(), each.holder.fields.begin(), each.holder.fields.end());
      return Sentence("{} stated {} at {}", each.since.node, event_words(spec.from, fields),
                      each.since.at);
    };
    Sentence sentence("two holders: {}, and {} before {} had {}", words(first), words(hold),
                      first.since.node,
                      spec.until.empty() ? "ended" : "stated " + in_quotes(spec.until));
    const Machine& machine = run_.world.machine(first.since.node);
    const bool is_paused = machine.is_paused() || machine.conditions.thread_stall().number != 0;
    if (is_paused)
      sentence += Sentence("; {} was paused, and may act when it wakes up", first.since.node);
    report_clash(is_paused ? "paused_holder" : "two_holders", spec.from, sentence,
                 {.name = spec.from, .at = first.since.at, .clash_at = hold.since.at}, key,
                 first.since, hold.since);
  }

  // A follower may well say that it has stepped down, so only the holder's own event counts.
  static void end_hold(Entry& entry, const EventKey& key, const Hold& hold) {
    const auto found = entry.hold_by_key.find(key);
    if (found != entry.hold_by_key.end() && found->second.has_holder_of(hold))
      entry.hold_by_key.erase(found);
  }

  std::vector<Entry> entries_ = entries_for<Entry, OneHolder>(run_.scenario);
};

const RegisterRunCheck one_holder_check({OneHolder::name, OneHolder::doc, 4,
                                         &make_if_listed<OneHolderCheck, OneHolder>});

}  // namespace
}  // namespace ballast
