// The three ways on which assertions and events leave a program: the library libvoidstar.so, and
// two files. What the program writes to those goes straight to the simulator; see sdk/output.h.
#include <sys/mman.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

// All writers that append to a file share one stream, as they would share the end of a real file.
// Any other writer has an offset of its own there, and so gets a stream of its own.
enum { library_stream, local_file_stream, shared_file_stream, first_own_stream };

static const char local_sdk_file[] = BALLAST_SDK_DIRECTORY BALLAST_SDK_LOCAL_FILE;
static const char shared_sdk_file[] = BALLAST_SDK_DIRECTORY BALLAST_SDK_SHARED_FILE;

static bool is_sdk_file(const char* path) {
  return compare(path, local_sdk_file) == 0 || compare(path, shared_sdk_file) == 0;
}

bool find_sdk_path(Path* path) {
  if (compare(path->guest.chars, BALLAST_SDK_DIRECTORY) == 0) {
    append(&path->shared, "/");  // Any folder will do, because listing.c does not read it.
  } else if (compare(path->guest.chars, sdk_library) == 0 || is_sdk_file(path->guest.chars)) {
    // For the two files, any regular file will do: only calls such as stat() get this far.
    append(&path->shared, "/proc/self/fd/");
    append_number(&path->shared, sdk_descriptor);
  }
  return path->shared.size > 0;
}

// `what` is control_sdk_output or control_command_output.
long forward_to_stream(long what, long long stream_number, const struct iovec* parts, int count) {
  const struct ControlQuestion question = {.what = what, .number = stream_number};
  for (const struct iovec* part = parts; part < parts + count; ++part) {
    for (size_t done = 0; done < part->iov_len; done += max_transfer) {
      const struct iovec piece = {(char*)part->iov_base + done,
                                  least_of(part->iov_len - done, max_transfer)};
      ask_with(question, piece, (struct iovec){0});
    }
  }
  return total_of(parts, count);
}

static long forward(long what, int descriptor, const struct iovec* parts, int count) {
  return forward_to_stream(what, descriptors[descriptor].number, parts, count);
}

// --- The library and the two files ---------------------------------------------------------------

static long write_sdk_output_at(int descriptor, const struct iovec* parts, int count, long offset) {
  return forward(control_sdk_output, descriptor, parts, count);
}

static long write_sdk_output(int descriptor, const struct iovec* parts, int count) {
  note_written_text(parts, count);
  return forward(control_sdk_output, descriptor, parts, count);
}

static const Kind sdk_output = {
    .write = write_sdk_output,
    .write_at = write_sdk_output_at,
    .begin_sync = sync_nothing,
    .is_sequential = true,
};

void start_sdk(void) {
  adopt(sdk_descriptor, &sdk_output);
  descriptors[sdk_descriptor].number = library_stream;
}

// The SDKs truncate the file and change its mode, so an empty file in memory stands in for it.
long open_sdk_output(const char* path, int flags) {
  if (!is_sdk_file(path)) return -ENOENT;
  if (flags & O_DIRECTORY) return -ENOTDIR;
  const long file =
      adopt(KERNEL(memfd_create, "sdk", flags & O_CLOEXEC ? MFD_CLOEXEC : 0), &sdk_output);
  if (file < 0) return file;
  const int stream_of_file =
      compare(path, local_sdk_file) == 0 ? local_file_stream : shared_file_stream;
  descriptors[file].number =
      flags & O_APPEND ? stream_of_file : first_own_stream + shared.own_sdk_streams++;
  return file;
}

// --- The standard output of a template's command, which travels in the same way ------------------

static long write_command_output_at(int descriptor, const struct iovec* parts, int count,
                                    long offset) {
  return forward(control_command_output, descriptor, parts, count);
}

static long write_command_output(int descriptor, const struct iovec* parts, int count) {
  note_written_text(parts, count);
  return forward(control_command_output, descriptor, parts, count);
}

static const Kind command_output = {
    .write = write_command_output,
    .write_at = write_command_output_at,
    .set_flags = keep_flags,
    .ioctl = ioctl_of_output,
    .begin_sync = sync_nothing,
    .is_sequential = true,
};

// Programs see a pipe, as the server's own output is one. No byte passes through it.
long open_command_output(int number) {
  const long pipe = adopt(KERNEL(fcntl, output_descriptor, F_DUPFD_CLOEXEC, 0), &command_output);
  if (pipe >= 0) descriptors[pipe].number = number;
  return pipe;
}
