// Quorum registers after Attiya, Bar-Noy and Dolev (1995), with several writers. The server that
// takes a request coordinates two rounds: it asks a majority for the latest value, and then stores
// a value at a majority.
//
// A retried write must not get a second timestamp. All writes of a client therefore go through its
// home server, which records the timestamp that it has chosen.
#include <map>

#include "tests/bench/nodes/common.h"

namespace ballast::nodes::abd_register {

constexpr Duration resend_interval = 100_ms;
constexpr int max_resends = 10;

struct Stamp {
  std::int64_t counter = 0;
  NodeId writer;
  friend auto operator<=>(const Stamp&, const Stamp&) = default;
  BALLAST_DESCRIBE(Stamp, counter, writer);
};
struct Entry {
  std::uint64_t key = 0;
  Stamp stamp;
  std::int64_t value = 0;
  BALLAST_DESCRIBE(Entry, key, stamp, value);
};
struct RoundId {
  std::uint64_t boot = 0;
  std::uint64_t number = 0;
  friend auto operator<=>(const RoundId&, const RoundId&) = default;
  BALLAST_DESCRIBE(RoundId, boot, number);
};
struct Query {
  RoundId round;
  std::uint64_t key = 0;
  BALLAST_DESCRIBE(Query, round, key);
};
struct Latest {
  RoundId round;
  Stamp stamp;
  std::int64_t value = 0;
  BALLAST_DESCRIBE(Latest, round, stamp, value);
};
struct Store {
  RoundId round;
  Entry entry;
  BALLAST_DESCRIBE(Store, round, entry);
};
struct Stored {
  RoundId round;
  BALLAST_DESCRIBE(Stored, round);
};
struct Booted {
  std::uint64_t boot = 0;
  BALLAST_DESCRIBE(Booted, boot);
};
struct Stamped {  // the home server has given a write its timestamp
  RequestId request;
  Entry entry;
  BALLAST_DESCRIBE(Stamped, request, entry);
};
BALLAST_ENUM(Timer, resend);

struct Config : AlgorithmConfig {
  MutantOption<struct BugTag> bug;
  // A write needs its home server, besides a majority.
  Traits traits() const override {
    return {.inactivity_timeout = resend_interval * 3, .quorums = all_members()};
  }
  static constexpr std::string_view name = "abd_register";
  static constexpr auto fields = Fields{field("bug", &Config::bug, "The planted mistake.")};
};

class Node : public WithMutants<Node> {
 public:
  static constexpr std::string_view name = "abd_register";
  static constexpr std::string_view summary = "Registers on majorities, without a leader (ABD).";
  static constexpr std::array operations = {Operation::read, Operation::write};
  using Config = abd_register::Config;
  using Message = std::variant<Query, Latest, Store, Stored>;
  using Record = std::variant<Booted, Entry, Stamped>;
  using Timer = abd_register::Timer;
  enum Unhandled { on_write_error, on_connection_error };

  explicit Node(const Config&) {}

  void on_recover(const Record& record) {
    std::visit([&](const auto& body) { apply(body); }, record);
  }

  void on_start(Step<Node>& step) { write(Booted{boot_ + 1}, step); }

  void on_request(const Request& request, Step<Node>& step) {
    const NodeId home = step.members()[request.id.client.value % step.members().size()];
    if (!is_read(request) && home != step.self()) return step.forward(home, request);
    const auto is_same = [&](const auto& open) { return open.second.request.id == request.id; };
    if (std::ranges::any_of(rounds_, is_same)) return;
    begin_round({request, false, {request.command.key, {}, 0}}, step);
  }

  void on_message(NodeId from, const Message& message, Step<Node>& step) {
    std::visit([&](const auto& body) { handle(from, body, step); }, message);
  }

  // A coordinator gives a round up in the end, because the client retries.
  void on_timer(Timer, Step<Node>& step) {
    std::erase_if(rounds_, [](const auto& open) { return open.second.resends == max_resends; });
    for (auto& [id, round] : rounds_) {
      ++round.resends;
      send(id, round, step);
    }
    if (!rounds_.empty()) step.set_timer(Timer::resend, resend_interval);
  }

 protected:
  // A read stores its value at a majority, so that no later read returns an older one.
  virtual bool writes_back() const { return true; }
  // A write is ordered after every write that a majority knows.
  virtual std::int64_t next_counter(const Stamp& latest, const Step<Node>&) const {
    return latest.counter + 1;
  }
  // A server counts once, however often it answers.
  virtual void count(NodeId server, std::vector<NodeId>& answered) const {
    add_once(answered, server);
  }
  // An answer to a round of an earlier incarnation must match no round of this one.
  virtual RoundId round_id(std::uint64_t number) const { return {boot_, number}; }
  // Two servers may choose the same counter, so a timestamp also names its writer.
  virtual NodeId tie_breaker(const Step<Node>& step) const { return step.self(); }
  // A retry keeps its timestamp, because a reader may have seen the first attempt.
  virtual bool needs_stamp(const RequestId& id, const Stamped& last) const {
    return id.sequence > last.request.sequence;
  }

 private:
  struct Round {
    Request request;
    bool stores = false;
    Entry entry;  // the latest so far, or the one to store
    std::vector<NodeId> answered = {};
    int resends = 0;
  };

