// Registers in a file that workers change under a lock (Kleppmann, "How to do distributed locking",
// 2016). A worker takes the lock, loads the file, executes its requests, saves the file and
// releases the lock. The lock expires, so the storage fences off holders with an old token.
#include "tests/bench/nodes/common.h"
#include "tests/bench/nodes/table.h"

namespace ballast::nodes::expiring_lock {

constexpr Duration time_to_live = 400_ms;
constexpr DurationRange resend_interval = {40_ms, 80_ms};

struct Acquire {
  std::uint64_t attempt = 0;  // a random number, which names the holder
  BALLAST_DESCRIBE(Acquire, attempt);
};
struct Lock {
  std::uint64_t attempt = 0;  // 0 while the lock is free
  std::uint64_t token = 0;
  BALLAST_DESCRIBE(Lock, attempt, token);
};
struct Release {
  std::uint64_t token = 0;
  BALLAST_DESCRIBE(Release, token);
};
struct Load {
  std::uint64_t token = 0;
  BALLAST_DESCRIBE(Load, token);
};
struct Loaded {
  std::uint64_t token = 0;
  Table table;
  BALLAST_DESCRIBE(Loaded, token, table);
};
struct Save {
  std::uint64_t token = 0;
  Table table;
  BALLAST_DESCRIBE(Save, token, table);
};
struct Saved {
  std::uint64_t token = 0;
  BALLAST_DESCRIBE(Saved, token);
};
struct Fenced {  // the storage has refused this token
  std::uint64_t token = 0;
  BALLAST_DESCRIBE(Fenced, token);
};
struct File {
  std::uint64_t fence = 0;  // the highest token that the storage has seen
  Table table;
  BALLAST_DESCRIBE(File, fence, table);
};
using Message = std::variant<Acquire, Lock, Release, Load, Loaded, Save, Saved, Fenced>;
BALLAST_ENUM(ServerTimer, expiry);
BALLAST_ENUM(WorkerTimer, resend);
BALLAST_ENUM(Stage, idle, acquiring, loading, saving);
struct State {
  Stage stage = Stage::idle;
  BALLAST_DESCRIBE(State, stage);
};

struct ServerConfig : AlgorithmConfig {
  MutantOption<struct ServerBugTag> bug;
  Traits traits() const override { return {.inactivity_timeout = time_to_live}; }
  static constexpr std::string_view name = "expiring_lock_server";
  static constexpr auto fields = Fields{field("bug", &ServerConfig::bug, "The planted mistake.")};
};

class LockServer : public WithMutants<LockServer> {
 public:
  static constexpr std::string_view name = "expiring_lock_server";
  static constexpr std::string_view summary = "Grants one lock that expires, with fencing tokens.";
  using Config = ServerConfig;
  using Message = expiring_lock::Message;
  using Record = std::variant<Lock>;
  using Timer = ServerTimer;
  enum Unhandled { on_request, on_write_error, on_connection_error };

  explicit LockServer(const Config&) {}

  void on_recover(const Record& record) { lock_ = std::get<Lock>(record); }

  void on_start(Step<LockServer>& step) {
    if (lock_.attempt != 0) resume_expiry(step);
  }

  void on_message(NodeId from, const Message& message, Step<LockServer>& step) {
    if (const auto* release = std::get_if<Release>(&message)) {
      if (release->token == lock_.token) free_lock(step);
      return;
    }
    const std::uint64_t attempt = std::get<Acquire>(message).attempt;
    if (lock_.attempt == 0) {
      lock_ = {attempt, lock_.token + 1};
      step.replace_journal(lock_);
      step.set_timer(Timer::expiry, time_to_live);
    }
    if (lock_.attempt == attempt) step.send(from, lock_);
  }

  void on_timer(Timer, Step<LockServer>& step) { free_lock(step); }

 protected:
  // The lock survives a crash, but its timer does not.
  virtual void resume_expiry(Step<LockServer>& step) const {
    step.set_timer(Timer::expiry, time_to_live);
  }

