#include "sim/check/first_decisions.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"
#include "sim/protocol/checking/slot_table.h"

namespace ballast {
namespace {

// A node decides a slot at most once per incarnation, and decides the same value in every
// incarnation.
class Integrity final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    decisions_ = to.tracker<FirstDecisions>();
    to.subscribe<Decided>(this);
  }

  void on(const Decided& decided, const StatedFact& heard) {
    Packed& last = packed_[heard.node][decided.slot];
    if (last != none) compare_with(last, decided, heard);
    last = decisions_->conflicts() ? in_full : pack(heard, decisions_->current());
    if (last == in_full) keep_in_full(decided, heard);
  }

  void settled(Slot first, Slot end) override {
    for (auto& table : packed_) table.forget(first, end);
    for (auto& table : full_) table.forget(first, end);
  }
  std::uint64_t bytes_held() const override {
    std::uint64_t bytes = 0;
    for (const auto& table : packed_) bytes += table.bytes_held(8);
    for (const auto& table : full_) bytes += table.bytes_held(32);
    return bytes;
  }

 private:
  using Decision = FirstDecisions::Decision;

  // The latest decision of each node for each slot would take more memory than all other checks
  // together. Most decisions closely follow the first one for their slot, and fit into one word:
  // from the top, the incarnation, the distance in events, and the distance in nanoseconds.
  using Packed = std::uint64_t;
  static constexpr Packed none = 0;
  static constexpr Packed in_full = 1;  // see full_
  static constexpr Packed incarnations = Packed{1} << 8;
  static constexpr Packed events = Packed{1} << 20;
  static constexpr Packed nanoseconds = Packed{1} << 36;

  static Packed pack(const StatedFact& heard, const Decision& first) {
    const Packed incarnation = heard.incarnation.value;
    const Packed distance = heard.event.value - first.event.value;
    const auto delay = static_cast<Packed>((heard.at - first.at).ns);
    if (incarnation == 0 || incarnation >= incarnations || distance >= events ||
        delay >= nanoseconds)
      return in_full;
    return (incarnation * events + distance) * nanoseconds + delay;
  }
  static Decision unpack(Packed packed, Decision first) {
    first.at += Duration{static_cast<std::int64_t>(packed % nanoseconds)};
    first.event.value += packed / nanoseconds % events;
    first.incarnation = {static_cast<std::uint32_t>(packed / nanoseconds / events)};
    return first;
  }
  [[gnu::noinline]] void keep_in_full(const Decided& decided, const StatedFact& heard) {
    full_[heard.node][decided.slot] = {decided.value, heard.event, heard.at, heard.node,
                                       heard.incarnation};
  }

  [[gnu::noinline]] void compare_with(Packed packed, const Decided& decided,
                                      const StatedFact& heard) {
    const Decision last =
        packed == in_full ? full_[heard.node][decided.slot] : unpack(packed, decisions_->current());
    if (last.incarnation != heard.incarnation && last.value == decided.value) return;
    const char* how = last.incarnation == heard.incarnation ? "twice in one incarnation"
                                                            : "differently in two incarnations";
    raise(heard,
          Sentence("{} decided slot {} {}: {} at {}, {} at {}", heard.node, decided.slot, how,
                   last.value, last.at, decided.value, heard.at),
          {last.event});
  }

  FirstDecisions* decisions_ = nullptr;
  PerNode<SlotTable<Packed>> packed_;
  PerNode<SlotTable<Decision>> full_;
};

const RegisterCheck<Integrity> integrity_check({
    .name = "integrity",
    .summary = "A node decides a slot once, and keeps the decision across restarts.",
    .source = "Cachin, Guerraoui and Rodrigues, 2011, section 5.1; Stability",
    .rank = 30,
});

}  // namespace
}  // namespace ballast
