// Chain replication (van Renesse and Schneider 2004) with a fixed chain: the members in ascending
// order. The head numbers the writes, each node logs them and passes them on, and acknowledgements
// travel back from the tail. The head answers writes, and the tail answers reads.
#include "tests/bench/nodes/common.h"
#include "tests/bench/nodes/table.h"

namespace ballast::nodes::simple_chain {

constexpr Duration resend_interval = 100_ms;
constexpr std::uint64_t snapshot_every = 8;

struct Update {
  std::uint64_t index = 0;
  Request request;
  BALLAST_DESCRIBE(Update, index, request);
};
struct Updates {
  std::vector<Update> updates;
  BALLAST_DESCRIBE(Updates, updates);
};
struct Ack {  // the tail has all updates up to this index
  std::uint64_t index = 0;
  BALLAST_DESCRIBE(Ack, index);
};
struct Snapshot {
  std::uint64_t applied = 0;
  Table table;
  std::vector<Update> unacknowledged;
  BALLAST_DESCRIBE(Snapshot, applied, table, unacknowledged);
};
struct State {
  std::uint64_t applied = 0;
  std::uint64_t acknowledged = 0;
  BALLAST_DESCRIBE(State, applied, acknowledged);
};
BALLAST_ENUM(Timer, resend);

struct Config : AlgorithmConfig {
  MutantOption<struct BugTag> bug;
  Traits traits() const override {
    return {.inactivity_timeout = resend_interval * 3, .quorums = all_members()};
  }
  static constexpr std::string_view name = "simple_chain";
  static constexpr auto fields = Fields{field("bug", &Config::bug, "The planted mistake.")};
};

class Node : public WithMutants<Node> {
 public:
  static constexpr std::string_view name = "simple_chain";
  static constexpr std::string_view summary = "Registers on a fixed chain of servers.";
  static constexpr std::array operations = {Operation::read, Operation::write};
  using Config = simple_chain::Config;
  using Message = std::variant<Updates, Ack>;
  using Record = std::variant<Update, Snapshot>;
  using Timer = simple_chain::Timer;
  enum Unhandled { on_write_error, on_connection_error };

  explicit Node(const Config&) {}

  void on_recover(const Record& record) {
    if (const auto* update = std::get_if<Update>(&record)) apply(*update);
    if (const auto* saved = std::get_if<Snapshot>(&record)) {
      applied_ = saved->applied;
      table_ = saved->table;
      unacknowledged_ = saved->unacknowledged;
    }
  }

  void on_start(Step<Node>& step) {
    const auto self = std::ranges::find(step.members(), step.self());
    if (self != step.members().begin()) predecessor_ = *std::prev(self);
    if (std::next(self) != step.members().end()) successor_ = *std::next(self);
    if (successor_) on_timer(Timer::resend, step);
  }

  void on_request(const Request& request, Step<Node>& step) {
    if (is_read(request)) {
      if (successor_) return step.forward(step.members().back(), request);
      return step.reply(request.id, ok(table_.get(request.command.key)));
    }
    if (predecessor_) return step.forward(step.members().front(), request);
    const Session* session = table_.session_of(request.id);
    const bool is_retry = session != nullptr && request.id.sequence <= session->last.sequence;
    if (!is_retry) append({applied_ + 1, request}, step);
    held_.push_back({is_retry ? index_awaited_by_retry() : applied_, request.id, 0});
    acknowledge(successor_ ? acknowledged_ : applied_, step);
  }

  void on_message(NodeId, const Message& message, Step<Node>& step) {
    if (const auto* ack = std::get_if<Ack>(&message)) return acknowledge(ack->index, step);
    const std::uint64_t before = applied_;
    for (const Update& update : std::get<Updates>(message).updates) {
      if (is_next(update)) append(update, step);
    }
    // The predecessor repeats updates when an acknowledgement was lost.
    if (!successor_) return acknowledge(applied_, step);
    if (applied_ == before) acknowledge(answer_to_repeat(), step);
  }

  void on_timer(Timer, Step<Node>& step) {
    if (acknowledged_ < applied_) step.send(successor_, to_resend());
    step.set_timer(Timer::resend, resend_interval);
  }

