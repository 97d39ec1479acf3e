// The checks that a scenario selects with its key "check", and their options.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/type_info.h"
#include "sim/scenario/event_checks.h"
#include "sim/scenario/model_option.h"

namespace ballast {

struct Linearizable {
  ModelOption model = ModelOption::register_;
  std::uint64_t budget = 2'000'000;
  bool as_promised = false;
  // The property of a store that promises a weaker model.
  static constexpr std::string_view weaker = "promised_consistency";
  static constexpr std::string_view name = "linearizable";
  static constexpr std::string_view doc =
      "Each client operation appears to take effect at one instant between its invocation and its "
      "return (Herlihy and Wing 1990).";
  static constexpr auto fields = Fields{
      field("model", &Linearizable::model, "The type of the object under each key."),
      field("budget", &Linearizable::budget,
            "The maximum number of search steps for each key; beyond it the result is unknown.")
          .at_least(1),
      field("as_promised", &Linearizable::as_promised,
            "Judges each store on its own operations, by the model that it promises. Behind a "
            "balancer that retries, a write may then take effect once for each delivery. This is "
            "what a scenario gets that does not name the check.")};
};

// The part of the world that `liveness` heals before it demands answers.
//   scheduled  nothing: the check begins when the scenario's last fault has ended
//   core       after the duration, a random quorum and all clients
//   all        after the duration, everything
BALLAST_ENUM(Heal, scheduled, core, all);

// Whether nodes outside the healed core may disrupt it.
//   auto         yes, if all algorithms declare that they tolerate disruptive servers
//   disruptive   yes, over the links that they still have
//   cut_off      no
enum class OutsideCore : std::uint8_t { automatic, disruptive, cut_off };
constexpr auto enumerators(OutsideCore) {
  return std::array<std::string_view, 3>{"auto", "disruptive", "cut_off"};
}

struct Liveness {
  std::uint32_t timeout_multiple = 50;
  std::optional<Duration> within = {};
  Heal heal = Heal::core;
  Ratio share{1, 2};
  std::uint32_t operations = 3;
  OutsideCore outside_core = OutsideCore::automatic;
  bool optional = false;
  Duration limit(Duration inactivity_timeout) const {
    return within ? *within : inactivity_timeout * timeout_multiple;
  }
  std::string problem() const;
  static constexpr std::string_view name = "liveness";
  static constexpr std::string_view doc =
      "After the faults, the system works again: new operations succeed within a time limit.";
  static constexpr auto fields = Fields{
      field("timeout_multiple", &Liveness::timeout_multiple,
            "The time limit, in multiples of the algorithm's inactivity timeout, such as Raft's "
            "longest election timeout.")
          .at_least(1)
          .at_most(1'000'000),
      field("within", &Liveness::within, "The time limit, in place of timeout_multiple.")
          .at_least(1),
      field("heal", &Liveness::heal,
            "scheduled: once the scenario's last fault has ended, some new operation must succeed; "
            "the run must last that long. "
            "core: after the duration, a random quorum of the voters and all clients are healed, "
            "and other nodes keep their faults. Each success "
            "must follow the last within the limit, which extends up to twenty times while a "
            "backlog is being processed. "
            "all: after the duration everything is healed. After a grace period as long as the "
            "limit, the "
            "throughput over another such period must reach a share of that of the same run "
            "without faults, "
            "which doubles the cost of a run."),
      field("share", &Liveness::share, "With heal all: the required share of the throughput.")
          .at_most(1),
      field("operations", &Liveness::operations,
            "With heal core: how many operations must be answered.")
          .at_least(1),
      field("outside_core", &Liveness::outside_core,
            "Whether nodes outside the core may disrupt it over their remaining links: yes "
            "(disruptive), no (cut_off), or only if the algorithms declare that they tolerate "
            "disruptive servers (auto). Raft without PreVote and CheckQuorum does not."),
      field("optional", &Liveness::optional,
            "Whether a run may hold although this check had nothing to decide. A sweep that adds "
            "the check sets this if the workload or the run ends early.")};
};

struct QuorumLiveness {
  std::uint32_t timeout_multiple = 50;
  static constexpr std::string_view name = "quorum_liveness";
  static constexpr std::string_view doc =
      "Liveness during faults: while a quorum of each group's voters is up, and its members "
      "and some client all reach each other, the time between answered operations stays within a "
      "limit.";
  static constexpr auto fields =
      Fields{field("timeout_multiple", &QuorumLiveness::timeout_multiple,
                   "The time limit, in inactivity timeouts; see liveness.")
                 .at_least(1)
                 .at_most(1'000'000)};
};

struct StableLeader {
  std::uint32_t min_tenure = 10;
  std::uint32_t timeout_multiple = 50;
  static constexpr std::string_view name = "stable_leader";
  static constexpr std::string_view doc =
      "Liveness during faults: while a quorum of each group's voters is up, and its members "
      "and some client all reach each other, the time without a stable leader stays within a "
      "limit.";
  static constexpr auto fields =
      Fields{field("min_tenure", &StableLeader::min_tenure,
                   "How long a node must lead the highest term to count as stable, in inactivity "
                   "timeouts; see liveness.")
                 .at_least(1)
                 .at_most(1'000'000),
             field("timeout_multiple", &StableLeader::timeout_multiple,
                   "The time limit, in the same unit.")
                 .at_least(1)
                 .at_most(1'000'000)};
};

// The properties to check. The default is every safety check, plus linearizability.
struct CheckSpec {
  std::optional<std::vector<std::string>> safety;  // names; default: all
  // Checks that stay off although they are on by default: {"except": ["log_matching"]}.
  std::vector<std::string> except;
  std::optional<Linearizable> linearizable;
  std::optional<Liveness> liveness;
  std::optional<QuorumLiveness> quorum_liveness;
  std::optional<StableLeader> stable_leader;
  std::vector<EventCheck> events = {};
  // The checks that judge a whole run, of which a scenario has each at most once.
  static constexpr auto run_checks =
      Fields{field(Linearizable::name, &CheckSpec::linearizable),
             field(Liveness::name, &CheckSpec::liveness),
             field(QuorumLiveness::name, &CheckSpec::quorum_liveness),
             field(StableLeader::name, &CheckSpec::stable_leader)};
  // Removes `liveness` and `eventually`, which go on with a run after its duration.
  void drop_later_phases();
  bool heals(Heal heal) const { return liveness && liveness->heal == heal; }
  bool excepts(std::string_view name) const;
  // Whether a safety check is on.
  bool has(std::string_view name) const;
  // Whether `safety` leaves a check out. Naming every check is the same as naming none.
  bool selects_safety_checks() const;
  bool while_faults_stand() const { return quorum_liveness || stable_leader; }
};
bool read(const Value& v, CheckSpec& check, Reader& r, const Limits& limits = {});
void write_json(JsonWriter& w, const CheckSpec& check);
TypeInfo make_type_info(Type<CheckSpec>, const Limits&);

// The names of all checks, those of single facts first.
std::vector<std::string_view> check_names();
// The checks that judge the whole run rather than single facts, with their options.
std::vector<TypeInfo> run_check_infos();

}  // namespace ballast
