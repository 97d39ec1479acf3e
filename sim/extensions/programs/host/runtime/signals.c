// The guest's signals. Its handlers, masks and signal stacks exist only here: the kernel knows just
// the host's handlers, and the host builds the frames that the kernel would.
#include "sim/extensions/programs/host/runtime/handlers.h"

static Action actions[NSIG];
static SignalCause causes[NSIG];
// These signals were sent to the process while all threads blocked them, so any may take them.
static uint64_t pending_for_process;
unsigned short signals_sent;

typedef struct {
  long restorer;
  ucontext_t context;
  siginfo_t info;
} Frame;

static uint64_t bit_of(int signal) { return (uint64_t)1 << (signal - 1); }
static uint64_t* mask_in(ucontext_t* context) { return (uint64_t*)&context->uc_sigmask; }

uint64_t pending_signals(void) { return current->pending | pending_for_process; }
void forget_pending_signals(void) { current->pending = pending_for_process = 0; }

bool has_handler(int signal) { return actions[signal].handler > (long)SIG_IGN; }

bool keeps_zombies(void) {
  return actions[SIGCHLD].handler != (long)SIG_IGN && (actions[SIGCHLD].flags & SA_NOCLDWAIT) == 0;
}

void reset_handlers(void) {
  for (int signal = 1; signal < COUNT(actions); ++signal) {
    const long kept = has_handler(signal) ? (long)SIG_DFL : actions[signal].handler;
    actions[signal] = (Action){.handler = kept};
  }
}

static bool is_ignored(int signal) {
  if (actions[signal].handler != (long)SIG_DFL) return !has_handler(signal);
  return signal == SIGCHLD || signal == SIGURG || signal == SIGWINCH || signal == SIGCONT;
}

void die(int status) {
  if (is_dumping) end_dump();
  if (status != 0) tell_gdb_of_failure();
  flush_output();
  flush_deferred_calls();
  status = end_process(status);
  const int signal = status & 127;
  if (signal == 0) KERNEL(exit_group, status >> 8);
  KERNEL(rt_sigaction, signal, &(Action){0}, 0, sizeof(uint64_t));
  KERNEL(rt_sigprocmask, SIG_SETMASK, &(uint64_t){0}, 0, sizeof(uint64_t));
  KERNEL(kill, KERNEL(getpid, 0), signal);
}

// --- Delivering ----------------------------------------------------------------------------------

static bool is_on_signal_stack(const Thread* thread) {
  const stack_t* stack = &thread->signal_stack;
  return (uint64_t)(thread->registers[REG_RSP] - (long)stack->ss_sp) < stack->ss_size;
}

// Changes the registers of the current thread so that it runs the handler.
static void enter_handler(const siginfo_t* info, ucontext_t* context) {
  enum { red_zone = 128, direction_flag = 0x400 };
  const int signal = info->si_signo;
  if (!has_handler(signal)) return die(signal);
  const Action action = actions[signal];
  if (action.flags & SA_RESETHAND) actions[signal].handler = (long)SIG_DFL;

  greg_t* const registers = current->registers;
  const stack_t* stack = &current->signal_stack;
  long top = registers[REG_RSP] - red_zone;
  if ((action.flags & SA_ONSTACK) && stack->ss_flags != SS_DISABLE &&
      !is_on_signal_stack(current)) {
    top = (long)stack->ss_sp + stack->ss_size;
  }
  void* const vectors = (void*)((top - vector_size(context)) & -64);
  memcpy(vectors, context->uc_mcontext.fpregs, vector_size(context));
  Frame* const frame = (Frame*)((((long)vectors - sizeof *frame) & -16) - 8);
  frame->restorer = action.restorer;
  frame->info = *info;
  frame->context.uc_flags = context->uc_flags;
  frame->context.uc_link = NULL;
  frame->context.uc_stack = *stack;
  frame->context.uc_mcontext.fpregs = vectors;
  memcpy(frame->context.uc_mcontext.gregs, registers, sizeof current->registers);
  *mask_in(&frame->context) = current->is_suspended ? current->mask_before_suspend : current->mask;

  current->is_suspended = false;
  current->mask |= action.mask | (action.flags & SA_NODEFER ? 0 : bit_of(signal));
  registers[REG_RSP] = (long)frame;
  registers[REG_RIP] = action.handler;
  registers[REG_RDI] = signal;
  registers[REG_RSI] = (long)&frame->info;
  registers[REG_RDX] = (long)&frame->context;
  registers[REG_RAX] = 0;
  registers[REG_EFL] &= ~direction_flag;
}

long do_rt_sigreturn(void) {
  ucontext_t* const saved = (ucontext_t*)current->registers[REG_RSP];
  memcpy(call_context->uc_mcontext.fpregs, saved->uc_mcontext.fpregs, vector_size(call_context));
  memcpy(current->registers, saved->uc_mcontext.gregs, sizeof current->registers);
  current->mask = *mask_in(saved);
  return current->registers[REG_RAX];
}

