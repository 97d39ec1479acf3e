// The options of an algorithm are a described struct that derives from AlgorithmConfig. Its virtual
// functions tell the simulator what the options mean. All have defaults. Write `override`, so that
// a misspelt name does not compile:
//
//   struct Config : AlgorithmConfig {
//     Duration lease = 500_ms;
//     Traits traits() const override { return {.inactivity_timeout = lease}; }
//     static constexpr std::string_view name = "my_lease";
//     static constexpr auto fields = Fields{field("lease", &Config::lease, "How long it lasts.")};
//   };
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sim/base/random.h"
#include "sim/protocol/notes.h"
#include "sim/protocol/peers.h"
#include "sim/protocol/quorum.h"

namespace ballast {

class Process;

// Whether a group passes requests on to its members. Such a group serves and promises only what
// they do.
//   none    the group answers requests itself
//   direct  with Step::forward(): the member answers the client
//   proxy   with Step::proxy(): the member answers the group
BALLAST_ENUM(Forwarding, none, direct, proxy);

// The behaviour of a group with certain options.
struct Traits {
  // How long a node waits in silence before it acts, such as the longest election timeout. Random
  // faults and the wait for progress scale with this.
  Duration inactivity_timeout{1'000'000'000};
  // The slowest answer that a node still accepts, if that is much less than the inactivity timeout.
  // Sweeps keep the network faster than this.
  Duration longest_round_trip = Duration::max();
  // Lets a run without a leader name timeouts that split the votes.
  std::optional<DurationRange> election_timeout = {};
  // Whether the nodes say who leads, so that "leader" in a fault means one of them from the start.
  // This goes without saying if their state has an enumeration `role` with a leader.
  bool states_leader = false;
  // Whether a connected quorum makes progress whatever the other servers do. Raft needs PreVote and
  // CheckQuorum for that.
  bool tolerates_disruptive_servers = false;
  // Whether a node may stand for election although its membership (the fact Reconfigured) does not
  // list it as a voter.
  bool non_voters_stand = false;
  // Whether the group must do without a node once that knows of its own removal. In etcd the
  // process then ends. So if a leader of two voters removes itself, and the other never hears that
  // this is committed, the group is stuck although nothing is wrong with the code.
  bool removed_nodes_leave = false;
  // The sets of nodes that can always serve. The check `liveness` heals one of them, or fewer nodes
  // if a FaultTolerance (checking/duty.h) promises more.
  QuorumSystem quorums = {};
  // Whether a request takes effect once, however often and at whichever nodes it arrives. Otherwise
  // a write may take effect twice behind a balancer that retries.
  bool removes_duplicates = false;
  // Whether every node gets every entry and shows that by Committed, Executed, Decided or a fact
  // with FactOptions::executed. A rolling restart can then wait until a node has caught up.
  bool replicates_log = false;
  // For how long reads at all nodes may miss a write that some replica has, without any fault.
  Duration replica_hidden_for = {};
  // Whether the options schedule an incident, such as a drain. Runs then keep their duration.
  bool schedules_incident = false;
  // Whether each node serves requests without the others, so that a health check says it all.
  bool independent_nodes = false;
  // Whether a real proxy may send the group jobs over HTTP. A health check then arrives as a
  // `read`.
  bool answers_http = false;
  // For a group that serves `acquire`: how long it keeps a lock for a holder that stops asking.
  std::optional<Duration> hold_limit = {};
  Forwarding forwarding = Forwarding::none;
  // Whether a group that forwards may send one request several times.
  bool repeats_requests = false;
  // Whether a group that forwards has no health checks, and so may go on asking a dead member.
  bool ignores_health = false;
  // Whether a group that forwards gives each request one of a few places, with a long timeout or
  // none. Requests that are never answered can then take them all, which is no bug of the group.
  bool holds_places = false;
  // Whether the options stand for a product that uses TCP. That is then the default transport.
  bool uses_tcp = false;
  // If this is false, workload.retry_after is null by default, because the product's own client
  // sends each request once.
  bool has_retrying_clients = true;
  // Whether a node that cannot serve answers with an error, and names no other node. Its client
  // then turns to the next one.
  bool reports_errors_without_redirect = false;
  // Whether a group that forwards sends each key to one of its member groups, and finds a node
  // there that serves. The members are then the shards of one store.
  bool splits_keys = false;
  // Whether sweeps may act as an operator, who sends any Administration about any member. By
  // default they may if the group serves Operation::administer and does not forward. Ask
  // AlgorithmInfo::takes_commands() for the result.
  std::optional<bool> takes_commands = {};
  // Whether `quorums` holds for a group that takes commands, until a node states other voters.
  // Otherwise the quorum is a guess, unless the nodes state Reconfigured at their start.
  bool states_voters = false;
  // Sweeps send only these commands. If the list is empty, they may send any.
  std::span<const Administration> commands = {};
  // This is set for real servers.
  std::optional<BlackBox> black_box = {};
  // Requests wait in the nodes' queues once the limit of this option is reached. It is empty if no
  // single option decides that.
  std::string_view queueing_option = {};
  // The job model that the workload must have (job_model.h); empty for plain requests.
  std::string_view job_model = {};
  // The member of state() that never falls while a node runs, and of which each value has at most
  // one leader: a number, a Term or a Ballot. Runs check both if the state also has a `role`.
  std::string_view term_field = "term";

  // Whether the group serves the jobs of this model, or passes them on.
  bool takes(std::string_view model) const {
    return model == job_model || forwarding != Forwarding::none;
  }
};

// The successive stops of an exchange of messages. Each stop lists the nodes that it may be.
using MessagePath = std::vector<std::vector<NodeId>>;

// Returns the path of a request from the callers to the group of these servers, and of its answer.
// It leads through the members of a group that forwards. REQUIRES a validated scenario.
MessagePath request_path(const std::vector<NodeId>& callers, const std::vector<NodeId>& servers,
                         const Peers& peers);

// An option that limits a node's wait for other servers, after which the node gives something up:
// a leader, a request or a fast path.
struct TimeoutOption {
  std::string_view option;
  Duration shortest_wait;
  std::int64_t round_trips = 1;  // The awaited answer takes this many without any fault.
  // A wait for stragglers begins when other servers have answered. It must cover only the
  // difference between a slow and a fast round trip. So must a wait from one heartbeat to the next.
  bool awaits_stragglers = false;
  // If this is not empty, the node waits for these messages instead of `round_trips`.
  MessagePath path = {};
  // The first message may leave this long after the wait has begun, as a periodic heartbeat does.
  Duration sent_after = {};
};

// For vary(): draws a size or a count, such as the entries between two snapshots. A third of the
// draws are `least`, so that the rare path runs all the time. The others are log-uniform.
std::uint64_t draw_threshold(Stream& random, std::uint64_t least, std::uint64_t most);

// The servers to which a group sends some keys.
struct KeyMap {
  struct Server {
    NodeId node;
    std::string address;  // may be empty
  };
  std::vector<Server> servers;
  std::vector<std::uint32_t> places;  // by key: an index in `servers`
  std::string problem = {};           // why there is no map, if `servers` is empty
};

// A group that the own group calls in order to serve a request.
struct Callee {
  std::string_view group;
  std::uint32_t max_calls = 1;  // A request makes at most this many calls, without retries.
  Ratio probability{1, 1};      // This share of the requests makes them.
  bool is_optional = false;     // If they fail, the request succeeds as a degraded one.
};

struct StartUp {
  std::uint64_t keys = 0;  // The node remembers up to so many.
  Duration time = {};
  Duration period = {};  // What the node has loaded at its start expires again at this interval.
};

// The mean CPU time that a node of a group needs.
struct CpuCosts {
  Duration request;         // to receive, apply and answer one request
  Duration exchange;        // to send one message and receive one
  std::uint32_t peers = 0;  // the number of other nodes in the group
};

// A function that returns a problem returns a sentence that begins with the name of an option, or
// an empty string if all is well. The scenario is then refused, with the place in the file.
class AlgorithmConfig {
 public:
  AlgorithmConfig() = default;
  AlgorithmConfig(const AlgorithmConfig&) = default;
  AlgorithmConfig& operator=(const AlgorithmConfig&) = default;
  virtual ~AlgorithmConfig() = default;

