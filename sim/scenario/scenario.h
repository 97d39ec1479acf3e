// A scenario: everything that a run depends on besides the version of the tool. Read from JSON,
// strictly; written back whole, with every default in place, so that a run can be repeated from it.
#pragma once

#include <any>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/distribution.h"
#include "sim/base/note.h"
#include "sim/base/problems.h"
#include "sim/fault/fault.h"
#include "sim/kernel/topology.h"
#include "sim/kernel/world.h"
#include "sim/load/workload.h"
#include "sim/measure/statistics.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/register.h"
#include "sim/scenario/event_checks.h"
#include "sim/scenario/metrics.h"
#include "sim/scenario/model_option.h"

namespace ballast {

class ClientDialect;

// --- Parts ---------------------------------------------------------------------------------------

struct ClockSpec {
  DurationRange offset;
  std::int64_t drift_ppm = 0;
  static constexpr std::string_view name = "clock";
  static constexpr std::string_view doc = "The deviation of the nodes' clocks from true time.";
  static constexpr auto fields = Fields{
      field("offset", &ClockSpec::offset,
            "The range from which each clock's initial offset is drawn.")
          .at_least(std::numeric_limits<std::int64_t>::min()),
      field("drift_ppm", &ClockSpec::drift_ppm,
            "Each clock runs fast or slow by up to this many parts per million, drawn uniformly.")
          .at_least(0)
          .at_most(900'000)};
};

BALLAST_ENUM(Transport, datagram, tcp);

struct LinkSpec {
  Selector from;
  Selector to;
  bool both_ways = true;
  std::optional<Distribution> latency;
  std::optional<Ratio> loss;
  std::optional<Ratio> duplicate;
  std::optional<bool> fifo;
  std::optional<Transport> transport;
  static constexpr std::string_view name = "link";
  static constexpr std::string_view doc = "Links that differ from the rest of the network.";
  static constexpr auto fields = Fields{
      field("from", &LinkSpec::from, "The sending side.").needed(),
      field("to", &LinkSpec::to, "The receiving side.").needed(),
      field("both_ways", &LinkSpec::both_ways,
            "Whether this also applies to the opposite direction."),
      field("latency", &LinkSpec::latency, "The delay of these links."),
      field("loss", &LinkSpec::loss, "The share of messages that these links lose."),
      field("duplicate", &LinkSpec::duplicate, "The share of messages that these links duplicate."),
      field("fifo", &LinkSpec::fifo, "Whether these links deliver in sending order."),
      field("transport", &LinkSpec::transport,
            "The transport between these nodes, always in both directions.")};
  bool changes_profile() const { return latency || loss || duplicate || fifo; }
};

struct ZoneSpec {
  std::string zone;
  Selector nodes;
  static constexpr std::string_view name = "zone";
  static constexpr std::string_view doc = "Nodes at the same location.";
  static constexpr auto fields = Fields{
      field("name", &ZoneSpec::zone, "The name of the zone.").needed(),
      field("nodes", &ZoneSpec::nodes, "The nodes in the zone; may include clients.").needed()};
};

struct ZoneLatency {
  std::vector<std::string> zones;
  Distribution latency;
  Position at;
  static constexpr std::string_view name = "zone_latency";
  static constexpr std::string_view doc =
      "The delay between two zones, in both directions, or within one.";
  static constexpr auto fields =
      Fields{field("between", &ZoneLatency::zones,
                   "Two zone names; name one zone twice for the delay within it.")
                 .needed(),
             field("latency", &ZoneLatency::latency, "The one-way delay.").needed()};
};

// The fate of one message, see kernel/message_overrides.h.
struct MessageSpec {
  Selector from;
  Selector to;
  std::string message;
  std::uint64_t nth = 1;
  bool lost = false;
  std::optional<Duration> delay;
  std::optional<Duration> copy;
  static constexpr std::string_view name = "message";
  static constexpr std::string_view doc = "Overrides the random fate of one message.";
  static constexpr auto fields = Fields{
      field("from", &MessageSpec::from, "The sender.").needed(),
      field("to", &MessageSpec::to, "The receiver.").needed(),
      field("message", &MessageSpec::message, "The message type, such as RequestVote.").needed(),
      field("nth", &MessageSpec::nth, "The nth message of that type on this link, from 1.")
          .at_least(1),
      field("lost", &MessageSpec::lost, "Whether the message is lost."),
      field("delay", &MessageSpec::delay, "The delay; null keeps the random delay."),
      field("copy", &MessageSpec::copy, "Also delivers a duplicate, with this delay.")};
  std::string problem() const {
    const bool arrives = delay || copy;
    if (lost == arrives) return "needs either lost, or delay or copy";
    return {};
  }
};

struct NetworkSpec {
  Distribution latency = Distribution::uniform({500'000}, {2'000'000});
  Ratio loss;
  Ratio duplicate;
  bool fifo = false;
  std::optional<Transport> transport;
  Duration tcp_timeout{924'000'000'000};  // follows from Linux's tcp_retries2
  TopologySpec topology;
  std::optional<Duration> convergence = Duration{1'000'000'000};
  std::vector<ZoneSpec> zones;
  std::string round_trips;  // acts when the scenario's file is read; see embed_recordings()
  std::vector<ZoneLatency> zone_latency;
  std::vector<LinkSpec> links;
  std::vector<MessageSpec> messages;
  static constexpr std::string_view name = "network";
  static constexpr std::string_view doc =
      "Directed links between all nodes. Precedence, highest first: `links`, the topology's edges, "
      "`zone_latency`, the general settings.";
  static constexpr std::string_view example = R"({"latency": "5ms", "loss": "1%"})";
  static constexpr auto fields = Fields{
      field("latency", &NetworkSpec::latency, "How long a message takes, one way.")
          .for_example(R"({"uniform": ["1ms", "5ms"]})"),
      field("loss", &NetworkSpec::loss, "The share of messages that are lost."),
      field("duplicate", &NetworkSpec::duplicate, "The share of messages that arrive twice."),
      field(
          "fifo", &NetworkSpec::fifo,
          "Whether links deliver in sending order; otherwise random delays can reorder messages."),
      field("transport", &NetworkSpec::transport,
            "datagram: a message may be lost, duplicated or overtaken, as the papers assume. tcp: "
            "a connection keeps the order and retransmits, so loss becomes delay. null: tcp with "
            "`hardware`, with a group's `like`, and with a balancer's options for connections; "
            "otherwise datagram."),
      field("tcp_timeout", &NetworkSpec::tcp_timeout,
            "How long TCP retransmits in vain before it resets a connection, as TCP_USER_TIMEOUT.")
          .at_least(1'000'000),
      field("topology", &NetworkSpec::topology,
            "The graph of links. Pairs without a link are routed along the shortest path. Clients "
            "are linked to all nodes, unless there are routers. A fault of a link also acts on the "
            "messages routed over it. A node that is down or paused still passes messages on."),
      field("convergence", &NetworkSpec::convergence,
            "How long the routes of a topology take to avoid a cut link, and to use a healed one "
            "again; null for routes that never change."),
      field("zones", &NetworkSpec::zones, "Groups of nodes at the same location.")
          .for_example(R"([{"name": "east", "nodes": [1, 2, "client"]}])"),
      field("round_trips", &NetworkSpec::round_trips,
            "A CSV file with a matrix of round-trip times between zones, or the preset \"aws\". "
            "Each pair of zones without a `zone_latency` gets half its round trip."),
      field("zone_latency", &NetworkSpec::zone_latency, "Delays between and within zones.")
          .for_example(R"([{"between": ["east", "west"], "latency": "35ms"}])"),
      field("links", &NetworkSpec::links, "Links with their own settings.")
          .for_example(R"([{"from": 1, "to": 2, "latency": "50ms"}])"),
      field("messages", &NetworkSpec::messages,
            "Overrides for the random fates of single messages.")};
  // Whether any link may have this transport.
  bool uses(Transport kind) const {
    for (const LinkSpec& link : links) {
      if (link.transport == kind) return true;
    }
    return transport.value_or(Transport::datagram) == kind;
  }
};

struct BudgetSpec {
  std::uint64_t events = 200'000'000;
  std::uint64_t megabytes = 2048;
  std::optional<std::uint64_t> duration_events = {};
  static constexpr std::string_view name = "budget";
  static constexpr std::string_view doc =
      "Resource limits. A run that reaches one ends as inconclusive.";
  static constexpr auto fields = Fields{
      field("events", &BudgetSpec::events, "The maximum number of events.").at_least(1),
      field("megabytes", &BudgetSpec::megabytes,
            "The maximum memory of the run: nodes, messages, journals, checks and the history. "
            "The count is an estimate, and the same on every machine.")
          .at_least(1)
          .at_most(1'000'000),
      field("duration_events", &BudgetSpec::duration_events,
            "Ends the duration early, after about this many events. Unlike the other limits, this "
            "lets liveness follow and the run hold.")
          .at_least(1)};
};

BALLAST_ENUM(Verdict, held, violated, inconclusive);

struct ExpectSpec {
  Verdict verdict = Verdict::held;
  std::optional<std::string> property;
  std::vector<Requirement> bounds = {};  // the further keys, which depend on the algorithms
  static constexpr std::string_view name = "expect";
  static constexpr std::string_view doc =
      "The expected result of the scenario. Any further key names a metric and bounds it, as in "
      "\"lost_writes\": 0 or \"p99\": \"<50ms\". A run that misses a bound ends with exit code 3. "
      "Bounds are not judged under random faults.";
  static constexpr std::string_view example = R"({"verdict": "held"})";
  static constexpr auto fields =
      Fields{field("verdict", &ExpectSpec::verdict, "The verdict that a run should have."),
             field("property", &ExpectSpec::property,
                   "For a violation: the property that is violated first.")};
};
void write_json(JsonWriter& w, const ExpectSpec& expect);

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

// Some nodes of a group whose configuration differs, as during a rollout that went wrong.
struct NodeVariant {
  Selector nodes;
  std::any config;  // the group's configuration with the variant's overrides
};

// A program that a group runs in place of a built-in algorithm; see programs.h.
struct ProgramInfo {
  std::string command;
  std::string directory;  // as a result records it
  std::string name;       // as the program calls itself
  // False if the user has not allowed the program to start, so that nothing is known of it.
  bool has_answered = true;
  std::uint64_t digest = 0;                // of its files
  const ClientDialect* dialect = nullptr;  // null for Ballast's own protocol
  std::string_view decided_line = {};      // states the fact `decided`, in the program's language
  std::vector<std::string> versions = {};  // A stop can bring a real server back as one of these.
};

// Nodes that run the same algorithm.
struct NodeGroup {
  std::string name;
  std::uint32_t count = 1;
  const AlgorithmInfo* algorithm = nullptr;
  std::optional<ProgramInfo> program;
  // What this kind of node can do in any scenario. Scenario::has() also knows the rest.
  Abilities abilities = built_in_abilities;
  std::any config;
  std::vector<NodeVariant> variants;  // if several name a node, the last one wins
  std::vector<std::string> members;   // group names; default: this group
  bool is_spared = false;             // Random faults hit only its links.
  std::optional<CpuSpec> cpu;
  std::optional<NicSpec> nic;
  std::optional<DiskSpec> disk;
  std::optional<ClockSpec> clock;
  Position at;

  // The configuration of a node of this group.
  const std::any& config_of(NodeId node) const;
  // Returns AlgorithmConfig::capacity() for each node of this group, whose first node is `first`.
  std::vector<std::uint64_t> capacities(NodeId first) const;

  bool has_member(const NodeGroup& other) const;
  // These ask the options of the group, or of one of its variants. REQUIRE an algorithm.
  Traits traits() const { return traits(config); }
  Traits traits(const std::any& given) const { return algorithm->options(given).traits(); }
  Support support(Operation operation) const { return algorithm->support(config, operation); }
  bool takes_commands() const { return algorithm->takes_commands(config); }
  // The name of the mutant that the group runs, or "none"; empty if the algorithm has no mutants.
  std::string_view mutant() const {
    return algorithm->mutant == nullptr ? "" : algorithm->mutant(config);
  }
  bool forwards() const { return traits().forwarding != Forwarding::none; }
  // Whether it is known before a run that the nodes say who leads. A program shows that only later.
  bool states_leader() const;
  // Whether the group looks up other groups; see AlgorithmConfig::connect().
  bool connects() const { return algorithm->connects && algorithm->options(config).needs_peers(); }
  std::vector<Callee> callees() const { return algorithm->options(config).callees(); }
};

// The failure detector that every server runs beside its algorithm; see protocol/host/sidecar.h.
struct DetectorSpec {
  const AlgorithmInfo* algorithm = nullptr;  // null for none
  std::any config;
};

// --- The scenario --------------------------------------------------------------------------------

struct Scenario {
  std::string name;
  std::string description;
  std::vector<std::string> caveats;
  std::uint64_t seed = 1;
  Duration duration{10'000'000'000};
  // Cuts the run short, also in a check that goes on after the duration.
  std::optional<Duration> until;
  Ties ties = Ties::fifo;
  std::vector<NodeGroup> groups;
  // The metrics of --metrics and of `expect`. They are not part of the file.
  std::vector<Metric> asked_metrics;
  // These are the full paths of the values that --set and --vary have given. A profile of random
  // faults leaves them as they are, so that the label of a run is true.
  std::vector<std::string> pinned_paths;
  DetectorSpec detector;
  std::string hardware;  // the name of the preset, if any; resolved_json() writes only its costs
  NetworkSpec network;
  CpuSpec cpu;
  NicSpec nic;
  DiskSpec disk;
  ClockSpec clock;
  std::optional<Workload> workload;
  std::vector<Fault> faults;
  bool has_random_faults = false;  // a profile has added to `faults`
  // The profile or the command line has kept the run to the keys of its workload. A recorded run
  // must say so itself, because `ballast shrink` knows neither of them.
  bool has_fixed_keys = false;
  CheckSpec check;
  std::vector<std::string> known_failures;  // Programs go on after the failures with these names.
  std::optional<ExpectSpec> expect;
  std::optional<StatisticsSpec> statistics;
  BudgetSpec budget;
  // These notes were found when the scenario was read; see notes_of().
  std::vector<Note> notes;

  // Defined out of line, so that they are compiled once.
  Scenario();
  Scenario(const Scenario&);
  Scenario(Scenario&&) noexcept;
  Scenario& operator=(const Scenario&);
  Scenario& operator=(Scenario&&) noexcept;
  ~Scenario();

  // Nodes are numbered group after group in the order of the file, then the clients.
  std::uint32_t server_count() const;
  NodeNames node_names() const;
  bool has_template() const { return workload && workload->test_template; }
  // The commands of a template run on the servers, so such a workload has no clients.
  std::uint32_t client_count() const { return workload && !has_template() ? workload->clients : 0; }
  // Whether one of `groups` has the ability, with its options and on this network.
  bool has(const NodeGroup& group, Ability ability) const;
  bool all_have(Ability ability) const;
  bool any_has(Ability ability) const;
  const CpuSpec& cpu_of(const NodeGroup& group) const { return group.cpu ? *group.cpu : cpu; }
  const NicSpec& nic_of(const NodeGroup& group) const { return group.nic ? *group.nic : nic; }
  const DiskSpec& disk_of(const NodeGroup& group) const { return group.disk ? *group.disk : disk; }
  // The options that the group has if it sets none. REQUIRES an algorithm.
  std::any default_config(const NodeGroup& group) const;
  // Whether replacing the setting at this full path would change a value of `pinned_paths`.
  bool is_pinned(std::string_view path) const;
  // The duration, or `until` if that comes first.
  Duration length() const { return until && *until < duration ? *until : duration; }
  // Shortens the run to `end`, and drops the faults and scripted operations that begin later.
  void end_at(Duration end);
  // The groups with their nodes; the clients are the last, named "client".
  std::vector<Group> node_groups() const;
  // The groups, followed by the zones: all names that a selector can use.
  std::vector<Group> named_groups() const;
  // Returns the group in which a role selects, as far as that is known before a run; see
  // RoleTracker::scope_of(). REQUIRES a validated part.
  const NodeGroup& scope_of(const Selector::Part& role) const;
  // REQUIRES a validated scenario with a workload.
  const NodeGroup& workload_target() const;
  // Whether one of `groups` is the workload's target, or among the members of the target.
  bool gets_workload(const NodeGroup& group) const;
  // The groups that answer the requests for one of `groups`: the group itself or, if it forwards
  // them, the groups behind it.
  std::vector<const NodeGroup*> serving_groups(const NodeGroup& asked) const;
  // Whether a key has one value at all those groups: they are members of each other, as two
  // programs may be, or they divide the keys among them.
  bool is_one_store(const NodeGroup& asked) const;
  // The same, and also the groups that forward. Begins with `asked`.
  std::vector<const NodeGroup*> reached_from(const NodeGroup& asked) const;
  // The support of a group that forwards: that of all groups behind it.
  Support support_behind(const NodeGroup& asked, Operation operation) const;
  // The group on the way from `asked` that may send a request twice, if `server` would execute it
  // twice; else null.
  const NodeGroup* repeater(const NodeGroup& asked, const NodeGroup& server) const;
  // The dialect that the servers and clients speak; null for Ballast's own protocol.
  const ClientDialect* dialect() const;
  bool has_pinned_clients() const;  // see ClientDialect
  // The groups of servers as seen from `own`, which is one of `groups`.
  Peers peers_of(const NodeGroup& own) const;
};

// The kinds of operations that the clients ask for, each once, in the order of Operation.
std::vector<Operation> operations_of(const Workload& workload);
// Whether some of them have a result that a built-in check could find wrong. A job has no result,
// and only the user knows that of a custom operation.
bool has_known_results(const Workload& workload);
// The nodes that a selector names by number or by one of these groups. Roles add none.
std::vector<NodeId> named_nodes(const Selector& selector, const std::vector<Group>& groups);
// Whether clients retry a request without limit until it times out.
bool asks_until_answered(const Workload& workload);

// The longest inactivity timeout of the scenario's algorithms.
Duration inactivity_timeout_of(const Scenario& scenario);

// Reads a scenario, reports every error in it, and returns nothing if there is any. A scenario
// without a name is called after its `file`. Real servers get a trial start, unless the scenario is
// a resolved one and has an `earlier_trial`; see Programs::recall_trial().
std::optional<Scenario> read_scenario(const Value& value, Problems& problems,
                                      std::string_view file = "scenario",
                                      const Value* earlier_trial = nullptr);

// The same scenario with every default written out. Reads back to the same run.
std::string resolved_json(const Scenario& scenario);

// The scenario format, for the schema and for `describe`.
TypeInfo scenario_info();
// The keys of the scenario format, without those of single faults, checks and algorithms.
std::vector<OptionRow> scenario_keys();
// The faults, by name, with their options.
std::vector<TypeInfo> fault_infos();
// The triggers that a fault can use instead of a fixed time.
std::vector<TypeInfo> trigger_infos();
// Checks that judge the whole run rather than single facts: linearizable, progress.
std::vector<TypeInfo> run_check_infos();
// The distributions of random durations, by name, with their parameters.
std::vector<TypeInfo> distribution_infos();

}  // namespace ballast
