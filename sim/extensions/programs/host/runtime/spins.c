// Lets other threads run while one spins, as in `while (!flag) continue;` or in Go's sweeper.
//
// A real timer finds a thread that has made no system call for a while. The host then follows the
// thread one instruction at a time. If its state repeats, nothing but another thread can end the
// loop. The thread then pauses at the state with the least digest, so the run does not depend on
// the moment at which the timer rang.
#include "sim/extensions/programs/host/runtime/handlers.h"

enum { trap_flag = 0x100, longest_loop = 1000, least_patience = 2, most_patience = 64 };
static const Nanoseconds first_pause = 1000, longest_pause = 16000000, longest_spin = 1000000000;

static long quiet_ticks;                  // since the last system call
static long patience = least_patience;    // A search waits for so many quiet ticks.
static long ticked_thread;                // its id
static Nanoseconds first_tick_of_thread;  // in real CPU time
static struct {
  bool is_on;
  bool is_wanted;     // See follow_thread().
  int steps, period;  // the period is 0 until the first state has returned
  uint64_t digests[longest_loop];
  uint64_t least;
  const uint64_t* changed;  // the word that the last instruction has changed in place
} trace;

void watch_for_spins(void) {
  const struct timeval tick = {0, 4000};
  KERNEL(setitimer, ITIMER_VIRTUAL, (&(struct itimerval){tick, tick}), 0);
}

void begin_following(ucontext_t* context) {
  context->uc_mcontext.gregs[REG_EFL] |= trap_flag;
  trace.is_on = true;
  trace.steps = -1;  // the instruction before the first step is not known
  trace.period = 0;
  trace.least = UINT64_MAX;
}

bool is_following(void) { return trace.is_on; }

// Under gdb, on_tick() does the work. Its signal stays blocked until the present handler returns.
void follow_thread(ucontext_t* context) {
  if (!debug_table.is_attached) return begin_following(context);
  trace.is_wanted = true;
  KERNEL(kill, KERNEL(getpid, 0), SIGVTALRM);
}

void stop_following(ucontext_t* context) {
  context->uc_mcontext.gregs[REG_EFL] &= ~trap_flag;
  trace.is_on = false;
}

void note_progress(ucontext_t* context) {
  stop_following(context);
  context->uc_mcontext.gregs[REG_R11] &= ~trap_flag;  // the instruction syscall has copied it
  quiet_ticks = 0;
  current->spun = current->pause = 0;
}

static uint64_t mixed(uint64_t digest, const void* from, const void* to) {
  for (const uint64_t* word = from; word < (const uint64_t*)to; ++word) {
    digest ^= *word;
    digest = next_random(&digest);
  }
  return digest;
}

// Returns the word of memory that the next instruction changes in place, as `add [x], 1` does, or
// null. Every other value that a loop computes passes through a register.
static const uint64_t* word_to_change(const greg_t* registers) {
  static const int by_number[] = {REG_RAX, REG_RCX, REG_RDX, REG_RBX, REG_RSP, REG_RBP,
                                  REG_RSI, REG_RDI, REG_R8,  REG_R9,  REG_R10, REG_R11,
                                  REG_R12, REG_R13, REG_R14, REG_R15};
  const uint8_t* code = (const uint8_t*)registers[REG_RIP];
  uint64_t address = 0;
  int full_immediate = 4;
  for (; *code == 0xf0 || *code == 0x66 || *code == 0x64; ++code) {  // lock, 16 bits, fs
    if (*code == 0x66) full_immediate = 2;
    if (*code == 0x64) __asm__("rdfsbase %0" : "=r"(address));
  }
  const int rex = *code >> 4 == 4 ? *code++ : 0;
  const int opcode = *code++;
  const bool has_byte = opcode == 0x80 || opcode == 0x83 || opcode >> 1 == 0xc0 >> 1;
  const bool is_unary = opcode >> 1 == 0xfe >> 1 || opcode >> 2 == 0xd0 >> 2;
  const bool is_binary = opcode < 0x38 && (opcode & 6) == 0;
  if ((!has_byte && !is_unary && !is_binary && opcode != 0x81) || *code >> 6 == 3) return NULL;
  const int mode = *code >> 6;
  int base = *code++ & 7;
  const bool is_relative = mode == 0 && base == 5;
  if (base == 4) {
    const int index = (*code >> 3 & 7) | (rex & 2) << 2;
    if (index != 4) address += (uint64_t)registers[by_number[index]] << (*code >> 6);
    base = *code++ & 7;
  }
  if (mode != 0 || base != 5) address += registers[by_number[base | (rex & 1) << 3]];
  if (mode == 1) address += (int8_t)*code;
  if (mode == 2 || (mode == 0 && base == 5)) address += *(const int32_t*)code;
  if (is_relative) address += (uint64_t)code + 4 + (opcode == 0x81 ? full_immediate : has_byte);
  return (const uint64_t*)(address & -8);
}