  // May name an option that is a list of YAML files. The simulator puts an object in the place of
  // each name before the options are read: {"file": NAME, "documents": [...]}, in which every
  // scalar is a string.
  static constexpr std::string_view yaml_files = {};
  // May name the options that give the service times of jobs. The first is a Distribution, and
  // defaults to the times of a replayed file.
  static constexpr std::span<const std::string_view> service_options = {};

  virtual Traits traits() const;
  virtual Support support(Operation operation) const;
  // The jobs that one node can do, in thousandths per second; 0 if unknown. For `workload.load`.
  virtual std::uint64_t capacity() const { return 0; }
  // Returns rarity_of_tail() for the times that the jobs take. A shorter run has not settled.
  virtual std::uint64_t rarity_of_long_jobs() const { return 1; }
  // The shortest wait after which a node repeats a request that it has passed on.
  virtual Duration wait_before_retry() const { return Duration::max(); }
  // Shrinks the reserves with which a node begins, such as a full bucket of tokens. A curve asks
  // for this, because its short runs would take such a reserve for capacity.
  virtual void shrink_reserves() {}
  // Lets a node begin as if it had run for long. It fills its caches at no cost, and its
  // priming_steps() grow meanwhile. A curve asks for this, because a cold start under a high load
  // may never recover.
  virtual void begin_settled() {}
  // Returns what a node goes through after its start, before it can be in the steady state.
  virtual StartUp start_up() const { return {}; }

