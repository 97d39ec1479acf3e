// Checks that an event happens at most once for each key.
#include <map>

#include "sim/run/promises/event_check.h"

namespace ballast {
namespace {

class AtMostOnceCheck final : public EventRunCheck {
 public:
  using EventRunCheck::EventRunCheck;

  void hear(const StatedFact& heard) override {
    for (auto& [spec, first_by_key] : entries_) {
      if (!is_named(heard, spec.event)) continue;
      const std::optional<EventKey> key = key_of(heard, spec.key);
      if (!key) return;
      ++judged_count_;
      const auto [place, is_new] = first_by_key.try_emplace(*key, heard);
      if (is_new) continue;
      const EventOrigin& first = place->second;
      report_clash("repeated", spec.event,
                   Sentence("{} happened twice: on {} at {}, and on {} at {}",
                            event_words(spec.event, key->fields), first.node, first.at, heard.node,
                            heard.at),
                   {spec.event, first.at}, *key, first, EventOrigin(heard));
    }
  }

  void finish() override {
    for (const Entry& each : entries_) {
      if (each.first_by_key.empty()) never_stated(each.spec.event);
    }
  }

 private:
  struct Entry {
    const AtMostOnce& spec;
    std::map<EventKey, EventOrigin> first_by_key = {};
  };
  std::vector<Entry> entries_ = entries_for<Entry, AtMostOnce>(run_.scenario);
};

const RegisterRunCheck at_most_once_check({AtMostOnce::name, AtMostOnce::doc, 3,
                                           &make_if_listed<AtMostOnceCheck, AtMostOnce>});

}  // namespace
}  // namespace ballast
