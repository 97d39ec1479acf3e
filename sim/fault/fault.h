// The faults that a scenario can schedule: their kind, time, target and duration. Each family of
// faults has its own header.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "sim/base/assert.h"
#include "sim/fault/clock_faults.h"
#include "sim/fault/link_faults.h"
#include "sim/fault/load_faults.h"
#include "sim/fault/network_faults.h"
#include "sim/fault/partition_faults.h"
#include "sim/fault/process_faults.h"
#include "sim/fault/storage_faults.h"
#include "sim/fault/trigger.h"

namespace ballast {

template <class... Ts>
struct FaultKinds {
  // The position of T in the list; the length of the list if T is no kind of fault.
  template <class T>
  static constexpr std::size_t index_of = index_in<T, std::variant<Ts...>>;
  static constexpr std::array<std::string_view, sizeof...(Ts)> names{Ts::name...};
  static constexpr std::array<FaultProperties, sizeof...(Ts)> properties{Ts::properties...};
};

// Lists every kind of fault. A FaultAction holds a value of one of them.
using AnyFault = FaultKinds<Partition, Isolate, Cut, Bridge, Flap, Crash, Restart, Pause, SlowDisk,
                            ClockJump, ClockDrift,
                            // partitions by their shape
                            LinksOnly, Split, DropInbound, DropOutbound, MajoritiesRing, Chain,
                            Star, ConstrainedElection, OldLeaderBridge, TwoLeaf,
                            // conditions of links
                            LinkDelay, LinkLoss, LinkDuplicate, LinkReplay, LinkReorder,
                            LinkCorrupt, LinkClog, LinkBandwidth, Swizzle,
                            // processes, disks, clocks and clients
                            CrashAtWrite, CrashLoop, SlowNode, Wipe, Rollback, FireTimer, DiskStall,
                            WriteError, DiskFull, LyingDisk, BitRot, ClockStrobe, ClockFreeze,
                            LateTimers, RateChange, DoubleSubmit, Administer, StallThread,
                            // links between routers
                            LinkDown,
                            // connections
                            ResetConnection,
                            // planned restarts
                            GracefulStop, RollingRestart,
                            // gray failures
                            FailRequests>;

template <class T>
concept FaultKind = (AnyFault::index_of<T> < AnyFault::names.size());

// The effect of a fault: a value of one of the kinds above, by default a Partition. A std::variant
// with so many alternatives would take a tenth of the whole build.
class FaultAction {
 public:
  FaultAction();
  template <FaultKind T>
  FaultAction(T action)
      : kind_index_(AnyFault::index_of<T>), concrete_action_(new T(std::move(action))) {}
  FaultAction(const FaultAction& other);
  // `other` may then only be assigned to or destroyed.
  FaultAction(FaultAction&& other) noexcept;
  FaultAction& operator=(FaultAction other) noexcept;
  ~FaultAction();

  // The action of the kind with this position in AnyFault, with its default options.
  static FaultAction with_defaults(std::size_t index);
  std::size_t index() const { return kind_index_; }

  template <FaultKind T>
  bool is() const {
    return kind_index_ == AnyFault::index_of<T>;
  }
  // Null if the action is of another kind.
  template <FaultKind T>
  T* get_if() {
    return is<T>() ? static_cast<T*>(concrete_action_) : nullptr;
  }
  template <FaultKind T>
  const T* get_if() const {
    return is<T>() ? static_cast<const T*>(concrete_action_) : nullptr;
  }
  template <FaultKind T>
  const T& get() const {
    SIM_ASSERT(is<T>(), "the fault is of the expected kind");
    return *get_if<T>();
  }

  // Calls `visitor` with the action as its concrete type, like std::visit, and returns the result.
  template <class Visitor>
  auto visit(Visitor&& visitor) {
    return dispatch<false>(visitor, AnyFault{});
  }
  template <class Visitor>
  auto visit(Visitor&& visitor) const {
    return dispatch<true>(visitor, AnyFault{});
  }

 private:
  template <class T, class Visitor>
  static auto call_as(void* concrete, Visitor& visitor) {
    return visitor(*static_cast<T*>(concrete));
  }
  template <bool IsConst, class Visitor, class... Ts>
  auto dispatch(Visitor& visitor, FaultKinds<Ts...>) const {
    static constexpr std::array table{
        &call_as<std::conditional_t<IsConst, const Ts, Ts>, Visitor>...};
    return table[kind_index_](concrete_action_, visitor);
  }