// Covers the registers, the word that was changed, and the top of the stack within its page.
static uint64_t digest_of(const mcontext_t* machine) {
  enum { red_zone = 128, frames = 256, arithmetic_flags = 0x8d5 };
  const long top = machine->gregs[REG_RSP] & -8, page = top & -page_size;
  const long from = top - red_zone < page ? page : top - red_zone;
  const long to = top + frames > page + page_size ? page + page_size : top + frames;
  uint64_t digest = machine->gregs[REG_EFL] & arithmetic_flags;
  digest = mixed(digest, &machine->gregs[REG_R8], &machine->gregs[REG_RIP] + 1);
  digest = mixed(digest, machine->fpregs->_st, machine->fpregs->_xmm + 16);
  if (trace.changed != NULL) digest = mixed(digest, trace.changed, trace.changed + 1);
  return mixed(digest, (void*)from, (void*)to);
}

static void pause_spin(ucontext_t* context) {
  stop_following(context);
  quiet_ticks = 0;
  patience = least_patience;
  if (current->spun > longest_spin) return report_spin(context);
  current->pause = current->pause == 0 ? first_pause : 2 * current->pause;
  if (current->pause > longest_pause) current->pause = longest_pause;
  if (!is_held_up()) current->spun += current->pause;
  memcpy(current->registers, context->uc_mcontext.gregs, sizeof current->registers);
  call_context = context;
  wait_until(spinning, now + current->pause, 0);
  resume(context, schedule());
}

bool follow_step(ucontext_t* context) {
  const uint64_t digest = trace.steps < 0 ? 0 : digest_of(&context->uc_mcontext);
  trace.changed = word_to_change(context->uc_mcontext.gregs);
  if (trace.steps < 0) {
    trace.steps = 0;
    return false;
  }
  if (trace.period == 0 && trace.steps > 0 && digest == trace.digests[0])
    trace.period = trace.steps;
  if (trace.period == 0 && trace.steps < longest_loop) {
    if (digest < trace.least) trace.least = digest;
    trace.digests[trace.steps++] = digest;
    return false;
  }
  if (trace.period != 0 && digest == trace.digests[trace.steps++ % trace.period])
    return trace.steps > 2 * trace.period && digest == trace.least;
  stop_following(context);
  return false;
}

void on_step(ucontext_t* context) {
  if (!trace.is_on) return stop_following(context);  // the guest has restored the flag
  if (follow_step(context)) pause_spin(context);
}

static Nanoseconds cpu_time(void) {
  struct timespec time = {0};
  KERNEL(clock_gettime, CLOCK_PROCESS_CPUTIME_ID, &time);
  return time.tv_sec * 1000000000 + time.tv_nsec;
}

Nanoseconds cpu_time_since_switch(void) {
  return current->id == ticked_thread ? cpu_time() - first_tick_of_thread : 0;
}

// A search costs as much as several ticks. So a long computation is followed ever more rarely, and
// so is a process whose searches find nothing.
void on_tick(int signal, siginfo_t* info, ucontext_t* context) {
  if (current->id != ticked_thread) first_tick_of_thread = cpu_time();
  ticked_thread = current->id;
  report_progress();
  if (trace.is_wanted) {
    trace.is_wanted = false;
    if (follow_unseen(context)) pause_spin(context);
    return;
  }
  ++quiet_ticks;
  const bool is_due = quiet_ticks >= patience && (quiet_ticks & (quiet_ticks - 1)) == 0;
  if (!is_due || trace.is_on) return;
  if (patience < most_patience) patience *= 2;
  follow_thread(context);
}
