// One partition of a log like Kafka's. A controller names the leader of each epoch and keeps the
// set of in-sync replicas, which is never less than a majority. Followers fetch from the leader,
// and an entry is committed when all in-sync replicas have it. Reads go through the log.
#include <map>

#include "tests/bench/nodes/common.h"
#include "tests/bench/nodes/table.h"

namespace ballast::nodes::insync_log {

using Number = std::uint64_t;
constexpr Duration tick_interval = 50_ms;
constexpr Duration dead_after = 300_ms;  // for a silent leader, and for a lagging follower

struct Partition {
  Number epoch = 0;
  Number version = 0;  // grows with every change
  NodeId leader;
  std::vector<NodeId> in_sync;
  BALLAST_DESCRIBE(Partition, epoch, version, leader, in_sync);
};
struct Entry {
  Number epoch = 0;
  Request request;
  BALLAST_DESCRIBE(Entry, epoch, request);
};
struct Heartbeat {
  Number resigned = 0;  // the epoch that the sender led before its restart
  BALLAST_DESCRIBE(Heartbeat, resigned);
};
struct Alter {  // replaces the in-sync replicas of this version
  Number version = 0;
  std::vector<NodeId> in_sync;
  BALLAST_DESCRIBE(Alter, version, in_sync);
};
struct Metadata {
  Partition partition;
  bool altered = false;  // by the message that this one answers
  BALLAST_DESCRIBE(Metadata, partition, altered);
};
struct AskEpoch {
  Number epoch = 0, asked = 0;
  BALLAST_DESCRIBE(AskEpoch, epoch, asked);
};
struct EpochEnd {  // `found` is the last epoch up to `asked` of which the leader has entries
  Number epoch = 0, asked = 0, found = 0, end = 0;
  BALLAST_DESCRIBE(EpochEnd, epoch, asked, found, end);
};
struct Fetch {
  Number epoch = 0, offset = 0;
  BALLAST_DESCRIBE(Fetch, epoch, offset);
};
struct Batch {  // in the journal, it replaces the log from `offset` on
  Number epoch = 0, offset = 0, watermark = 0;
  std::vector<Entry> entries;
  BALLAST_DESCRIBE(Batch, epoch, offset, watermark, entries);
};
struct Fenced {  // this epoch is over
  Number epoch = 0;
  BALLAST_DESCRIBE(Fenced, epoch);
};
using Message = std::variant<Heartbeat, Alter, Metadata, AskEpoch, EpochEnd, Fetch, Batch, Fenced>;
BALLAST_ENUM(Timer, tick);
BALLAST_ENUM(Role, fenced, truncating, follower, leader, resigned);
struct State {
  Role role = Role::fenced;
  Number epoch = 0, end = 0, watermark = 0;
  BALLAST_DESCRIBE(State, role, epoch, end, watermark);
};

struct ControllerConfig : AlgorithmConfig {
  Traits traits() const override { return {.inactivity_timeout = dead_after}; }
  BALLAST_DESCRIBE(ControllerConfig);
};

class Controller : public Algorithm {
 public:
  static constexpr std::string_view name = "insync_log_controller";
  static constexpr std::string_view summary = "Names the leader among its in-sync members.";
  using Config = ControllerConfig;
  using Message = insync_log::Message;
  using Record = std::variant<Partition>;
  using Timer = insync_log::Timer;
  enum Unhandled { on_request, on_write_error, on_connection_error };

  explicit Controller(const Config&) {}

  void on_recover(const Record& record) { partition_ = std::get<Partition>(record); }

  void on_start(Step<Controller>& step) {
    const auto brokers = step.members();
    for (const NodeId broker : brokers) heard_[broker] = step.monotonic();
    if (partition_.epoch == 0) {
      partition_.in_sync.assign(brokers.begin(), brokers.end());
      appoint(brokers.front(), step);
    }
    step.set_timer(Timer::tick, tick_interval);
  }

  void on_message(NodeId from, const Message& message, Step<Controller>& step) {
    heard_[from] = step.monotonic();
    const auto* heartbeat = std::get_if<Heartbeat>(&message);
    if (heartbeat != nullptr && heartbeat->resigned == partition_.epoch) return elect(step);
    const auto* alter = std::get_if<Alter>(&message);
    const bool alters = alter != nullptr && alter->version == partition_.version;
    if (alters) {
      partition_.in_sync = alter->in_sync;
      ++partition_.version;
      step.replace_journal(partition_);
    }
    step.send(from, Metadata{partition_, alters});
  }

  void on_timer(Timer, Step<Controller>& step) {
    if (!is_alive(partition_.leader, step)) elect(step);
    step.set_timer(Timer::tick, tick_interval);
  }

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): the host calls it by name
  Partition state() const { return partition_; }

