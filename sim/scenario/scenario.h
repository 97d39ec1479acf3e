// A scenario: everything that a run depends on besides the version of the tool. Read from JSON,
// strictly; written back whole, with every default in place, so that a run can be repeated from it.
#pragma once

#include <algorithm>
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
#include "sim/scenario/checks.h"
#include "sim/scenario/keys.h"
#include "sim/scenario/metrics.h"
#include "sim/scenario/sweep_state.h"

namespace ballast {

class ClientDialect;
struct Scenario;

// --- Parts ---------------------------------------------------------------------------------------

// The condition that some group has this ability. The context of the conditions in this file is the
// scenario; see sim/protocol/notes.h.
struct NeedsAbility {
  Ability ability;
  std::string operator()(const Scenario& s) const;
};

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
      field("duplicate", &LinkSpec::duplicate, "The share of messages that these links duplicate.")
          .only_if(
              [](auto& link, auto& s) {
                return (link.transport ? link.transport : s.network.transport) != Transport::tcp;
              },
              "TCP removes duplicates"),
      field("fifo", &LinkSpec::fifo, "Whether these links deliver in sending order."),
      field("transport", &LinkSpec::transport,
            "The transport between these nodes, always in both directions.")};
  bool changes_profile() const { return latency || loss || duplicate || fifo; }
  std::string why_idle() const {
    if (changes_profile() || transport) return {};
    return "it sets none of latency, loss, duplicate, fifo and transport";
  }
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
  std::string why_idle(const Scenario& s) const;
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
      field("copy", &MessageSpec::copy, "Also delivers a duplicate, with this delay.")
          .applies(NeedsAbility{Ability::datagrams})};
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
      field("duplicate", &NetworkSpec::duplicate, "The share of messages that arrive twice.")
          .applies(NeedsAbility{Ability::datagrams}),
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
          .at_least(1'000'000)
          .applies(NeedsAbility{Ability::tcp}),
      field("topology", &NetworkSpec::topology,
            "The graph of links. Pairs without a link are routed along the shortest path. Clients "
            "are linked to all nodes, unless there are routers. A fault of a link also acts on the "
            "messages routed over it. A node that is down or paused still passes messages on."),
      field("convergence", &NetworkSpec::convergence,
            "How long the routes of a topology take to avoid a cut link, and to use a healed one "
            "again; null for routes that never change.")
          .applies(NeedsAbility{Ability::routes}),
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
    return transport.value_or(Transport::datagram) == kind ||
           std::ranges::contains(links, kind, &LinkSpec::transport);
  }
};

struct BudgetSpec {
  std::uint64_t events = 200'000'000;
  std::uint64_t megabytes = 2048;
  std::optional<std::uint64_t> duration_events = {};
  std::optional<std::uint64_t> work = {};
  static constexpr std::uint64_t usual_work_of_servers = 100'000'000;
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
          .at_least(1),
      field("work", &BudgetSpec::work,
            "The maximum of counted work: 1 for an event, and more for a program's starts and "
            "system calls. A million is about a CPU-second. null: 100 million with real servers, "
            "and otherwise no limit.")
          .at_least(1)};
};

BALLAST_ENUM(Verdict, held, violated, inconclusive);

struct ExpectSpec {
  Verdict verdict = Verdict::held;
  std::optional<std::string> property;
  std::vector<Requirement> bounds = {};  // the further keys, which depend on the algorithms
  // Returns the message in a property of the form "assertion: MESSAGE".
  std::optional<std::string_view> assertion() const;
  static constexpr std::string_view name = "expect";
  static constexpr std::string_view doc =
      "The expected result of the scenario. Any further key names a metric and bounds it, as in "
      "\"lost_writes\": 0 or \"p99\": \"<50ms\". A run that misses a bound ends with exit code 3. "
      "A sweep judges the bounds in runs without random faults.";
  static constexpr std::string_view example = R"({"verdict": "held"})";
  static constexpr auto fields =
      Fields{field("verdict", &ExpectSpec::verdict, "The verdict that a run should have."),
             field("property", &ExpectSpec::property,
                   "For a violation: the property that is violated first, or one assertion of a "
                   "program, as in \"assertion: no balance is negative\".")
                 .only_if([](auto& c) { return c.verdict == Verdict::violated; },
                          "the expected verdict is not violated")};
};
void write_json(JsonWriter& w, const ExpectSpec& expect);
TypeInfo make_type_info(Type<ExpectSpec>, const Limits&);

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

