// Runs a program from one wait to the next, in virtual time. The other side of control.h is the
// host or, where that cannot run, the preloaded library.
#pragma once

#include <deque>
#include <map>
#include <optional>

#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/host/control.h"
#include "sim/extensions/programs/host/file_cache.h"
#include "sim/extensions/programs/host/real_files.h"
#include "sim/extensions/programs/host/socket_table.h"
#include "sim/extensions/programs/host/stacks.h"
#include "sim/extensions/programs/sdk/output.h"
#include "sim/protocol/host/process.h"

namespace ballast::external {

class Stepper {
 public:
  // The constructor and run() throw ProgramError. The files and sockets must outlive this object.
  Stepper(const Launch& launch, std::uint64_t seed, const MachineSetup& setup, FileCache& files,
          RealFiles& real_files, SocketTable& sockets);

  void queue_line(std::string_view line) { input_.emplace_back(line) += '\n'; }
  // Runs the program until it waits for a later time or for more input. Returns the whole lines
  // that it has written. `wakes` tells that something other than input may end a wait.
  std::string run(Time wall, Time monotonic, bool wakes);
  // How long the program sleeps unless input comes; nothing if only input wakes it.
  std::optional<Duration> sleep() const;
  std::string take_log();
  // After an error of run(): all that it would have returned.
  std::string take_output() { return std::exchange(output_, {}); }
  // The beginnings of the lines that the program itself has yet to finish.
  std::vector<std::string_view> unfinished_lines() const;
  // Returns the stream of each line in that output which a template's command has written, by the
  // offset of the line's end. See control_command_output.
  std::map<std::size_t, std::int64_t> take_streams_of_lines() {
    return std::exchange(streams_of_lines_, {});
  }

  // See Channel::take_read_files().
  std::vector<std::string> take_read_files() { return std::exchange(read_files_, {}); }
  // See Channel::take_sdk_messages().
  std::vector<SdkMessage> take_sdk_messages() {
    return sdk_folder_ ? sdk_folder_->take() : sdk_messages_.take();
  }
  // Returns what the program has asked for since the last call and the host lacks, such as "the
  // system call acct".
  std::set<std::string> take_denied() { return std::exchange(recently_denied_, {}); }

  // Each sync that writes something gets the next ticket, and its thread waits for one of these
  // two.
  std::int64_t last_ticket() const { return last_ticket_; }
  void make_durable(std::int64_t ticket);
  void fail_after(std::int64_t ticket);

  // Returns whether this changes anything.
  bool set_stall(ThreadStall stall);
  // Sends SIGTERM when the program next wakes.
  void terminate() { now_.is_terminated = 1; }

  // See ProgramView.
  std::vector<ProcessStacks> take_stacks();
  DebugTarget debug_target() const;
  // Lets a debugger that awaits a program have this one, before it runs its first instruction.
  void offer_to_debugger() { is_for_debugger_ = true; }

 private:
  void start_host(const Launch& launch, const MachineSetup& setup);
  void start_with_library(const Launch& launch);
  bool feed();
  void count_lines(std::string_view lines);
  void answer(std::string_view bytes = {});
  void count(std::uint64_t work) const;
  void count_call(long long what) const;
  ControlQuestion next_question();
  void serve_deferred(std::string_view calls);
  void await_wait();
  void serve_files(const ControlQuestion& question);
  void add_command_output(std::int64_t stream);
  void serve_stat(std::int64_t inode);
  std::string explain_spin(const ControlQuestion& question, int process);
  void explain_timeout(ProgramError& error);
  void collect_last_output();
  std::vector<int> waiting_processes() const;
  InspectedProcess inspect(int process, int guest_signal);

  FileCache& files_;
  RealFiles& real_files_;
  SocketTable& sockets_;
  std::string why_no_host_;  // empty under the host
  Descriptor control_, their_control_;
  SdkMessages sdk_messages_;
  std::optional<SdkFolder> sdk_folder_;  // This takes their place if there is no host.
  std::optional<Child> child_;
  long long debug_table_ = 0;  // This is the address of the DebugTable, or 0 without the host.
  bool is_for_debugger_ = false;
  ControlAnswer now_{};
  std::int64_t last_ticket_ = 0;
  std::int64_t busy_ = 0;  // the nanoseconds that reading has cost; they add to both clocks
  std::optional<long long> deadline_;  // nothing before the first wait
  std::int64_t idle_polls_ = 0;        // in a row; the host counts its own
  bool is_busy_ = false;
  std::int64_t busy_lines_ = 0;
  long long counted_since_ = 0;
  long long logged_at_ = 0;
  std::string buffer_ = std::string(std::size_t{max_deferred_bytes} + max_attachment, '\0');
  std::string_view attached_;  // These bytes came with the present question or call.
  std::string directory_;      // The host runs in this real folder.
  std::vector<std::string> read_files_;
  std::set<std::string> unknown_calls_;
  std::set<std::string> recently_denied_;
  std::deque<std::string> input_;  // Each element is a line with its newline, or the rest of one.
  std::string output_;
  std::map<std::size_t, std::int64_t> streams_of_lines_;
  std::map<std::int64_t, std::string> unfinished_line_by_stream_;
};

}  // namespace ballast::external
