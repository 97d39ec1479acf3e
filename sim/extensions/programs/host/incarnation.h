// One incarnation of a program in virtual time, from `boot` to a crash, for a channel that
// translates between the program's lines and Ballast's events. The incarnation keeps four things to
// itself: a timer for the program's sleeps, the records of its files, a message that tells when
// they are durable, and the events of its sockets.
#pragma once

#include <string>
#include <string_view>

#include "sim/base/json_writer.h"
#include "sim/extensions/programs/channel.h"
#include "sim/extensions/programs/host/gaps.h"
#include "sim/extensions/programs/host/stepper.h"

namespace ballast::external {

// Adds to a node's setup the files that the host installs itself. Throws ProgramError.
MachineSetup completed(MachineSetup setup, const Launch& launch);

// All members throw ProgramError.
class HostedIncarnation {
 public:
  HostedIncarnation(const Launch& launch, const Value& boot, const NodeDisk& disk);

  // Takes the content of the event `socket` that comes next.
  void hear(const SocketInput& input) { wakes_ |= sockets_.hear(input); }
  // Begins the step of an event. Returns true if the event is not meant for the program.
  bool absorbs(const Value& event);
  void queue_line(std::string_view line) { program_.queue_line(line); }
  // The next run() delivers SIGTERM.
  void terminate() {
    program_.terminate();
    wakes_ = is_stopping_ = true;
  }
  bool is_stopping() const { return is_stopping_; }
  // Whether this error of run() is only the end that SIGTERM has asked for.
  bool is_stop(const ProgramError& error) const;
  // Returns the same. For such an end, a failing exit code is added to the report.
  bool accept_as_stop(const ProgramError& error);
  // Runs the program until it has used its input and waits. Returns the whole lines that it wrote.
  std::string run();
  // The program is alive and ready; see gaps.h.
  void note_ready() { report_.survived_gaps.merge(gaps_.note_ready(monotonic_)); }
  // If a gap may have caused a failure, returns the detail of an error that leaves the run
  // inconclusive. Otherwise the result is empty. `failure` is a clause, such as "it ended".
  std::string excuse(const std::string& failure, std::string_view last_words) const;
  // If the error is an end that a gap may have caused, throws one that leaves the run inconclusive.
  void throw_if_excused(const ProgramError& error) const;
  // Ends the step: writes the incarnation's own effects into an open array.
  void write_effects(JsonWriter& effects);
  // Writes the member "report" of the answer, if the step has added to that.
  void write_members(JsonWriter& answer);

  // Holds what the current step has to report.
  ProgramReport& report() { return report_; }
  // Returns a sentence for each damage that a fault has done to the files before this start.
  std::vector<std::string> take_damage() { return std::exchange(damage_, {}); }
  std::vector<std::string> take_opened_files() { return files_.take_opened(); }
  std::vector<std::string> take_opened_paths() { return files_.take_opened_paths(); }
  std::vector<std::string> take_read_files() { return program_.take_read_files(); }
  std::vector<SdkMessage> take_sdk_messages() { return program_.take_sdk_messages(); }
  std::map<std::size_t, std::int64_t> take_streams_of_lines() {
    return program_.take_streams_of_lines();
  }
  // The gaps that the program has met in the last run().
  const std::set<std::string>& denied() const { return denied_; }
  Time now() const { return monotonic_; }
  SocketTable& sockets() { return sockets_; }
  std::string take_output() { return program_.take_output(); }
  std::vector<std::string_view> unfinished_lines() const { return program_.unfinished_lines(); }
  std::optional<Duration> sleep() const { return program_.sleep(); }
  // Whether the program has synced a file in this incarnation.
  bool has_synced() const { return program_.last_ticket() > 0; }
  // Whether a fault or the disk may be the reason why the program is silent.
  bool is_held_up() const { return was_stalled_ || has_synced(); }
  std::string take_log() { return sockets_.take_warnings() + program_.take_log(); }
  const FileCache& files() const { return files_; }
  // See ProgramView.
  std::vector<ProcessStacks> take_stacks() { return program_.take_stacks(); }
  DebugTarget debug_target() const { return program_.debug_target(); }
  // Ends the incarnation, and leaves its cache and its attributes in `disk`. Returns the answer to
  // the event `crash`, which is a digest of both.
  std::string crash(NodeDisk& disk);

 private:
  void note_gaps();

  std::int64_t self_;
  Duration uptime_;  // of the machine, at the boot
  Duration lead_;
  MachineSetup setup_;
  ProgramReport report_;
  RealFiles real_files_;
  FileCache files_;
  std::vector<std::string> damage_;
  SocketTable sockets_;
  Stepper program_;
  Gaps gaps_;
  std::set<std::string> denied_;
  Time wall_, monotonic_;
  bool wakes_ = false;
  bool is_stopping_ = false;
  bool has_reported_udp_ = false;
  bool has_reported_files_ = false;
  bool is_thawing_ = false;  // More input comes at this instant, and the program gets all at once.
  bool is_stalled_ = false;
  bool was_stalled_ = false;       // in this incarnation
  bool has_written_ = false;       // in the last step
  std::int64_t first_ticket_ = 0;  // the last one before this step
};

}  // namespace ballast::external