constexpr std::uint32_t max_nodes = 200'000;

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
  std::vector<std::string> members;
  bool is_spared = false;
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

  // group_json.cc has these codecs. The keys of a program are those of Programs::fields().
  struct AlgorithmCodec;
  struct ConfigCodec;
  struct VariantsCodec;
  struct CpuCodec;
  struct NicCodec;
  struct DiskCodec;
  static constexpr auto fields = Fields{
      format_key("count", &NodeGroup::count, "The number of nodes.",
                 {.is_read_first = true, .limits = {1, max_nodes}}),
      format_key<AlgorithmCodec>(
          "algorithm", &NodeGroup::algorithm,
          "The algorithm that the nodes run; required without `program` or `server`.",
          {.written = KeyWritten::always, .is_read_first = true}),
      format_key<ConfigCodec>(
          "config", &NodeGroup::config,
          "The options of the algorithm; `ballast describe algorithm NAME` shows them."),
      format_key<VariantsCodec>(
          "variants", &NodeGroup::variants, "Nodes of the group with options of their own.",
          {.written = KeyWritten::if_set, .example = R"([{"nodes": 1, "config": {}}])"}),
      format_key("members", &NodeGroup::members,
                 "The groups that form these nodes' member list; by default their own group.",
                 {.example = R"(["server"])"}),
      format_key(
          "spared", &NodeGroup::is_spared,
          "Whether random faults spare the processes, disks and clocks of these nodes, as for an "
          "auditor. Their links still fail, and the scenario's own faults still hit them.",
          {.written = KeyWritten::if_set}),
      format_key<CpuCodec>("cpu", &NodeGroup::cpu, "Overrides `cpu` for this group.",
                           {.written = KeyWritten::if_set, .is_read_first = true}),
      format_key<NicCodec>("nic", &NodeGroup::nic, "Overrides `nic` for this group.",
                           {.written = KeyWritten::if_set}),
      format_key<DiskCodec>("disk", &NodeGroup::disk, "Overrides `disk` for this group.",
                            {.written = KeyWritten::if_set}),
      format_key("clock", &NodeGroup::clock, "Overrides `clock` for this group.",
                 {.written = KeyWritten::if_set})};
};
// Reads a member of `nodes`. The scenario gives the defaults of the group's resources.
bool read_group(const Value& v, const Value& nodes, const Scenario& scenario, NodeGroup& group,
                Reader& r);
void write_json(JsonWriter& w, const NodeGroup& group);
TypeInfo make_type_info(Type<NodeGroup>, const Limits&);

// The failure detector that every server runs beside its algorithm; see protocol/host/sidecar.h.
struct DetectorSpec {
  const AlgorithmInfo* algorithm = nullptr;  // null for none
  std::any config;
  bool empty() const { return algorithm == nullptr; }
};

// --- The scenario --------------------------------------------------------------------------------