 private:
  bool is_alive(NodeId broker, const Step<Controller>& step) const {
    return step.monotonic() - heard_.at(broker) < dead_after;
  }

  // The live in-sync replicas take turns.
  void elect(Step<Controller>& step) {
    std::vector<NodeId> turns = partition_.in_sync;
    std::ranges::sort(turns);
    std::ranges::rotate(turns, std::ranges::upper_bound(turns, partition_.leader));
    std::erase_if(turns, [&](NodeId broker) { return !is_alive(broker, step); });
    if (turns.empty()) return;
    if (turns.size() >= majority(step.members().size())) partition_.in_sync = turns;
    appoint(turns.front(), step);
  }

  void appoint(NodeId leader, Step<Controller>& step) {
    partition_ = {partition_.epoch + 1, partition_.version + 1, leader, partition_.in_sync};
    step.replace_journal(partition_);
    step.broadcast(Metadata{partition_, false});
  }

  Partition partition_;
  std::map<NodeId, Time> heard_;
};

struct Config : AlgorithmConfig {
  MutantOption<struct BugTag> bug;
  NodeId controller;
  Traits traits() const override { return {.inactivity_timeout = dead_after}; }
  std::string connect(const Peers& peers) override {
    controller = single_node<ControllerConfig>(peers);
    return controller ? "" : "algorithm needs a group of one node that runs insync_log_controller";
  }
  static constexpr std::string_view name = "insync_log";
  static constexpr auto fields = Fields{field("bug", &Config::bug, "The planted mistake.")};
};

class Broker : public WithMutants<Broker> {
 public:
  static constexpr std::string_view name = "insync_log";
  static constexpr std::string_view summary = "Registers on a log with in-sync replicas.";
  static constexpr std::array operations = {Operation::read, Operation::write, Operation::cas};
  using Config = insync_log::Config;
  using Message = insync_log::Message;
  using Record = std::variant<Partition, Batch>;
  using Timer = insync_log::Timer;
  enum Unhandled { on_write_error, on_connection_error };

  explicit Broker(const Config& config) : controller_(config.controller) {}

  void on_recover(const Record& record) {
    if (const auto* partition = std::get_if<Partition>(&record)) partition_ = *partition;
    if (const auto* batch = std::get_if<Batch>(&record)) apply(*batch);
  }

  // A leader has forgotten its proposal, so it needs a new epoch.
  void on_start(Step<Broker>& step) {
    if (partition_.leader == step.self()) {
      role_ = Role::resigned;
    } else if (partition_.leader) {
      follow(step);
    }
    on_timer(Timer::tick, step);
  }

  void on_request(const Request& request, Step<Broker>& step) {
    if (role_ != Role::leader) {
      return step.reply(request.id,
                        redirect(role_ == Role::resigned ? NodeId{} : partition_.leader));
    }
    write({partition_.epoch, log_.size(), watermark_, {{partition_.epoch, request}}}, step);
    held_.push_back({log_.size(), request.id, table_.execute(request)});
    for (auto& [node, replica] : replicas_) {
      if (std::exchange(replica.waits, false)) send_batch(node, replica.offset, step);
    }
    advance(step);
  }

  void on_message(NodeId from, const Message& message, Step<Broker>& step) {
    std::visit([&](const auto& each) { handle(from, each, step); }, message);
  }

