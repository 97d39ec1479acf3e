// Primary-backup with an external view service, after lab 2 of MIT 6.824 (2013), but with disks.
// The view service names a primary and a backup. The primary answers a request when the backup has
// executed it too. The other servers are spares.
#include <map>

#include "tests/bench/nodes/common.h"
#include "tests/bench/nodes/table.h"

namespace ballast::nodes::viewed_backup {

constexpr Duration ping_interval = 100_ms;
constexpr Duration dead_after = 400_ms;

struct View {
  std::uint64_t number = 0;
  NodeId primary;
  NodeId backup;
  BALLAST_DESCRIBE(View, number, primary, backup);
};
// The view in which a table was last changed or transferred, and the number of its operations.
struct Position {
  std::uint64_t view = 0;
  std::uint64_t index = 0;
  friend auto operator<=>(const Position&, const Position&) = default;
  BALLAST_DESCRIBE(Position, view, index);
};
struct Ping {
  std::uint64_t ready_view = 0;  // from a primary whose backup has the table; otherwise 0
  BALLAST_DESCRIBE(Ping, ready_view);
};
struct Forward {
  Position position;
  Request request;
  BALLAST_DESCRIBE(Forward, position, request);
};
struct Transfer {
  Position position;
  Table table;
  BALLAST_DESCRIBE(Transfer, position, table);
};
struct Ack {
  Position position;
  BALLAST_DESCRIBE(Ack, position);
};
struct Disk {
  View view;
  Position position;
  Table table;
  BALLAST_DESCRIBE(Disk, view, position, table);
};
using Message = std::variant<Ping, View, Forward, Transfer, Ack>;
BALLAST_ENUM(Timer, tick);
BALLAST_ENUM(Role, spare, backup, primary);
struct State {
  Role role = Role::spare;
  std::uint64_t view = 0;
  BALLAST_DESCRIBE(State, role, view);
};

struct ViewsConfig : AlgorithmConfig {
  MutantOption<struct ViewsBugTag> bug;
  Traits traits() const override { return {.inactivity_timeout = dead_after}; }
  static constexpr std::string_view name = "viewed_backup_views";
  static constexpr auto fields = Fields{field("bug", &ViewsConfig::bug, "The planted mistake.")};
};

class ViewService : public WithMutants<ViewService> {
 public:
  static constexpr std::string_view name = "viewed_backup_views";
  static constexpr std::string_view summary = "Names the primary and the backup of its members.";
  using Config = ViewsConfig;
  using Message = viewed_backup::Message;
  using Record = std::variant<View>;
  using Timer = viewed_backup::Timer;
  enum Unhandled { on_request, on_write_error, on_connection_error };

  explicit ViewService(const Config&) {}

  void on_recover(const Record& record) { view_ = std::get<View>(record); }

  void on_start(Step<ViewService>& step) {
    for (const NodeId server : step.members()) heard_[server] = step.monotonic();
    if (view_.number == 0) change_view(step.members().front(), step);
    step.set_timer(Timer::tick, ping_interval);
  }

  void on_message(NodeId from, const Message& message, Step<ViewService>& step) {
    heard_[from] = step.monotonic();
    if (std::get<Ping>(message).ready_view == view_.number) acknowledged_ = true;
    step.send(from, view_);
  }

  void on_timer(Timer, Step<ViewService>& step) {
    step.set_timer(Timer::tick, ping_interval);
    if (!may_change_view()) return;
    const bool has_backup = view_.backup && is_alive(view_.backup, step);
    if (!is_alive(view_.primary, step)) {
      const NodeId next = has_backup ? view_.backup : last_resort(pick_backup(view_.primary, step));
      if (next) change_view(next, step);
    } else if (!has_backup && pick_backup(view_.primary, step) != view_.backup) {
      change_view(view_.primary, step);
    }
  }

  View state() const { return view_; }

 protected:
  // The backup may lack the table until the primary has acknowledged the view.
  virtual bool may_change_view() const { return acknowledged_; }
  // A spare lacks the table, so the service waits if both the primary and the backup are dead.
  virtual NodeId last_resort(NodeId /*spare*/) const { return {}; }