  void apply(const Booted& booted) { boot_ = booted.boot; }
  void apply(const Entry& entry) {
    if (entry.stamp > entries_[entry.key].stamp) entries_[entry.key] = entry;
  }
  void apply(const Stamped& stamped) {
    stamped_[{stamped.request.client, stamped.request.session}] = stamped;
    apply(stamped.entry);
  }
  void write(const Record& record, Step<Node>& step) {
    on_recover(record);
    step.persist(record);
  }

  void begin_round(const Round& round, Step<Node>& step) {
    if (rounds_.empty()) step.set_timer(Timer::resend, resend_interval);
    const RoundId id = round_id(++rounds_begun_);
    rounds_[id] = round;
    send(id, round, step);
  }

  static void send(RoundId id, const Round& round, Step<Node>& step) {
    for (const NodeId server : step.members()) {
      if (round.stores) step.send(server, Store{id, round.entry});
      if (!round.stores) step.send(server, Query{id, round.entry.key});
    }
  }

  void handle(NodeId from, const Query& query, Step<Node>& step) {
    const Entry& entry = entries_[query.key];
    step.send(from, Latest{query.round, entry.stamp, entry.value});
  }

  void handle(NodeId from, const Store& store, Step<Node>& step) {
    if (store.entry.stamp > entries_[store.entry.key].stamp) write(store.entry, step);
    step.send(from, Stored{store.round});
  }

  void handle(NodeId from, const Latest& latest, Step<Node>& step) {
    const auto open = rounds_.find(latest.round);
    if (open == rounds_.end() || open->second.stores) return;
    Entry& best = open->second.entry;
    if (latest.stamp > best.stamp) best = {best.key, latest.stamp, latest.value};
    count(from, open->second.answered);
    if (open->second.answered.size() < majority(step.members().size())) return;
    const Round round = std::move(rounds_.extract(open).mapped());
    if (!is_read(round.request)) return begin_write(round.request, round.entry.stamp, step);
    if (!writes_back()) return step.reply(round.request.id, ok(round.entry.value));
    begin_round({round.request, true, round.entry}, step);
  }

  // The local entry counts too, so that this server never issues a timestamp twice.
  void begin_write(const Request& request, const Stamp& latest, Step<Node>& step) {
    const Command& command = request.command;
    const Stamped& last = stamped_[{request.id.client, request.id.session}];
    if (request.id.sequence < last.request.sequence) return;
    if (needs_stamp(request.id, last)) {
      const Stamp stamp{next_counter(std::max(latest, entries_[command.key].stamp), step),
                        tie_breaker(step)};
      write(Stamped{request.id, {command.key, stamp, command.value}}, step);
    }
    begin_round({request, true, last.entry}, step);
  }

  void handle(NodeId from, const Stored& stored, Step<Node>& step) {
    const auto open = rounds_.find(stored.round);
    if (open == rounds_.end() || !open->second.stores) return;
    Round& round = open->second;
    count(from, round.answered);
    if (round.answered.size() < majority(step.members().size())) return;
    step.reply(round.request.id, ok(is_read(round.request) ? round.entry.value : 0));
    rounds_.erase(open);
  }

  std::uint64_t boot_ = 0;                                       // durable
  std::map<std::uint64_t, Entry> entries_;                       // durable, by key
  std::map<std::pair<NodeId, std::uint32_t>, Stamped> stamped_;  // durable, by session
  std::uint64_t rounds_begun_ = 0;
  std::map<RoundId, Round> rounds_;
};

const Register<Node> registered;

// The mistakes.

struct SkipsWriteBack final : Mutant<SkipsWriteBack, Node> {
  using Mutant::Mutant;
  bool writes_back() const override { return false; }
};
const RegisterMutant<SkipsWriteBack> skips_write_back("skips_write_back");

struct WallClockStamps final : Mutant<WallClockStamps, Node> {
  using Mutant::Mutant;
  std::int64_t next_counter(const Stamp&, const Step<Node>& step) const override {
    return step.now().ns;
  }
};
const RegisterMutant<WallClockStamps> wall_clock_stamps("wall_clock_stamps");

struct CountsAnswersTwice final : Mutant<CountsAnswersTwice, Node> {
  using Mutant::Mutant;
  void count(NodeId server, std::vector<NodeId>& answered) const override {
    answered.push_back(server);
  }
};
const RegisterMutant<CountsAnswersTwice> counts_answers_twice("counts_answers_twice");

struct RestartReusesRounds final : Mutant<RestartReusesRounds, Node> {
  using Mutant::Mutant;
  RoundId round_id(std::uint64_t number) const override { return {0, number}; }
};
const RegisterMutant<RestartReusesRounds> restart_reuses_rounds("restart_reuses_rounds");

struct StampsCanTie final : Mutant<StampsCanTie, Node> {
  using Mutant::Mutant;
  NodeId tie_breaker(const Step<Node>&) const override { return {}; }
};
const RegisterMutant<StampsCanTie> stamps_can_tie("stamps_can_tie");

struct RetryGetsNewStamp final : Mutant<RetryGetsNewStamp, Node> {
  using Mutant::Mutant;
  bool needs_stamp(const RequestId&, const Stamped&) const override { return true; }
};
const RegisterMutant<RetryGetsNewStamp> retry_gets_new_stamp("retry_gets_new_stamp");

}  // namespace ballast::nodes::abd_register
