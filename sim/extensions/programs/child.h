// A child process with pipes to its three standard streams.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/base/errors.h"
#include "sim/base/text.h"
#include "sim/base/time.h"
#include "sim/extensions/programs/process_group.h"
#include "sim/protocol/host/broken_rule.h"

namespace ballast::external {

// A program has broken the protocol. In a run this exception becomes a violation.
// Its first four members are those of BrokenRule.
struct ProgramError {
  StepRule rule;
  std::string detail = {};
  std::string evidence = {};
  std::string quote = {};
  bool timed_out = false;
  bool lacks_executable = false;  // The first word of a server's command was not found.
  // For program_ended, this is the detail without the remark that standard error was empty. A
  // server's last words may be in its other output.
  std::string ending = {};
  // For program_ended, this is the exit code or, as in a shell, 128 plus the number of the signal.
  int exit_status = 0;
  // SIGKILL has ended it, as the kernel's does when the machine is out of memory.
  bool was_killed = false;
  int busy_thread = 0;  // See AnswerTimer.

  std::string text() const { return BrokenRule{rule, detail, evidence}.text(); }
  // Outside a run there is no violation, and the command ends with an error of this code.
  ErrorCode error_code() const;
  // Whether the exit status is that of a bug in the program, such as an abort.
  bool has_crashed() const;
  // Whether it is that of a wild pointer, which no program causes on purpose.
  bool has_segfaulted() const;
  // Whether it is that of SIGKILL, also as a shell passes it on.
  bool may_be_killed() const;
  // Whether the exit status is one that SIGTERM should lead to.
  bool has_stopped_cleanly() const;
};

// A shell passes the death of its child on as 128 plus the number of the signal.
constexpr bool is_exit_code_of_signal(int code) {
  constexpr int last_signal = 64;
  return code > 128 && code <= 128 + last_signal;
}

constexpr StepRule program_ended{"program_ended", "the program ended"};
// This code is also a property, so that a scenario which expects an assertion does not pass by it.
constexpr StepRule server_ended{"server_ended", "the server ended"};
// Many threads or processes may need much CPU time together, and none of them loops.
constexpr StepRule program_is_busy{"program_is_busy", "the program has computed without answering"};
// The program may be waiting for something outside it that a busy machine holds up. So this rule
// accuses nobody, and its run is inconclusive.
constexpr StepRule program_sleeps{"program_sleeps", "the program has slept without answering"};

// Shortens a program's text, and makes it safe for a sentence and for sharing.
std::string excerpt(std::string_view text);

// The variables of the simulator's environment that every program gets. Others may hold secrets,
// and would make a run depend on the machine.
inline constexpr std::string_view usual_environment[] = {"PATH", "HOME",   "TMPDIR",
                                                         "LANG", "LC_ALL", "LC_CTYPE"};

// How to start a program.
struct Launch {
  std::string command;
  std::string directory = ".";
  Duration timeout{5'000'000'000};  // See answer_timer.h.
  std::string protocol = "ballast";
  std::string options = "{}";  // The event `hello` carries this JSON.
  // The program gets the user's values of these variables, besides usual_environment.
  std::vector<std::string> environment = {};
  std::map<std::string, std::string> variables = {};  // The scenario gives these values.
  bool threads = false;     // The host runs the program, so that it may have threads.
  std::string server = {};  // A real server has the JSON of its ServerSpec here.
  // A server's own client has the same JSON here, and any other program beside a server has "{}".
  std::string client_of = {};
  // A node that starts has its command and variables here, with the placeholders filled in.
  std::string expanded = {};
  std::map<std::string, std::string> expanded_variables = {};
  // For a real server: each name and value that the scenario may give to a placeholder of the
  // command. A value can add words to the command, so the user's consent must cover them all.
  std::vector<std::pair<std::string, std::string>> values = {};
  // A recorded run had this PATH, and not the user's present one. It is empty otherwise.
  std::string search_path = {};
  // A server may have an image; see Image::at(). The other two then replace its defaults.
  std::string image = {};
  std::string user = {};
  std::string working_directory = {};
  const std::map<std::string, std::string>& final_variables() const {
    return expanded_variables.empty() ? variables : expanded_variables;
  }
  // Whether the whole command runs on the node, with its scripts, and sees only software.
  bool is_confined() const { return !server.empty() || !client_of.empty(); }
  friend bool operator==(const Launch&, const Launch&) = default;
};

// Keeps the values that the program gets from the user's environment out of all results.
void keep_secrets_of(const Launch& launch);

// Splits a command at spaces, except within quotes or after a backslash. Throws ProgramError.
std::vector<std::string> words_of(std::string_view command);

// Throws ProgramError with the text of errno, unless the call has succeeded.
void require_success(bool succeeded);

// Owns a file descriptor.
class Descriptor {
 public:
  Descriptor() = default;
  Descriptor(const Descriptor&) = delete;
  ~Descriptor() { reset(); }
  void reset(int number = -1);
  int get() const { return number_; }

 private:
  int number_ = -1;
};

// The changes to a Launch for one child.
struct ChildOptions {
  std::vector<std::string> words = {};  // in place of the command
  std::string directory = {};           // in place of that of the Launch
  // Further variables, as "NAME=value". The first value of a name wins.
  std::vector<std::string> environment = {};
  // Besides its standard streams the child gets only these descriptors, under the numbers from
  // Child::first_inherited on. REQUIRES that none of them has the number that an earlier one gets.
  std::vector<int> inherited = {};
  std::string scratch = {};  // a folder that is removed if the simulator is killed
};

// The child and its descendants die with this object, or with the simulator, however that ends.
// The constructor and read_line() throw ProgramError, and every wait may throw Cancelled.
class Child {
 public:
  static constexpr int first_inherited = 100;

  // Starts the program if the user allows it; see consent.h.
  explicit Child(const Launch& launch, const ChildOptions& options = {});
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;
  ~Child();

  // Never blocks: read_line() writes the part that did not fit into the pipe.
  void write_line(std::string_view line);
  // Waits for a line of standard output. The result has no newline and lasts until the next call.
  std::string_view read_line();
  // The output that has arrived after that line.
  std::string_view unread() const { return std::string_view(output_).substr(consumed_); }
  // The standard error since the last write_line(); of a long text, the beginning and the end.
  const std::string& log() const { return log_; }

  // For a program whose answers are not single lines: appends its standard output until the
  // descriptor `done` becomes readable. Throws ProgramError.
  void read_until(int done, std::string& output);
  // Ends the input, and waits until the program has ended or its time is over.
  void await_end();
  void add_to_log(std::string_view text) { log_ += text; }
  // With `remembers`, the program's last words may also come from this text.
  std::string take_log(bool remembers = false);
  void forget_taken_log() { taken_log_.clear(); }
  int input() const { return stdin_.get(); }  // never blocks
  Duration timeout() const { return timeout_; }
  int pid() const { return program_; }
  ProcessGroup processes() const { return {program_, guard_}; }

 private:
  static void open_pipe(Descriptor& reading, Descriptor& writing);
  int poll_milliseconds() const;
  void flush();
  void read_log();
  void throw_if_ended() const;
  void reap_forks() const;
  void kill_group();

  Duration timeout_;
  Descriptor lifeline_, stdin_, stdin_reader_, stdout_, stderr_;
  int guard_ = 0;  // process ids
  int program_ = 0;
  std::uint8_t waits_ = 0;  // wraps around
  std::string input_;
  std::size_t written_ = 0;
  std::string output_;
  std::size_t consumed_ = 0;
  std::string taken_log_;
  std::string log_;
};

}  // namespace ballast::external