int take_pending(uint64_t wanted, siginfo_t* info) {
  const uint64_t found = pending_signals() & wanted;
  if (found == 0) return 0;
  const int signal = __builtin_ctzll(found) + 1;
  uint64_t* const pending =
      current->pending & bit_of(signal) ? &current->pending : &pending_for_process;
  *pending &= ~bit_of(signal);
  if (info == NULL) return signal;
  *info = (siginfo_t){.si_signo = signal, .si_code = causes[signal].code};
  info->si_pid = causes[signal].process;
  info->si_ptr = (void*)causes[signal].value;  // This shares its place with si_status.
  info->si_uid = user_ids.real;
  return signal;
}

void deliver_pending(ucontext_t* context) {
  siginfo_t info;
  const int signal = take_pending(~current->mask, &info);
  if (signal != 0 && !is_ignored(signal)) enter_handler(&info, context);
  if (current->is_suspended) current->mask = current->mask_before_suspend;
  current->is_suspended = false;
}

// rdtsc and rdtscp fault, because the host has asked the kernel for that.
static bool emulate_time_stamp(greg_t* registers) {
  const char* const code = (const char*)registers[REG_RIP];
  const bool with_cpu = starts_with(code, "\x0f\x01\xf9");
  if (!with_cpu && !starts_with(code, "\x0f\x31")) return false;
  now += cost_of_reading;
  registers[REG_RAX] = (uint32_t)now;
  registers[REG_RDX] = now >> 32;
  if (with_cpu) registers[REG_RCX] = 0;
  registers[REG_RIP] += with_cpu ? 3 : 2;
  return true;
}

// The guest gets its own faults: Go and Java turn them into exceptions.
void on_fault(int signal, siginfo_t* info, ucontext_t* context) {
  if (signal == SIGTRAP && info->si_code == TRAP_TRACE) return on_step(context);
  stop_following(context);
  greg_t* const registers = context->uc_mcontext.gregs;
  if (is_host_address(registers[REG_RIP])) return die(signal);  // a bad argument of a call
  if (signal == SIGSEGV && info->si_code == SI_KERNEL && emulate_time_stamp(registers)) return;
  memcpy(current->registers, registers, sizeof current->registers);
  enter_handler(info, context);
  memcpy(registers, current->registers, sizeof current->registers);
}

void report_spin(ucontext_t* context) {
  stop_following(context);
  Text thread = {0};
  describe_thread(current, &thread);
  struct ControlQuestion question = {.what = control_spinning,
                                     .number = context->uc_mcontext.gregs[REG_RIP],
                                     .size = cpu_time_since_switch()};
  memcpy(question.text, thread.chars, sizeof question.text - 1);
  ask(question);
  memcpy(current->registers, context->uc_mcontext.gregs, sizeof current->registers);
  const int dump = has_handler(SIGQUIT) ? SIGQUIT : SIGABRT;
  send_signal(current, dump);
  resume(context, current);
}

// The simulator sends SIGXCPU to a guest that takes too long.
void on_timeout(int signal, siginfo_t* info, ucontext_t* context) { report_spin(context); }

// --- Sending -------------------------------------------------------------------------------------

// Ends a wait with the bytes so far or with EINTR, or lets the call begin again after the handler.
static void interrupt(Thread* thread, int signal) {
  enum { size_of_syscall_instruction = 2 };
  static const long restarted[] = {
      SYS_read,   SYS_readv,   SYS_recvfrom, SYS_recvmsg,  SYS_write,   SYS_writev,
      SYS_sendto, SYS_sendmsg, SYS_accept,   SYS_accept4,  SYS_wait4,   SYS_waitid,
      SYS_flock,  SYS_fcntl,   SYS_futex,    SYS_recvmmsg, SYS_sendmmsg};
  bool can_restart = false;
  for (int i = 0; i < COUNT(restarted); ++i)
    can_restart |= thread->call == restarted[i] && thread->deadline == never;
  if (thread->written > 0) {
    thread->registers[REG_RAX] = thread->written;
  } else if (can_restart && (actions[signal].flags & SA_RESTART)) {
    thread->registers[REG_RIP] -= size_of_syscall_instruction;
    thread->registers[REG_RAX] = thread->call;
  } else {
    thread->registers[REG_RAX] = -EINTR;
  }
  if (thread->time_left != NULL) *thread->time_left = timespec_of(thread->deadline - now);
}

// The first thread that takes the signal or waits for it, or else the first of all.
static Thread* receiver_of(int signal) {
  Thread* first = NULL;
  for (Thread* each = threads; each < threads + thread_count; ++each) {
    if (each->state == unused) continue;
    const bool awaits = each->state == polling && each->call == SYS_rt_sigtimedwait &&
                        (*(uint64_t*)each->registers[REG_RDI] & bit_of(signal));
    if (awaits || (each->mask & bit_of(signal)) == 0) return each;
    if (first == NULL) first = each;
  }
  return first;
}