 private:
  bool is_alive(NodeId server, const Step<ViewService>& step) const {
    return step.monotonic() - heard_.at(server) < dead_after;
  }

  NodeId pick_backup(NodeId primary, const Step<ViewService>& step) const {
    for (const NodeId server : step.members()) {
      if (server != primary && is_alive(server, step)) return server;
    }
    return {};
  }

  void change_view(NodeId primary, Step<ViewService>& step) {
    view_ = {view_.number + 1, primary, pick_backup(primary, step)};
    acknowledged_ = false;
    step.replace_journal(view_);
  }

  View view_;
  bool acknowledged_ = false;
  std::map<NodeId, Time> heard_;
};

struct Config : AlgorithmConfig {
  MutantOption<struct BugTag> bug;
  NodeId views;
  // A view that is not acknowledged needs both of its servers, whichever they are.
  Traits traits() const override {
    return {.inactivity_timeout = dead_after, .quorums = all_members()};
  }
  std::string connect(const Peers& peers) override {
    views = single_node<ViewsConfig>(peers);
    return views ? "" : "algorithm needs a group of one node that runs viewed_backup_views";
  }
  static constexpr std::string_view name = "viewed_backup";
  static constexpr auto fields = Fields{field("bug", &Config::bug, "The planted mistake.")};
};

class Server : public WithMutants<Server> {
 public:
  static constexpr std::string_view name = "viewed_backup";
  static constexpr std::string_view summary = "Primary-backup registers under a view service.";
  static constexpr std::array operations = {Operation::read, Operation::write};
  using Config = viewed_backup::Config;
  using Message = viewed_backup::Message;
  using Record = std::variant<Disk>;
  using Timer = viewed_backup::Timer;
  enum Unhandled { on_write_error, on_connection_error };

  explicit Server(const Config& config) : views_(config.views) {}

  void on_recover(const Record& record) { disk_ = std::get<Disk>(record); }

  void on_start(Step<Server>& step) {
    self_ = step.self();
    on_timer(Timer::tick, step);
  }

  void on_request(const Request& request, Step<Server>& step) {
    if (role() != Role::primary) return step.reply(request.id, redirect(disk_.view.primary));
    const std::int64_t result = disk_.table.execute(request);
    if (!needs_backup(request)) return step.reply(request.id, ok(result));
    ++disk_.position.index;
    step.replace_journal(disk_);
    if (!disk_.view.backup) return step.reply(request.id, ok(result));
    held_.push_back({disk_.position.index, request.id, result});
    step.send(disk_.view.backup, Forward{disk_.position, request});
  }

  void on_message(NodeId from, const Message& message, Step<Server>& step) {
    if (const auto* view = std::get_if<View>(&message)) adopt(*view, step);
    if (const auto* forward = std::get_if<Forward>(&message)) execute(from, *forward, step);
    if (const auto* transfer = std::get_if<Transfer>(&message)) install(from, *transfer, step);
    if (const auto* ack = std::get_if<Ack>(&message)) take_ack(ack->position, step);
  }

  void on_timer(Timer, Step<Server>& step) {
    const View& view = disk_.view;
    const bool is_ready = role() == Role::primary && (!view.backup || acked_.view == view.number);
    step.send(views_, Ping{is_ready ? view.number : 0});
    update_backup(step);
    keep_waiting(held_, step);
    step.set_timer(Timer::tick, ping_interval);
  }

  State state() const { return {role(), disk_.view.number}; }

 protected:
  // A read goes through the backup too, because only the backup can tell a deposed primary.
  virtual bool needs_backup(const Request&) const { return true; }
  // The backup needs the sessions to recognise duplicates after a failover.
  virtual Table table_to_transfer() const { return disk_.table; }
  // A transfer may be late or duplicated.
  virtual bool should_install(const Transfer& transfer) const {
    return transfer.position > disk_.position;
  }
  // Replies wait however long the backup is silent, because only the view service may drop it.
  virtual void keep_waiting(std::vector<HeldReply>&, Step<Server>&) {}

