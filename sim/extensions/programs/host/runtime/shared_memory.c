// System V shared memory; see sysvipc(7). The kernel's own segments would be visible to all nodes,
// and would outlast the simulator. So each segment is a range of one file in memory, which only the
// processes of this node have. The segments end with the node, as they do with a container.
#include <sys/mman.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

enum { max_segments = 256, max_attachments = 256 };
static const size_t largest_segment = 1L << 36;

typedef struct {
  int id;       // This is 0 for a free slot.
  long offset;  // The segment begins here in the file.
  struct shmid_ds status;
} Segment;

static struct __attribute__((aligned(page_size))) {
  Segment all[max_segments];
  int last_id;
  long file_size;
} segments;

// Each process has its own list.
static struct {
  long address;
  Segment* segment;
} attachments[max_attachments];
static int attachment_count;

void start_shared_memory(void) {
  share_among_processes(&segments, sizeof segments);
  const long file = KERNEL(memfd_create, "segments", 0);
  KERNEL(dup2, file, segments_descriptor);
  KERNEL(close, file);
}

// The id 0 finds a free slot.
static Segment* find_segment(int id) {
  for (Segment* each = segments.all; each < segments.all + max_segments; ++each) {
    if (each->id == id) return each;
  }
  return NULL;
}

static long create_segment(key_t key, size_t size, int mode) {
  if (size == 0) return -EINVAL;
  Segment* const segment = find_segment(0);
  if (segment == NULL) return -ENOSPC;
  const long offset = segments.file_size;
  if (size > largest_segment ||
      KERNEL(ftruncate, segments_descriptor, offset + whole_pages(size)) != 0)
    return -ENOMEM;
  segments.file_size += whole_pages(size);
  const struct ipc_perm owner = {.__key = key,
                                 .uid = user_ids.effective,
                                 .gid = group_ids.effective,
                                 .cuid = user_ids.effective,
                                 .cgid = group_ids.effective,
                                 .mode = mode};
  *segment = (Segment){
      ++segments.last_id,
      offset,
      {.shm_perm = owner, .shm_segsz = size, .shm_ctime = do_time(NULL), .shm_cpid = guest_pid}};
  return segment->id;
}

long do_shmget(key_t key, size_t size, int flags) {
  for (const Segment* each = segments.all; each < segments.all + max_segments; ++each) {
    if (key == IPC_PRIVATE || each->status.shm_perm.__key != key) continue;
    if ((flags & IPC_CREAT) && (flags & IPC_EXCL)) return -EEXIST;
    return size > each->status.shm_segsz ? -EINVAL : each->id;
  }
  if (key != IPC_PRIVATE && (flags & IPC_CREAT) == 0) return -ENOENT;
  return flags & SHM_HUGETLB ? -ENOMEM : create_segment(key, size, flags & ACCESSPERMS);
}

long do_shmat(int id, long address, int flags) {
  Segment* const segment = find_segment(id);
  if (flags & SHM_RND) address &= -page_size;
  if (id == 0 || segment == NULL || address % page_size != 0) return -EINVAL;
  if (attachment_count == max_attachments) return -ENOMEM;
  const int rights =
      PROT_READ | (flags & SHM_RDONLY ? 0 : PROT_WRITE) | (flags & SHM_EXEC ? PROT_EXEC : 0);
  const int placement = address == 0 ? 0 : flags & SHM_REMAP ? MAP_FIXED : MAP_FIXED_NOREPLACE;
  address = do_mmap(address, segment->status.shm_segsz, rights, MAP_SHARED | placement,
                    segments_descriptor, segment->offset);
  if (address < 0) return address == -EEXIST ? -EINVAL : address;
  attachments[attachment_count].address = address;
  attachments[attachment_count++].segment = segment;
  ++segment->status.shm_nattch;
  segment->status.shm_atime = do_time(NULL);
  segment->status.shm_lpid = guest_pid;
  return address;
}

// A removed segment lasts until its last attachment ends.
static void free_if_removed(Segment* segment) {
  if ((segment->status.shm_perm.mode & SHM_DEST) == 0 || segment->status.shm_nattch > 0) return;
  KERNEL(fallocate, segments_descriptor, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
         segment->offset, whole_pages(segment->status.shm_segsz));
  *segment = (Segment){0};
}

long do_shmdt(long address) {
  for (int i = 0; i < attachment_count; ++i) {
    if (attachments[i].address != address) continue;
    Segment* const segment = attachments[i].segment;
    attachments[i] = attachments[--attachment_count];
    KERNEL(munmap, address, segment->status.shm_segsz);
    --segment->status.shm_nattch;
    segment->status.shm_dtime = do_time(NULL);
    segment->status.shm_lpid = guest_pid;
    free_if_removed(segment);
    return 0;
  }
  return -EINVAL;
}

long do_shmctl(int id, int command, struct shmid_ds* status) {
  Segment* const segment = find_segment(id);
  if (id == 0 || segment == NULL) return -EINVAL;
  struct ipc_perm* const owner = &segment->status.shm_perm;
  switch (command) {
    case IPC_STAT:
      *status = segment->status;
      return 0;
    case IPC_SET:
      owner->mode = (owner->mode & ~ACCESSPERMS) | (status->shm_perm.mode & ACCESSPERMS);
      segment->status.shm_ctime = do_time(NULL);
      return 0;
    case IPC_RMID:
      owner->__key = IPC_PRIVATE;
      owner->mode |= SHM_DEST;
      free_if_removed(segment);
      return 0;
    default:
      return -EINVAL;
  }
}

void inherit_segments(void) {
  for (int i = 0; i < attachment_count; ++i) ++attachments[i].segment->status.shm_nattch;
}

void detach_segments(void) {
  while (attachment_count > 0) do_shmdt(attachments[0].address);
}
