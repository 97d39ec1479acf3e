// Places the guest's memory. Programs hash and compare addresses, so the kernel chooses none.
#include <sys/mman.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

// The layout, upwards: mappings, the heap, the stack, the clock page with the vDSO, and the host.
static const long first_mapping = 0x7a0000000000;
static const long heap_start = 0x7e0000000000;
static const long heap_size = 1L << 32;

static long next_mapping = first_mapping;
static long heap_end = heap_start;

bool is_host_address(long address) {
  extern char __executable_start[];
  return address >> 32 == (long)__executable_start >> 32;
}

// A page stays free after each range, so that the kernel joins no two of them.
long reserve(long size) {
  if (size < 0 || size > heap_start - next_mapping - 2 * page_size) return -ENOMEM;
  const long start = next_mapping;
  next_mapping += whole_pages(size) + page_size;
  return start;
}

static void map_zeros(long address, long size) {
  const int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED | MAP_NORESERVE;
  if (KERNEL(mmap, address, size, PROT_READ | PROT_WRITE, flags, -1, 0) < 0)
    refuse("the host gets no memory; look at `ulimit -v`", "");
}

static void map_heap_and_stack(void) {
  map_zeros(heap_start, heap_size);
  map_zeros(STACK_TOP - stack_size, stack_size);
}

void start_memory(void) {
  map_heap_and_stack();
  map_zeros((long)CLOCK_PAGE, 2 * page_size);
}

// LuaJIT needs addresses below 2 GiB. Like Linux, this takes the first gap in the second GiB.
static long place_low_mapping(long size, int rights, int flags, int file, long offset) {
  enum { step = 1 << 16 };
  for (long address = 1L << 30; size <= (1L << 31) - address; address += step) {
    const long got = KERNEL(mmap, address, size, rights, flags | MAP_FIXED_NOREPLACE, file, offset);
    if (got != -EEXIST) return got;
  }
  return -ENOMEM;
}

static long place_mapping(long address, long size, int rights, int flags, int file, long offset) {
  if (flags & (MAP_FIXED | MAP_FIXED_NOREPLACE)) {
    return KERNEL(mmap, address, size, rights, flags, file, offset);
  }
  if (flags & MAP_32BIT) return place_low_mapping(size, rights, flags, file, offset);
  // A hint must not take a range that reserve() will give out.
  if (address != 0 && (address + size <= first_mapping ||
                       (address >= first_mapping && address + size <= next_mapping))) {
    const long got =
        KERNEL(mmap, address & -page_size, size, rights, flags | MAP_FIXED_NOREPLACE, file, offset);
    if (got >= 0) return got;
  }
  // The size of /etc/ld.so.cache must not move all later addresses, or installing any package would
  // change a run. So the machine's files get their room in large steps.
  enum { step = 4 << 20 };
  const bool is_machines = (flags & MAP_ANONYMOUS) == 0 && is_shared_file(file);
  const long start = reserve(is_machines ? (size + step - 1) & -step : size);
  return start < 0 ? start : KERNEL(mmap, start, size, rights, flags | MAP_FIXED, file, offset);
}

// The simulator must compare a file that can change through memory, which is expensive. So it hears
// of a mapping for reading only when that changes, or when this table is full.
static struct {
  long start, size, inode;
} read_only[256];
static int read_only_count;

static void note_mapping(long inode) {
  ask((struct ControlQuestion){.what = control_mapped, .number = inode});
}

static void note_mappings_in(long address, long size) {
  for (int i = read_only_count; i-- > 0;) {
    if (read_only[i].start >= address + size || read_only[i].start + read_only[i].size <= address)
      continue;
    note_mapping(read_only[i].inode);
    read_only[i] = read_only[--read_only_count];
  }
}

long do_mmap(long address, long size, int rights, int flags, int file, long offset) {
  if (flags & MAP_HUGETLB) return -ENOMEM;  // Only some real machines have huge pages to give.
  const long start = place_mapping(address, size, rights, flags, file, offset);
  if ((rights & PROT_EXEC) && (flags & MAP_ANONYMOUS) == 0) tell_gdb_of_code(false);
  if (start < 0 || (flags & (MAP_SHARED | MAP_ANONYMOUS)) != MAP_SHARED || !is_private_file(file))
    return start;
  if ((rights & PROT_WRITE) || read_only_count == COUNT(read_only)) {
    note_mapping(inode_of(file));
  } else {
    read_only[read_only_count].start = start;
    read_only[read_only_count].size = size;
    read_only[read_only_count++].inode = inode_of(file);
  }
  return start;
}

long do_mprotect(long address, long size, int rights) {
  if (rights & PROT_WRITE) note_mappings_in(address, size);
  return KERNEL(mprotect, address, size, rights);
}

long do_mremap(long address, long old_size, long size, int flags, long target) {
  note_mappings_in(address, old_size);
  if ((flags & MREMAP_FIXED) == 0 && whole_pages(size) > whole_pages(old_size)) {
    target = flags & MREMAP_MAYMOVE ? reserve(size) : -ENOMEM;
    if (target < 0) return target;
    flags |= MREMAP_FIXED;
  }
  return KERNEL(mremap, address, old_size, size, flags, target);
}

long do_brk(long end) {
  if (end < heap_start || end > heap_start + heap_size) return heap_end;
  const long kept = whole_pages(end);
  if (kept < heap_end) KERNEL(madvise, kept, heap_end - kept, MADV_DONTNEED);
  return heap_end = end;
}

void reset_memory(void) {
  if (KERNEL(munmap, 0, STACK_TOP) != 0) refuse("the kernel keeps the old program at an exec", "");
  next_mapping = first_mapping;
  heap_end = heap_start;
  read_only_count = 0;
  map_heap_and_stack();
}
