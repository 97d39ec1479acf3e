// Serves flock(). The kernel keeps the locks of the node's own files. Those of other files and of
// folders lie here, because the node may share the real ones with other nodes and real programs.
#include <sys/file.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

typedef struct {
  dev_t device;
  ino_t inode;
  int mode;         // This is LOCK_SH, LOCK_EX, or 0 for none.
  long image_file;  // See Path.
} Lock;

// As on Linux, a lock belongs to all copies of a descriptor. So the places follow Shared::holders.
static struct __attribute__((aligned(page_size))) {
  int count;  // the places that were ever used
  Lock all[COUNT(shared.holders)];
  bool is_copied[1 << 20];  // The index is the number of an image's file.
} locks;

void start_locks(void) { share_among_processes(&locks, sizeof locks); }

void drop_lock(const int* holders) {
  const int place = (int)(holders - shared.holders);
  if (place >= locks.count || locks.all[place].mode == 0) return;
  locks.all[place].mode = 0;
  has_changed = true;
}

// In a container, one lock covers an image's file and its copy. Here these are two files.
static void refuse_split_lock(void) {
  refuse("it uses flock() on a file of its image while another descriptor writes that file", "");
}

void note_copy_for_locks(long image_file) {
  locks.is_copied[image_file % COUNT(locks.is_copied)] = true;
  for (const Lock* each = locks.all; each < locks.all + locks.count; ++each) {
    if (each->mode != 0 && each->image_file == image_file) refuse_split_lock();
  }
}

static bool is_excluded(Lock wanted) {
  for (const Lock* each = locks.all; each < locks.all + locks.count; ++each) {
    if (each->mode != 0 && each->device == wanted.device && each->inode == wanted.inode &&
        (each->mode == LOCK_EX || wanted.mode == LOCK_EX))
      return true;
  }
  return false;
}

static long lock_own(int descriptor, int operation) {
  const long result = KERNEL(flock, descriptor, operation | LOCK_NB);
  has_changed |= result == 0;
  return result == -EAGAIN && (operation & LOCK_NB) == 0 ? poll_for(never, 0) : result;
}

long do_flock(int descriptor, int operation) {
  if (is_private_file(descriptor)) return lock_own(descriptor, operation);
  const int mode = operation & ~LOCK_NB;
  if (mode != LOCK_SH && mode != LOCK_EX && mode != LOCK_UN) return -EINVAL;
  struct stat status;
  const long error = KERNEL(fstat, descriptor, &status);
  if (error != 0 || !kind_of(descriptor)->is_file) return error;
  drop_lock(descriptors[descriptor].holders);
  if (mode == LOCK_UN) return 0;
  const Lock wanted = {status.st_dev, status.st_ino, mode, descriptors[descriptor].image_file};
  if (locks.is_copied[wanted.image_file % COUNT(locks.is_copied)]) refuse_split_lock();
  if (is_excluded(wanted)) return operation & LOCK_NB ? -EAGAIN : poll_for(never, 0);
  const int place = (int)(descriptors[descriptor].holders - shared.holders);
  locks.all[place] = wanted;
  if (place >= locks.count) locks.count = place + 1;
  has_changed = true;
  return 0;
}