  Disk disk_;

 private:
  Role role() const {
    if (self_ && disk_.view.primary == self_) return Role::primary;
    return self_ && disk_.view.backup == self_ ? Role::backup : Role::spare;
  }

  void adopt(const View& view, Step<Server>& step) {
    if (view.number <= disk_.view.number) return;
    disk_.view = view;
    if (role() == Role::primary) disk_.position.view = view.number;
    step.replace_journal(disk_);
    held_.clear();  // the clients retry
    update_backup(step);
  }

  // A transfer serves both a new backup and one that has missed an operation.
  void update_backup(Step<Server>& step) {
    if (role() != Role::primary || !disk_.view.backup || acked_ >= disk_.position) return;
    step.send(disk_.view.backup, Transfer{disk_.position, table_to_transfer()});
  }

  void execute(NodeId from, const Forward& forward, Step<Server>& step) {
    if (forward.position.view != disk_.view.number) return;
    if (forward.position != Position{disk_.position.view, disk_.position.index + 1}) return;
    disk_.table.execute(forward.request);
    disk_.position = forward.position;
    step.replace_journal(disk_);
    step.send(from, Ack{disk_.position});
  }

  void install(NodeId from, const Transfer& transfer, Step<Server>& step) {
    if (transfer.position.view != disk_.view.number) return;
    if (should_install(transfer)) {
      disk_ = {disk_.view, transfer.position, transfer.table};
      step.replace_journal(disk_);
    }
    step.send(from, Ack{disk_.position});
  }

  void take_ack(const Position& position, Step<Server>& step) {
    if (position.view != disk_.view.number) return;
    acked_ = std::max(acked_, position);
    reply_up_to(position.index, held_, step);
  }

  NodeId views_;
  NodeId self_;
  Position acked_;  // by the backup
  std::vector<HeldReply> held_;
};

const Register<ViewService> registered_views;
const Register<Server> registered;

// The mistakes.

struct ReadsWithoutBackup final : Mutant<ReadsWithoutBackup, Server> {
  using Mutant::Mutant;
  bool needs_backup(const Request& request) const override { return !is_read(request); }
};
const RegisterMutant<ReadsWithoutBackup> reads_without_backup("reads_without_backup");

struct TransferOmitsSessions final : Mutant<TransferOmitsSessions, Server> {
  using Mutant::Mutant;
  Table table_to_transfer() const override { return {disk_.table.cells, {}}; }
};
const RegisterMutant<TransferOmitsSessions> transfer_omits_sessions("transfer_omits_sessions");

struct InstallsLateTransfer final : Mutant<InstallsLateTransfer, Server> {
  using Mutant::Mutant;
  bool should_install(const Transfer&) const override { return true; }
};
const RegisterMutant<InstallsLateTransfer> installs_late_transfer("installs_late_transfer");

struct SkipsAcknowledgement final : Mutant<SkipsAcknowledgement, ViewService> {
  using Mutant::Mutant;
  bool may_change_view() const override { return true; }
};
const RegisterMutant<SkipsAcknowledgement> skips_acknowledgement("skips_acknowledgement");

struct GivesUpOnBackup final : Mutant<GivesUpOnBackup, Server> {
  using Mutant::Mutant;
  // A reply leaves at the second tick without an acknowledgement.
  void keep_waiting(std::vector<HeldReply>& held, Step<Server>& step) override {
    reply_up_to(std::exchange(index_at_last_tick, disk_.position.index), held, step);
  }
  std::uint64_t index_at_last_tick = 0;
};
const RegisterMutant<GivesUpOnBackup> gives_up_on_backup("gives_up_on_backup");

struct PromotesSpare final : Mutant<PromotesSpare, ViewService> {
  using Mutant::Mutant;
  NodeId last_resort(NodeId spare) const override { return spare; }
};
const RegisterMutant<PromotesSpare> promotes_spare("promotes_spare");

}  // namespace ballast::nodes::viewed_backup