 private:
  void free_lock(Step<LockServer>& step) {
    lock_.attempt = 0;
    step.replace_journal(lock_);
    step.cancel_timer(Timer::expiry);
  }

  Lock lock_;
};

struct StorageConfig : AlgorithmConfig {
  MutantOption<struct StorageBugTag> bug;
  Traits traits() const override { return {.inactivity_timeout = time_to_live}; }
  static constexpr std::string_view name = "expiring_lock_storage";
  static constexpr auto fields = Fields{field("bug", &StorageConfig::bug, "The planted mistake.")};
};

class Storage : public WithMutants<Storage> {
 public:
  static constexpr std::string_view name = "expiring_lock_storage";
  static constexpr std::string_view summary = "Keeps one file, and refuses old fencing tokens.";
  using Config = StorageConfig;
  using Message = expiring_lock::Message;
  using Record = std::variant<File>;
  enum Unhandled { on_start, on_request, on_write_error, on_connection_error };

  explicit Storage(const Config&) {}

  void on_recover(const Record& record) { file_ = recovered(std::get<File>(record)); }

  void on_message(NodeId from, const Message& message, Step<Storage>& step) {
    if (const auto* load = std::get_if<Load>(&message)) {
      if (!admits(load->token)) return step.send(from, Fenced{load->token});
      if (load_raises_fence()) file_.fence = load->token;
      step.send(from, Loaded{load->token, file_.table});
    } else if (const auto* save = std::get_if<Save>(&message)) {
      if (!admits(save->token)) return step.send(from, Fenced{save->token});
      file_ = {save->token, save->table};
      step.send(from, Saved{save->token});
    }
    step.replace_journal(file_);
  }

 protected:
  // A holder may not know that its lock has expired.
  virtual bool admits(std::uint64_t token) const { return token >= file_.fence; }
  // No earlier holder may change the file after a later one has loaded it.
  virtual bool load_raises_fence() const { return true; }
  // The fence is as durable as the data.
  virtual File recovered(const File& file) const { return file; }

 private:
  File file_;
};

struct Config : AlgorithmConfig {
  MutantOption<struct BugTag> bug;
  NodeId server;
  NodeId storage;
  Traits traits() const override { return {.inactivity_timeout = time_to_live}; }
  std::string connect(const Peers& peers) override {
    server = single_node<ServerConfig>(peers);
    storage = single_node<StorageConfig>(peers);
    if (server && storage) return {};
    return "algorithm needs one expiring_lock_server and one expiring_lock_storage";
  }
  static constexpr std::string_view name = "expiring_lock";
  static constexpr auto fields = Fields{field("bug", &Config::bug, "The planted mistake.")};
};

class Worker : public WithMutants<Worker> {
 public:
  static constexpr std::string_view name = "expiring_lock";
  static constexpr std::string_view summary = "Serves registers from a file, under a lock.";
  static constexpr std::array operations = {Operation::read, Operation::write};
  using Config = expiring_lock::Config;
  using Message = expiring_lock::Message;
  using Timer = WorkerTimer;
  enum Unhandled { on_start, on_connection_error };

  explicit Worker(const Config& config) : server_(config.server), storage_(config.storage) {}

  void on_request(const Request& request, Step<Worker>& step) {
    add_once(queue_, request);
    if (stage_ == Stage::idle) acquire(step);
  }

  void on_message(NodeId, const Message& message, Step<Worker>& step) {
    if (const auto* lock = std::get_if<Lock>(&message)) {
      if (stage_ != Stage::acquiring || lock->attempt != lock_.attempt) return;
      lock_ = *lock;
      if (!held_.empty()) return enter(Stage::saving, step);  // see reloads_after_refusal()
      batch_ = std::exchange(queue_, {});
      enter(Stage::loading, step);
    } else if (const auto* loaded = std::get_if<Loaded>(&message)) {
      if (stage_ != Stage::loading || loaded->token != lock_.token) return;
      table_ = loaded->table;
      for (const Request& request : batch_)
        held_.push_back({0, request.id, table_.execute(request)});
      enter(Stage::saving, step);
    } else if (const auto* saved = std::get_if<Saved>(&message)) {
      if (stage_ != Stage::saving || saved->token != lock_.token) return;
      reply_up_to(0, held_, step);
      release(step);
    } else if (const auto* fenced = std::get_if<Fenced>(&message)) {
      if (fenced->token != lock_.token) return;
      if (stage_ == Stage::saving && !reloads_after_refusal()) return acquire(step);
      for (const Request& request : batch_) add_once(queue_, request);
      release(step);
    }
  }

