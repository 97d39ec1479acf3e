// The workload: clients, arrivals, operations, keys, timeouts and retries.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "sim/base/distribution.h"
#include "sim/base/rate.h"
#include "sim/load/arrivals.h"
#include "sim/load/popularity.h"
#include "sim/load/script.h"
#include "sim/protocol/job_model.h"
#include "sim/protocol/request.h"
#include "sim/protocol/retry.h"

namespace ballast {

// Open loop: requests come whether or not earlier ones were answered, so that a slow server is seen
// as slow. Latency counts from the moment a request was due, which is when it is sent.
struct Poisson {
  Rate rate{10, 1_s};
  static constexpr std::string_view name = "poisson";
  static constexpr std::string_view doc = "Requests arrive independently of each other.";
  static constexpr auto fields =
      Fields{field("rate", &Poisson::rate, "The mean arrival rate of all clients together.")};
};

struct Periodic {
  Rate rate{10, 1_s};
  static constexpr std::string_view name = "periodic";
  static constexpr std::string_view doc = "Requests arrive at equal intervals.";
  static constexpr auto fields =
      Fields{field("rate", &Periodic::rate, "The arrival rate of all clients together.")};
};

// Closed loop: each session waits for its answer and a think time before the next request. A slow
// server gets fewer requests (coordinated omission), so latencies of open and closed loops are not
// comparable.
struct Closed {
  std::uint32_t sessions = 1;
  Distribution think;
  std::optional<std::uint32_t> total = {};

