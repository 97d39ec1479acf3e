// Counters, each on the disk of one owner. Any server takes a request, and relays it to the owner
// until the result comes back. Both clients and servers retry, so the owner removes duplicates.
#include <map>

#include "tests/bench/nodes/common.h"
#include "tests/bench/nodes/table.h"

namespace ballast::nodes::retried_counter {

constexpr Duration retry_interval = 100_ms;
constexpr int max_retries = 5;

struct Relay {
  Request request;
  BALLAST_DESCRIBE(Relay, request);
};
struct Result {
  RequestId request;
  std::int64_t value = 0;
  BALLAST_DESCRIBE(Result, request, value);
};
struct Change {
  std::optional<Cell> counter;
  std::optional<Session> session;
  BALLAST_DESCRIBE(Change, counter, session);
};
BALLAST_ENUM(Timer, retry);

struct Config : AlgorithmConfig {
  MutantOption<struct BugTag> bug;
  Traits traits() const override {
    return {.inactivity_timeout = retry_interval * max_retries, .quorums = all_members()};
  }
  static constexpr std::string_view name = "retried_counter";
  static constexpr auto fields = Fields{field("bug", &Config::bug, "The planted mistake.")};
};

class Node : public WithMutants<Node> {
 public:
  static constexpr std::string_view name = "retried_counter";
  static constexpr std::string_view summary = "Sharded counters that remove duplicate requests.";
  static constexpr std::array operations = {Operation::read, Operation::add};
  using Config = retried_counter::Config;
  using Message = std::variant<Relay, Result>;
  using Record = std::variant<Change>;
  using Timer = retried_counter::Timer;
  enum Unhandled { on_start, on_write_error, on_connection_error };

  explicit Node(const Config&) {}

  void on_recover(const Record& record) {
    const Change& change = std::get<Change>(record);
    if (change.counter) table_.set(*change.counter);
    if (change.session) table_.remember(*change.session);
  }

  void on_request(const Request& request, Step<Node>& step) {
    if (owner(request, step) == step.self()) {
      const bool waits = waits_for_disk(request);
      const Response response = ok(execute(request, step));
      return waits ? step.reply(request.id, response) : step.reply_ahead(request.id, response);
    }
    if (relayed_.empty()) step.set_timer(Timer::retry, retry_interval);
    relayed_[request.id] = {request, 0};
    step.send(owner(request, step), Relay{request});
  }

  void on_message(NodeId from, const Message& message, Step<Node>& step) {
    if (const auto* relay = std::get_if<Relay>(&message)) {
      const bool waits = waits_for_disk(relay->request);
      const Result answer{relay->request.id, execute(relay->request, step)};
      waits ? step.send(from, answer) : step.send_ahead(from, answer);
    } else if (const auto* result = std::get_if<Result>(&message)) {
      if (relayed_.erase(result->request) > 0) step.reply(result->request, ok(result->value));
    }
  }

  void on_timer(Timer, Step<Node>& step) {
    for (auto& [id, open] : relayed_) {
      if (++open.retries > max_retries) {
        step.reply(id, outcome_after_last_retry());
      } else {
        step.send(owner(open.request, step), Relay{open.request});
      }
    }
    std::erase_if(relayed_, [](const auto& open) { return open.second.retries > max_retries; });
    if (!relayed_.empty()) step.set_timer(Timer::retry, retry_interval);
  }

 protected:
  // A copy of a request may arrive after later requests of its session.
  virtual bool is_duplicate(const RequestId& id, const Session& session) const {
    return id.sequence <= session.last.sequence;
  }
  // A duplicate gets the result of the first execution.
  virtual std::int64_t repeated_result(const Request&, const Session& session) const {
    return session.result;
  }
  // The sum and the session share a record, so a crash keeps both or neither.
  virtual void save(const Change& change, Step<Node>& step) const { step.persist(change); }
  // The owner may have executed a request whose result never came.
  virtual Response outcome_after_last_retry() const { return {Outcome::unknown, 0, {}}; }
  // A request that writes nothing waits too, because its result may rest on an unflushed record.
  virtual bool waits_for_disk(const Request&) const { return true; }
  // A session never expires, because nothing limits how late a copy of a request can be.
  virtual const Session* find_session(const RequestId& id, const Step<Node>&) {
    return table_.session_of(id);
  }

