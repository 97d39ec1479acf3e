// A log of ledgers like BookKeeper's. Each server is a bookie, and one of them also owns the log.
// The owner adds entries to the open ledger, and confirms them in order when a majority has them.
// A new owner fences that ledger, reads it and closes it. A store names the owner, and keeps the
// table after the closed ledgers, which the bookies then delete. Reads go through the log.
#include <deque>
#include <map>

#include "tests/bench/nodes/common.h"
#include "tests/bench/nodes/table.h"

namespace ballast::nodes::fenced_ledger {

using Number = std::uint64_t;
constexpr Duration tick_interval = 50_ms;
constexpr Duration group_commit = 1_ms;
constexpr Duration dead_after = 300_ms;
constexpr Number ledger_size = 32;

struct Writer {
  NodeId node;
  Number boot = 0;
  friend bool operator==(const Writer&, const Writer&) = default;
  BALLAST_DESCRIBE(Writer, node, boot);
};
struct Metadata {
  Number epoch = 0;  // grows with every change of the owner
  NodeId owner;
  Number ledger = 0;  // the open one
  Writer writer;      // nobody else ever adds to that ledger
  Table checkpoint;
  BALLAST_DESCRIBE(Metadata, epoch, owner, ledger, writer, checkpoint);
};
struct Heartbeat {
  Number epoch = 0, ledger = 0;
  BALLAST_DESCRIBE(Heartbeat, epoch, ledger);
};
struct Close {  // also opens the next ledger
  Number ledger = 0;
  Writer writer;
  Table checkpoint;
  BALLAST_DESCRIBE(Close, ledger, writer, checkpoint);
};
struct Add {
  Number ledger = 0, entry = 0;
  Number confirmed = 0;  // so many entries were confirmed when this one was added
  Request request;
  BALLAST_DESCRIBE(Add, ledger, entry, confirmed, request);
};
struct Added {
  Number ledger = 0, entry = 0;
  BALLAST_DESCRIBE(Added, ledger, entry);
};
struct Refused {
  Number ledger = 0;
  BALLAST_DESCRIBE(Refused, ledger);
};
struct Fence {
  Number ledger = 0;
  BALLAST_DESCRIBE(Fence, ledger);
};
struct Fenced {
  Number ledger = 0, confirmed = 0;
  BALLAST_DESCRIBE(Fenced, ledger, confirmed);
};
struct Read {
  Number ledger = 0;
  BALLAST_DESCRIBE(Read, ledger);
};
struct Entries {  // all that the bookie has, perhaps with gaps
  Number ledger = 0;
  std::vector<Add> entries;
  BALLAST_DESCRIBE(Entries, ledger, entries);
};
struct Trim {  // deletes the ledgers before this one
  Number ledger = 0;
  BALLAST_DESCRIBE(Trim, ledger);
};
using Message =
    std::variant<Heartbeat, Metadata, Close, Add, Added, Refused, Fence, Fenced, Read, Entries>;
BALLAST_ENUM(Timer, tick, journal);
BALLAST_ENUM(Role, standby, leader);
BALLAST_ENUM(Stage, idle, fencing, reading, closing, writing);
struct State {
  Role role = Role::standby;
  Stage stage = Stage::idle;
  Number epoch = 0, ledger = 0, confirmed = 0;
  BALLAST_DESCRIBE(State, role, stage, epoch, ledger, confirmed);
};

struct StoreConfig : AlgorithmConfig {
  Traits traits() const override { return {.inactivity_timeout = dead_after}; }
  BALLAST_DESCRIBE(StoreConfig);
};

class Store : public Algorithm {
 public:
  static constexpr std::string_view name = "fenced_ledger_store";
  static constexpr std::string_view summary = "Names the owner of a log, and its open ledger.";
  using Config = StoreConfig;
  using Message = fenced_ledger::Message;
  using Record = std::variant<Metadata>;
  using Timer = fenced_ledger::Timer;
  enum Unhandled { on_request, on_write_error, on_connection_error };

  explicit Store(const Config&) {}

  void on_recover(const Record& record) { metadata_ = std::get<Metadata>(record); }

  void on_start(Step<Store>& step) {
    for (const NodeId server : step.members()) heard_[server] = step.monotonic();
    on_timer(Timer::tick, step);
  }

  void on_message(NodeId from, const Message& message, Step<Store>& step) {
    heard_[from] = step.monotonic();
    const auto* known = std::get_if<Heartbeat>(&message);
    if (known != nullptr && (known->epoch < metadata_.epoch || known->ledger < metadata_.ledger))
      step.send(from, metadata_);
    const auto* close = std::get_if<Close>(&message);
    if (close != nullptr && from == metadata_.owner && close->ledger == metadata_.ledger) {
      metadata_ = {metadata_.epoch, from, close->ledger + 1, close->writer, close->checkpoint};
      publish(step);
    }
  }

