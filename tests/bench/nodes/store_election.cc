// A leader election on a store with conditional writes, in the manner of Kubernetes' client-go. One
// document names the leader and holds the registers. The leader rewrites the document to renew its
// lease and to save writes, and answers reads from its cache. A standby takes over when it has seen
// no change for a whole lease.
#include "tests/bench/nodes/common.h"
#include "tests/bench/nodes/table.h"

namespace ballast::nodes::store_election {

constexpr Duration lease_duration = 500_ms;
// The leader stops reading before a standby takes over, even if every clock is 20 % fast or slow.
constexpr Duration renew_deadline = 300_ms;
constexpr DurationRange retry_period = {80_ms, 120_ms};

struct Document {
  std::uint64_t version = 0;
  NodeId leader;
  std::uint64_t nonce = 0;  // a random number, by which the writer recognises its write
  Time renewed_at;          // on the leader's wall clock, for operators
  Table table;
  BALLAST_DESCRIBE(Document, version, leader, nonce, renewed_at, table);
};
struct Get {
  BALLAST_DESCRIBE(Get);
};
struct Put {  // takes effect only if the store has the version before this one
  Document document;
  BALLAST_DESCRIBE(Put, document);
};
using Message = std::variant<Get, Put, Document>;
BALLAST_ENUM(Timer, tick);
BALLAST_ENUM(Role, standby, leader);
struct State {
  Role role = Role::standby;
  BALLAST_DESCRIBE(State, role);
};

struct StoreConfig : AlgorithmConfig {
  MutantOption<struct StoreBugTag> bug;
  Traits traits() const override { return {.inactivity_timeout = lease_duration}; }
  static constexpr std::string_view name = "store_election_store";
  static constexpr auto fields = Fields{field("bug", &StoreConfig::bug, "The planted mistake.")};
};

// The store answers every message with its current document.
class Store : public WithMutants<Store> {
 public:
  static constexpr std::string_view name = "store_election_store";
  static constexpr std::string_view summary = "Keeps one document, with conditional writes.";
  using Config = StoreConfig;
  using Message = store_election::Message;
  using Record = std::variant<Document>;
  enum Unhandled { on_start, on_request, on_write_error, on_connection_error };

  explicit Store(const Config&) {}

  void on_recover(const Record& record) { document_ = std::get<Document>(record); }

  void on_message(NodeId from, const Message& message, Step<Store>& step) {
    const auto* put = std::get_if<Put>(&message);
    if (put != nullptr && put->document.version == document_.version + 1) {
      document_ = put->document;
      step.replace_journal(document_);
    }
    step.send(from, document_);
  }

 private:
  Document document_;
};

struct Config : AlgorithmConfig {
  MutantOption<struct BugTag> bug;
  NodeId store;
  Traits traits() const override { return {.inactivity_timeout = lease_duration}; }
  std::string connect(const Peers& peers) override {
    store = single_node<StoreConfig>(peers);
    return store ? "" : "algorithm needs a group of one node that runs store_election_store";
  }
  static constexpr std::string_view name = "store_election";
  static constexpr auto fields = Fields{field("bug", &Config::bug, "The planted mistake.")};
};

class Node : public WithMutants<Node> {
 public:
  static constexpr std::string_view name = "store_election";
  static constexpr std::string_view summary = "Registers behind a leader that a store elects.";
  static constexpr std::array operations = {Operation::read, Operation::write};
  using Config = store_election::Config;
  using Message = store_election::Message;
  using Timer = store_election::Timer;
  enum Unhandled { on_connection_error };

  explicit Node(const Config& config) : store_(config.store) {}

  void on_start(Step<Node>& step) { step.set_timer(Timer::tick, retry_period); }

  void on_request(const Request& request, Step<Node>& step) {
    if (role_ != Role::leader) {
      return step.reply(request.id,
                        redirect(seen_.leader == step.self() ? NodeId{} : seen_.leader));
    }
    if (is_read(request) && may_read_cache(step)) {
      return step.reply(request.id, ok(cache_->get(request.command.key)));
    }
    add_once(queue_, request);
    if (!put_) begin_put(*cache_, step);
  }

  void on_message(NodeId, const Message& message, Step<Node>& step) {
    const Document& current = std::get<Document>(message);
    if (current.version > seen_.version) {
      if (is_renewal(current)) seen_at_ = step.monotonic();
      seen_ = current;
      if (put_ && put_->nonce == current.nonce) return finish_put(step);
      become_standby(step);
    }
    if (role_ == Role::standby && !put_ && (!seen_.leader || has_expired(step))) {
      begin_put(table_at_takeover(), step);
    }
  }

