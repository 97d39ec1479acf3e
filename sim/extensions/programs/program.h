// A program in any language as the algorithm of a group of nodes. The guide has the protocol.
#pragma once

#include <any>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sim/extensions/programs/channel.h"
#include "sim/extensions/programs/known_failures.h"
#include "sim/extensions/programs/templates/commands.h"
#include "sim/protocol/register.h"
#include "sim/scenario/event_checks.h"

namespace ballast::external {

struct ServerSpec;
class Site;

constexpr std::uint64_t protocol_version = 1;

// The values that a sweep may give to an option of a program.
struct OptionRange {
  std::string option;
  std::vector<Value> values;  // if empty: the whole numbers from `min` to `max`
  std::uint64_t min = 0;
  std::uint64_t max = 0;
};

// The answer to `hello`.
struct Hello {
  std::string name;
  std::string summary;
  std::vector<std::string> timers;
  std::vector<Operation> operations;
  Duration max_timeout{1'000'000'000};
  Value options;  // a sentence for each option; null if the program takes any
  std::vector<OptionRange> vary;
  bool handles_write_errors = false;
  bool handles_connection_errors = false;
  bool handles_stop = false;
  bool reuse = true;
  bool linearizable = true;
  std::string consistency;  // see Support
  bool removes_duplicates = false;
  bool tolerates_disruptive_servers = false;
  bool non_voters_stand = false;
  std::string term_field{Traits{}.term_field};
  std::vector<Administration> commands;  // The built-in client of a real server offers these.
  std::vector<GoalInfo> goals;           // Only a real server has these; see ServerSpec::coverage.
  std::vector<std::string_view> events;  // ServerSpec::facts states these user events.
};

// An event and the program's answer.
struct Exchange {
  NodeId node;  // none for `hello`
  std::string_view event;
  std::string_view answer;  // empty if the program ended or hung
  std::string_view log;     // standard error
};

// Hears each exchange before Ballast judges the answer.
class Listener {
 public:
  virtual void hear(const Exchange& exchange) = 0;

 protected:
  ~Listener() = default;
};

// Hashes the files that the words of the command name or, if there is none, the program in PATH.
std::uint64_t digest_of(const Launch& launch);
// Hashes the contents of the files, whatever their names and their order. Each file is read only
// once in the life of the simulator.
std::uint64_t digest_of_files(const std::set<std::string>& paths);

// A program that has answered `hello`, with its idle processes. All threads share it.
class Program {
 public:
  // Starts and greets the program, once for each distinct launch. The result lasts until the
  // simulator ends. Throws ProgramError.
  static const Program& of(const Launch& launch, Listener* listener = nullptr);
  // Stands for a program that may not start, so that the rest of its scenario can be validated. It
  // takes any option and serves every operation.
  static const Program& unstarted(const Launch& launch);
  ~Program();

  bool has_answered() const { return has_answered_; }
  const Launch& launch() const { return launch_; }
  // Whether the program gets virtual time, and may have threads.
  bool is_hosted() const { return launch_.threads || launch_.protocol != Launch{}.protocol; }
  // Null unless the program is an unmodified server.
  const ServerSpec* server() const { return server_.get(); }
  const Hello& hello() const { return hello_; }
  // The program as scenarios see it. Its configuration is a Settings.
  const AlgorithmInfo& algorithm() const { return algorithm_; }
  std::uint64_t digest() const { return digest_; }
  // The absolute paths of the files that the digest covers.
  const std::set<std::string>& files() const { return files_; }

  // Both return a process that waits for `boot`; take() prefers a used one. Throw ProgramError.
  std::unique_ptr<Channel> start() const;
  std::unique_ptr<Channel> take() const;
  void give_back(std::unique_ptr<Channel> channel) const;

 private:
  explicit Program(const Launch& launch);
  Program(const Launch& launch, Listener* listener);

  Launch launch_;
  std::shared_ptr<const ServerSpec> server_;
  Hello hello_;
  std::vector<std::string_view> timers_;
  AlgorithmInfo algorithm_;
  std::uint64_t digest_ = 0;
  std::set<std::string> files_;
  bool has_answered_ = true;
};

// The configuration of a node that a program runs.
struct Settings : AlgorithmConfig {
  explicit Settings(const Program& greeted) : program(&greeted) {}
  Traits traits() const override;
  Support support(Operation operation) const override;
  void vary(Stream& random, Duration round_trip) override;
  std::string connect(const Peers& peers) override;

  const Program* program;
  Value options{Value::Kind::object};
  bool check_determinism = false;
  KnownFailures known_failures;
  std::vector<EventCheck> event_checks;
  std::set<std::string> survived_gaps;   // The trial start has shown these; see host/gaps.h.
  std::uint64_t trial_digest = 0;        // This covers the files that the trial start has run.
  std::set<std::string> trial_programs;  // These are those files.
  bool keeps_files = false;              // The trial start has written some.
  // If the workload is a template, this is set, and holds the commands that the node has.
  std::optional<std::vector<TemplateCommand>> commands;
  std::string groups = "{}";         // JSON, for `boot`
  std::shared_ptr<const Site> site;  // null unless the program has a network
  // Some group of the scenario has `after` or `runs_once`, so the nodes keep ReadyNodes.
  bool has_order_of_starts = false;
  Listener* listener = nullptr;
};

// Replaces or adds the members of `changes`, except comments.
void merge_options(Value& options, const Value& changes);

// Null if the configuration is that of a built-in algorithm.
const Settings* settings_of(const std::any& config);
Settings* settings_of(std::any& config);
// Null unless the configuration is that of an unmodified server.
const ServerSpec* server_in(const std::any& config);

}  // namespace ballast::external