  void on_timer(Timer, Step<Store>& step) {
    step.set_timer(Timer::tick, tick_interval);
    std::erase_if(
        heard_, [&](const auto& server) { return step.monotonic() - server.second >= dead_after; });
    if (heard_.empty() || heard_.contains(metadata_.owner)) return;
    metadata_.owner = heard_.begin()->first;
    ++metadata_.epoch;
    publish(step);
  }

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): the host calls it by name
  Heartbeat state() const { return {metadata_.epoch, metadata_.ledger}; }

 private:
  void publish(Step<Store>& step) const {
    step.replace_journal(metadata_);
    step.broadcast(metadata_);
  }

  Metadata metadata_;
  std::map<NodeId, Time> heard_;
};

struct Config : AlgorithmConfig {
  MutantOption<struct BugTag> bug;
  NodeId store;
  Traits traits() const override { return {.inactivity_timeout = dead_after}; }
  std::string connect(const Peers& peers) override {
    store = single_node<StoreConfig>(peers);
    return store ? "" : "algorithm needs a group of one node that runs fenced_ledger_store";
  }
  static constexpr std::string_view name = "fenced_ledger";
  static constexpr auto fields = Fields{field("bug", &Config::bug, "The planted mistake.")};
};

class Server : public WithMutants<Server> {
 public:
  static constexpr std::string_view name = "fenced_ledger";
  static constexpr std::string_view summary = "Registers on a log of ledgers that can be fenced.";
  static constexpr std::array operations = {Operation::read, Operation::write, Operation::cas};
  using Config = fenced_ledger::Config;
  using Message = fenced_ledger::Message;
  using Record = std::variant<Writer, Add, Fence, Trim>;
  using Timer = fenced_ledger::Timer;
  enum Unhandled { on_write_error, on_connection_error };

  explicit Server(const Config& config) : store_(config.store) {}

  void on_recover(const Record& record) {
    if (const auto* writer = std::get_if<Writer>(&record)) self_ = *writer;
    if (const auto* add = std::get_if<Add>(&record)) ledgers_[add->ledger].adds[add->entry] = *add;
    if (const auto* fence = std::get_if<Fence>(&record)) ledgers_[fence->ledger].fenced = true;
    if (const auto* deleted = std::get_if<Trim>(&record)) trim(deleted->ledger);
  }

  void on_start(Step<Server>& step) {
    self_ = {step.self(), self_.boot + 1};
    step.persist(self_);
    on_timer(Timer::tick, step);
  }

  void on_request(const Request& request, Step<Server>& step) {
    if (stage_ == Stage::idle) return step.reply(request.id, redirect(metadata_.owner));
    if (!std::ranges::contains(waiting_, request)) waiting_.push_back(request);
    add_waiting(step);
  }

  void on_message(NodeId from, const Message& message, Step<Server>& step) {
    std::visit([&](const auto& each) { handle(from, each, step); }, message);
  }

