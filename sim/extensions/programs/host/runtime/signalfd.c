// Lets a program read its pending signals from a descriptor; see signalfd(2).
#include "sim/extensions/programs/host/runtime/handlers.h"

static struct SocketReadiness readiness_of_signals(int descriptor) {
  const bool has_signal = pending_signals() & descriptors[descriptor].signals;
  return (struct SocketReadiness){.events = has_signal ? POLLIN : 0, .changes = signals_sent};
}

static long read_signals(int descriptor, const struct iovec* parts, int part_count) {
  if (part_count == 0) return 0;
  struct signalfd_siginfo* const out = parts->iov_base;
  if (parts->iov_len < sizeof *out) return -EINVAL;
  size_t count = 0;
  siginfo_t info;
  while (count < parts->iov_len / sizeof *out &&
         take_pending(descriptors[descriptor].signals, &info) != 0) {
    const bool is_timer = info.si_code == SI_TIMER;
    out[count++] = (struct signalfd_siginfo){.ssi_signo = info.si_signo,
                                             .ssi_code = info.si_code,
                                             .ssi_pid = info.si_pid,
                                             .ssi_uid = info.si_uid,
                                             .ssi_status = is_timer ? 0 : info.si_status,
                                             .ssi_int = is_timer ? info.si_int : 0,
                                             .ssi_ptr = is_timer ? (uint64_t)info.si_ptr : 0};
  }
  return count == 0 ? await_input(descriptor, 0) : (long)(count * sizeof *out);
}

static const Kind signal_queue = {
    .read = read_signals,
    .write = refuse_write,
    .readiness = readiness_of_signals,
    .read_may_wait = true,
    .is_sequential = true,
};

long do_signalfd4(int descriptor, const uint64_t* signals, size_t size, int flags) {
  if (size != sizeof *signals || (descriptor != -1 && kind_of(descriptor) != &signal_queue))
    return -EINVAL;
  if (descriptor == -1) descriptor = (int)open_stand_in(&signal_queue, flags);
  if (descriptor >= 0) descriptors[descriptor].signals = *signals;
  has_changed = true;
  return descriptor;
}

long do_signalfd(int descriptor, const uint64_t* signals, size_t size) {
  return do_signalfd4(descriptor, signals, size, 0);
}
