// Keeps the paths of the folders that the node's processes hold: their working folders, and those
// that they have opened. Any process may rename or remove one, so the paths lie in shared memory.
#include "sim/extensions/programs/host/runtime/handlers.h"

typedef struct {
  char path[max_path];
  bool is_removed;
} HeldFolder;

// The first places are the slots of ProcessEntry. The others follow Shared::holders.
static struct __attribute__((aligned(page_size))) {
  int count;  // the places that were ever used
  bool has_lost_one;
  HeldFolder folders[max_processes + COUNT(shared.holders)];
} held;
static int own_slot;

static void hold_folder(int place, const char* path, bool is_removed) {
  const size_t length = length_of(path);
  if (length >= max_path) refuse("the path of a folder in use is too long: ", path);
  memcpy(held.folders[place].path, path, length + 1);
  held.folders[place].is_removed = is_removed;
  held.has_lost_one |= is_removed;
  if (place >= held.count) held.count = place + 1;
}

void start_folders(const char* working_folder) {
  share_among_processes(&held, sizeof held);
  hold_folder(own_slot, working_folder, false);
}

// --- Renaming and removing -----------------------------------------------------------------------

void follow_rename(const Path* from, const Path* to) {
  for (int place = 0; place < held.count; ++place) {
    const HeldFolder* const each = &held.folders[place];
    if (!lies_in(each->path, from->guest.chars)) continue;
    Text moved = to->guest;
    append(&moved, each->path + from->guest.size);
    hold_folder(place, moved.chars, each->is_removed);
  }
}

// Linux shows the same name in /proc. Nothing is found below it, and ".." still leads up.
void follow_removal(const Path* folder) {
  Text gone = folder->guest;
  append(&gone, " (deleted)");
  for (int place = 0; place < held.count; ++place) {
    if (compare(held.folders[place].path, folder->guest.chars) == 0)
      hold_folder(place, gone.chars, true);
  }
}

bool is_removed_folder(const Path* path) {
  for (int place = 0; place < held.count && held.has_lost_one; ++place) {
    const HeldFolder* const each = &held.folders[place];
    if (each->is_removed && compare(each->path, path->guest.chars) == 0) return true;
  }
  return false;
}

// --- The working folder --------------------------------------------------------------------------

const char* working_folder_in(int slot) { return held.folders[slot].path; }

void hand_down_working_folder(int slot) {
  hold_folder(slot, working_folder_in(own_slot), held.folders[own_slot].is_removed);
}

void take_working_folder(int slot) { own_slot = slot; }

long do_getcwd(char* path, size_t room) {
  const HeldFolder* const own = &held.folders[own_slot];
  const size_t size = length_of(own->path) + 1;
  if (own->is_removed) return -ENOENT;
  if (room < size) return -ERANGE;
  memcpy(path, own->path, size);
  return size;
}

static long change_directory(int directory_descriptor, const char* name) {
  Path path;
  struct stat status;
  const long error = resolve(directory_descriptor, name, &path);
  if (error != 0) return error;
  if (KERNEL(stat, visible_file(&path), &status) != 0) return -ENOENT;
  if (!S_ISDIR(status.st_mode)) return -ENOTDIR;
  hold_folder(own_slot, path.guest.chars, false);
  return 0;
}

long do_chdir(const char* name) { return change_directory(AT_FDCWD, name); }
long do_fchdir(int descriptor) { return change_directory(descriptor, "."); }

// --- Open folders --------------------------------------------------------------------------------

static int place_of(int descriptor) { return descriptors[descriptor].number; }

// A folder can only be rewound.
static long seek_in_directory(int descriptor, long offset, int whence) {
  if (whence == SEEK_SET && offset == 0) descriptors[descriptor].listed[0] = 0;
  return 0;
}

static void release_directory(int descriptor) { hold_folder(place_of(descriptor), "", false); }

static const Kind directory = {
    .seek = seek_in_directory,
    .begin_sync = begin_sync_on_disk,
    .release = release_directory,
    .is_file = true,
};

long adopt_directory(long descriptor, const Path* path) {
  if (adopt(descriptor, &directory) < 0) return -EMFILE;
  Descriptor* const known = &descriptors[descriptor];
  known->inode = own_inode(path);
  known->number = max_processes + (int)(known->holders - shared.holders);
  hold_folder(known->number, path->guest.chars, false);
  return descriptor;
}

const char* path_of_directory(int descriptor) {
  if (descriptor == AT_FDCWD) return working_folder_in(own_slot);
  return kind_of(descriptor) == &directory ? held.folders[place_of(descriptor)].path : NULL;
}