  void on_timer(Timer timer, Step<Server>& step) {
    if (timer == Timer::journal) return write_queue(step);
    step.set_timer(Timer::tick, tick_interval);
    step.send(store_, Heartbeat{metadata_.epoch, metadata_.ledger});
    if (stage_ == Stage::reading) finish_reading(step);
    send_open(step);
  }

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): the host calls it by name
  State state() const {
    const Role role = stage_ == Stage::idle ? Role::standby : Role::leader;
    return {role, stage_, metadata_.epoch, metadata_.ledger, confirmed_};
  }

 protected:
  // The bookies that answer a read need not be those that have answered the fence.
  virtual bool read_fences() const { return true; }
  // A fence outlasts a restart.
  virtual void save(const Fence& fence, Step<Server>& step) const { step.persist(fence); }
  // The writer of a deleted ledger may not know yet that it is closed.
  virtual bool is_deleted(Number ledger) const { return ledger < first_; }
  // A fence may overtake the entries that wait for the journal.
  virtual bool still_admits(const Add& add) const { return admits(add); }
  // An acknowledgement leaves the bookie when the entry is durable.
  virtual void acknowledge(NodeId to, Added added, Step<Server>& step) const {
    step.send(to, added);
  }
  // An entry was never confirmed if a majority says that it lacks it. Silence says nothing.
  virtual Number denials_needed(Number bookies, Duration /*waited*/) const {
    return majority(bookies);
  }
  // The bookies learn of a confirmation only with a later entry.
  virtual Number end_of_ledger(Number found, Number /*known_confirmed*/) const { return found; }

 private:
  struct Ledger {
    bool fenced = false;
    std::map<Number, Add> adds;
  };
  struct Pending {
    Add add;
    std::vector<NodeId> bookies;  // that have it
  };

  // As a bookie.

  void handle(NodeId from, const Add& m, Step<Server>& step) {
    if (!admits(m)) return step.send(from, Refused{m.ledger});
    if (queue_.empty()) step.set_timer(Timer::journal, group_commit);
    queue_.emplace_back(from, m);
  }

  void handle(NodeId from, const Fence& m, Step<Server>& step) {
    fence(m.ledger, step);
    Number confirmed = 0;
    for (const auto& [entry, add] : ledgers_[m.ledger].adds) confirmed = add.confirmed;
    step.send(from, Fenced{m.ledger, confirmed});
  }

  void handle(NodeId from, const Read& m, Step<Server>& step) {
    if (read_fences()) fence(m.ledger, step);
    Entries answer{m.ledger, {}};
    for (const auto& [entry, add] : ledgers_[m.ledger].adds) answer.entries.push_back(add);
    step.send(from, std::move(answer));
  }

  void write_queue(Step<Server>& step) {
    for (const auto& [from, add] : std::exchange(queue_, {})) {
      if (!still_admits(add)) continue;
      if (ledgers_[add.ledger].adds.emplace(add.entry, add).second) step.persist(add);
      acknowledge(from, {add.ledger, add.entry}, step);
    }
  }

  bool admits(const Add& add) const {
    const auto ledger = ledgers_.find(add.ledger);
    return !is_deleted(add.ledger) && (ledger == ledgers_.end() || !ledger->second.fenced);
  }

  void fence(Number ledger, Step<Server>& step) {
    if (!std::exchange(ledgers_[ledger].fenced, true)) save({ledger}, step);
  }

  void trim(Number first) {
    first_ = first;
    ledgers_.erase(ledgers_.begin(), ledgers_.lower_bound(first));
  }

  // As the owner.

  void handle(NodeId, const Metadata& m, Step<Server>& step) {
    if (m.epoch <= metadata_.epoch && m.ledger <= metadata_.ledger) return;
    const bool is_own = m.ledger > metadata_.ledger && m.writer == self_;
    metadata_ = m;
    if (m.ledger > first_) {
      step.persist(Trim{m.ledger});
      trim(m.ledger);
    }
    if (m.owner != step.self()) waiting_.clear();
    open(m.owner != step.self() ? Stage::idle : is_own ? Stage::writing : Stage::fencing, step);
  }

  void handle(NodeId from, const Added& m, Step<Server>& step) {
    if (!expects(Stage::writing, m.ledger) || m.entry < confirmed_) return;
    add_once(pending_[m.entry - confirmed_].bookies, from);
    while (!pending_.empty() &&
           pending_.front().bookies.size() >= majority(step.members().size())) {
      pending_.pop_front();
      ++confirmed_;
    }
    reply_up_to(confirmed_, held_, step);
    if (confirmed_ == ledger_size) enter(Stage::closing, step);
  }

  void handle(NodeId, const Refused& m, Step<Server>& step) {
    if (expects(Stage::writing, m.ledger)) open(Stage::fencing, step);
  }

  void handle(NodeId from, const Fenced& m, Step<Server>& step) {
    if (!expects(Stage::fencing, m.ledger)) return;
    confirmed_ = std::max(confirmed_, m.confirmed);
    add_once(answered_, from);
    if (answered_.size() >= majority(step.members().size())) enter(Stage::reading, step);
  }

  void handle(NodeId from, const Entries& m, Step<Server>& step) {
    if (!expects(Stage::reading, m.ledger)) return;
    for (const Add& add : m.entries) found_[add.entry] = add.request;
    add_once(answered_, from);
    finish_reading(step);
  }

  void handle(NodeId, const auto& /*for the store*/, Step<Server>&) {}

  // Starts over from the checkpoint. The fate of the entries that are not confirmed is unknown.
  void open(Stage stage, Step<Server>& step) {
    table_ = metadata_.checkpoint;
    confirmed_ = 0;
    pending_.clear();
    held_.clear();
    found_.clear();
    enter(stage, step);
    add_waiting(step);
  }

  void enter(Stage stage, Step<Server>& step) {
    stage_ = stage;
    entered_ = step.monotonic();
    answered_.clear();
    send_open(step);
  }

  // Sends the requests of this stage that have no answer yet.
  void send_open(Step<Server>& step) const {
    if (stage_ == Stage::closing) return step.send(store_, Close{metadata_.ledger, self_, table_});
    for (const NodeId bookie : step.members()) {
      if (std::ranges::contains(answered_, bookie)) continue;
      if (stage_ == Stage::fencing) step.send(bookie, Fence{metadata_.ledger});
      if (stage_ == Stage::reading) step.send(bookie, Read{metadata_.ledger});
      for (const Pending& pending : pending_) {
        if (!std::ranges::contains(pending.bookies, bookie)) step.send(bookie, pending.add);
      }
    }
  }

  void add_waiting(Step<Server>& step) {
    while (stage_ == Stage::writing && !waiting_.empty()) {
      const Add add{metadata_.ledger, confirmed_ + pending_.size(), confirmed_, waiting_.front()};
      if (add.entry == ledger_size) return;
      waiting_.pop_front();
      pending_.push_back({add, {}});
      held_.push_back({add.entry + 1, add.request.id, table_.execute(add.request)});
      for (const NodeId bookie : step.members()) step.send(bookie, add);
    }
  }

  // The ledger ends before the first entry that none of the answers has.
  void finish_reading(Step<Server>& step) {
    Number end = 0;
    while (found_.contains(end)) ++end;
    const Number needed = denials_needed(step.members().size(), step.monotonic() - entered_);
    if (end < confirmed_ || answered_.size() < needed) return;
    confirmed_ = end_of_ledger(end, confirmed_);
    for (Number entry = 0; entry < confirmed_; ++entry) table_.execute(found_[entry]);
    enter(Stage::closing, step);
  }

  bool expects(Stage stage, Number ledger) const {
    return stage_ == stage && ledger == metadata_.ledger;
  }

  NodeId store_;
  Writer self_;
  Metadata metadata_;
  // As a bookie.
  std::map<Number, Ledger> ledgers_;
  Number first_ = 0;                           // the ledgers before it are deleted
  std::vector<std::pair<NodeId, Add>> queue_;  // for the journal
  // As the owner.
  Stage stage_ = Stage::idle;
  Time entered_;
  std::vector<NodeId> answered_;
  std::map<Number, Request> found_;
  Number confirmed_ = 0;
  Table table_;  // after the pending entries
  std::deque<Pending> pending_;
  std::deque<Request> waiting_;  // for a ledger with room
  std::vector<HeldReply> held_;
};