  void on_timer(Timer, Step<Broker>& step) {
    step.set_timer(Timer::tick, tick_interval);
    step.send(controller_, Heartbeat{role_ == Role::resigned ? partition_.epoch : 0});
    if (role_ != Role::leader) return ask_leader(step);
    if (proposal_) return step.send(controller_, *proposal_);
    std::vector<NodeId> keeping_up = partition_.in_sync;
    const auto lagging = std::erase_if(keeping_up, [&](NodeId node) {
      return node != step.self() && step.monotonic() - replicas_[node].caught_up >= dead_after;
    });
    if (lagging > 0 && keeping_up.size() >= majority(step.members().size()))
      propose(keeping_up, step);
  }

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): the host calls it by name
  State state() const { return {role_, partition_.epoch, log_.size(), watermark_}; }

 protected:
  // Only the leader can tell where a follower's log departs from its own.
  virtual void follow(Step<Broker>&) {
    role_ = epoch_before(log_.size()) == partition_.epoch ? Role::follower : Role::truncating;
  }
  // The leader may have no entry of the epoch that the follower has asked for.
  virtual Number common_epoch(const EpochEnd& answer) const { return answer.found; }
  // A new leader's watermark lags, so any entry of an earlier epoch may be committed.
  virtual Number offset_to_join() const {
    return std::max(watermark_, end_of(partition_.epoch - 1));
  }
  // The controller may accept a proposal as long as its version lasts, and never afterwards.
  virtual bool settles(const Metadata& metadata, const Alter& proposal) const {
    return metadata.partition.version > proposal.version;
  }
  // In another epoch, other entries may take the offsets for which the replies wait.
  virtual void abandon(std::vector<HeldReply>& held) const { held.clear(); }
  // An offset refers to the log of the epoch that the follower knows.
  virtual Number epoch_of(const Fetch& fetch) const { return fetch.epoch; }
  // The follower may have learnt of the next epoch while its request was under way.
  virtual bool is_current(const Fenced& fenced) const { return fenced.epoch == partition_.epoch; }

  void truncate(Number end, Step<Broker>& step) {
    if (end < log_.size()) write({partition_.epoch, end, watermark_, {}}, step);
  }

  Role role_ = Role::fenced;
  Partition partition_;
  Number watermark_ = 0;  // so many entries are known to be committed

 private:
  struct Replica {
    Time caught_up;
    Number offset = 0;
    Number end_at_fetch = 0;  // of the leader's log
    bool waits = false;       // for new entries
  };

  void handle(NodeId, const Metadata& m, Step<Broker>& step) {
    const bool is_new_epoch = m.partition.epoch > partition_.epoch;
    if (m.partition.version > partition_.version) partition_ = m.partition;
    if (proposal_ && (is_new_epoch || settles(m, *proposal_))) proposal_.reset();
    if (is_new_epoch) {
      step.persist(partition_);
      abandon(held_);
      partition_.leader == step.self() ? lead(step) : follow(step);
      ask_leader(step);
    }
    if (role_ == Role::leader) advance(step);
  }

  void handle(NodeId from, const AskEpoch& m, Step<Broker>& step) {
    if (!admits(from, m.epoch, step)) return;
    const Number end = end_of(m.asked);
    step.send(from, EpochEnd{m.epoch, m.asked, epoch_before(end), end});
  }

  void handle(NodeId, const EpochEnd& m, Step<Broker>& step) {
    if (role_ != Role::truncating || m.epoch != partition_.epoch) return;
    if (m.asked != epoch_before(log_.size())) return;
    truncate(std::min(m.end, end_of(common_epoch(m))), step);
    if (epoch_before(log_.size()) == common_epoch(m)) role_ = Role::follower;
    ask_leader(step);
  }

  // A fetch at the end of the log waits for an entry, or for the follower's next fetch.
  void handle(NodeId from, const Fetch& m, Step<Broker>& step) {
    if (!admits(from, epoch_of(m), step) || m.offset > log_.size()) return;
    Replica& replica = replicas_[from];
    replica.offset = m.offset;
    if (m.offset >= std::exchange(replica.end_at_fetch, log_.size()))
      replica.caught_up = step.monotonic();
    std::vector<NodeId> joined = partition_.in_sync;
    add_once(joined, from);
    if (!proposal_ && joined != partition_.in_sync && m.offset >= offset_to_join())
      propose(joined, step);
    advance(step);
    if (replica.waits || m.offset < log_.size()) send_batch(from, m.offset, step);
    replica.waits = m.offset == log_.size();
  }

  void handle(NodeId, const Batch& m, Step<Broker>& step) {
    if (role_ != Role::follower || m.epoch != partition_.epoch || m.offset != log_.size()) return;
    if (!m.entries.empty()) {
      write(m, step);
      ask_leader(step);
    }
    raise_watermark(std::min(m.watermark, log_.size()), step);
  }

  void handle(NodeId, const Fenced& m, Step<Broker>&) {
    if ((role_ == Role::follower || role_ == Role::truncating) && is_current(m))
      role_ = Role::fenced;
  }

  void handle(NodeId, const auto& /*for the controller*/, Step<Broker>&) {}

  void lead(Step<Broker>& step) {
    role_ = Role::leader;
    table_ = {};
    for (const Entry& entry : log_) table_.execute(entry.request);
    for (const NodeId node : step.members()) replicas_[node] = {step.monotonic()};
  }

  bool admits(NodeId from, Number epoch, Step<Broker>& step) const {
    if (epoch < partition_.epoch) step.send(from, Fenced{epoch});
    return role_ == Role::leader && epoch == partition_.epoch;
  }

  void ask_leader(Step<Broker>& step) const {
    if (role_ == Role::follower) step.send(partition_.leader, Fetch{partition_.epoch, log_.size()});
    if (role_ == Role::truncating)
      step.send(partition_.leader, AskEpoch{partition_.epoch, epoch_before(log_.size())});
  }

  void send_batch(NodeId to, Number offset, Step<Broker>& step) const {
    const auto first = log_.begin() + static_cast<std::ptrdiff_t>(offset);
    step.send(to, Batch{partition_.epoch, offset, watermark_, {first, log_.end()}});
  }

  void propose(const std::vector<NodeId>& in_sync, Step<Broker>& step) {
    proposal_ = Alter{partition_.version, in_sync};
    step.send(controller_, *proposal_);
  }

  // While a proposal is open, the watermark waits for both the old and the new replicas.
  void advance(Step<Broker>& step) {
    Number lowest = log_.size();
    for (const auto& [node, replica] : replicas_) {
      const bool counts = std::ranges::contains(partition_.in_sync, node) ||
                          (proposal_ && std::ranges::contains(proposal_->in_sync, node));
      if (counts && node != step.self()) lowest = std::min(lowest, replica.offset);
    }
    raise_watermark(lowest, step);
  }

  void raise_watermark(Number offset, Step<Broker>& step) {
    watermark_ = std::max(watermark_, offset);
    reply_up_to(watermark_, held_, step);
  }

  void write(const Batch& batch, Step<Broker>& step) {
    step.persist(batch);
    apply(batch);
  }

  void apply(const Batch& batch) {
    log_.resize(batch.offset);
    log_.insert(log_.end(), batch.entries.begin(), batch.entries.end());
    watermark_ = std::min(std::max(watermark_, batch.watermark), log_.size());
  }

  Number epoch_before(Number offset) const { return offset == 0 ? 0 : log_[offset - 1].epoch; }
  Number end_of(Number epoch) const {
    Number end = log_.size();
    while (epoch_before(end) > epoch) --end;
    return end;
  }

  NodeId controller_;
  std::vector<Entry> log_;
  // As the leader.
  Table table_;  // after the whole log
  std::map<NodeId, Replica> replicas_;
  std::optional<Alter> proposal_;
  std::vector<HeldReply> held_;
};

