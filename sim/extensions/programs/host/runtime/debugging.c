// What gdb needs to debug the guest; ../gdb_threads.py is the other half.
#include <sched.h>
#include <sys/wait.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

// gdb has breakpoints here. The compiler would drop the calls of empty functions.
__asm__(
    ".text\n"
    ".globl tell_gdb_of_code, tell_gdb_of_failure\n"
    "tell_gdb_of_code: ret\n"
    "tell_gdb_of_failure: ret\n");

volatile struct DebugTable debug_table;

void start_debugging(void) {
  debug_table = (struct DebugTable){.threads = (long)threads,
                                    .thread_count = (long)&thread_count,
                                    .current = (long)&current,
                                    .thread_size = sizeof(Thread),
                                    .state = offsetof(Thread, state),
                                    .id = offsetof(Thread, id),
                                    .name = offsetof(Thread, name),
                                    .registers = offsetof(Thread, registers),
                                    .code_mapped = (long)tell_gdb_of_code,
                                    .failing = (long)tell_gdb_of_failure};
}

// --- Single steps that gdb does not see ----------------------------------------------------------
// spins.c follows a thread with the CPU's trap flag, and gdb would take each such trap for its own.
// So a helper makes these steps: a process that shares our memory, and that nobody traces. It
// begins with the thread's registers, and hands them back when the steps are over. They are also
// over before an instruction that needs the host or gdb, which this process then executes itself.

static ucontext_t* followed;
static bool has_found_spin;

static void on_trap_of_helper(int signal, siginfo_t* info, ucontext_t* context) {
  enum { size_of_syscall = 2, size_of_breakpoint = 1 };
  greg_t* const registers = context->uc_mcontext.gregs;
  if (signal == SIGTRAP && info->si_code == TRAP_TRACE) {
    has_found_spin = follow_step(context);
    if (!has_found_spin && is_following()) return;
  } else if (signal == SIGTRAP) {
    registers[REG_RIP] -= size_of_breakpoint;
  } else if (signal == SIGSYS) {
    registers[REG_RIP] -= size_of_syscall;
    registers[REG_RAX] = info->si_syscall;
  }
  stop_following(context);
  memcpy(followed->uc_mcontext.gregs, registers, sizeof context->uc_mcontext.gregs);
  memcpy(followed->uc_mcontext.fpregs, context->uc_mcontext.fpregs, vector_size(context));
  KERNEL(exit, 0);
}

// The frame of `followed` lies on the usual stack of the handlers, so the helper needs another.
static char helper_stack[1 << 16] __attribute__((aligned(16)));

static _Noreturn void run_helper(void) {
  static const int traps[] = {SIGTRAP, SIGSYS, SIGSEGV, SIGBUS, SIGFPE, SIGILL};
  for (int i = 0; i < COUNT(traps); ++i) handle(traps[i], on_trap_of_helper);
  followed->uc_stack = (stack_t){helper_stack, 0, sizeof helper_stack};
  // The return would set it too, but newer kernels refuse that while its frame is on the old stack.
  KERNEL(sigaltstack, &followed->uc_stack, 0);
  begin_following(followed);
  return_into(followed);
}

bool follow_unseen(ucontext_t* context) {
  const stack_t usual_stack = context->uc_stack;
  followed = context;
  has_found_spin = false;
  long helper = SYS_clone;
  __asm__ volatile("syscall; test %%rax, %%rax; jnz 1f; call *%%rbx; 1:"
                   : "+a"(helper)
                   : "D"((long)(CLONE_VM | CLONE_FILES | CLONE_VFORK | CLONE_UNTRACED)),
                     "S"(helper_stack + sizeof helper_stack), "b"(run_helper)
                   : "rcx", "r11", "cc", "memory");
  if (helper < 0) refuse("the machine cannot start another process", "");
  KERNEL(wait4, helper, 0, __WALL);
  context->uc_stack = usual_stack;
  return has_found_spin;
}
