// Ends the run of a test template: heals all faults, and runs one eventually_ or finally_ command.
//
// An eventually_ command kills the running commands. A finally_ command needs them all to end by
// themselves; if they do not, an eventually_ command takes its place. The nodes report a command
// that fails, so this check only says whether the run has shown enough.
#include "sim/base/text.h"
#include "sim/extensions/programs/known_failures.h"
#include "sim/extensions/programs/templates/composer.h"
#include "sim/output/tallies.h"
#include "sim/run/program_notes.h"
#include "sim/run/run_check.h"
#include "sim/run/run_claims.h"

namespace ballast::external {
namespace {

constexpr std::string_view template_property = "template";

class FinalCheck final : public RunCheck {
 public:
  explicit FinalCheck(const RunView& run) : RunCheck(template_property, run) {}

  Watch watches() const override { return Watch::duration; }
  void after_event() override {
    if (!passes_before_drivers_ && composer_.stage() == Composer::Stage::drivers)
      passes_before_drivers_ = passed_assertions();
  }

  void extend(RunExtension& extension) override {
    if (composer_.started_drivers() == 0) {
      // Random faults wait for the setup, so only the system can have kept that from ending.
      const bool is_owed = composer_.stage() != Composer::Stage::drivers;
      return give_up(why_no_driver(), is_owed ? ClaimState::undecided : ClaimState::starved);
    }
    extension_ = &extension;
    // Some drivers run until they are killed, and show their work only in assertions.
    have_drivers_asserted_ = passed_assertions() > passes_before_drivers_.value_or(0);
    if (have_drivers_asserted_)
      report_.claims.push_back({ClaimKind::work, drivers_assert_claim, ClaimState::met});
    faults_over_at_ = heal_everything(extension);
    const Composer::Candidate* last =
        composer_.choose({CommandKind::eventually, CommandKind::finally});
    if (last == nullptr || last->kind == CommandKind::finally) last = await_commands(last);
    if (last != nullptr && !run_.status.is_stopped) run_final(*last);
  }

  void finish() override {
    if (run_.status.is_cut_short) give_up(cut_short_at(run_.world.now()), ClaimState::undecided);
    if (composer_.successful_drivers() == 0 && !(has_final_passed_ && have_drivers_asserted_))
      give_up(
          {"no_driver_succeeded", "no driver succeeded; if they need longer, raise the duration"});
    if (composer_.unplayed_starts() > 0 && !run_.status.is_cut_short)
      report_.notes.push_back(
          setting_note("starts_not_played", "workload.script",
                       formatted("has {} that the template's rules or a fault never allowed",
                                 counted(composer_.unplayed_starts(), "start"))));
  }

  void sum_up() override { tally(has_given_up_ ? 0 : composer_.successes()); }

 private:
  // Returns composer_ for changes, which a check may make only within extend().
  Composer& steering() { return static_cast<Composer&>(extension_->driver()); }

  void give_up(const Note& why, ClaimState state = ClaimState::starved) {
    has_given_up_ = true;
    doubt(state, why);
  }

  std::uint64_t passed_assertions() const {
    std::uint64_t passes = 0;
    for (const AssertionTally& each : program_remarks(run_).tallies.assertions)
      passes += each.kind == AssertionKind::never_logs ? 0 : each.passes;
    return passes;
  }

  Note why_no_driver() const {
    if (composer_.stage() == Composer::Stage::setup)
      return {"setup_never_ended", "the setup did not end within the duration"};
    if (composer_.stage() == Composer::Stage::first)
      return {"first_never_succeeded", formatted("{} did not succeed within the duration",
                                                 composer_.choose({CommandKind::first})->name)};
    return {"no_driver_started", "no driver was started"};
  }