  void on_timer(Timer, Step<Node>& step) {
    step.set_timer(Timer::tick, retry_period);
    if (put_) return step.send(store_, Put{*put_});
    if (role_ == Role::leader) return begin_put(*cache_, step);
    step.send(store_, Get{});
  }

  State state() const { return {role_}; }

 protected:
  // The clocks of two nodes cannot be compared, so a standby times the lease itself.
  virtual bool has_expired(const Step<Node>& step) const {
    return step.monotonic() - seen_at_ >= lease_duration;
  }
  // A leader that cannot reach the store does not hear of its successor.
  virtual bool may_read_cache(const Step<Node>& step) const {
    return step.monotonic() < lease_until_;
  }
  // Other leaders may have written since this node last led.
  virtual Table table_at_takeover() const { return seen_.table; }
  // A deposed leader goes on as a standby.
  virtual void on_deposed(Step<Node>&) const {}
  // The leader's clock may be slower than that of a standby.
  virtual Duration reading_time() const { return renew_deadline; }
  // Every new version renews the lease, even if the leader's wall clock has not moved.
  virtual bool is_renewal(const Document&) const { return true; }

  Document seen_;               // the latest version that this node has seen
  std::optional<Table> cache_;  // as this node last saved it

 private:
  void begin_put(Table table, Step<Node>& step) {
    for (const Request& request : std::exchange(queue_, {})) {
      held_.push_back({0, request.id, table.execute(request)});
    }
    const std::uint64_t nonce = step.choose(std::uint64_t{1} << 52);
    put_ = Document{seen_.version + 1, step.self(), nonce, step.now(), std::move(table)};
    put_begun_ = step.monotonic();
    step.send(store_, Put{*put_});
  }

  void finish_put(Step<Node>& step) {
    role_ = Role::leader;
    lease_until_ = put_begun_ + reading_time();
    cache_ = seen_.table;
    put_.reset();
    reply_up_to(0, held_, step);
    if (!queue_.empty()) begin_put(*cache_, step);
  }

  void become_standby(Step<Node>& step) {
    if (role_ == Role::leader) on_deposed(step);
    role_ = Role::standby;
    put_.reset();
    queue_.clear();
    held_.clear();
  }

  NodeId store_;
  Role role_ = Role::standby;
  Time seen_at_;
  Time lease_until_;
  std::optional<Document> put_;  // under way
  Time put_begun_;
  std::vector<Request> queue_;   // for the next put
  std::vector<HeldReply> held_;  // until this put succeeds
};

const Register<Store> registered_store;
const Register<Node> registered;

// The mistakes.

struct TrustsRenewTime final : Mutant<TrustsRenewTime, Node> {
  using Mutant::Mutant;
  bool has_expired(const Step<Node>& step) const override {
    return step.now() - seen_.renewed_at >= lease_duration;
  }
};
const RegisterMutant<TrustsRenewTime> trusts_renew_time("trusts_renew_time");

struct LeadsUntilTold final : Mutant<LeadsUntilTold, Node> {
  using Mutant::Mutant;
  bool may_read_cache(const Step<Node>&) const override { return true; }
};
const RegisterMutant<LeadsUntilTold> leads_until_told("leads_until_told");

struct KeepsOldCache final : Mutant<KeepsOldCache, Node> {
  using Mutant::Mutant;
  Table table_at_takeover() const override { return cache_.value_or(seen_.table); }
};
const RegisterMutant<KeepsOldCache> keeps_old_cache("keeps_old_cache");

struct NeverCampaignsAgain final : Mutant<NeverCampaignsAgain, Node> {
  using Mutant::Mutant;
  void on_deposed(Step<Node>& step) const override { step.cancel_timer(Timer::tick); }
};
const RegisterMutant<NeverCampaignsAgain> never_campaigns_again("never_campaigns_again");

struct NoMarginForDrift final : Mutant<NoMarginForDrift, Node> {
  using Mutant::Mutant;
  Duration reading_time() const override { return lease_duration; }
};
const RegisterMutant<NoMarginForDrift> no_margin_for_drift("no_margin_for_drift");

struct MissesRenewalOfSameTime final : Mutant<MissesRenewalOfSameTime, Node> {
  using Mutant::Mutant;
  bool is_renewal(const Document& current) const override {
    return current.leader != seen_.leader || current.renewed_at != seen_.renewed_at;
  }
};
const RegisterMutant<MissesRenewalOfSameTime> misses_renewal_of_same_time(
    "misses_renewal_of_same_time");

}  // namespace ballast::nodes::store_election