  void on_timer(Timer, Step<Worker>& step) { enter(stage_, step); }

  State state() const { return {stage_}; }

 protected:
  // Others have held the lock since a refused worker loaded the file, so it begins again.
  virtual bool reloads_after_refusal() const { return true; }
  // Each turn has a name of its own, so that it never inherits the token of the turn before.
  virtual std::uint64_t name_attempt(Step<Worker>& step) const {
    return 1 + step.choose(std::uint64_t{1} << 52);
  }

 private:
  void acquire(Step<Worker>& step) {
    lock_ = {name_attempt(step), 0};
    enter(Stage::acquiring, step);
  }

  void release(Step<Worker>& step) {
    step.send(server_, Release{lock_.token});
    lock_ = {};
    held_.clear();
    stage_ = Stage::idle;
    if (!queue_.empty()) acquire(step);
  }

  // Sends the message of a stage. The timer repeats it until the answer comes.
  void enter(Stage stage, Step<Worker>& step) {
    stage_ = stage;
    if (stage == Stage::acquiring) step.send(server_, Acquire{lock_.attempt});
    if (stage == Stage::loading) step.send(storage_, Load{lock_.token});
    if (stage == Stage::saving) step.send(storage_, Save{lock_.token, table_});
    if (stage != Stage::idle) step.set_timer(Timer::resend, resend_interval);
  }

  NodeId server_;
  NodeId storage_;
  Stage stage_ = Stage::idle;
  Lock lock_;
  std::vector<Request> queue_;  // for the next turn with the lock
  std::vector<Request> batch_;  // of this turn
  Table table_;
  std::vector<HeldReply> held_;
};

const Register<LockServer> registered_server;
const Register<Storage> registered_storage;
const Register<Worker> registered;

// The mistakes.

struct IgnoresToken final : Mutant<IgnoresToken, Storage> {
  using Mutant::Mutant;
  bool admits(std::uint64_t) const override { return true; }
};
const RegisterMutant<IgnoresToken> ignores_token("ignores_token");

struct FencesOnlyOnSave final : Mutant<FencesOnlyOnSave, Storage> {
  using Mutant::Mutant;
  bool load_raises_fence() const override { return false; }
};
const RegisterMutant<FencesOnlyOnSave> fences_only_on_save("fences_only_on_save");

struct RestartForgetsFence final : Mutant<RestartForgetsFence, Storage> {
  using Mutant::Mutant;
  File recovered(const File& file) const override { return {0, file.table}; }
};
const RegisterMutant<RestartForgetsFence> restart_forgets_fence("restart_forgets_fence");

struct RestartStopsExpiry final : Mutant<RestartStopsExpiry, LockServer> {
  using Mutant::Mutant;
  void resume_expiry(Step<LockServer>&) const override {}
};
const RegisterMutant<RestartStopsExpiry> restart_stops_expiry("restart_stops_expiry");

struct SavesAgainWithoutLoad final : Mutant<SavesAgainWithoutLoad, Worker> {
  using Mutant::Mutant;
  bool reloads_after_refusal() const override { return false; }
};
const RegisterMutant<SavesAgainWithoutLoad> saves_again_without_load("saves_again_without_load");

struct NamesHolderByHost final : Mutant<NamesHolderByHost, Worker> {
  using Mutant::Mutant;
  std::uint64_t name_attempt(Step<Worker>& step) const override { return step.self().value; }
};
const RegisterMutant<NamesHolderByHost> names_holder_by_host("names_holder_by_host");

}  // namespace ballast::nodes::expiring_lock