const Register<Store> registered_store;
const Register<Server> registered;

// The mistakes.

struct ReadDoesNotFence final : Mutant<ReadDoesNotFence, Server> {
  using Mutant::Mutant;
  bool read_fences() const override { return false; }
};
const RegisterMutant<ReadDoesNotFence> read_does_not_fence("read_does_not_fence");

struct FenceStaysInMemory final : Mutant<FenceStaysInMemory, Server> {
  using Mutant::Mutant;
  void save(const Fence&, Step<Server>&) const override {}
};
const RegisterMutant<FenceStaysInMemory> fence_stays_in_memory("fence_stays_in_memory");

struct DeletionLiftsFence final : Mutant<DeletionLiftsFence, Server> {
  using Mutant::Mutant;
  bool is_deleted(Number) const override { return false; }
};
const RegisterMutant<DeletionLiftsFence> deletion_lifts_fence("deletion_lifts_fence");

struct ChecksFenceEarly final : Mutant<ChecksFenceEarly, Server> {
  using Mutant::Mutant;
  bool still_admits(const Add&) const override { return true; }
};
const RegisterMutant<ChecksFenceEarly> checks_fence_early("checks_fence_early");

struct AcksBeforeJournal final : Mutant<AcksBeforeJournal, Server> {
  using Mutant::Mutant;
  void acknowledge(NodeId to, Added added, Step<Server>& step) const override {
    step.send_ahead(to, added);
  }
};
const RegisterMutant<AcksBeforeJournal> acks_before_journal("acks_before_journal");

struct WaitsForAllBookies final : Mutant<WaitsForAllBookies, Server> {
  using Mutant::Mutant;
  Number denials_needed(Number bookies, Duration) const override { return bookies; }
};
const RegisterMutant<WaitsForAllBookies> waits_for_all_bookies("waits_for_all_bookies");

struct TimeoutMeansAbsent final : Mutant<TimeoutMeansAbsent, Server> {
  using Mutant::Mutant;
  Number denials_needed(Number bookies, Duration waited) const override {
    return waited < dead_after ? majority(bookies) : 0;
  }
};
const RegisterMutant<TimeoutMeansAbsent> timeout_means_absent("timeout_means_absent");

struct EndsAtKnownConfirmed final : Mutant<EndsAtKnownConfirmed, Server> {
  using Mutant::Mutant;
  Number end_of_ledger(Number, Number known_confirmed) const override { return known_confirmed; }
};
const RegisterMutant<EndsAtKnownConfirmed> ends_at_known_confirmed("ends_at_known_confirmed");

}  // namespace ballast::nodes::fenced_ledger