  // Executes events until the condition holds. Returns false if the time is over, or the run stops.
  bool run_until(const auto& condition, Duration patience) {
    const Time limit = saturating_add(std::max(run_.world.now(), faults_over_at_), patience);
    while (!run_.status.is_stopped) {
      if (condition()) return true;
      if (extension_->step(limit) != RunExtension::Result::idle) continue;
      extension_->take_over().advance(limit);
      break;
    }
    return false;
  }

  bool await_idle(Duration patience) {
    return run_until([&] { return composer_.running_command().empty(); }, patience);
  }

  // The command may be slow, or the system may hang. No other run can make up for that.
  void report_timeout(Duration patience) {
    if (run_.status.is_stopped) return;
    const std::string command = steering().set_hangs_aside();
    if (command.empty()) return;
    has_given_up_ = true;
    cannot_judge(
        {"command_timed_out",
         formatted("{} did not end within {} without faults; if it is only slow, raise "
                   "workload.timeout; {}",
                   command, patience, set_aside_advice(FailureName::of_hang(command).exact))});
  }

  // Lets the running commands end. Returns the command that may follow them, or null.
  const Composer::Candidate* await_commands(const Composer::Candidate* finally) {
    const Composer::Candidate* eventually = composer_.choose({CommandKind::eventually});
    if (!await_idle(timeout_) && !(eventually != nullptr && have_drivers_asserted_))
      report_timeout(timeout_);
    if (run_.status.is_stopped) return nullptr;
    const std::string unended = composer_.killed_command().empty() ? composer_.running_command()
                                                                   : composer_.killed_command();
    if (finally == nullptr || unended.empty()) return finally;
    steering().skip(*finally);
    if (eventually == nullptr && !has_given_up_)
      give_up({"command_killed",
               formatted("{} may not run, because {} did not end by itself; run the commands on a "
                         "group that is \"spared\", or add an eventually_ command",
                         finally->name, unended)});
    return eventually;
  }

  void run_final(const Composer::Candidate& command) {
    World& world = extension_->take_over();
    if (const std::optional<Note> why = why_not_healed()) return give_up(*why, ClaimState::exempt);
    steering().kill_all(world);
    if (!await_idle(timeout_) && !run_.status.is_stopped)
      return give_up(
          {"final_never_succeeded", composer_.running_command() + " could not be killed"},
          ClaimState::undecided);
    run_until([&] { return composer_.are_nodes_back(world); }, timeout_);
    // The servers get time to notice that their peers are back.
    run_until([] { return false; }, inactivity_timeout_of(run_.scenario));
    if (run_.status.is_stopped) return;
    const std::uint64_t earlier_successes = composer_.successes();
    // A final command may wait for a slow recovery, and has no later chance.
    constexpr std::int64_t timeouts_for_final_command = 10;
    const Duration patience = std::min(timeout_, Duration::max() / timeouts_for_final_command) *
                              timeouts_for_final_command;
    if (steering().start_alone(command, world) && !await_idle(patience)) report_timeout(patience);
    has_final_passed_ = composer_.successes() > earlier_successes;
    if (!has_final_passed_ && !has_given_up_ && !run_.status.is_stopped)
      give_up({"final_never_succeeded",
               formatted("{} failed in a known way, or its node ended", command.name)});
  }

  const Composer& composer_ = static_cast<const Composer&>(*run_.simulation.driver);
  const Duration timeout_ = run_.scenario.workload->timeout;
  RunExtension* extension_ = nullptr;
  Time faults_over_at_;
  bool has_given_up_ = false;
  bool have_drivers_asserted_ = false;
  bool has_final_passed_ = false;
  std::optional<std::uint64_t> passes_before_drivers_;
};

std::unique_ptr<RunCheck> make_final_check(const RunView& run) {
  return run.simulation.driver != nullptr ? std::make_unique<FinalCheck>(run) : nullptr;
}

// This comes before `eventually`, which must also await the events of the last commands.
const RegisterRunCheck final_check({template_property, "The commands of a test template succeed.",
                                    85, &make_final_check});

}  // namespace
}  // namespace ballast::external