  // Returns how many sessions a client has; `client` counts from 0. A `total` of 7 gives three
  // clients 3, 2 and 2 sessions.
  std::uint32_t sessions_of(std::uint32_t client, std::uint32_t clients) const {
    return total ? (*total + clients - 1 - client) / clients : sessions;
  }
  static constexpr std::string_view name = "closed";
  static constexpr std::string_view doc =
      "A closed loop: each session sends a request, waits for the answer and a think time, and "
      "repeats.";
  static constexpr std::string_view example = R"({"think": "10ms"})";
  static constexpr auto fields = Fields{
      field("sessions", &Closed::sessions, "Sessions of each client.").at_least(1).at_most(10'000),
      field("think", &Closed::think, "Time from an answer to the next request."),
      field("total", &Closed::total, "Sessions of all clients together, in place of `sessions`.")
          .at_least(1)
          .at_most(10'000)};
};

using Arrivals = std::variant<Poisson, Periodic, Closed, Bursts, RateCurve, Replay>;

// How often each operation is chosen, in proportion to the others.
struct OperationMix {
  std::uint32_t read = 0;
  std::uint32_t write = 0;
  std::uint32_t cas = 0;
  std::uint32_t propose = 0;
  std::uint32_t work = 0;
  std::uint32_t delete_ = 0;
  std::uint32_t add = 0;
  std::uint32_t enqueue = 0;
  std::uint32_t dequeue = 0;
  std::uint32_t acquire = 0;
  std::uint32_t release = 0;
  std::uint32_t append = 0;
  // The JSON has these under their names, beside the fields.
  std::map<Operation, std::uint32_t> custom = {};
  static constexpr std::int64_t max_weight = 1'000'000;
  static constexpr std::string_view name = "operations";
  static constexpr auto fields = Fields{
      field("read", &OperationMix::read, "Reads a register or a counter.").at_most(max_weight),
      field("write", &OperationMix::write, "Writes a value that no other write uses.")
          .at_most(max_weight),
      field("cas", &OperationMix::cas,
            "Writes if the register still holds what this client last saw there.")
          .at_most(max_weight),
      field("propose", &OperationMix::propose, "Proposes a value that no other client proposes.")
          .at_most(max_weight),
      field("work", &OperationMix::work, "Submits a job to a server that the target chooses.")
          .at_most(max_weight),
      field("delete", &OperationMix::delete_, "Deletes a key.").at_most(max_weight),
      field("add", &OperationMix::add, "Adds a unique number to a counter.").at_most(max_weight),
      field("enqueue", &OperationMix::enqueue, "Puts a unique value into a queue.")
          .at_most(max_weight),
      field("dequeue", &OperationMix::dequeue, "Takes the oldest value out of a queue.")
          .at_most(max_weight),
      field("acquire", &OperationMix::acquire, "Takes a lock for its session, if it is free.")
          .at_most(max_weight),
      field("release", &OperationMix::release, "Releases a lock, if the session holds it.")
          .at_most(max_weight),
      field("append", &OperationMix::append,
            "Appends to a list. Each list gets the elements 1 to 9 once, and then the clients go "
            "on to the next key, whatever `keys` says.")
          .at_most(max_weight)};

  // Returns the operations whose weight is not 0, in ascending order.
  using Weights = std::vector<std::pair<Operation, std::uint32_t>>;
  Weights weights() const;
  std::uint64_t total() const;
  std::uint64_t built_in_total() const;
};
// Accepts only the custom operations that `out` has already, so that a misspelt key is an error.
bool read(const Value& v, OperationMix& out, Reader& r, const Limits& limits = {});
void write_json(JsonWriter& w, const OperationMix& mix);

// The job model of a workload, with its options.
struct ChosenJobModel {
  const JobModelInfo* info = nullptr;  // This is null if the workload has no job model.
  std::any config;

  explicit operator bool() const { return info != nullptr; }
  const JobModel* operator->() const { return &info->view(config); }
  std::string_view name() const { return info == nullptr ? std::string_view() : info->name; }
  // Returns "workload.NAME", by which messages refer to the model's options.
  std::string path() const { return "workload." + std::string(name()); }
  // Returns the option that holds the recorded requests, as seen from the workload.
  std::string recording() const { return std::string(name()) + "." + std::string(info->recording); }
  std::size_t recorded_count() const { return info == nullptr ? 0 : (*this)->recorded_count(); }
};

// Says when the clients read all keys that they have tried to change, from each server in turn.
struct FinalReads {
  std::optional<Time> at;  // Scenario::final_reads() fills in the default.
  Duration interval = 1_s;
  std::uint32_t turns = 0;  // Scenario::final_reads() fills this in too.
  // Returns the time at which a server's turn begins; `server` counts from 0. With n servers,
  // turn(n) is the end of the last turn. REQUIRES `at`.
  Time turn(std::size_t server) const {
    return saturating_add(*at, interval * static_cast<std::int64_t>(server));
  }
  static constexpr std::string_view name = "final_reads";
  static constexpr auto fields =
      Fields{field("at", &FinalReads::at,
                   "The time at which the first server is asked. With null, the reads follow the "
                   "duration, and count in no metric but lost_writes."),
             field("interval", &FinalReads::interval, "The time from one server to the next.")
                 .at_least(1)
                 .at_most((3600_s).ns)};
};

// A folder of commands that take the place of the clients; see
// scenarios/guide/reference/promises.md. The JSON has these keys among those of the workload.
struct TestTemplate {
  std::string folder;
  std::uint32_t at_once = 16;
  std::optional<bool> awaits_setup;
  static constexpr std::string_view name = "template";
  static constexpr auto fields = Fields{
      field(
          "template", &TestTemplate::folder,
          "In place of clients: a folder on the servers with commands named first_*, "
          "parallel_driver_*, finally_* and so on, or the name of one in /opt/antithesis/test/v1. "
          "The default of arrivals is then 1/s, and that of timeout 60s."),
      field("at_once", &TestTemplate::at_once,
            "For a template: how many drivers may run at the same time, and likewise anytime_ "
            "commands. Sweeps also try lower limits.")
          .at_least(1)
          .at_most(1000),
      field("awaits_setup", &TestTemplate::awaits_setup,
            "For a template: whether it begins with the message antithesis_setup, or when all "
            "servers are ready. With null, a trial start shows whether that message comes.")};
};

// The context of the conditions of Workload; see sim/protocol/notes.h.
struct WorkloadFacts {
  bool has_reads = false;
  bool has_jobs = false;
  bool has_one_worker = false;  // The clients send only jobs, and the target has one node.
  bool has_one_server = false;
  bool has_dialect = false;
  bool has_pinned_clients = false;
  bool counts_bytes = false;  // A CPU, a NIC, a disk or a link takes time for each byte.
};

struct Workload {
  std::uint32_t clients = 1;
  std::string target;  // The group with this name receives the requests.
  Arrivals arrivals;
  std::optional<Ratio> load;  // Sets the rate as a share of the endpoints' capacity.
  OperationMix operations;
  std::optional<std::vector<ScriptedOperation>> script;
  bool spread_reads = false;  // Reads go to all servers round-robin.
  bool sticky = false;        // A client keeps its server until a redirect or a failure.
  bool read_back = false;     // A client rereads each new value from several servers.
  bool write_once = false;    // Each write goes to a new key.
  std::optional<FinalReads> final_reads;
  bool read_after_restart = false;
  std::uint64_t keys = 1;
  Popularity popularity;
  std::uint64_t value_size = 0;
  std::uint32_t fan_out = 1;  // A job consists of this many parallel requests.
  Duration timeout = 5_s;
  std::optional<Duration> latency_limit;
  std::optional<Duration> retry_after = 250_ms;
  std::uint32_t attempts = 1;
  std::optional<Ratio> retry_budget;
  std::optional<BackOff> backoff;
  bool propagate_deadline = false;
  std::optional<Duration> start;  // The default is start_of_workload() in sim/run/readiness.h.
  std::optional<Duration> stop;
  std::optional<Duration> measure_from;
  // The next four members are not in `fields`; workload.cc reads, writes and documents them. The
  // JSON key of `jobs` is the model's name. The others are written only if they have an effect.
  ChosenJobModel jobs;
  Ratio speed{1, 1};                       // A recording plays this many times as fast.
  SharedList<std::string> key_names = {};  // If keys have names, key i is called key_names[i].
  std::optional<TestTemplate> test_template = {};
  // A client may hold tables with an entry for each key, and KeyPicker's sums must fit in 64 bits.
  static constexpr std::uint64_t max_keys = 1'000'000;

  // Returns the defaults of a workload with a template. A start of Python costs half a CPU-second
  // but hardly any simulated time, so starts must be far rarer than requests.
  static Workload for_template();

  // Returns the number of recorded requests. A job model's recording overrides a Replay.
  std::size_t recorded_count() const;
  // Returns the time of a recorded request since `start`, adjusted for `speed`. REQUIRES that
  // index < recorded_count().
  Duration recorded_at(std::size_t index) const;
  // No request begins before this time, whenever the service is ready.
  Duration earliest_start() const { return start.value_or(Duration{}); }
  bool has_final_reads_within_duration() const { return final_reads && final_reads->at; }
  bool has_retries_off() const {
    return !retry_after || *retry_after >= timeout || (retry_budget && retry_budget->is_zero());
  }
  bool draws_only_jobs() const { return !script && operations.work == operations.total(); }
  // Returns whether updates keep moving to unused keys, instead of choosing among `keys`.
  bool has_fresh_keys() const { return write_once || operations.append > 0; }
  // Returns whether the requests would end even if the run went on forever.
  bool is_finite() const { return may_be_over(Time::max()); }
  // Whether each session waits for its answer before it sends the next request.
  bool is_closed_loop() const {
    return std::holds_alternative<Closed>(arrivals) && !script && jobs.recorded_count() == 0;
  }
  // Returns whether the last request may have been sent by this time. For a script or a recording,
  // the answer is always yes.
  bool may_be_over(Time at) const {
    return script || (stop && *stop <= at - Time{}) || std::holds_alternative<Replay>(arrivals) ||
           jobs.recorded_count() > 0;
  }
  // These return why the workload makes no such choice, or an empty string if it does.
  std::string why_no_request_is_drawn() const;
  std::string why_no_time_is_drawn() const;
  std::string why_no_key_is_drawn() const;
  std::string why_no_popularity() const;
  // Returns why the options are invalid, or an empty string if they are valid.
  std::string problem() const;
  static constexpr std::string_view name = "workload";
  static constexpr std::string_view example = R"({"clients": 3, "arrivals": {"poisson": "50/s"}})";
  static constexpr auto without_script = &Workload::why_no_request_is_drawn;
  static constexpr Applies with_reads{&WorkloadFacts::has_reads, "the clients do not read"};
  static constexpr Applies with_servers{
      [](const WorkloadFacts& facts) { return !facts.has_one_server; }, "there is only one server"};
  static constexpr Applies with_free_clients{[](auto& c, auto& facts) {
                                               return !facts.has_pinned_clients ||
                                                      !facts.has_reads || c.script;
                                             },
                                             "a client of this protocol keeps to one node"};
  static constexpr Applies with_retries{&Workload::retry_after,
                                        "retry_after is null, so no client retries"};
  static constexpr Applies with_attempts{
      [](auto& c) { return !c.retry_after || c.attempts > 1 || !c.draws_only_jobs(); },
      "a job is retried only if attempts is above 1"};
  static constexpr Applies before_timeout{
      [](auto& c) { return c.retry_after < c.timeout; },
      "a client gives up at its timeout of {timeout}, before the first retry"};
  static constexpr auto fields = Fields{
      field("clients", &Workload::clients, "The number of clients, named c1, c2 and so on.")
          .at_least(1)
          .at_most(10'000),
      field(
          "target", &Workload::target,
          "The group of nodes that receives the requests; by default the scenario's first group."),
      field("arrivals", &Workload::arrivals, "The arrival process of requests.")
          .for_example(R"({"poisson": "50/s"})")
          .applies(without_script, &Workload::why_no_time_is_drawn),
      field("load", &Workload::load,
            "The offered load as a share of the endpoints' capacity, such as \"90%\". Replaces the "
            "arrival rate when the scenario is read; ballast validate shows the result.")
          .at_most(1'000'000),
      field("operations", &Workload::operations,
            "The relative weights of the operations; by default equal for those that the target "
            "serves. Any further key is a custom operation of the target, such as \"transfer\".")
          .for_example(R"({"read": 9, "write": 1})"),
      field("script", &Workload::script,
            "An explicit list of operations, instead of arrivals, operations, start and stop.")
          .for_example(R"([{"at": "1s", "read": 0}])"),
      field("spread_reads", &Workload::spread_reads,
            "Whether reads go to all servers round-robin instead of to the server that answered "
            "last. For algorithms with follower reads.")
          .under("Reads")
          .applies(with_reads, with_servers),
      field("sticky", &Workload::sticky,
            "Whether a client stays with its server until that server redirects it, or a request "
            "times out. Retries still go to other servers. This exposes a deposed leader that goes "
            "on answering. Without it, each job for endpoints, balancers or programs goes to a "
            "random one.")
          .under("Retries and routing")
          .only_if([](const WorkloadFacts& facts) { return !facts.has_one_worker; },
                   "the target has only one node")
          .applies(with_servers, with_free_clients),
      field("read_back", &Workload::read_back,
            "Whether a client that has changed a key, or has read a new value, at once reads the "
            "key from every server, or from five of a larger group. These reads add to the load.")
          .under("Reads")
          .applies(with_reads, without_script, with_free_clients),
      field("write_once", &Workload::write_once,
            "Whether each write goes to a new key, so that no later write hides its loss. Reads "
            "prefer recent keys. Replaces keys and popularity.")
          .under("Reads")
          .applies(without_script),
      field("final_reads", &Workload::final_reads,
            "Makes each client read all keys that it has tried to change, from one server after "
            "the other. Random requests pause meanwhile. The metric lost_writes turns them on, "
            "unless this is null.")
          .under("Reads"),
      field("read_after_restart", &Workload::read_after_restart,
            "Whether each client, after any restart of a node, first reads all keys that it has "
            "tried to change, so that no later write hides a loss. These reads take the place of "
            "random requests, and are repeated until they succeed.")
          .under("Reads")
          .applies(with_reads, without_script)
          .only_if([](auto& c) { return c.recorded_count() == 0; },
                   "the recording lists every request"),
      field("keys", &Workload::keys,
            "How many keys there are; by default as many as a recording needs.")
          .for_example("1000")
          .at_least(1)
          .at_most(max_keys)
          .applies(&Workload::why_no_key_is_drawn),
      field("popularity", &Workload::popularity, "How often each key is chosen.")
          .for_example(R"({"zipf": 0.99})")
          .applies(without_script, &Workload::why_no_key_is_drawn, &Workload::why_no_popularity),
      field("value_size", &Workload::value_size,
            "The bytes of each value that is written, read, proposed or queued, and of each job. "
            "They count in cpu.per_byte and in the bandwidths of NICs, disks and links.")
          .for_example("1024")
          .at_most(1'000'000'000)
          .only_if(&WorkloadFacts::counts_bytes,
                   "bytes cost nothing; set cpu.per_byte, nic.bandwidth or disk.bandwidth"),
      field("fan_out", &Workload::fan_out,
            "The number of parallel requests per job (operation work), each of a random size. The "
            "job is done when all are done, and fails if any fails.")
          .under("Retries and routing")
          .at_least(1)
          .at_most(10'000),
      field("timeout", &Workload::timeout,
            "The time after which a client gives up; the outcome is then unknown.")
          .at_least(1),
      field(
          "latency_limit", &Workload::latency_limit,
          "The latency that your SLO allows. The metric availability needs it, and counts a slower "
          "request as bad even if it succeeds.")
          .at_least(1),
      field("retry_after", &Workload::retry_after,
            "The time after which a client retries an unanswered request, at another server if "
            "possible. With null, neither clients nor links repeat a request. Retries of jobs "
            "(operation work) are limited by attempts.")
          .at_least(1)
          .applies(with_attempts, before_timeout),
      field("attempts", &Workload::attempts,
            "The maximum number of attempts for a job (operation work), one per retry_after. "
            "Servers execute every attempt.")
          .at_least(1)
          .at_most(1'000)
          .only_if(&WorkloadFacts::has_jobs,
                   "this option is for jobs, and the clients do not ask for the operation work")
          .applies(with_retries),
      field("retry_budget", &Workload::retry_budget,
            "A client's retries as a share of its operations, with bursts of up to ten; null for "
            "no limit.")
          .under("Retries and routing")
          .applies(with_retries, with_attempts, before_timeout),
      field("backoff", &Workload::backoff,
            "A further wait before each retry that retry_after has made due; null for none.")
          .under("Retries and routing")
          .applies(with_retries, with_attempts, before_timeout),
      field("propagate_deadline", &Workload::propagate_deadline,
            "Whether each attempt of a job says how much of the timeout is left, so that endpoints "
            "drop it once the client has given up.")
          .under("Retries and routing")
          .only_if(
              [](auto& c, const WorkloadFacts& facts) {
                return facts.has_jobs && !c.jobs && !facts.has_dialect;
              },
              "only plain jobs for simulated servers carry a deadline"),
      field("start", &Workload::start,
            "The time at which requests start. With null, they start when the service is ready: "
            "when, without the faults, real servers have started, or each group that elects a "
            "leader has one.")
          .applies([](auto& c) { return c.jobs ? "" : c.why_no_request_is_drawn(); }),
      field("stop", &Workload::stop,
            "The time at which requests stop; null for the end of the run.")
          .applies(without_script),
      field(
          "measure_from", &Workload::measure_from,
          "The end of the warm-up. Every metric that takes the tag `from` begins no earlier, "
          "also in a bound, unless its tag `to` ends it by then. So do outages, and the metrics of "
          "requests that replicas and inference servers have. With null, all requests count.")};
};
bool read(const Value& v, Workload& out, Reader& r, const Limits& limits = {});
void write_json(JsonWriter& w, const Workload& v);
TypeInfo make_type_info(Type<Workload>, const Limits& limits);

}  // namespace ballast