// What a scenario's file says.
struct ScenarioFormat {
  std::string schema;
  std::string name;
  std::string description;
  std::vector<std::string> caveats;
  std::uint64_t seed = 1;
  Duration duration{10'000'000'000};
  // Cuts the run short, also in a check that goes on after the duration.
  std::optional<Duration> until;
  Ties ties = Ties::fifo;
  std::vector<NodeGroup> groups;
  DetectorSpec detector;
  std::string hardware;  // the name of the preset, if any; resolved_json() writes only its costs
  NetworkSpec network;
  CpuSpec cpu;
  NicSpec nic;
  DiskSpec disk;
  ClockSpec clock;
  std::optional<Workload> workload;
  std::vector<Fault> faults;
  CheckSpec check;
  std::vector<std::string> known_failures;
  std::optional<ExpectSpec> expect;
  std::optional<StatisticsSpec> statistics;
  BudgetSpec budget;

  // scenario_json.cc has these codecs.
  struct NodesCodec;
  struct DetectorCodec;
  struct HardwareCodec;
  struct WorkloadCodec;
  struct FaultsCodec;
  struct KnownFailuresCodec;
  struct ExpectCodec;
  // These keys say what happens in a run.
  static constexpr auto run_fields = Fields{
      format_key("$schema", &ScenarioFormat::schema, "For editors: this schema.",
                 {.written = KeyWritten::never}),
      format_key("name", &ScenarioFormat::name,
                 "The title in reports; by default the name of the file.",
                 {.written = KeyWritten::always, .rank = 12}),
      format_key("description", &ScenarioFormat::description, "The purpose of the scenario.",
                 {.rank = 13}),
      format_key("caveats", &ScenarioFormat::caveats,
                 "Known differences from the real system. Each run repeats them as notes.",
                 {.written = KeyWritten::if_set}),
      format_key("seed", &ScenarioFormat::seed, "The seed of all random choices.",
                 {.written = KeyWritten::always, .rank = 8}),
      format_key("duration", &ScenarioFormat::duration,
                 "How long the run lasts, in simulated time. If it is left out, a longer recording "
                 "in the workload is played to its end, and commands that measure many runs let "
                 "them grow until they show the steady state.",
                 {.written = KeyWritten::always, .rank = 5, .limits = {.min = 1}}),
      format_key("until", &ScenarioFormat::until,
                 "Cuts the run short at this time, as --until does. Such a run is accused of no "
                 "missed deadline.",
                 {.written = KeyWritten::if_set, .limits = {.min = 1}}),
      format_key(
          "ties", &ScenarioFormat::ties,
          "The order of events at one instant: as they were scheduled, or shuffled by the seed."),
      format_key<NodesCodec>("nodes", &ScenarioFormat::groups,
                             "Groups of nodes by name. Nodes are numbered consecutively, from 1.",
                             {.rank = 1,
                              .is_required = true,
                              .example = R"({"server": {"count": 5, "algorithm": "raft"}})"}),
      format_key<DetectorCodec>(
          "failure_detector", &ScenarioFormat::detector,
          "A failure detector that every server runs beside its algorithm, like Consul's agent. "
          "Algorithms that watch other nodes then follow its verdicts.",
          {.written = KeyWritten::if_set}),
      format_key<HardwareCodec>("hardware", &ScenarioFormat::hardware,
                                "A measured set-up that gives cpu, nic, disk and the network's "
                                "latency. Those keys then say what differs. A balancer then has "
                                "only the `cpu` of its own group. See `ballast list hardware`.",
                                {.written = KeyWritten::never, .is_read_first = true}),
      format_key("network", &ScenarioFormat::network, NetworkSpec::doc, {.rank = 2}),
      format_key("cpu", &ScenarioFormat::cpu, CpuSpec::doc, {.rank = 9, .is_read_first = true}),
      format_key("nic", &ScenarioFormat::nic, NicSpec::doc, {.rank = 10, .is_read_first = true}),
      format_key("disk", &ScenarioFormat::disk, DiskSpec::doc, {.rank = 11, .is_read_first = true}),
      format_key("clock", &ScenarioFormat::clock, ClockSpec::doc),
      format_key<WorkloadCodec>(
          "workload", &ScenarioFormat::workload,
          "The clients and their requests. Without a workload there are no clients.",
          {.written = KeyWritten::if_set, .rank = 3}),
      format_key<FaultsCodec>(
          "faults", &ScenarioFormat::faults, "The fault schedule.",
          {.rank = 4, .example = R"([{"at": "3s", "crash": "leader", "for": "2s"}])"})};
  // These say how it is judged.
  static constexpr auto verdict_fields = Fields{
      format_key("check", &ScenarioFormat::check,
                 "The properties to check. If no safety check is named, all of them run. The entry "
                 "{\"except\": [\"log_matching\"]} turns single checks off.",
                 {.rank = 6, .example = R"(["agreement", "liveness"])"}),
      format_key<KnownFailuresCodec>("known_failures", &ScenarioFormat::known_failures,
                                     "Failures of programs and servers that are only counted, so "
                                     "that a run goes on: \"assertion: MESSAGE\", \"exit of "
                                     "COMMAND\" or \"last words: TEXT\". * stands for any text.",
                                     {.written = KeyWritten::if_set}),
      format_key<ExpectCodec>("expect", &ScenarioFormat::expect, ExpectSpec::doc,
                              {.written = KeyWritten::if_set, .rank = 7}),
      format_key("statistics", &ScenarioFormat::statistics, StatisticsSpec::doc,
                 {.written = KeyWritten::if_set}),
      format_key("budget", &ScenarioFormat::budget, BudgetSpec::doc)};
};

// Says which keys the file leaves to Ballast, so that a command may still choose them.
struct OpenKeys {
  bool duration = false;
  bool transport = false;
  bool retry_after = false;
  bool final_reads = false;
  bool write_once = false;
  bool rate = false;  // It follows from workload.load.
};

// A validated file, with what the commands know about it.
struct Scenario : ScenarioFormat, SweepState {
  OpenKeys open_keys;
  // The workload had these operations before turn_on_final_reads() gave it fresh keys.
  std::optional<OperationMix> operations_on_shared_keys;
  // The metrics of --metrics and of `expect`.
  std::vector<Metric> asked_metrics;
  // These notes were found when the scenario was read; see notes_of().
  std::vector<Note> notes;

