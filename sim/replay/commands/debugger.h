// Hands a replay, or a program of one of its nodes, over to gdb.
//
// Many systems let a process trace only its descendants (Yama's ptrace_scope 1). So the command
// splits into a line of four processes before it starts any program:
//
//   the command   waits for all others, and ends with the exit code of the replay
//   gdb           is idle until the replay hands over, and only then becomes gdb
//   a waiter      passes on how the replay has ended, which gdb would swallow
//   the replay    runs, and is the parent of the programs
#pragma once

#include <string>
#include <string_view>

#include "sim/protocol/host/program_view.h"

namespace ballast {

// A process can have only one such object. The members that hand over return when the user first
// lets the stopped code run, or leaves gdb. They throw InputError if gdb cannot attach.
class Debugger {
 public:
  // Returns only in the process of the replay, which has no watchdog for handlers. REQUIRES that no
  // program has been started. Throws InputError if gdb is not installed.
  Debugger();
  Debugger(const Debugger&) = delete;
  ~Debugger();

  bool has_handed_over() const { return has_handed_over_; }
  // Hands over this very process, which stops at the entry of the next function with this name. If
  // the step ends without calling one, it stops in end_step().
  void break_at(std::string_view handler);
  void end_step();
  void attach(const DebugTarget& target);
  // Hands over the next program that starts, for a node that is about to boot.
  void await_program() { awaits_program_ = true; }

  // The code that runs programs uses these three, whether or not there is a debugger.
  static bool awaits_program();
  // REQUIRES awaits_program().
  static void take_program(const DebugTarget& target);
  // Whether gdb runs. A program that it has stopped must not be taken for one that hangs.
  static bool is_in_use();

 private:
  int order_ = -1;  // The process of gdb reads its script from this pipe.
  int news_ = -1;   // gdb reports on this pipe, and closes it when it ends.
  int news_in_gdb_ = -1;
  bool has_handed_over_ = false;
  bool awaits_program_ = false;
};

}  // namespace ballast