void send_signal(Thread* thread, int signal) {
  send_signal_for((SignalCause){SI_USER, guest_pid, 0}, thread, signal);
}

void send_signal_for(SignalCause cause, Thread* thread, int signal) {
  if (signal == SIGSTOP) refuse("it stops a process with SIGSTOP", "");
  const bool is_for_process = thread == NULL;
  if (is_for_process) thread = receiver_of(signal);
  const bool is_blocked = thread->mask & bit_of(signal);
  if (!is_blocked && is_ignored(signal)) return;
  if (signal == SIGKILL || (!is_blocked && !has_handler(signal))) return die(signal);
  uint64_t* const pending = is_for_process && is_blocked ? &pending_for_process : &thread->pending;
  if ((*pending & bit_of(signal)) == 0) causes[signal] = cause;
  *pending |= bit_of(signal);
  ++signals_sent;
  has_changed = true;
  const bool is_uninterruptible = thread->state == on_disk || thread->state == on_vfork;
  if (is_blocked || thread->state == runnable || is_uninterruptible) return;
  if (thread->state != spinning) interrupt(thread, signal);
  thread->state = runnable;
}

long signal_thread(int id, int signal, SignalCause cause) {
  if (signal < 0 || signal >= COUNT(actions)) return -EINVAL;
  Thread* thread = NULL;
  for (Thread* each = threads; each < threads + thread_count; ++each) {
    if (each->state != unused && each->id == id) thread = each;
  }
  if (id != 0 && thread == NULL) return -ESRCH;
  if (signal != 0) send_signal_for(cause, thread, signal);
  return 0;
}

// The thread 0 stands for the process.
long do_tgkill(int process, int id, int signal) {
  if (signal < 0 || signal >= COUNT(actions)) return -EINVAL;
  const SignalCause cause = {id == 0 ? SI_USER : SI_TKILL, guest_pid, 0};
  return process == guest_pid ? signal_thread(id, signal, cause)
                              : signal_process(process, signal, cause);
}

long do_tkill(int id, int signal) { return do_tgkill(guest_pid, id, signal); }
long do_kill(int process, int signal) {
  if (signal < 0 || signal >= COUNT(actions)) return -EINVAL;
  return process > 0 ? do_tgkill(process, 0, signal) : signal_group(-process, signal);
}

// --- Handlers, masks and waiting -----------------------------------------------------------------

long do_rt_sigaction(int signal, const Action* wanted, Action* old) {
  if (signal < 1 || signal >= COUNT(actions)) return -EINVAL;
  if (wanted != NULL && (signal == SIGKILL || signal == SIGSTOP)) return -EINVAL;
  const Action before = actions[signal];
  if (wanted != NULL) actions[signal] = *wanted;
  if (wanted != NULL && is_ignored(signal)) {
    pending_for_process &= ~bit_of(signal);
    for (int i = 0; i < thread_count; ++i) threads[i].pending &= ~bit_of(signal);
  }
  if (old != NULL) *old = before;
  return 0;
}

long do_rt_sigprocmask(int how, const uint64_t* signals, uint64_t* old) {
  const uint64_t before = current->mask;
  if (signals != NULL && how == SIG_BLOCK) current->mask |= *signals;
  if (signals != NULL && how == SIG_UNBLOCK) current->mask &= ~*signals;
  if (signals != NULL && how == SIG_SETMASK) current->mask = *signals;
  if (old != NULL) *old = before;
  return 0;
}

long do_sigaltstack(const stack_t* wanted, stack_t* old) {
  stack_t before = current->signal_stack;
  if (is_on_signal_stack(current)) before.ss_flags = SS_ONSTACK;
  if (wanted != NULL) {
    current->signal_stack =
        wanted->ss_flags & SS_DISABLE ? (stack_t){.ss_flags = SS_DISABLE} : *wanted;
  }
  if (old != NULL) *old = before;
  return 0;
}

long do_rt_sigpending(uint64_t* signals) {
  *signals = pending_signals() & current->mask;
  return 0;
}

long do_pause(void) { return wait_until(sleeping, never, -EINTR); }

bool wait_with_mask(const uint64_t* mask) {
  if (mask == NULL || current->is_suspended) return true;
  current->mask_before_suspend = current->mask;
  current->is_suspended = true;
  current->mask = *mask;
  return (pending_signals() & ~*mask) == 0;
}

long do_rt_sigsuspend(const uint64_t* mask) { return wait_with_mask(mask) ? do_pause() : -EINTR; }

long do_rt_sigtimedwait(const uint64_t* wanted, siginfo_t* info, const struct timespec* timeout) {
  const int signal = take_pending(*wanted, info);
  return signal != 0 ? signal : poll_for(span_of(timeout), -EAGAIN);
}