  Table table_;

 private:
  struct Relayed {
    Request request;
    int retries = 0;
  };

  static NodeId owner(const Request& request, const Step<Node>& step) {
    return step.members()[request.command.key % step.members().size()];
  }

  std::int64_t execute(const Request& request, Step<Node>& step) {
    const Command& command = request.command;
    if (is_read(request)) return table_.get(command.key);
    const Session* session = find_session(request.id, step);
    if (session != nullptr && is_duplicate(request.id, *session)) {
      return repeated_result(request, *session);
    }
    const std::int64_t sum = table_.get(command.key) + command.value;
    const Change change{Cell{command.key, sum}, Session{request.id, sum}};
    on_recover(change);
    save(change, step);
    return sum;
  }

  std::map<RequestId, Relayed> relayed_;
};

const Register<Node> registered;

// The mistakes.

struct KnowsOnlyLastRequest final : Mutant<KnowsOnlyLastRequest, Node> {
  using Mutant::Mutant;
  bool is_duplicate(const RequestId& id, const Session& session) const override {
    return id == session.last;
  }
};
const RegisterMutant<KnowsOnlyLastRequest> knows_only_last_request("knows_only_last_request");

struct RetryGetsCurrentSum final : Mutant<RetryGetsCurrentSum, Node> {
  using Mutant::Mutant;
  std::int64_t repeated_result(const Request& request, const Session&) const override {
    return table_.get(request.command.key);
  }
};
const RegisterMutant<RetryGetsCurrentSum> retry_gets_current_sum("retry_gets_current_sum");

struct SavesInTwoRecords final : Mutant<SavesInTwoRecords, Node> {
  using Mutant::Mutant;
  void save(const Change& change, Step<Node>& step) const override {
    step.persist(Change{change.counter, {}});
    step.persist(Change{{}, change.session});
  }
};
const RegisterMutant<SavesInTwoRecords> saves_in_two_records("saves_in_two_records");

struct TimeoutMeansFailed final : Mutant<TimeoutMeansFailed, Node> {
  using Mutant::Mutant;
  Response outcome_after_last_retry() const override { return {Outcome::failed, 0, {}}; }
};
const RegisterMutant<TimeoutMeansFailed> timeout_means_failed("timeout_means_failed");

struct DuplicateSkipsFlush final : Mutant<DuplicateSkipsFlush, Node> {
  using Mutant::Mutant;
  bool waits_for_disk(const Request& request) const override {
    const Session* session = table_.session_of(request.id);
    return is_read(request) || session == nullptr || !is_duplicate(request.id, *session);
  }
};
const RegisterMutant<DuplicateSkipsFlush> duplicate_skips_flush("duplicate_skips_flush");

struct SessionsExpireEarly final : Mutant<SessionsExpireEarly, Node> {
  using Mutant::Mutant;
  // An idle session lasts for as long as a server retries. Clients retry for longer.
  const Session* find_session(const RequestId& id, const Step<Node>& step) override {
    Time& used = last_used.try_emplace({id.client, id.session}, step.monotonic()).first->second;
    const Duration idle = step.monotonic() - std::exchange(used, step.monotonic());
    return idle > retry_interval * (max_retries + 1) ? nullptr : table_.session_of(id);
  }
  std::map<std::pair<NodeId, std::uint32_t>, Time> last_used;
};
const RegisterMutant<SessionsExpireEarly> sessions_expire_early("sessions_expire_early");

}  // namespace ballast::nodes::retried_counter
