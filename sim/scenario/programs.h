// The groups of a scenario that programs run; see scenarios/guide/reference/protocol.md. This is
// all that the core knows of programs. An extension starts them and talks to them.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/scenario/scenario.h"

namespace ballast {

struct ClientSettings;
class WorkloadDriver;

// A result names a program's directory from the directory in which Ballast was started, so that the
// result can move and serves in every checkout.
constexpr std::string_view start_directory = "$PWD";
// The timer that wakes the threads of a hosted program.
constexpr std::string_view sleep_timer = "host_sleep";
// The message that such a program's node sends to itself, to learn when a sync of a file has ended.
constexpr std::string_view synced_message = "host_synced";

// The last exchanges with the programs of a run, for program.log.
class ProgramLog {
 public:
  virtual ~ProgramLog() = default;
  virtual std::string text() const { return {}; }  // empty if no program ran
};

// What another machine must have to run some programs.
struct SoftwareNeeds {
  std::set<std::string> packages;        // These have the names that Debian gives them.
  std::set<std::string> other_programs;  // Ballast knows no package for these.
};

// The kind of node that has the key "program" or "server". The functions of this class are those of
// a build that cannot run programs; the extension overrides them all.
class Programs {
 public:
  // Describes "program" and the keys that go with it.
  virtual std::vector<FieldInfo> fields() const { return {}; }
  // Reads those keys, greets the program, and sets the group's program, algorithm and default
  // configuration. `object` reads `value`, which is a member of `nodes`.
  virtual void read(const Value& value, const Value& nodes, ObjectReader& object, NodeGroup& group,
                    Reader& r) const;
  // Reads "known_failures" into a scenario that has its groups, and tells their programs.
  virtual bool read_known_failures(const Value&, Scenario&, Reader&) const { return true; }
  // Returns the name of the scenario that `ballast new` writes for a product, or an empty string.
  virtual std::string_view starter_for(std::string_view /*product*/) const { return {}; }
  // Both REQUIRE that the group has a program. The first writes those keys.
  virtual void write(JsonWriter&, const NodeGroup&) const {}
  virtual void add_needs(const NodeGroup&, SoftwareNeeds&) const {}

  // Makes the directory of each program relative to the current directory, for a scenario from
  // `file`. Without this call, it is taken to be so.
  virtual void locate(Value& /*scenario*/, const std::string& /*file*/, Problems&) const {}
  // Makes the recorded scenario of a corpus entry, from `file`, run the programs of the scenarios
  // that are being swept. Returns why it cannot; empty if it can, or has no program.
  virtual std::string adopt(Value& recorded, const std::string& file,
                            const std::vector<Scenario>& swept) const;
  // Returns the file of the scenario from which such an entry stems, if that and its programs still
  // exist, and else an empty text.
  virtual std::string scenario_file_of(const Value& /*recorded*/, const Value& /*entry*/,
                                       const std::string& /*file*/) const {
    return {};
  }

  // Checks a scenario whose nodes speak a dialect, and keeps its clients from repeating requests.
  // `checks` is the place of "check". Leaves other scenarios alone.
  virtual bool fit_to_dialect(Scenario&, Position /*checks*/, Reader&) const { return true; }
  // Starts the real servers of a valid scenario once, and reports those that do not become ready.
  // Adds the programs that they run to the digests of their groups. Returns their start-up time.
  virtual std::optional<Duration> await_servers(Scenario&, Reader&) const { return Duration{}; }
  // Returns what the runs need to know of that trial start, as JSON; empty if they need nothing.
  virtual std::string trial_json(const Scenario&) const { return {}; }
  // Takes that JSON, or null, in place of await_servers().
  virtual void recall_trial(Scenario&, const Value& /*trial*/) const {}
  // Returns the setting with which runs begin from the disks of a first start, if a restart costs
  // at most half as much as that start. It may start the servers twice to find out.
  virtual std::optional<KeptDisks> disks_worth_keeping(const Scenario&) const { return {}; }
  // Starts the real servers without requests and faults, and says why they do not become ready. The
  // text is empty if they do.
  virtual std::string why_servers_do_not_start(const Scenario&) const { return {}; }
  // Whether a group may have fewer nodes. The files of a real server may name some of them.
  virtual bool may_shrink(const Scenario&, const NodeGroup&) const { return true; }
  // Both make the processes of a scenario that has a dialect.
  virtual std::unique_ptr<Process> adapt_server(const Scenario&, const NodeGroup&,
                                                std::unique_ptr<Process> server) const {
    return server;
  }
  virtual std::unique_ptr<Process> make_client(const Scenario&, const ClientSettings&) const {
    return nullptr;
  }
  // Checks a workload that is a test template, and tells the groups their commands. `at` is the
  // place of "workload".
  virtual bool fit_to_template(Scenario& scenario, Position at, Reader& r) const;
  // REQUIRES a scenario that fit_to_template() has accepted.
  virtual std::unique_ptr<WorkloadDriver> make_driver(const Scenario& scenario) const;
  // The properties that the checks of dialects report.
  virtual std::vector<std::string_view> properties() const { return {}; }
  // Whether a violation with this code is an answer that breaks the rules of Ballast's protocol.
  virtual bool is_malformed_answer(std::string_view /*code*/) const { return false; }

  // Makes the runs of this scenario write to the returned log, which must outlive them.
  virtual std::unique_ptr<ProgramLog> listen(Scenario&) const;
  // Hashes the content of a file that a program has read.
  virtual std::uint64_t digest_of_file(const std::string& /*path*/) const { return 0; }
  // Repeats a run that came out differently, with "check_determinism". Returns a line with the
  // first event that two processes answer differently; nothing if the scenario has no program.
  virtual std::string why_not_deterministic(const Scenario&) const { return {}; }
};

const Programs& programs();
// At namespace scope: const RegisterPrograms registered{my_programs};
struct RegisterPrograms {
  explicit RegisterPrograms(const Programs& programs);
};

// The member "program" or "server" of a group that has not been read yet; null if it has neither.
const Value* command_of(const Value& group);
// The groups of a scenario that has not been read yet.
std::vector<Value*> groups_in(Value& scenario);
// Whether reading this scenario would start a program.
bool names_program(const Value& scenario);
// Applies --program, unless the command is empty.
void replace_program(Value& scenario, const std::string& command, Problems& problems);
// Makes a recorded group run a real server as the group `present` configures it. The number of
// nodes stays, and so does each value that a sweep has drawn, if "vary" still offers it. REQUIRES
// that `present` is a group of a resolved scenario.
void take_server(Value& recorded, const Value& present);
// Replaces or adds a member that holds a string.
void set_member(Value& object, const std::string& key, const std::string& text, Position at);

// Whether the group runs a program that was not allowed to start.
bool is_unstarted(const NodeGroup& group);
// A hash of the files of all programs, in hexadecimal; empty if the scenario has no program.
std::string programs_digest(const Scenario& scenario);
// The resolved scenario with that hash in place of the directories, which differ between machines.
std::string identity_of(const Scenario& scenario);

}  // namespace ballast
