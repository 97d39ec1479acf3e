// Registers behind a primary that holds a lease. A majority elects the primary for an epoch. The
// primary sends its table to the backups in rounds, and a round that a majority has stored renews
// the lease. While the lease lasts, the primary answers reads alone.
#include <map>

#include "tests/bench/nodes/common.h"
#include "tests/bench/nodes/table.h"

namespace ballast::nodes::leased_primary {

// A node that stores a round promises not to vote for this long.
constexpr Duration promise_time = 400_ms;
// The lease ends before the promises do, even if every clock is 20 % fast or slow.
constexpr Duration lease_time = 240_ms;
constexpr Duration renew_interval = 80_ms;
constexpr DurationRange election_timeout = {450_ms, 700_ms};

struct Version {
  std::uint64_t epoch = 0;
  std::uint64_t round = 0;
  friend auto operator<=>(const Version&, const Version&) = default;
  BALLAST_DESCRIBE(Version, epoch, round);
};
struct Campaign {
  std::uint64_t epoch = 0;
  BALLAST_DESCRIBE(Campaign, epoch);
};
struct Vote {
  std::uint64_t epoch = 0;
  Version version;
  Table table;
  BALLAST_DESCRIBE(Vote, epoch, version, table);
};
struct Store {
  Version version;
  Table table;
  BALLAST_DESCRIBE(Store, version, table);
};
struct Stored {
  Version version;
  BALLAST_DESCRIBE(Stored, version);
};
struct Outdated {  // the sender knows this later epoch
  std::uint64_t epoch = 0;
  BALLAST_DESCRIBE(Outdated, epoch);
};
struct Disk {
  std::uint64_t epoch = 0;
  Version version;
  Table table;
  BALLAST_DESCRIBE(Disk, epoch, version, table);
};
BALLAST_ENUM(Role, backup, candidate, primary);
BALLAST_ENUM(Timer, election, renew);
struct State {
  Role role = Role::backup;
  std::uint64_t epoch = 0;
  BALLAST_DESCRIBE(State, role, epoch);
};

struct Config : AlgorithmConfig {
  MutantOption<struct BugTag> bug;
  Traits traits() const override { return {.inactivity_timeout = election_timeout.max}; }
  static constexpr std::string_view name = "leased_primary";
  static constexpr auto fields = Fields{field("bug", &Config::bug, "The planted mistake.")};
};

class Node : public WithMutants<Node> {
 public:
  static constexpr std::string_view name = "leased_primary";
  static constexpr std::string_view summary = "Registers behind a primary that holds a lease.";
  static constexpr std::array operations = {Operation::read, Operation::write};
  using Config = leased_primary::Config;
  using Message = std::variant<Campaign, Vote, Store, Stored, Outdated>;
  using Record = std::variant<Disk>;
  using Timer = leased_primary::Timer;
  enum Unhandled { on_write_error, on_connection_error };

  explicit Node(const Config&) {}

  void on_recover(const Record& record) { disk_ = std::get<Disk>(record); }

  void on_start(Step<Node>& step) {
    promised_until_ = clock(step) + silence_after_boot();
    step.set_timer(Timer::election, election_timeout);
  }

  void on_request(const Request& request, Step<Node>& step) {
    if (role_ != Role::primary) return step.reply(request.id, redirect(primary_));
    if (is_read(request) && lease_until_ && clock(step) < *lease_until_) {
      return step.reply(request.id, ok(readable().get(request.command.key)));
    }
    // Without a lease, a read waits for a round, as a write does.
    held_.push_back({disk_.version.round + 1, request.id, disk_.table.execute(request)});
    begin_round(step);
  }

  void on_message(NodeId from, const Message& message, Step<Node>& step) {
    std::visit([&](const auto& body) { handle(from, body, step); }, message);
  }

  void on_timer(Timer timer, Step<Node>& step) {
    if (timer == Timer::election) return campaign(step);
    if (role_ == Role::primary) begin_round(step);
  }

  State state() const { return {role_, disk_.epoch}; }

 protected:
  // Leases and promises follow a clock that never jumps.
  virtual Time clock(const Step<Node>& step) const { return step.monotonic(); }
  // Promises are not durable, so a node assumes that it made one just before the boot.
  virtual Duration silence_after_boot() const { return promise_time; }
  // No backup can have made its promise before the round was sent.
  virtual Time lease_start(Time sent, Time /*acknowledged*/) const { return sent; }
  // A read sees only writes that a majority has stored.
  virtual const Table& readable() const { return committed_; }
  // A new primary has no lease, because only its first round tells it what is committed.
  virtual std::optional<Time> lease_at_election(Time /*campaigned*/) const { return {}; }
  // Each epoch numbers its rounds from 1, so an answer counts only in its own epoch.
  virtual bool is_current(const Stored& stored) const {
    return stored.version.epoch == disk_.epoch;
  }

  Disk disk_;

 private:
  struct Round {
    Time sent;
    Table table;
    std::vector<NodeId> stored_by;
  };

  void become_backup(std::uint64_t epoch) {
    disk_.epoch = epoch;
    role_ = Role::backup;
    primary_ = {};
    lease_until_.reset();
    rounds_.clear();
    held_.clear();
  }