  static constexpr auto fields = run_fields + recorded_fields + verdict_fields;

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
  std::uint32_t node_count() const { return server_count() + client_count(); }
  const NodeGroup* find_group(std::string_view group_name) const;  // null if there is none
  // Whether one of `groups` has the ability, with its options and on this network.
  bool has(const NodeGroup& group, Ability ability) const;
  bool all_have(Ability ability) const;
  bool any_has(Ability ability) const;
  const CpuSpec& cpu_of(const NodeGroup& group) const { return group.cpu ? *group.cpu : cpu; }
  const NicSpec& nic_of(const NodeGroup& group) const { return group.nic ? *group.nic : nic; }
  const DiskSpec& disk_of(const NodeGroup& group) const { return group.disk ? *group.disk : disk; }
  // The options that the group has if it sets none. REQUIRES an algorithm.
  std::any default_config(const NodeGroup& group) const;
  // The duration, or `until` if that comes first.
  Duration length() const { return until && *until < duration ? *until : duration; }
  // Metrics cover the requests sent from this time on; see Workload::measure_from.
  Time measured_from() const {
    return Time{} + (workload ? workload->measure_from.value_or(Duration{}) : Duration{});
  }
  // Shortens the run to `end`, and drops the faults and scripted operations that begin later.
  void end_at(Duration end);
  // Returns those of the workload, with the time at which they begin.
  std::optional<FinalReads> final_reads() const;
  // The groups with their nodes; the clients are the last, named "client".
  std::vector<Group> node_groups() const;
  // The groups, followed by the zones: all names that a selector can use.
  std::vector<Group> named_groups() const;
  // Returns the group in which a role selects, as far as that is known before a run; see
  // RoleTracker::scope_of(). REQUIRES a validated part.
  const NodeGroup& scope_of(const Selector::Part& role) const;
  // REQUIRES a validated scenario with a workload.
  const NodeGroup& workload_target() const { return *find_group(workload->target); }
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
inline bool selects_by_role(const Selector::Part& part) { return !part.node && part.group.empty(); }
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

void write_json(JsonWriter& w, const Scenario& scenario);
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
// The distributions of random durations, by name, with their parameters.
std::vector<TypeInfo> distribution_infos();

}  // namespace ballast