  State state() const { return {applied_, acknowledged_}; }

 protected:
  // Links lose and reorder messages, so a node waits until a gap is filled.
  virtual bool is_next(const Update& update) const { return update.index == applied_ + 1; }
  // An update leaves a node when it is durable there.
  virtual void pass_on(const Update& update, Step<Node>& step) const {
    step.send(successor_, Updates{{update}});
  }
  // The first copy of a retried write may still be on its way to the tail.
  virtual std::uint64_t index_awaited_by_retry() const { return applied_; }
  // A snapshot holds everything that the records before it would restore.
  virtual Snapshot snapshot() const { return {applied_, table_, unacknowledged_}; }
  // An acknowledgement speaks for the tail, also when it answers updates that a node already has.
  virtual std::uint64_t answer_to_repeat() const { return acknowledged_; }
  // The successor may lack any of the updates that are not acknowledged.
  virtual Updates to_resend() const { return {unacknowledged_}; }

  NodeId successor_;
  std::uint64_t applied_ = 0;  // durable

 private:
  void apply(const Update& update) {
    applied_ = update.index;
    table_.execute(update.request);
    unacknowledged_.push_back(update);
  }

  void append(const Update& update, Step<Node>& step) {
    apply(update);
    step.persist(update);
    if (applied_ % snapshot_every == 0) step.replace_journal(snapshot());
    if (successor_) pass_on(update, step);
  }

  void acknowledge(std::uint64_t index, Step<Node>& step) {
    acknowledged_ = std::max(acknowledged_, index);
    std::erase_if(unacknowledged_, [&](const Update& update) { return update.index <= index; });
    if (predecessor_) step.send(predecessor_, Ack{acknowledged_});
    reply_up_to(acknowledged_, held_, step);
  }

  NodeId predecessor_;
  Table table_;                         // durable
  std::vector<Update> unacknowledged_;  // durable
  std::uint64_t acknowledged_ = 0;
  std::vector<HeldReply> held_;
};

const Register<Node> registered;

// The mistakes.

struct SkipsGaps final : Mutant<SkipsGaps, Node> {
  using Mutant::Mutant;
  bool is_next(const Update& update) const override { return update.index > applied_; }
};
const RegisterMutant<SkipsGaps> skips_gaps("skips_gaps");

struct SendsBeforeFlush final : Mutant<SendsBeforeFlush, Node> {
  using Mutant::Mutant;
  void pass_on(const Update& update, Step<Node>& step) const override {
    step.send_ahead(successor_, Updates{{update}});
  }
};
const RegisterMutant<SendsBeforeFlush> sends_before_flush("sends_before_flush");

struct AnswersRetryAtOnce final : Mutant<AnswersRetryAtOnce, Node> {
  using Mutant::Mutant;
  std::uint64_t index_awaited_by_retry() const override { return 0; }
};
const RegisterMutant<AnswersRetryAtOnce> answers_retry_at_once("answers_retry_at_once");

struct SnapshotOmitsSessions final : Mutant<SnapshotOmitsSessions, Node> {
  using Mutant::Mutant;
  Snapshot snapshot() const override {
    Snapshot saved = Node::snapshot();
    saved.table.sessions.clear();
    return saved;
  }
};
const RegisterMutant<SnapshotOmitsSessions> snapshot_omits_sessions("snapshot_omits_sessions");

struct AcksRepeatItself final : Mutant<AcksRepeatItself, Node> {
  using Mutant::Mutant;
  std::uint64_t answer_to_repeat() const override { return applied_; }
};
const RegisterMutant<AcksRepeatItself> acks_repeat_itself("acks_repeat_itself");

struct ResendsOnlyLatest final : Mutant<ResendsOnlyLatest, Node> {
  using Mutant::Mutant;
  Updates to_resend() const override { return {{Node::to_resend().updates.back()}}; }
};
const RegisterMutant<ResendsOnlyLatest> resends_only_latest("resends_only_latest");

}  // namespace ballast::nodes::simple_chain