  void campaign(Step<Node>& step) {
    step.set_timer(Timer::election, election_timeout);
    become_backup(disk_.epoch);
    if (clock(step) < promised_until_) return;
    role_ = Role::candidate;
    ++disk_.epoch;
    voters_ = {step.self()};
    campaigned_ = clock(step);
    step.replace_journal(disk_);
    step.broadcast(Campaign{disk_.epoch});
  }

  void handle(NodeId from, const Campaign& asked, Step<Node>& step) {
    if (asked.epoch <= disk_.epoch) return step.send(from, Outdated{disk_.epoch});
    if (clock(step) < promised_until_) return;
    become_backup(asked.epoch);
    step.replace_journal(disk_);
    step.send(from, Vote{disk_.epoch, disk_.version, disk_.table});
    step.set_timer(Timer::election, election_timeout);
  }

  // The new primary continues with the latest table of its voters.
  void handle(NodeId from, const Vote& vote, Step<Node>& step) {
    if (role_ != Role::candidate || vote.epoch != disk_.epoch) return;
    if (vote.version > disk_.version) disk_ = {disk_.epoch, vote.version, vote.table};
    add_once(voters_, from);
    if (voters_.size() < majority(step.members().size())) return;
    role_ = Role::primary;
    lease_until_ = lease_at_election(campaigned_);
    disk_.version = {disk_.epoch, 0};
    step.set_timer(Timer::election, election_timeout);
    begin_round(step);
  }

  void begin_round(Step<Node>& step) {
    rounds_[++disk_.version.round] = {clock(step), disk_.table, {step.self()}};
    promised_until_ = clock(step) + promise_time;
    step.replace_journal(disk_);
    step.broadcast(Store{disk_.version, disk_.table});
    step.set_timer(Timer::renew, renew_interval);
  }

  void handle(NodeId from, const Store& store, Step<Node>& step) {
    if (store.version.epoch < disk_.epoch) return step.send(from, Outdated{disk_.epoch});
    become_backup(store.version.epoch);
    primary_ = from;
    promised_until_ = clock(step) + promise_time;
    if (store.version > disk_.version) {
      disk_ = {disk_.epoch, store.version, store.table};
      step.replace_journal(disk_);
    }
    step.send(from, Stored{store.version});
    step.set_timer(Timer::election, election_timeout);
  }

  void handle(NodeId from, const Stored& stored, Step<Node>& step) {
    const auto found = rounds_.find(stored.version.round);
    if (!is_current(stored) || found == rounds_.end()) return;
    Round& round = found->second;
    add_once(round.stored_by, from);
    if (round.stored_by.size() < majority(step.members().size())) return;
    committed_ = round.table;
    lease_until_ = lease_start(round.sent, clock(step)) + lease_time;
    rounds_.erase(rounds_.begin(), std::next(found));
    reply_up_to(stored.version.round, held_, step);
    // A primary steps down when no majority has answered for an election timeout.
    step.set_timer(Timer::election, election_timeout);
  }

  void handle(NodeId, const Outdated& outdated, Step<Node>& step) {
    if (outdated.epoch <= disk_.epoch) return;
    become_backup(outdated.epoch);
    step.replace_journal(disk_);
  }

  Role role_ = Role::backup;
  NodeId primary_;
  Time promised_until_;
  Time campaigned_;
  std::vector<NodeId> voters_;
  std::optional<Time> lease_until_;
  std::map<std::uint64_t, Round> rounds_;  // sent, and not yet stored by a majority
  Table committed_;
  std::vector<HeldReply> held_;
};

const Register<Node> registered;

// The mistakes.

struct WallClock final : Mutant<WallClock, Node> {
  using Mutant::Mutant;
  Time clock(const Step<Node>& step) const override { return step.now(); }
};
const RegisterMutant<WallClock> wall_clock("wall_clock");

struct RestartForgetsPromise final : Mutant<RestartForgetsPromise, Node> {
  using Mutant::Mutant;
  Duration silence_after_boot() const override { return {}; }
};
const RegisterMutant<RestartForgetsPromise> restart_forgets_promise("restart_forgets_promise");

struct LeaseStartsAtAck final : Mutant<LeaseStartsAtAck, Node> {
  using Mutant::Mutant;
  Time lease_start(Time, Time acknowledged) const override { return acknowledged; }
};
const RegisterMutant<LeaseStartsAtAck> lease_starts_at_ack("lease_starts_at_ack");

struct ReadsUncommitted final : Mutant<ReadsUncommitted, Node> {
  using Mutant::Mutant;
  const Table& readable() const override { return disk_.table; }
};
const RegisterMutant<ReadsUncommitted> reads_uncommitted("reads_uncommitted");

struct ReadsBeforeFirstRound final : Mutant<ReadsBeforeFirstRound, Node> {
  using Mutant::Mutant;
  std::optional<Time> lease_at_election(Time campaigned) const override {
    return campaigned + lease_time;
  }
};
const RegisterMutant<ReadsBeforeFirstRound> reads_before_first_round("reads_before_first_round");

struct CountsAckOfOldEpoch final : Mutant<CountsAckOfOldEpoch, Node> {
  using Mutant::Mutant;
  bool is_current(const Stored&) const override { return true; }
};
const RegisterMutant<CountsAckOfOldEpoch> counts_ack_of_old_epoch("counts_ack_of_old_epoch");

}  // namespace ballast::nodes::leased_primary