const Register<Controller> registered_controller;
const Register<Broker> registered;

// The mistakes.

struct TruncatesToWatermark final : Mutant<TruncatesToWatermark, Broker> {
  using Mutant::Mutant;
  void follow(Step<Broker>& step) override {
    truncate(watermark_, step);
    role_ = Role::follower;
  }
};
const RegisterMutant<TruncatesToWatermark> truncates_to_watermark("truncates_to_watermark");

struct AssumesAskedEpoch final : Mutant<AssumesAskedEpoch, Broker> {
  using Mutant::Mutant;
  Number common_epoch(const EpochEnd& answer) const override { return answer.asked; }
};
const RegisterMutant<AssumesAskedEpoch> assumes_asked_epoch("assumes_asked_epoch");

struct JoinsAtOldWatermark final : Mutant<JoinsAtOldWatermark, Broker> {
  using Mutant::Mutant;
  Number offset_to_join() const override { return watermark_; }
};
const RegisterMutant<JoinsAtOldWatermark> joins_at_old_watermark("joins_at_old_watermark");

struct MetadataClearsProposal final : Mutant<MetadataClearsProposal, Broker> {
  using Mutant::Mutant;
  bool settles(const Metadata& metadata, const Alter& proposal) const override {
    return metadata.partition.version >= proposal.version;
  }
};
const RegisterMutant<MetadataClearsProposal> metadata_clears_proposal("metadata_clears_proposal");

struct ProposalStaysOpen final : Mutant<ProposalStaysOpen, Broker> {
  using Mutant::Mutant;
  bool settles(const Metadata& metadata, const Alter& proposal) const override {
    return metadata.altered && Broker::settles(metadata, proposal);
  }
};
const RegisterMutant<ProposalStaysOpen> proposal_stays_open("proposal_stays_open");

struct KeepsHeldReplies final : Mutant<KeepsHeldReplies, Broker> {
  using Mutant::Mutant;
  void abandon(std::vector<HeldReply>&) const override {}
};
const RegisterMutant<KeepsHeldReplies> keeps_held_replies("keeps_held_replies");

struct IgnoresFetchEpoch final : Mutant<IgnoresFetchEpoch, Broker> {
  using Mutant::Mutant;
  Number epoch_of(const Fetch&) const override { return partition_.epoch; }
};
const RegisterMutant<IgnoresFetchEpoch> ignores_fetch_epoch("ignores_fetch_epoch");

struct ObeysLateFence final : Mutant<ObeysLateFence, Broker> {
  using Mutant::Mutant;
  bool is_current(const Fenced&) const override { return true; }
};
const RegisterMutant<ObeysLateFence> obeys_late_fence("obeys_late_fence");

}  // namespace ballast::nodes::insync_log