  // Returns why the options contradict each other. Nested structs may have this function too.
  virtual std::string problem() const;
  // Returns why the options do not suit the group's members.
  virtual std::string validate(const Peers& peers) const;
  // Returns a problem that is no option's fault, such as a wrong count or a missing partner group.
  // This sentence may begin with any word. connect() is called even so, to find further mistakes.
  virtual std::string group_problem(const Peers& peers) const;
  // Looks up the other groups that the options name, and returns why they do not suit. Runs before
  // each run. If a group overrides this, random faults hit all groups and not only the first.
  virtual std::string connect(const Peers& peers);
  // A Config that overrides connect() returns false if its present options name no other group.
  virtual bool needs_peers() const { return true; }
  // Returns the groups that a request depends on. Validation refuses cycles among them, and results
  // show each as a tier. The names refer to these options, and variants must not change them.
  virtual std::vector<Callee> callees() const { return {}; }
  // Adds the notes that do not follow from the conditions of fields (notes.h). Follows connect().
  virtual void notes(const Peers& peers, Notes notes) const;
  // The timeouts that get a note if the scenario's round trips outlast them. By default this is
  // Traits::election_timeout, as the option `election_timeout`. Follows connect().
  virtual std::vector<TimeoutOption> timeouts(const Peers& peers) const;
  // The number of successive messages within a group of this size between a request and its answer,
  // without faults or conflicts. The default is 2 for a replicated log, and otherwise 0.
  virtual std::size_t request_hops(std::size_t nodes) const;
  // A line for `ballast validate` on what follows from the options, such as a hash ring's shares.
  virtual std::string summary(const Peers& peers) const;
  // For `ballast route`: where an idle group sends each key while these members are down.
  virtual KeyMap route(const Peers& peers, std::span<const std::string> keys,
                       std::span<const NodeId> down) const;

  // For a group that divides the keys: the number of a key's shard. The check `liveness` demands
  // answers from each shard. Follows connect().
  virtual std::optional<std::size_t> shard_of(std::uint64_t /*key*/) const { return {}; }

  // Adapts the defaults to a CPU with costs, before the scenario's own options are read.
  virtual void adapt_defaults(const CpuCosts&) {}
  // Draws other, even extreme, options for one run of a sweep. The algorithm must work with them if
  // a round trip, disks included, usually takes `round_trip`.
  virtual void vary(Stream& random, Duration round_trip);
  // Whether these options can reach P::goals[goal]. Sweeps report only such goals as missed.
  virtual bool can_reach(std::size_t goal) const;

  // The process that this group runs on a server of any group, such as a monitor's exporter; null
  // for none. REQUIRES that connect() is overridden. See host/sidecar.h.
  virtual std::unique_ptr<Process> sidecar(NodeId server) const;
};

}  // namespace ballast
