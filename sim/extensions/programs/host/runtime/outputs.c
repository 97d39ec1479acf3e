// The guest's standard output and standard error, which are pipes to the simulator.
#include <sys/ioctl.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

long keep_flags(int descriptor, long flags) { return 0; }

long ioctl_of_output(int descriptor, unsigned request, long argument) {
  return request == FIONBIO ? 0 : usual_ioctl(descriptor, request, argument);
}

static long gather(const struct iovec* parts, int count) {
  long written = 0;
  for (int i = 0; i < count; ++i) written += write_output(parts[i].iov_base, parts[i].iov_len);
  return written;
}

static long write_text(int descriptor, const struct iovec* parts, int count) {
  note_written_text(parts, count);
  return gather(parts, count);
}

static void close_output(int descriptor) { flush_output(); }

// --- A program that speaks a protocol ------------------------------------------------------------

static const Kind protocol_output = {
    .write = write_text,
    .set_flags = keep_flags,
    .ioctl = ioctl_of_output,
    .close = close_output,
    .is_sequential = true,
};

static const Kind standard_error = {
    .set_flags = keep_flags,
    .ioctl = ioctl_of_output,
    .is_sequential = true,
};

// --- A server ------------------------------------------------------------------------------------

long write_syslog(const struct msghdr* message) {
  const long written = gather(message->msg_iov, message->msg_iovlen);
  write_output("\n", 1);
  return written;
}

static long send_to_syslog(int descriptor, const struct msghdr* message, int flags) {
  return write_syslog(message);
}

static long ignore_option(int descriptor, int level, int name, const int* value, socklen_t size) {
  return 0;
}

const Kind server_log = {
    .write = write_text,
    .receive = receive_from_stream,
    .send = send_to_syslog,
    .set_option = ignore_option,
    .set_flags = keep_flags,
    .ioctl = ioctl_of_output,
    .begin_sync = sync_nothing,
    .close = close_output,
    .is_sequential = true,
};

void start_outputs(void) {
  adopt(1, simulator.is_server ? &server_log : &protocol_output);
  adopt(2, simulator.is_server ? &server_log : &standard_error);
  KERNEL(dup2, 1, output_descriptor);
}
