// Tracks the first decision for each slot.
#pragma once

#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/slot_table.h"

namespace ballast {

class FirstDecisions final : public FactListener {
 public:
  struct Decision {
    ValueDigest value;
    EventId event;  // 0 while the slot is undecided
    Time at;
    NodeId node;
    Incarnation incarnation;
  };

  void subscribe(Subscriptions& to) override { to.subscribe<Decided>(this); }

  // A decision is notable unless it repeats the first one for its slot.
  Notable on(const Decided& decided, const StatedFact& heard) {
    Decision& first = first_[decided.slot];
    current_ = &first;
    conflicts_ = first.event && first.value != decided.value;
    if (first.event) return Notable{conflicts_};
    first = {decided.value, heard.event, heard.at, heard.node, heard.incarnation};
    return Notable::yes;
  }

  const Decision& of(Slot slot) { return first_[slot]; }
  bool has_forgotten(Slot slot) { return first_.may_have_forgotten(slot) && !of(slot).event; }
  // The first decision for the slot of the Decided that is being heard.
  const Decision& current() const { return *current_; }
  // Whether the decision that is being heard differs from the first one for its slot.
  bool conflicts() const { return conflicts_; }

  void settled(Slot first, Slot end) override { first_.forget(first, end); }
  std::uint64_t bytes_held() const override { return first_.bytes_held(32); }

 private:
  SlotTable<Decision> first_;
  const Decision* current_ = nullptr;
  bool conflicts_ = false;
};

}  // namespace ballast