  std::size_t kind_index_ = 0;
  void* concrete_action_ = nullptr;  // Owns an object of the kind that `kind_index_` names.
};

inline std::string_view name_of(const FaultAction& action) {
  return AnyFault::names[action.index()];
}
inline const FaultProperties& properties_of(const FaultAction& action) {
  return AnyFault::properties[action.index()];
}
// Returns an empty topic for the kinds that most scenarios need; see Field::under().
std::string_view topic_of_fault(std::string_view kind);
// Writes the options of an action as an object.
void write_json(JsonWriter& w, const FaultAction& action);
TypeInfo options_info(const FaultAction& action);

// One entry of a fault schedule. The fault fires at `at`. With `every`, `when` or `after`, it fires
// whenever that trigger does; the first two are armed from `at` on.
struct Fault {
  std::string id;  // The `after` of another fault refers to this name.
  Time at;
  // The time between two firings. A shorter draw than `min_firing_gap` is raised to it.
  std::optional<Distribution> every;
  // With this, `every` runs for each of the action's nodes on its own, and a firing hits only that
  // node. So the rate of failures grows with the number of nodes, as that of real machines does.
  bool per_node = false;
  std::optional<Distribution> random_duration;  // This is a `for` that is no constant.
  std::optional<When> when;
  std::optional<After> after;
  Duration delay;  // The fault fires this long after its trigger.
  // The scenario's `for`. Without it, each firing draws from `random_duration`. Without that too,
  // own_duration() applies, or else the rest of the run.
  std::optional<Duration> lasts;
  std::optional<Until> until;  // The earlier of `until` and `lasts` ends the fault.
  // The fault waits until this many events have been executed. Recorded schedules set this, because
  // a fault can fire between two events of the same instant.
  std::optional<std::uint64_t> after_event;
  bool optional = false;  // If true, the run stays conclusive when the fault finds no target.
  FaultAction action;
  Position where;  // Error messages point to this place in the scenario file.

  // The special members are defined out of line, so that they are compiled only once.
  Fault();
  Fault(const Fault&);
  Fault(Fault&&) noexcept;
  Fault& operator=(const Fault&);
  Fault& operator=(Fault&&) noexcept;
  ~Fault();

  bool has_trigger() const { return every || when || after; }

  // The minimum time between two firings. Without it, a recurring fault could stop time.
  static constexpr Duration min_firing_gap = 1_us;
};

// Whether the action has an end that `for` could set.
inline bool has_duration(const FaultAction& action) { return !properties_of(action).instant; }
// The duration that applies without `for`; nothing means the rest of the run.
std::optional<Duration> own_duration(const FaultAction& action);
// Whether the action breaks the algorithms' assumptions about disks, even on a single node.
bool is_outside_fault_model(const FaultAction& action);

// Reads {"at": "3s", "partition": [[1, 2], [3, 4, 5]], "for": "3s"}: when, what and how long. The
// body of a fault may be the value of its first field alone.
bool read(const Value& v, Fault& out, Reader& r, const Limits& limits = {});
void write_json(JsonWriter& w, const Fault& fault);
TypeInfo make_type_info(Type<Fault>, const Limits&);

// Points to one option of an action, if it names nodes or is a duration. At most one member is set.
struct FaultOption {
  explicit FaultOption(Selector* option) : selector(option) {}
  explicit FaultOption(std::optional<Selector>* option) : optional_selector(option) {}
  explicit FaultOption(std::vector<Selector>* option) : selectors(option) {}
  explicit FaultOption(Duration* option) : duration(option) {}
  explicit FaultOption(void*) {}

  Selector* selector = nullptr;
  std::optional<Selector>* optional_selector = nullptr;
  std::vector<Selector>* selectors = nullptr;
  Duration* duration = nullptr;
};
std::vector<FaultOption> options_of(FaultAction& action);
// Returns the option `nodes` of an action, or null if it has none or leaves it out.
Selector* nodes_option(FaultAction& action);

// Calls visit(selector) for each selector of an action; the call may change the selector.
template <class Visit>
void for_each_selector(FaultAction& action, Visit&& visit) {
  for (const FaultOption& option : options_of(action)) {
    if (option.selector) visit(*option.selector);
    if (option.optional_selector && *option.optional_selector) visit(**option.optional_selector);
    if (!option.selectors) continue;
    for (Selector& each : *option.selectors) visit(each);
  }
}

// Returns each "leader" and "follower" that the action of a fault or its triggers name.
std::vector<Selector::Part> leader_parts_of(Fault fault);

}  // namespace ballast
