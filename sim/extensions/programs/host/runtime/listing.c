// Lists a folder: the private and the machine's files together, sorted by name. The kernel's own
// order depends on the file system and its history.
#include <dirent.h>

#include "sim/extensions/programs/host/runtime/handlers.h"

static char buffer[1 << 23];
static size_t buffer_size;
static Entry* entries[sizeof buffer / sizeof(Entry)];
static int entry_count;
static bool lists_processes;

// Linux lists the processes in the order of their ids, so in /proc a shorter name comes first.
static int compare_names(const char* a, const char* b) {
  const int difference = lists_processes ? (int)length_of(a) - (int)length_of(b) : 0;
  return difference != 0 ? difference : compare(a, b);
}

// Adds the entries whose names come after `last`.
static void read_folder(const char* path, const char* last) {
  const long folder = KERNEL(open, path, O_RDONLY | O_DIRECTORY);
  if (folder < 0) return;
  size_t next = buffer_size;
  for (long got = 1; got > 0; buffer_size += got > 0 ? got : 0) {
    got = KERNEL(getdents64, folder, buffer + buffer_size, sizeof buffer - buffer_size);
    if (got == -EINVAL) refuse("it lists a folder with too many files: ", path);
  }
  KERNEL(close, folder);
  while (next < buffer_size) {
    Entry* const entry = (Entry*)(buffer + next);
    next += entry->size;
    if (compare_names(entry->name, last) > 0) entries[entry_count++] = entry;
  }
}

static void read_own_folder(const Path* path, const char* last) {
  const int first = entry_count;
  read_folder(path->own.chars, last);
  for (int i = first; i < entry_count && simulator.has_links; ++i) {
    Path file = {.own = path->own};
    append(&file.own, "/");
    append(&file.own, entries[i]->name);
    if (own_type(&file) == S_IFLNK) entries[i]->type = DT_LNK;
  }
}

static void read_shared_folder(const Path* path, const char* last) {
  const int first = entry_count;
  read_folder(path->shared.chars, last);
  for (int i = entry_count; i-- > first;) {
    if (!is_listed(path, entries[i]->name)) entries[i] = entries[--entry_count];
  }
}

static void add_entry(const char* name, uint8_t type) {
  const size_t length = length_of(name);
  Entry* const entry = entries[entry_count++] = (Entry*)(buffer + buffer_size);
  *entry =
      (Entry){.size = (sizeof *entry + length + _Alignof(Entry)) & -_Alignof(Entry), .type = type};
  memcpy(entry->name, name, length + 1);
  buffer_size += entry->size;
}

static void add_processes(const char* last) {
  allow_switch();
  for (int slot = 0; slot < max_processes; ++slot) {
    const int id = entry_in_slot(slot).id;
    if (id == 0) continue;
    Text name = {0};
    append_number(&name, id);
    if (compare_names(name.chars, last) > 0) add_entry(name.chars, DT_DIR);
  }
}

// Shell sort.
static void sort_entries(void) {
  for (int gap = entry_count; gap > 1;) {
    gap = gap / 3 + 1;
    for (int i = gap; i < entry_count; ++i) {
      Entry* const entry = entries[i];
      int place = i;
      for (; place >= gap && compare_names(entries[place - gap]->name, entry->name) > 0;
           place -= gap) {
        entries[place] = entries[place - gap];
      }
      entries[place] = entry;
    }
  }
}

static void collect_entries(const Path* path, const char* last) {
  buffer_size = 0;
  entry_count = 0;
  lists_processes = compare(path->guest.chars, "/proc") == 0;
  if (lists_processes) add_processes(last);
  if (own_type(path) == S_IFDIR) read_own_folder(path, last);
  const bool is_in_flux = !has_image && compare(path->guest.chars, "/tmp") == 0;
  if (compare(path->guest.chars, BALLAST_PYTHON_DIRECTORY) == 0) {
    add_entry(python_module, DT_UNKNOWN);
  } else if (!is_in_flux && compare(path->guest.chars, BALLAST_SDK_DIRECTORY) != 0) {
    read_shared_folder(path, last);
  }
}

bool is_empty_folder(const Path* path) {
  collect_entries(path, "");
  for (int i = 0; i < entry_count; ++i) {
    if (compare(entries[i]->name, ".") != 0 && compare(entries[i]->name, "..") != 0) return false;
  }
  return true;
}

long do_getdents64(int descriptor, char* out, unsigned room) {
  Path path;
  const long error = resolve(descriptor, ".", &path);
  if (error != 0) return error;
  char* const last = descriptors[descriptor].listed;
  collect_entries(&path, last);
  sort_entries();
  size_t size = 0;
  for (int i = 0; i < entry_count; ++i) {
    Entry* const entry = entries[i];
    if (compare(entry->name, last) == 0) continue;  // it is in both folders
    if (path.is_in_project && compare(entry->name, "__pycache__") == 0) continue;
    if (size + entry->size > room) return size > 0 ? (long)size : -EINVAL;
    entry->inode = entry->next = 1;
    memcpy(out + size, entry, entry->size);
    size += entry->size;
    memcpy(last, entry->name, length_of(entry->name) + 1);
  }
  return size;
}
