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
  enum { stream = -1 };
  const long written =
      forward_to_stream(control_command_output, stream, message->msg_iov, (int)message->msg_iovlen);
  forward_to_stream(control_command_output, stream, &(struct iovec){"\n", 1}, 1);
  return written;
}

static long send_to_syslog(int descriptor, const struct msghdr* message, int flags) {
  return write_syslog(message);
}

static long ignore_option(int descriptor, int level, int name, const int* value, socklen_t size) {
  return 0;
}

// Libraries write each line at once only to a terminal, so a log is one. It is a dumb one, and has
// no settings to change.
static long ioctl_of_terminal(int descriptor, unsigned request, long argument) {
  enum { size_of_kernel_termios = 36 };
  if (request == TCGETS) {
    memset((void*)argument, 0, size_of_kernel_termios);
  } else if (request == TIOCGWINSZ) {
    *(struct winsize*)argument = (struct winsize){0};
  } else if (request != TCSETS && request != TCSETSW && request != TCSETSF) {
    return ioctl_of_output(descriptor, request, argument);
  }
  return 0;
}

static void stat_terminal(int descriptor, struct stat* status) { status->st_mode = S_IFCHR | 0620; }

// Each file of each process is a stream; see control_command_output.
static long write_log(int descriptor, const struct iovec* parts, int count) {
  const long long file = descriptors[descriptor].number;
  if (file == 0) return write_text(descriptor, parts, count);
  note_written_text(parts, count);
  const long long writer = is_tee() ? 0 : guest_pid;
  return forward_to_stream(control_command_output, -(writer * files_per_process + file), parts,
                           count);
}

const Kind server_log = {
    .write = write_log,
    .stat = stat_terminal,
    .receive = receive_from_stream,
    .send = send_to_syslog,
    .set_option = ignore_option,
    .set_flags = keep_flags,
    .ioctl = ioctl_of_terminal,
    .begin_sync = sync_nothing,
    .close = close_output,
    .is_sequential = true,
};

long open_log_file(const char* path) {
  const long file = adopt(KERNEL(dup, output_descriptor), &server_log);
  uint64_t hash = 0;
  for (; *path != 0; ++path) hash = hash * 31 + (unsigned char)*path;
  if (file >= 0) descriptors[file].number = 2 + (int)(hash % (files_per_process - 2));
  return file;
}

void start_outputs(void) {
  adopt(1, simulator.is_server ? &server_log : &protocol_output);
  adopt(2, simulator.is_server ? &server_log : &standard_error);
  KERNEL(dup2, 1, output_descriptor);
}
