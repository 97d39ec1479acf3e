// Shows the simulator where the threads of a process wait, for `replay --stacks`.
//
// The processes of a node all wait in the host then, for the simulator or for their turn. A real
// signal reaches each of them without passing the turn, and so leaves the schedule alone.
#include "sim/extensions/programs/host/runtime/handlers.h"

bool is_dumping;
static Nanoseconds dump_deadline;

static void send_report(struct ControlQuestion report, struct iovec attached) {
  const struct iovec parts[] = {{&report, sizeof report}, attached};
  KERNEL(writev, control_descriptor, parts, COUNT(parts));
}

static void report_end(void) {
  enum { longest_command = 1000 };
  send_report(
      (struct ControlQuestion){.what = control_inspected, .number = guest_pid, .size = is_go},
      (struct iovec){guest_arguments.iov_base, least_of(guest_arguments.iov_len, longest_command)});
}

// The first process stays until all others have ended, and then has no threads to show.
static void report_threads(void) {
  const ProcessEntry entry = entry_of_process(guest_pid);
  for (Thread* each = threads; each < threads + thread_count; ++each) {
    if (each->state == unused || entry.id == 0 || entry.is_zombie) continue;
    Text words = {0};
    describe_thread(each, &words);
    if (each->state == runnable && !each->is_stalled) append(&words, " is ready to run");
    struct ControlQuestion report = {.what = control_thread};
    memcpy(report.text, words.chars, least_of(words.size, sizeof report.text - 1));
    send_report(report, (struct iovec){each->registers, sizeof each->registers});
  }
  report_end();
}

// If the process ended, the simulator would take the node for dead before it has asked the others.
void end_dump(void) {
  flush_output();
  report_end();
  for (;;) KERNEL(pause, 0);
}

void answer_during_dump(struct ControlQuestion question) {
  if (question.what == control_no_deadline || question.what == control_refused ||
      question.what == control_no_space || question.what > dump_deadline) {
    end_dump();
  }
  if (question.what > simulator.monotonic) {
    simulator.wall += question.what - simulator.monotonic;
    simulator.monotonic = question.what;
  }
  simulator.result = question.what <= socket_open ? -EAGAIN : 0;
}

// Abandons the wait, and runs the guest without the simulator and the other processes. Go and
// Python print their stacks in the signal's handler, so all other threads stay where they are. The
// JVM prints on SIGQUIT, and needs its other threads for that.
static _Noreturn void begin_dump(int signal) {
  is_dumping = true;
  if (now < simulator.monotonic) now = simulator.monotonic;
  dump_deadline = now + 100 * millisecond;
  if (!has_handler(signal)) end_dump();
  forget_other_processes();
  descriptors[1].kind = descriptors[2].kind = &server_log;
  descriptors[1].number = descriptors[2].number = 0;
  send_signal(NULL, signal);
  for (Thread* each = threads; each < threads + thread_count; ++each) {
    const bool receives = each->state != unused && (each->pending >> (signal - 1) & 1);
    if (receives) each->state = runnable;
    each->is_stalled = !receives && signal != SIGQUIT;
  }
  resume(call_context, schedule());
  return_into(call_context);
}

void on_inspection(int signal, siginfo_t* info, ucontext_t* context) {
  if (info->si_value.sival_int != 0) begin_dump(info->si_value.sival_int);
  report_threads();
}
