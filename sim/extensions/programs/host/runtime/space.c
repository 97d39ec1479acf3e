// Gives the node's private folder a size that is the same on every machine.
#include "sim/extensions/programs/host/runtime/handlers.h"

// A lower bound of the free bytes: removed files return their space only when it is counted again.
static long room;

// The simulator does not see a file that is open but has lost its name.
long free_space(void) {
  ask((struct ControlQuestion){.what = control_usage});
  room = disk_size - simulator.used;
  for (int each = 0; each < descriptor_count; ++each) {
    struct stat status;
    if (is_private_file(each) && KERNEL(fstat, each, &status) == 0 && status.st_nlink == 0)
      room -= status.st_size;
  }
  return room > 0 ? room : 0;
}

bool take_space(long bytes) {
  if (bytes <= 0) return true;
  if (bytes > room && bytes > free_space()) return false;
  room -= bytes;
  return true;
}

static long size_of(int descriptor) {
  struct stat status = {0};
  KERNEL(fstat, descriptor, &status);
  return status.st_size;
}

bool may_grow_to(int descriptor, long size) {
  return !is_private_file(descriptor) || take_space(size - size_of(descriptor));
}

long on_real_disk(long result) {
  while (result == -ENOSPC || result == -EDQUOT) tell(control_no_space, 0, "");
  return result;
}

long write_private_file(int descriptor, const struct iovec* parts, int count, long offset) {
  const long size = total_of(parts, count);
  const bool moves_position = offset == -1;
  if (KERNEL(fcntl, descriptor, F_GETFL) & O_APPEND) offset = size_of(descriptor);
  if (offset == -1) offset = KERNEL(lseek, descriptor, 0, SEEK_CUR);
  if (size > 0 && !may_grow_to(descriptor, offset + size)) return -ENOSPC;
  const long written = moves_position ? KERNEL(writev, descriptor, parts, count)
                                      : KERNEL(pwritev, descriptor, parts, count, offset);
  on_real_disk(written >= 0 && written < size ? -ENOSPC : written);
  const struct DeferredCall change = {.what = control_written, .size = written, .at = offset};
  if (written > 0) note_change(descriptor, change, parts, count);
  return written;
}
